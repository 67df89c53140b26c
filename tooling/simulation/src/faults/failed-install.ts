import type { ChunkName } from '@smalti/core';
import type { Member } from '../world/member.ts';
import type { World } from '../world/world.ts';
import { flipBits, pickChunkBits, pickPackBits } from './corrupt-chunk.ts';
import type { Fault } from './fault.ts';

/** Faults that can hit a fetched checkpoint just before it is installed. */
const INSTALL_FAULTS = {
  /** The root chunk, or the chunks below it, must be fetched again. */
  'its root rots': (member: Member, _: World, root: ChunkName) => {
    flipBits(member, pickChunkBits(member.sim.disk, root, 1));
  },
  'its state rots': (member: Member, world: World, root: ChunkName) => {
    const { disk } = member.sim;
    const [section] = world.oracle.checkpoints.headers.get(root)?.sections ?? [];
    flipBits(member, pickChunkBits(disk, section?.top ?? root, 1));
    flipBits(member, pickPackBits(disk, world.random.next()));
  },
  'there is no room': (member: Member) => {
    member.wasFull = true;
    member.sim.disk.fail({ kind: 'create', code: 'full' });
  },
  'its disk fails': (member: Member) => {
    member.mayExit = true;
    member.sim.disk.fail({ kind: 'sync' });
  },
} as const;

/** All chunks of a checkpoint were fetched, but it cannot be installed. */
export const failedInstall: Fault = {
  name: 'trouble at an install',
  durationMs: [4_000, 12_000],
  draw: (random) => ({
    what: random.pick(Object.keys(INSTALL_FAULTS)),
    times: 1 + random.below(4),
  }),
  inject: (world, { what, times }) => {
    let left = Number(times);
    const inject = (member: Member, root: ChunkName): void => {
      if (left === 0 || !world.budget.tryCorrupt(member.id)) return;
      left -= 1;
      world.note(`${member.id} is about to install a checkpoint: ${what}`);
      INSTALL_FAULTS[what as keyof typeof INSTALL_FAULTS](member, world, root);
    };
    world.crashPoints.fetchListeners.add(inject);
    return () => {
      world.crashPoints.fetchListeners.delete(inject);
    };
  },
};
