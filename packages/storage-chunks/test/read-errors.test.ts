import { type ChunkName, DiskError } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { checkpoint, SMALL, World, withPacks } from './world.ts';

const PACK = 'pack-0000000001';
const KEPT = checkpoint(1, 100);
const LEAF = [...KEPT.chunks.keys()][1] as ChunkName;

/**
 * Opens a store whose reads fail during an outage, and wherever they include a bad byte of the first pack.
 */
function setup() {
  const world = new World();
  const faults = { isOutage: false, badBytes: [] as number[] };
  const disk = withPacks(world.node.ports.disk, (file) => ({
    readAt: (at, length, done) => {
      const fails =
        faults.isOutage ||
        (file.path === PACK && faults.badBytes.some((bad) => bad >= at && bad < at + length));
      file.readAt(at, length, (error, bytes) =>
        done(fails ? new DiskError('io', file.path, 'failed') : error, bytes),
      );
    },
  }));
  const open = () => world.open(SMALL, { disk });
  const offsetOf = (name: ChunkName) =>
    Buffer.from(world.node.disk.contents(PACK)).indexOf(KEPT.chunks.get(name) as Uint8Array);
  const packs = () => world.node.disk.paths().filter((path) => /^pack-\d+$/.test(path));
  return { world, faults, open, store: open(), offsetOf, packs };
}

describe('an outage of reads', () => {
  it.each(['a manifest', 'a lease'])('loses no chunk of %s to the collector', (holder) => {
    const { world, faults, store } = setup();
    world.keep(store, KEPT);
    faults.isOutage = true;
    if (holder === 'a lease') {
      store.lease(KEPT.manifest.root, Number.MAX_SAFE_INTEGER);
      world.call((done) => store.drop(KEPT.manifest.anchor, done));
    }
    world.collect();
    expect(world.missing(store, KEPT)).toHaveLength(KEPT.chunks.size);
    faults.isOutage = false;
    expect(world.missing(store, KEPT)).toEqual([]);
  });

  it('does not fill the disk with replacements', () => {
    const { world, faults, store, packs } = setup();
    world.keep(store, KEPT);
    faults.isOutage = true;
    for (let i = 0; i < 20; i++) {
      world.missing(store, KEPT);
      world.call((done) => store.put(KEPT.chunks, done));
    }
    expect(packs()).toEqual([PACK]);
  });

  it('at the start ends without a restart', () => {
    const { world, faults, store, open } = setup();
    world.keep(store, KEPT);
    world.call((done) => store.close(done));
    faults.isOutage = true;
    const reopened = open();
    world.collect(900_000);
    expect(reopened.has(LEAF)).toBe(false);
    faults.isOutage = false;
    world.collect(61_000);
    expect(world.missing(reopened, KEPT)).toEqual([]);
  });

  it('at the start hides no manifest if it is short', () => {
    const { world, store, open } = setup();
    world.keep(store, KEPT);
    world.call((done) => store.close(done));
    world.node.disk.fail({ kind: 'read', path: 'manifest-0000000000000001', times: 3 });
    expect(open().manifests()).toEqual([KEPT.manifest]);
  });

  /** Returns a store with several packs, none of which it could read at its start. The outage is over. */
  function unscanned() {
    const { world, faults, store, open } = setup();
    const large = checkpoint(1, 3_000);
    world.keep(store, large);
    world.call((done) => store.close(done));
    faults.isOutage = true;
    const reopened = open();
    faults.isOutage = false;
    const names = [...large.chunks.keys()];
    return {
      world,
      store: reopened,
      foundShare: () => names.filter((name) => reopened.has(name)).length / names.length,
    };
  }

  it('at the start hides only the last batch of each pack while the disk is full', () => {
    const { world, foundShare } = unscanned();
    world.node.disk.capacity = 0;
    world.collect(2_000);
    expect(foundShare()).toBeGreaterThan(0.8);
    expect(foundShare()).toBeLessThan(1);
  });

  it('at the start makes no put wait for the scan of all packs', () => {
    const { world, store, foundShare } = unscanned();
    world.collect(1_000);
    const atPut = world.call<number>((done) =>
      store.put(checkpoint(2).chunks, (error) => done(error, foundShare())),
    );
    expect(atPut).toBeGreaterThan(0.1);
    expect(atPut).toBeLessThan(1);
  });
});

describe('a bad sector', () => {
  it('is named by a commit, and replaced by a put', () => {
    const { world, faults, store, offsetOf } = setup();
    world.keep(store, KEPT);
    const parts = [...KEPT.chunks.keys()].slice(1, 3);
    faults.badBytes = parts.map(offsetOf);
    expect(world.missing(store, KEPT)).toEqual(parts);
    const commit = () => world.call((done) => store.commit(KEPT.manifest, done));
    expect(commit).toThrow(`${LEAF} cannot be read`);
    expect(commit).toThrow(expect.objectContaining({ details: expect.objectContaining({ parts }) }));
    world.keep(store, KEPT);
    expect(world.missing(store, KEPT)).toEqual([]);
  });

  it('hides no later batch from a start, and its pack is replaced once the checkpoint is whole', () => {
    const { world, faults, store, open, offsetOf, packs } = setup();
    world.keep(store, KEPT);
    world.call((done) => store.close(done));
    faults.badBytes = [offsetOf(LEAF)];
    const reopened = open();
    world.collect();
    expect(reopened.has(KEPT.manifest.root)).toBe(true);
    expect(packs()).toContain(PACK);
    world.keep(reopened, KEPT);
    world.collect();
    expect(packs()).not.toContain(PACK);
    expect(world.missing(reopened, KEPT)).toEqual([]);
  });
});

it.each([
  ['leaf', LEAF],
  ['root', KEPT.manifest.root],
])('garbage on a full disk makes room for the repair of a %s', (_, lost) => {
  const { world, store, offsetOf } = setup();
  const { disk } = world.node;
  const garbage = checkpoint(2, 3_000);
  for (const each of [KEPT, garbage]) world.keep(store, each);
  disk.corrupt(PACK, offsetOf(lost));
  expect(world.missing(store, KEPT)).toEqual([lost]);
  const put = () => world.call((done) => store.put(KEPT.chunks, done));
  // A refused write gives up the pack's preallocated space.
  disk.fail({ kind: 'write', code: 'full' });
  expect(put).toThrow('no space');
  disk.capacity = disk.used;
  expect(put).toThrow('no space');
  world.call((done) => store.drop(garbage.manifest.anchor, done));
  world.collect();
  // Without the root, the collector must wait for a put to supply it.
  if (lost !== LEAF) expect(put).toThrow('no space');
  world.collect();
  put();
  expect(world.missing(store, KEPT)).toEqual([]);
});
