import { describe, expect, it } from 'vitest';
import { entries, World } from './world.ts';

const MIB = 1024 * 1024;

/** Opens a store, and tracks how much of its next segment is allocated. */
function opened() {
  const world = new World(1, { segmentBytes: 8 * MIB });
  const next = { mib: 0 };
  world.node.disk.onOperation(({ kind, length, path }, stage) => {
    if (kind === 'allocate' && stage === 'submitted' && path === 'wal-0000000002.log')
      next.mib = length / MIB;
  });
  const store = world.open();
  const began = world.sim.now;
  const until = (ms: number): number => {
    world.sim.runSync(began + ms);
    return next.mib;
  };
  return { world, store, log: world.openLog(store), until, took: () => world.sim.now - began };
}

describe('the next segment', () => {
  it('is allocated at 1 MiB every 100 ms', () => {
    const { until } = opened();
    expect([until(90), until(190), until(1_000)]).toEqual([1, 2, 8]);
  });

  it('is allocated faster as the current one fills up', () => {
    const { world, log, until } = opened();
    world.write(log, { entries: entries(1, 4, 1, MIB) });
    expect(until(290)).toBe(8);
  });

  it('is allocated without pauses if a write is waiting for it', () => {
    const { world, log, took } = opened();
    world.write(log, { entries: entries(1, 1, 1, 8 * MIB) });
    expect(took()).toBeLessThan(100);
  });

  it('is completed in one piece if a write is waiting for it', () => {
    const { world, log, until } = opened();
    until(50);
    const lengths: number[] = [];
    world.node.disk.onOperation(({ kind, length }, stage) => {
      if (kind === 'allocate' && stage === 'submitted') lengths.push(length);
    });
    world.write(log, { entries: entries(1, 1, 1, 8 * MIB) });
    expect(lengths[0]).toBe(8 * MIB);
  });

  it('is twice as large as the last one, from firstSegmentBytes up to segmentBytes', () => {
    const world = new World(1, { segmentBytes: 32 * 1024, firstSegmentBytes: 8 * 1024 });
    const sizes: number[] = [];
    world.node.disk.onOperation(({ kind, length, path }, stage) => {
      if (kind === 'allocate' && stage === 'submitted' && path.startsWith('wal-')) sizes.push(length / 1024);
    });
    const log = world.openLog(world.open());
    for (let index = 1; index <= 30; index++) world.write(log, { entries: entries(index, index, 1, 2048) });
    expect(sizes.slice(0, 4)).toEqual([8, 16, 32, 32]);
  });

  it('does not keep the store from closing', () => {
    const { world, store, until, took } = opened();
    until(20);
    world.wait((done) => store.close(done));
    expect(took()).toBeLessThan(100);
  });
});
