import type { ChunkName, SnapshotStore } from '@smalti/core';
import { nameOfChunk } from '@smalti/core/checkpoint';
import { nodeHasher } from '@smalti/platform-node';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { ChunkIndex } from '../src/chunk-index.ts';
import type { ChunksOptions } from '../src/index.ts';
import { buildCheckpoint, type Checkpoint, SMALL, World, withOneChange, withPacks } from './world.ts';

const FOREVER = Number.POSITIVE_INFINITY;
const MIB = 1024 * 1024;

/** A store that counts the reads of its packs. */
class CountedStore {
  readonly world = new World();
  readonly store: SnapshotStore;
  #reads = 0;

  constructor(options: ChunksOptions, first: Checkpoint) {
    const disk = withPacks(this.world.node.ports.disk, (file) => ({
      readAt: (offset, length, done) => {
        this.#reads += 1;
        file.readAt(offset, length, done);
      },
    }));
    this.store = this.world.open(options, { disk });
    this.world.keep(this.store, first);
    this.world.collect(600_000);
  }

  /** Returns the number of reads during `work` and the `ms` after it. */
  readsOf(work: () => void, ms = 0): number {
    const before = this.#reads;
    work();
    this.world.collect(ms);
    return this.#reads - before;
  }
}

/** Returns a checkpoint with only the chunks that `base` lacks. */
function changesOf({ manifest, chunks }: Checkpoint, base: Checkpoint): Checkpoint {
  return { manifest, chunks: new Map([...chunks].filter(([name]) => !base.chunks.has(name))) };
}

describe.each([1, 2])('a commit of one change in format %i', (version) => {
  const first = withOneChange(1, 4_000, version);
  const second = changesOf(withOneChange(2, 4_000, version), first);
  const [leaf] = [...first.chunks.keys()] as [ChunkName];

  it('reads only the changed path, also while a round marks', () => {
    const counted = new CountedStore({ ...SMALL, collectBytesPerSecond: 4096 }, first);
    const { world, store } = counted;
    expect(counted.readsOf(() => store.lease(null, FOREVER).release(), 50)).toBeGreaterThan(0);
    expect(counted.readsOf(() => world.keep(store, second))).toBeLessThanOrEqual(second.chunks.size);
    expect(store.hasTree?.(second.manifest.root)).toBe(true);
  });

  it.each(['missing', 'io'] as const)('is refused after a read of an unchanged leaf gave "%s"', (code) => {
    const { world, store } = new CountedStore(SMALL, first);
    world.node.disk.fail({ kind: 'read', code, path: 'pack-0000000001', times: 1_000 });
    expect(store.getNow?.(leaf)).toBeNull();
    expect(store.hasTree?.(first.manifest.root)).toBe(false);
    expect(() => world.keep(store, second)).toThrow('is incomplete');
  });
});

describe.each([1, 2])('the first commit of a process in format %i', (version) => {
  it('decodes the name of no leaf', () => {
    const { manifest, chunks } = withOneChange(1, 500, version);
    const leaves = [...chunks]
      .filter(([, bytes]) => Buffer.from(bytes).includes(Buffer.alloc(60)))
      .map(([name]) => name);
    const world = new World();
    const store = world.open({ ...SMALL, graceMs: 600_000 });
    world.call((done) => store.put(chunks, done));
    const find = vi.spyOn(ChunkIndex.prototype, 'find');
    onTestFinished(() => find.mockRestore());
    world.call((done) => store.commit(manifest, done));
    expect(leaves.length).toBeGreaterThan(50);
    expect(find.mock.calls.filter(([name]) => leaves.includes(name))).toEqual([]);
    expect(leaves.filter((name) => !store.hasTree?.(name))).toEqual([]);
  });

  it('misses any chunk, also a segment of one large item among small ones', () => {
    const items = Array.from({ length: 30 }, (_, i) => ({
      key: Uint8Array.of(i),
      value: new Uint8Array(i === 15 ? 1_500 : 60).fill(i),
    }));
    const { manifest, chunks } = buildCheckpoint(1, items, version);
    for (const missing of chunks.keys()) {
      const world = new World();
      const others = new Map([...chunks].filter(([name]) => name !== missing));
      expect(() => world.keep(world.open(SMALL), { manifest, chunks: others })).toThrow('is incomplete');
    }
  });
});

