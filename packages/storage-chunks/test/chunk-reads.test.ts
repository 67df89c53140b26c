import {
  BufferPool,
  type ChunkName,
  type Disk,
  DiskError,
  type DiskFile,
  declareBorrower,
  type SnapshotStore,
} from '@smalti/core';
import { isCachedAsVerified } from '@smalti/core/checkpoint';
import { run } from '@smalti/core/steps';
import { describe, expect, it, vi } from 'vitest';
import { ChunkIndex } from '../src/chunk-index.ts';
import { PackFiles } from '../src/files/pack-files.ts';
import { checkpoint, SMALL, World, withPacks } from './world.ts';

/** A disk that counts reads of packs. */
function countingDisk(disk: Disk, reads: { count: number; bytes: number }): Disk {
  return withPacks(disk, (file) => ({
    readAt: (offset, length, done) => {
      reads.count += 1;
      reads.bytes += length;
      file.readAt(offset, length, done);
    },
  }));
}

/** Requests all the chunks in one event loop turn. */
function readAll(world: World, store: SnapshotStore, names: readonly ChunkName[]): (Uint8Array | null)[] {
  return world.call<(Uint8Array | null)[]>((done) => {
    const found: (Uint8Array | null)[] = [];
    let left = names.length;
    for (const [i, name] of names.entries()) {
      store.get(name, (_, bytes) => {
        found[i] = bytes;
        left -= 1;
        if (left === 0) done(null, found);
      });
    }
  });
}

