import { type Disk, DiskError, type DiskFile, type SnapshotStore } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { checkpoint, World, withPacks } from './world.ts';

describe('a batch that a failed sync has left in the page cache survives a power loss', () => {
  const kept = checkpoint(1, 6_000);
  const next = checkpoint(2, 4_500);

  /** Starts a process whose store writes each put as one batch. The batch of `next` fills the first pack. */
  function start(world: World, wrap = (disk: Disk) => disk): SnapshotStore {
    world.node.restart();
    const packBytes = kept.manifest.bytes * 1.25;
    return world.open(
      {
        packBytes: Math.ceil(packBytes),
        batchBytes: 1 << 22,
        collectAfterMs: 10,
        graceMs: 0,
      },
      { disk: wrap(world.node.ports.disk) },
    );
  }

  function collectGarbage(world: World): void {
    const store = start(world);
    world.keep(store, kept);
    world.collect();
    world.keep(store, checkpoint(3));
  }

  /** Makes the reads of one byte of the first pack fail. */
  const withBadBlock = (world: World, badAt: number) => (disk: Disk) =>
    withPacks(disk, (file) => ({
      readAt(at, length, done) {
        if (!file.path.endsWith('1') || at > badAt || at + length <= badAt) file.readAt(at, length, done);
        else
          world.node.clock.setTimer(0, () =>
            done(new DiskError('io', file.path, 'bad block'), null as never),
          );
      },
    }));

  it.each<[string, (world: World) => void]>([
    ['after one restart', (world) => void start(world)],
    [
      'after a start on a full disk',
      (world) => {
        const { disk } = world.node;
        start(world);
        start(world);
        disk.capacity = disk.used + 8_192;
        start(world);
        disk.capacity = Number.POSITIVE_INFINITY;
      },
    ],
    ['after garbage collection', collectGarbage],
    [
      'after a read error in another batch of its pack',
      (world) => {
        start(world, withBadBlock(world, 8_192));
        collectGarbage(world);
      },
    ],
  ])('%s', (_, meanwhile) => {
    const world = new World();
    const first = start(world);
    world.keep(first, kept);
    world.node.disk.fail({ kind: 'sync', code: 'io' });
    expect(() => world.call((done) => first.put(next.chunks, done))).toThrow('planned fault');
    meanwhile(world);
    expectNextSurvives(world);
  });

  it('if it has the number of an earlier batch, which a read error had hidden', () => {
    const world = new World();
    let lastAt = 0;
    const first = start(world, (disk) =>
      withPacks(disk, (file) => ({
        writeAndSync(at, ...rest) {
          lastAt = at;
          file.writeAndSync(at, ...rest);
        },
      })),
    );
    world.keep(first, kept);
    world.call((done) => first.put(checkpoint(3, 1).chunks, done));
    // The reads of the earlier batch succeed, because they end before this offset.
    const second = start(world, withBadBlock(world, lastAt));
    world.node.disk.fail({ kind: 'sync', code: 'io' });
    expect(() => world.call((done) => second.put(next.chunks, done))).toThrow('planned fault');
    expectNextSurvives(world);
  });

  function expectNextSurvives(world: World): void {
    world.keep(start(world), next);
    // Deletions become durable, but the data of the failed sync never does.
    for (const path of world.node.disk.paths().filter((each) => each.startsWith('pack'))) {
      const pack = world.sim.call<DiskFile>((done) => world.node.ports.disk.open(path, 'existing', done));
      world.sim.call((done) => pack.sync(done));
    }
    world.node.crash({ keep: 'nothing' });
    expect(world.missing(start(world), next).length).toBe(0);
  }
});
