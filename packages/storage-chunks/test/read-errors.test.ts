import { type ChunkName, DiskError } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { checkpoint, SMALL, World, withPacks } from './world.ts';

const PACK = 'pack-0000000001';
const KEPT = checkpoint(1, 100);
const LEAF = [...KEPT.chunks.keys()][1] as ChunkName;

/** Opens a store whose reads fail during an outage, and wherever they include the bad byte of the first pack. */
function setup() {
  const world = new World();
  const faults = { isOutage: false, badByte: -1 };
  const disk = withPacks(world.node.ports.disk, (file) => ({
    readAt: (at, length, done) => {
      const fails =
        faults.isOutage || (file.path === PACK && faults.badByte >= at && faults.badByte < at + length);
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
});

describe('a bad sector', () => {
  it('is named by a commit, and replaced by a put', () => {
    const { world, faults, store, offsetOf } = setup();
    world.keep(store, KEPT);
    faults.badByte = offsetOf(LEAF);
    expect(world.missing(store, KEPT)).toEqual([LEAF]);
    expect(() => world.call((done) => store.commit(KEPT.manifest, done))).toThrow(`${LEAF} cannot be read`);
    world.keep(store, KEPT);
    expect(world.missing(store, KEPT)).toEqual([]);
  });

  it('hides no later batch from a start, and its pack is replaced once the checkpoint is whole', () => {
    const { world, faults, store, open, offsetOf, packs } = setup();
    world.keep(store, KEPT);
    world.call((done) => store.close(done));
    faults.badByte = offsetOf(LEAF);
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
  world.call((done) => store.drop(garbage.manifest.anchor, done));
  disk.capacity = 0;
  disk.fail({ kind: 'write', code: 'full', times: 1_000 });
  world.collect();
  expect(() => world.call((done) => store.put(KEPT.chunks, done))).toThrow('no space');
  world.collect();
  expect(disk.paths()).not.toContain('pack-0000000002');
  expect(world.missing(store, KEPT)).toEqual([lost]);
});