it('a start reads the batch headers of an indexed pack concurrently', () => {
  const options = { packBytes: 64 * 1024, batchBytes: 4096 };
  const { world } = new CountedStore(options, withOneChange(1, 2_000));
  world.node.kill();
  world.node.restart();
  let [pending, peak] = [0, 0];
  const disk = withPacks(world.node.ports.disk, (file) => ({
    readAt: (offset, length, done) => {
      peak = Math.max(peak, ++pending);
      file.readAt(offset, length, (error, bytes) => {
        pending -= 1;
        done(error, bytes);
      });
    },
  }));
  world.open(options, { disk });
  expect(peak).toBeGreaterThan(10);
});

it('reports progress throughout the first commit after a start, and not after it', () => {
  const first = withOneChange(1, 2_000);
  const { world } = new CountedStore(SMALL, first);
  world.node.kill();
  world.node.restart();
  const disk = withPacks(world.node.ports.disk, (file) => ({
    readAt: (...args) => world.sim.schedule(100, 'slow read', () => file.readAt(...args)),
  }));
  const store = world.open({ ...SMALL, graceMs: 600_000 }, { disk });
  const times = [world.sim.now];
  world.call((done) => store.commit(first.manifest, done, () => times.push(world.sim.now)));
  times.push(world.sim.now);
  world.collect(1_200_000);
  expect(times.length).toBeGreaterThan(5);
  expect(Math.max(...times.map((time, i) => time - (times[i - 1] ?? time)))).toBeLessThan(110);
});

it('loses all chunks of a deleted pack at the first read, and takes them again', () => {
  const first = withOneChange(1, 2_000);
  const { world, store } = new CountedStore(SMALL, first);
  world.sim.call((done) => world.node.ports.disk.unlink('pack-0000000001', done));
  const names = [...first.chunks.keys()];
  expect(store.getNow?.(names[0] as ChunkName)).toBeNull();
  expect(names.filter((name) => !store.has(name))).toEqual(world.missing(store, first));
  world.keep(store, first);
  world.collect();
  expect(world.missing(store, first)).toEqual([]);
});

describe('a store of 17 MiB with default options', () => {
  const first = withOneChange(1, 4_000);
  const second = changesOf(withOneChange(2, 4_000), first);
  const chunkOf = (length: number): Map<ChunkName, Uint8Array> => {
    const bytes = new Uint8Array(length);
    return new Map([[nameOfChunk(bytes, nodeHasher), bytes]]);
  };

  function openLarge(): CountedStore {
    const counted = new CountedStore({}, first);
    const { world, store } = counted;
    store.lease(null, FOREVER);
    world.call((done) => store.put(chunkOf(17 * MIB), done));
    expect(counted.readsOf(() => store.lease(null, FOREVER).release(), 5_000)).toBeGreaterThan(0);
    return counted;
  }

  function replaceCheckpoint({ world, store }: CountedStore): void {
    world.keep(store, second);
    world.call((done) => store.drop(first.manifest.anchor, done));
  }

  it('runs no round for leases on a checkpoint, and postpones the one after a small change', () => {
    const counted = openLarge();
    const { world, store } = counted;
    const { root } = first.manifest;
    expect(counted.readsOf(() => store.lease(root, FOREVER).release(), 700_000)).toBe(0);
    expect(counted.readsOf(() => store.lease(root, world.node.clock.now() + 100), 700_000)).toBe(0);
    expect(counted.readsOf(() => replaceCheckpoint(counted), 590_000)).toBeLessThan(second.chunks.size);
    world.collect(20_000);
    expect(store.has(root)).toBe(false);
  });

  it.each(['a put', 'the log'])('collects at once when %s finds the disk full', (finder) => {
    const counted = openLarge();
    const { world, store } = counted;
    replaceCheckpoint(counted);
    if (finder === 'the log') store.collectNow?.();
    else {
      world.node.disk.fail({ kind: 'write', code: 'full' });
      expect(() => world.call((done) => store.put(chunkOf(10), done))).toThrow('no space');
    }
    world.collect(5_000);
    expect(store.has(first.manifest.root)).toBe(false);
  });
});