describe('chunks that are requested in one turn', () => {
  it('are read together, in whatever order, and twice if they are asked for twice', () => {
    const world = new World();
    const reads = { count: 0, bytes: 0 };
    const store = world.open({}, { disk: countingDisk(world.node.ports.disk, reads) });
    const { manifest, chunks } = checkpoint(1, 300);
    world.keep(store, { manifest, chunks });
    reads.count = 0;
    const names = [...chunks.keys()].reverse();
    expect(readAll(world, store, [...names, ...names])).toEqual(
      [...names, ...names].map((name) => chunks.get(name)),
    );
    expect(reads.count).toBe(1);
    const some = names.filter((_, i) => i % 9 === 0);
    expect(readAll(world, store, some)).toEqual(some.map((name) => chunks.get(name)));
    expect(reads.count).toBe(2);
  });

  it('are read within bounds, however many and however far apart they are', () => {
    const world = new World();
    const reads = { count: 0, bytes: 0 };
    const store = world.open({}, { disk: countingDisk(world.node.ports.disk, reads) });
    const { manifest, chunks } = checkpoint(1, 12_000);
    world.keep(store, { manifest, chunks });
    const names = [...chunks.keys()];
    const bytes = [...chunks.values()].reduce((sum, { length }) => sum + length, 0);
    reads.count = 0;
    expect(readAll(world, store, names).includes(null)).toBe(false);
    expect(reads.count).toBeGreaterThan(1);
    expect(reads.count).toBeLessThan(10);
    const ends = [names[0], names.at(-2)] as ChunkName[];
    reads.count = 0;
    reads.bytes = 0;
    expect(readAll(world, store, ends)).toEqual(ends.map((name) => chunks.get(name)));
    expect(reads.count).toBe(2);
    expect(reads.bytes).toBeLessThan(bytes / 100);
  });

  it('are verified separately, so a corrupt chunk does not affect the others', () => {
    const world = new World();
    const store = world.open();
    const { manifest, chunks } = checkpoint(1, 100);
    world.keep(store, { manifest, chunks });
    const names = [...chunks.keys()];
    const rotten = names[10] as ChunkName;
    const pack = Buffer.from(world.node.disk.contents('pack-0000000001'));
    world.node.disk.corrupt('pack-0000000001', pack.indexOf(chunks.get(rotten) as Uint8Array) + 9);
    let reports = 0;
    store.onDamage?.(() => reports++);
    const found = readAll(world, store, names);
    expect(names.filter((_, i) => found[i] === null)).toEqual([rotten]);
    expect(names.filter((name) => !store.has(name))).toEqual([rotten]);
    expect(reports).toBe(1);
  });

  it('are read completely if their pack is collected meanwhile, and its file is removed afterwards', () => {
    const world = new World();
    const held: (() => void)[] = [];
    let isSlow = false;
    let closed = 0;
    const disk = withPacks(world.node.ports.disk, (file) => ({
      readAt: (offset, length, done) =>
        file.readAt(offset, length, (error, bytes) => {
          if (isSlow) held.push(() => done(error, bytes));
          else done(error, bytes);
        }),
      close: (done) => {
        closed += 1;
        file.close(done);
      },
    }));
    const store = world.open(SMALL, { disk });
    const { manifest, chunks } = checkpoint(1);
    world.keep(store, { manifest, chunks });
    isSlow = true;
    const found: (Uint8Array | null)[] = [];
    for (const name of chunks.keys()) store.get(name, (_, bytes) => found.push(bytes));
    world.call((done) => store.drop(manifest.anchor, done));
    world.collect(500);
    expect(store.has(manifest.root)).toBe(false);
    expect([held.length, found.length, closed]).toEqual([1, 0, 0]);
    for (const report of held) report();
    world.sim.runSync(world.sim.now + 100);
    expect(found).toEqual([...chunks.values()]);
    expect(closed).toBe(1);
    expect(world.node.disk.paths().filter((path) => path.startsWith('pack'))).toEqual([]);
  });

  it('are found by a slow read of a parked pack, which holds up neither puts nor other packs', () => {
    const world = new World();
    const held: (() => void)[] = [];
    let isSlow = false;
    const disk = withPacks(world.node.ports.disk, (file) => ({
      readAt: (...args) => (isSlow ? held.push(() => file.readAt(...args)) : file.readAt(...args)),
    }));
    const store = world.open(SMALL, { disk });
    const [kept, dropped] = [checkpoint(1), checkpoint(2, 1_500)];
    for (const each of [kept, dropped]) world.keep(store, each);
    world.collect();
    isSlow = true;
    const found: (Uint8Array | null)[] = [];
    store.get(kept.manifest.root, (_, bytes) => found.push(bytes));
    world.collect(1);
    isSlow = false;
    world.call((done) => store.drop(dropped.manifest.anchor, done));
    world.collect(500);
    world.keep(store, checkpoint(3));
    expect(world.node.disk.paths()).not.toContain('pack-0000000002');
    for (const read of held) read();
    world.collect();
    expect(found).toEqual([kept.chunks.get(kept.manifest.root)]);
  });

  it('are kept if their read fails after compaction has copied them', () => {
    const world = new World();
    const failures: (() => void)[] = [];
    let isFailing = false;
    const disk = withPacks(world.node.ports.disk, (file) => ({
      readAt: (offset, length, done) => {
        if (isFailing) failures.push(() => done(new Error('the read has failed') as never, null as never));
        else file.readAt(offset, length, done);
      },
    }));
    const store = world.open(SMALL, { disk });
    const [kept, dropped] = [checkpoint(1), checkpoint(2, 300)];
    for (const each of [kept, dropped]) world.keep(store, each);
    world.collect(500);
    isFailing = true;
    store.get(kept.manifest.root, () => {});
    world.collect(1);
    isFailing = false;
    world.call((done) => store.drop(dropped.manifest.anchor, done));
    world.collect(500);
    expect([failures.length, world.node.disk.paths().includes('pack-0000000002')]).toEqual([1, true]);
    for (const fail of failures) fail();
    world.collect();
    expect(world.node.disk.paths()).not.toContain('pack-0000000001');
    expect(world.missing(store, kept)).toEqual([]);
  });

  it('may be an empty list, as for a pack whose chunks were all lost before they were copied', () => {
    const { sim, node } = new World();
    const files = new PackFiles(node.ports as never, new ChunkIndex());
    const reported: unknown[] = [];
    run(files.read([]), (_, chunks) => reported.push(chunks));
    expect(reported).toEqual([]);
    sim.runSync(sim.now + 1);
    expect(reported).toEqual([[]]);
  });

  it('are read one by one where they cannot be read together', () => {
    const world = new World();
    const store = world.open();
    const { manifest, chunks } = checkpoint(1, 100);
    world.keep(store, { manifest, chunks });
    const names = [...chunks.keys()].slice(0, 10);
    world.node.disk.fail({ kind: 'read', code: 'io' });
    expect(readAll(world, store, names)).toEqual(names.map((name) => chunks.get(name)));
  });
});

