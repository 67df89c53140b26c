import type { ChunkName } from '@smalti/core';
import { SimRandom } from '@smalti/simulator';
import type { Member } from '../world/member.ts';
import type { World } from '../world/world.ts';
import { flipBits, pickChunkBits } from './corrupt-chunk.ts';
import { drawTarget, type Fault, pollUntil, resolveTarget } from './fault.ts';

const POLL_INTERVAL_MS = 100;

/**
 * Every checkpoint of every node loses a chunk at the same moment. No two nodes lose the same one, so the
 * group must recover.
 */
export const damageEverywhere: Fault = {
  name: 'damage on all nodes',
  durationMs: [4_000, 10_000],
  draw: (random) => ({ where: random.next(), restarts: random.chance(0.5) }),
  inject: (world, { where, restarts }) =>
    pollUntil(world, POLL_INTERVAL_MS, 'look for a shared checkpoint', () => {
      const members = world.members.filter(({ live }) => live !== null);
      const ids = members.map(({ id }) => id);
      const roots = new Set(ids.map((id) => world.oracle.checkpoints.newestAgreed(id)?.root));
      const isShared = ids.length >= world.settings.nodes && roots.size === 1 && !roots.has(undefined);
      if (!isShared || !world.budget.tryCorruptAll(ids)) return false;
      corruptDifferentChunks(world, members, new SimRandom(Number(where)));
      world.count('all nodes damaged');
      if (restarts === true) for (const member of members) world.restart(member);
      return true;
    }),
};

function corruptDifferentChunks(world: World, members: readonly Member[], random: SimRandom): void {
  const { checkpoints } = world.oracle;
  const taken = new Set<ChunkName>();
  for (const member of members) {
    for (const { root, anchor } of checkpoints.storedBy(member.id).filter(({ agreed }) => agreed)) {
      const intact = checkpoints.chunksOf(root).filter((chunk) => !taken.has(chunk));
      if (intact.length === 0) continue;
      const chunk = random.pick(intact);
      taken.add(chunk);
      checkpoints.recordCorruption(member.id, chunk);
      flipBits(member, pickChunkBits(member.sim.disk, chunk, 0));
      world.note(`chunk ${chunk.slice(0, 6)} of the checkpoint at ${anchor.index} rots on ${member.id}`);
    }
  }
}

/**
 * All nodes are upgraded. As soon as the target has a checkpoint of version 2, its program drops version 1,
 * and that checkpoint is corrupted. The node can then use neither its older checkpoint nor the start of its
 * log.
 */
export const droppedVersion: Fault = {
  name: 'dropped version',
  durationMs: [8_000, 12_000],
  draw: (random, nodes) => ({ target: drawTarget(random, nodes), where: random.next() }),
  inject: (world, params) => {
    const { checkpoints, supportedVersions } = world.oracle;
    const member = resolveTarget(world, params);
    const { id, sim } = member;
    return pollUntil(world, POLL_INTERVAL_MS, 'look for a checkpoint of version 2', () => {
      const newest = checkpoints.newestAgreed(id);
      if (newest === null || member.live === null) return false;
      const old = world.members.find((each) => each.live !== null && supportedVersions.get(each.id) === 1);
      if (old !== undefined) world.restart(old);
      if (old !== undefined || checkpoints.versionOf(id) === 1 || !world.budget.tryCorrupt(id)) return false;
      const chunk = new SimRandom(Number(params.where)).pick(checkpoints.chunksOf(newest.root));
      flipBits(member, pickChunkBits(sim.disk, chunk, 0));
      world.programs.dropOldVersion(id);
      world.count('oldestVersion raised');
      world.restart(member);
      return true;
    });
  },
};
