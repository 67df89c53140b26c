import { beforeEach, describe, expect, it } from 'vitest';
import { unreadableFile } from '../src/faults/unreadable-file.ts';
import type { World } from '../src/world/world.ts';
import { BusyWorld } from './busy-world.ts';

describe('faults that destroy the data of a voter', () => {
  let busy: BusyWorld;
  let world: World;
  let ids: readonly string[];
  beforeEach(async () => {
    busy = new BusyWorld();
    ({ world } = busy);
    const initialIds = world.members.filter(({ isInitial }) => isInitial);
    ids = initialIds.map(({ id }) => id);
    await busy.until(() => ids.every((id) => world.oracle.checkpoints.newestAgreed(id) !== null));
  });

  it('spare a majority when they make a file unreadable', () => {
    const injected = ids.filter((target) => {
      // This value of `where` selects a file that is not one of the node's checkpoint files.
      const params = { target, where: 0.528, after: 0, times: 1, restarts: false };
      return unreadableFile.inject(world, params) !== null;
    });
    expect([ids.length, injected.length]).toEqual([5, 2]);
  });
});