describe('chunks that the disk hashes', () => {
  const { manifest, chunks } = checkpoint(1, 300);
  const names = [...chunks.keys()];

  const withOwnRead = (readAt: DiskFile['readAt']) => ({ readAt, readHashedFor: readAt });

  /** The disk reports the hashes that `report` selects. `sha256` counts the hashes of the store itself. */
  function setUp(report = (hashes: readonly string[]) => hashes) {
    const world = new World();
    const { hasher } = world.node.ports;
    const sha256 = vi.fn(hasher.sha256);
    const disk = withPacks(world.node.ports.disk, (file) => ({
      ...withOwnRead(file.readAt.bind(file)),
      readHashed: (offset, length, ranges, _, done) =>
        file.readHashed?.(offset, length, ranges, hasher, (error, found) =>
          done(error, { ...found, hashes: report(found.hashes) }),
        ),
    }));
    const store = world.open({}, { disk, hasher: { ...hasher, sha256 } });
    world.keep(store, { manifest, chunks });
    sha256.mockClear();
    return { world, store, sha256 };
  }

  it.each([1, 9])('are hashed neither by the store nor by its caller: one in %i is read', (step) => {
    const { world, store, sha256 } = setUp();
    const some = names.filter((_, i) => i % step === 0);
    const found = readAll(world, store, some);
    expect(found).toEqual(some.map((name) => chunks.get(name)));
    expect(some.filter((name, i) => !isCachedAsVerified(name, found[i] as Uint8Array))).toEqual([]);
    expect(sha256).not.toHaveBeenCalled();
  });

  it('are hashed by the store if the disk gives no hash, or a wrong one', () => {
    const { world, store, sha256 } = setUp((hashes) => ['wrong', ...hashes.slice(1, 5)]);
    expect(readAll(world, store, names)).toEqual([...chunks.values()]);
    expect(sha256).toHaveBeenCalledTimes(names.length - 4);
  });

  it('are read with readAt if a wrapper has replaced it, although the wrapper passes readHashed on', () => {
    const world = new World();
    const invert = (bytes: Uint8Array) => bytes.map((byte) => ~byte);
    const disk = withPacks(world.node.ports.disk, (file) => ({
      writeAt: (offset, bytes, done) => file.writeAt(offset, invert(bytes), done),
      writeAndSync: (offset, bytes, done) => file.writeAndSync(offset, invert(bytes), done),
      readAt: declareBorrower<DiskFile['readAt']>((offset, length, done) =>
        file.readAt(offset, length, (error, bytes) => done(error, invert(bytes))),
      ),
    }));
    const store = world.open({}, { disk });
    world.keep(store, { manifest, chunks });
    expect(readAll(world, store, names)).toEqual([...chunks.values()]);
  });

  it('are forgotten if they are damaged', () => {
    const { world, store } = setUp();
    const rotten = names[10] as ChunkName;
    const pack = Buffer.from(world.node.disk.contents('pack-0000000001'));
    world.node.disk.corrupt('pack-0000000001', pack.indexOf(chunks.get(rotten) as Uint8Array) + 9);
    const found = readAll(world, store, names);
    expect(names.filter((_, i) => found[i] === null)).toEqual([rotten]);
    expect(names.filter((name) => !store.has(name))).toEqual([rotten]);
  });
});

