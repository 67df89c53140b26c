import { StateSection } from '@smalti/core/checkpoint';
import type { Member } from '../world/member.ts';
import type { World } from '../world/world.ts';
import { drawTarget, type Fault, repeat, targetOf } from './fault.ts';
import { bitsOfChunk, rot } from './rotten-chunk.ts';

const POLL_INTERVAL_MS = 100;

/**
 * Corrupts the checkpoint of a stopped node whose log was compacted, so that it cannot restore its state on restart. The node must
 * participate without a state and fetch a checkpoint from its peers.
 */
export const damagedState: Fault = {
  name: 'damaged state',
  lasts: [2_000, 10_000],
  draw: (random, nodes) => ({ target: drawTarget(random, nodes), bit: random.below(8) }),
  inject: (world, params) => {
    const member = targetOf(world, params);
    if (world.settings.checkpoints === undefined || member.lost) return null;
    return repeat(world, POLL_INTERVAL_MS, 'look for a state', () =>
      damage(world, member, Number(params.bit)),
    );
  },
};

/** @returns false if the node is not running or needs no checkpoint to restart. */
function damage(world: World, member: Member, bit: number): boolean {
  const { checkpoints } = world.truth;
  const { id, live, sim } = member;
  const { base } = world.truth.mirror(id);
  const needed = checkpoints.of(id).filter(({ agreed, anchor }) => agreed && anchor.index >= base.index);
  // If there are several checkpoints, sometimes corrupt the root chunk of one of them.
  const isRoot = bit % 2 === 1 && needed.length > 1;
  const tops = new Set(
    needed.map(({ root }, i) =>
      isRoot && i === needed.length - 1
        ? root
        : checkpoints.headers.get(root)?.sections.find(({ name }) => name === StateSection.machine)?.top,
    ),
  );
  if (live === null || base.index === 0 || tops.size === 0 || !world.budget.rot(id)) return false;
  const bits = [...tops].flatMap((top) => (top ? bitsOfChunk(sim.disk, top, bit) : []));
  if (!rot(member, bits)) return false;
  world.kill(member);
  world.tell(`the state of ${id} is damaged`);
  world.boot(member);
  return true;
}
