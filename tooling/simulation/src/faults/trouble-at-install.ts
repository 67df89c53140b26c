import type { ChunkName } from '@smalti/core';
import type { Member } from '../world/member.ts';
import type { World } from '../world/world.ts';
import type { Fault } from './fault.ts';
import { bitsOfChunk, bitsOfPack, rot } from './rotten-chunk.ts';

/** Faults that can hit a fetched checkpoint just before it is installed. */
const INSTALL_FAULTS = {
  /** The root chunk, or the chunks below it, must be fetched again. */
  'its root rots': (member: Member, _: World, root: ChunkName) => {
    rot(member, bitsOfChunk(member.sim.disk, root, 1));
  },
  'its state rots': (member: Member, world: World, root: ChunkName) => {
    const { disk } = member.sim;
    const [section] = world.truth.checkpoints.headers.get(root)?.sections ?? [];
    rot(member, bitsOfChunk(disk, section?.top ?? root, 1));
    rot(member, bitsOfPack(disk, world.random.next()));
  },
  'there is no room': (member: Member) => {
    member.wasFull = true;
    member.sim.disk.fail({ kind: 'create', code: 'full' });
  },
  'its disk fails': (member: Member) => {
    member.excused = true;
    member.sim.disk.fail({ kind: 'sync' });
  },
} as const;

/** All chunks of a checkpoint were fetched, but it cannot be installed. */
export const troubleAtInstall: Fault = {
  name: 'trouble at an install',
  lasts: [4_000, 12_000],
  draw: (random) => ({
    what: random.pick(Object.keys(INSTALL_FAULTS)),
    times: 1 + random.below(4),
  }),
  inject: (world, { what, times }) => {
    let left = Number(times);
    const inject = (member: Member, root: ChunkName): void => {
      if (left === 0 || !world.budget.rot(member.id)) return;
      left -= 1;
      world.tell(`${member.id} is about to install a checkpoint: ${what}`);
      INSTALL_FAULTS[what as keyof typeof INSTALL_FAULTS](member, world, root);
    };
    world.traps.fetchers.add(inject);
    return () => {
      world.traps.fetchers.delete(inject);
    };
  },
};