describe('getNow', () => {
  it('exists only if the files of the disk have readNow, in a new and in a reopened store', () => {
    for (const has of [true, false]) {
      const world = new World();
      const { disk } = world.node.ports;
      const open = disk.open.bind(disk);
      if (!has)
        disk.open = (path, mode, done) =>
          open(path, mode, (error, file) => done(error, file && Object.assign(file, { readNow: undefined })));
      for (let start = 0; start < 2; start++) {
        const store = world.open();
        expect('getNow' in store).toBe(has);
        world.call((done) => store.close(done));
      }
    }
  });

  it('finds a chunk at every step of its move to another pack', () => {
    const world = new World();
    const { disk } = world.node;
    const store = world.open();
    const [kept, dropped] = [checkpoint(1), checkpoint(2, 300)];
    for (const each of [kept, dropped]) world.keep(store, each);
    store.drop(dropped.manifest.anchor, () => {});
    const unread: ChunkName[] = [];
    while (world.sim.step()) unread.push(...[...kept.chunks.keys()].filter((name) => !store.getNow?.(name)));
    expect([unread, disk.paths().includes('pack-0000000001')]).toEqual([[], false]);
  });

  it.each([
    ['one I/O error', new DiskError('io', 'pack', 'failed'), 1, { isRead: true, has: true }],
    ['two I/O errors', new DiskError('io', 'pack', 'failed'), 2, { isRead: false, has: true }],
    ['a missing file', new DiskError('missing', 'pack', 'gone'), 2, { isRead: false, has: false }],
    ['a lack of resources', new DiskError('full', 'pack', 'no buffers'), 2, { isRead: false, has: true }],
    ['a failed allocation', new RangeError('allocation failed'), 2, { isRead: false, has: true }],
  ])('forgets a chunk only if its file is gone: %s', (_, error, times, expected) => {
    const world = new World();
    let failures = 0;
    const disk = withPacks(world.node.ports.disk, (file) => ({
      readNow: (offset, length) => {
        if (failures++ < times) throw error;
        return file.readNow?.(offset, length) as Uint8Array;
      },
    }));
    const store = world.open(SMALL, { disk });
    const { manifest, chunks } = checkpoint(1);
    world.keep(store, { manifest, chunks });
    const isRead = store.getNow?.(manifest.root) !== null;
    expect({ isRead, has: store.has(manifest.root) }).toEqual(expected);
    expect(store.getNow?.(manifest.root)).toEqual(expected.has ? chunks.get(manifest.root) : null);
  });
});

describe('chunks that are read for a peer', () => {
  const { manifest, chunks } = checkpoint(1, 300);
  const names = [...chunks.keys()];
  const serve = (world: World, store: SnapshotStore, loan = new BufferPool().startLoan()) =>
    world.call<readonly (Uint8Array | null)[]>((done) => store.getMany?.(names, loan.allocate, done));

  it('are hashed once in each process, while other reads hash every time', () => {
    const world = new World();
    const sha256 = vi.fn(world.node.ports.hasher.sha256);
    const open = () => world.open(SMALL, { hasher: { ...world.node.ports.hasher, sha256 } });
    let store = open();
    const countHashes = (read: () => unknown) => {
      sha256.mockClear();
      expect(read()).toEqual([...chunks.values()]);
      return sha256.mock.calls.length;
    };
    world.keep(store, { manifest, chunks });
    expect(countHashes(() => serve(world, store))).toBe(0);
    world.call((done) => store.close(done));
    store = open();
    // Opening has verified only the last batch.
    expect(countHashes(() => serve(world, store))).toBeGreaterThan(names.length / 2);
    expect(countHashes(() => serve(world, store))).toBe(0);
    expect(countHashes(() => readAll(world, store, names))).toBe(names.length);
  });

  it('take one read for each of two responses with the same chunks', () => {
    const world = new World();
    const reads = { count: 0, bytes: 0 };
    const store = world.open({}, { disk: countingDisk(world.node.ports.disk, reads) });
    world.keep(store, { manifest, chunks });
    reads.count = 0;
    store.getMany?.(names, new BufferPool().startLoan().allocate, () => {});
    serve(world, store);
    expect(reads.count).toBe(2);
  });

  it('share no buffer with another read of the same turn', () => {
    const world = new World();
    const store = world.open({});
    world.keep(store, { manifest, chunks });
    const loan = new BufferPool().startLoan();
    const done = vi.fn();
    store.getMany?.(names.slice(0, -1), loan.allocate, done);
    const others = readAll(world, store, names.slice(-1));
    world.collect(100);
    expect(done.mock.lastCall?.[1]).toEqual([...chunks.values()].slice(0, -1));
    loan.release();
    expect(done.mock.lastCall?.[1][0]).not.toEqual([...chunks.values()][0]);
    expect(others).toEqual([...chunks.values()].slice(-1));
  });

  it.each(['disk', 'hasher'] as const)('are not pooled if a wrapper of the %s could keep them', (port) => {
    const world = new World();
    const { disk, hasher } = world.node.ports;
    const wrappers = {
      disk: withPacks(disk, (file) => ({ readAt: (...args) => file.readAt(...args) })),
      hasher: { ...hasher, crc32: vi.fn(hasher.crc32) },
    };
    const store = world.open({}, { [port]: wrappers[port] });
    world.keep(store, { manifest, chunks });
    const loan = new BufferPool().startLoan();
    const served = serve(world, store, loan);
    loan.release();
    expect(served).toEqual([...chunks.values()]);
  });
});
