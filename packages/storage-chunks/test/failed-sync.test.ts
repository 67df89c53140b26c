import type { DiskFile, SnapshotStore } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { checkpoint, World } from './world.ts';

describe('a batch that a failed sync has left in the page cache survives a power loss', () => {
  const kept = checkpoint(1, 6_000);
  const next = checkpoint(2, 4_500);

  /** Starts a process whose store writes each put as one batch. The batch of `next` fills the first pack. */
  function start(world: World): SnapshotStore {
    world.node.restart();
    const packBytes = kept.manifest.bytes * 1.25;
    return world.open({
      packBytes: Math.ceil(packBytes),
      batchBytes: 1 << 22,
      collectAfterMs: 10,
      graceMs: 0,
    });
  }

  it.each<[string, (world: World, store: SnapshotStore) => void]>([
    ['after one restart', () => {}],
    [
      'after a start on a full disk',
      (world) => {
        const { disk } = world.node;
        start(world);
        disk.capacity = disk.used + 8_192;
        start(world);
        disk.capacity = Number.POSITIVE_INFINITY;
      },
    ],
    [
      'after garbage collection',
      (world, store) => {
        world.keep(store, kept);
        world.collect();
        world.keep(store, checkpoint(3));
      },
    ],
  ])('%s', (_, meanwhile) => {
    const world = new World();
    const first = start(world);
    world.keep(first, kept);
    world.node.disk.fail({ kind: 'sync', code: 'io' });
    expect(() => world.call((done) => first.put(next.chunks, done))).toThrow('planned fault');
    meanwhile(world, start(world));
    world.keep(start(world), next);
    // Deletions become durable, but the data of the failed sync never does.
    for (const path of world.node.disk.paths().filter((each) => each.startsWith('pack'))) {
      const pack = world.sim.call<DiskFile>((done) => world.node.ports.disk.open(path, 'existing', done));
      world.sim.call((done) => pack.sync(done));
    }
    world.node.crash({ keep: 'nothing' });
    expect(world.missing(start(world), next).length).toBe(0);
  });
});
