import { StateSection } from '@smalti/raft/internal';
import type { Member } from '../world/member.ts';
import type { World } from '../world/world.ts';
import { flipBits, pickChunkBits } from './corrupt-chunk.ts';
import { drawTarget, type Fault, pollUntil, resolveTarget } from './fault.ts';

const POLL_INTERVAL_MS = 100;

/**
 * Corrupts the checkpoint of a stopped node whose log was compacted, so that it cannot restore its state on
 * restart. The node must participate without a state and fetch a checkpoint from its peers.
 */
export const damagedState: Fault = {
  name: 'damaged state',
  durationMs: [2_000, 10_000],
  draw: (random, nodes) => ({ target: drawTarget(random, nodes), bit: random.below(8) }),
  inject: (world, params) => {
    const member = resolveTarget(world, params);
    if (world.settings.checkpoints === undefined || member.lost) return null;
    return pollUntil(world, POLL_INTERVAL_MS, 'look for a state', () =>
      damageCheckpoint(world, member, Number(params.bit)),
    );
  },
};

/** @returns false if the node is not running or needs no checkpoint to restart. */
function damageCheckpoint(world: World, member: Member, bit: number): boolean {
  const { checkpoints } = world.oracle;
  const { id, live, sim } = member;
  const { base } = world.oracle.mirror(id);
  const needed = checkpoints
    .storedBy(id)
    .filter(({ agreed, anchor }) => agreed && anchor.index >= base.index);
  // If there are several checkpoints, sometimes corrupt the root chunk of one of them.
  const isRoot = bit % 2 === 1 && needed.length > 1;
  const tops = new Set(
    needed.map(({ root }, i) =>
      isRoot && i === needed.length - 1
        ? root
        : checkpoints.headers.get(root)?.sections.find(({ name }) => name === StateSection.machine)?.top,
    ),
  );
  if (live === null || base.index === 0 || tops.size === 0 || !world.budget.tryCorrupt(id)) return false;
  const bits = [...tops].flatMap((top) => (top ? pickChunkBits(sim.disk, top, bit) : []));
  if (!flipBits(member, bits)) return false;
  world.kill(member);
  world.note(`the state of ${id} is damaged`);
  world.boot(member);
  return true;
}
