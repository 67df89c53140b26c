import { type ChunkName, DecodeError, type SnapshotItem, textCodec } from '@smalti/core';
import {
  ChunkPlan,
  DamagedChunk,
  DEFAULT_CHECKPOINT_FORMAT,
  decodeFormat,
  decodeRoot,
  encodeFormat,
  encodeRoot,
  MAX_ROOT_BYTES,
  nameOfChunk,
  reach,
  toChunkName,
  verifyCheckpoint,
  walkTree,
} from '@smalti/core/checkpoint';
import { decodeChunk } from '@smalti/core/internal';
import { simHasher } from '@smalti/simulator';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { CheckpointCutter } from '../../src/cutting/checkpoint-cutter.ts';
import { itemSource } from '../../src/cutting/item-source.ts';
import {
  bytesOf,
  type Chunks,
  cutAll,
  cutTree,
  FORMAT,
  formatItems,
  header,
  item,
  runWalk,
  SMALL_FORMAT,
  seededBytes,
} from './fixtures.ts';

const items = Array.from({ length: 3000 }, (_, i) => item(i));
const sessions = [{ key: textCodec.encode('c1'), value: seededBytes(9000, 4) }];

function fetchAll(
  root: ChunkName,
  from: Chunks,
  have: Chunks,
  whole: (name: ChunkName) => boolean,
): ChunkPlan {
  const plan = new ChunkPlan({ root, hasher: simHasher, whole });
  while (!plan.done) {
    // Replies arrive in a different order from the requests.
    for (const name of [...plan.take(7)].reverse()) {
      const bytes = from.get(name) as Uint8Array;
      have.set(name, bytes);
      expect(plan.add(name, bytes)).toBe(true);
    }
  }
  return plan;
}

function reachableChunks(root: ChunkName, chunks: Chunks): { names: ChunkName[]; read: number } {
  const names: ChunkName[] = [];
  let read = 0;
  const search = reach(root, simHasher, () => false);
  for (let step = search.next(); step.done !== true;) {
    if ('names' in step.value) {
      names.push(...step.value.names);
      step = search.next();
    } else {
      read += step.value.get.length;
      step = search.next(step.value.get.map((name) => chunks.get(name) ?? null));
    }
  }
  return { names, read };
}

describe('a walk over split items', () => {
  it('requests chunks in batches and yields few large items at once, whatever their lengths', async () => {
    const lengths = fc.array(fc.oneof(fc.nat(300), fc.integer({ min: 4_000, max: 400_000 })), {
      maxLength: 80,
    });
    await fc.assert(
      fc.property(lengths, (all) => {
        const given = all.map((length, i) => ({
          key: textCodec.encode(`${1_000 + i}`),
          value: seededBytes(length, i),
        }));
        const cut = cutTree(given, DEFAULT_CHECKPOINT_FORMAT);
        const seen: SnapshotItem[] = [];
        let gets = 0;
        const walk = walkTree(cut.tree, DEFAULT_CHECKPOINT_FORMAT, simHasher);
        for (let step = walk.next(); step.done !== true;) {
          if ('items' in step.value) {
            const long = step.value.items.filter(({ value }) => value.length > 4_096);
            const bytes = long.reduce((sum, { value }) => sum + value.length, 0);
            expect(long.length < 2 || bytes <= 256 * 1024).toBe(true);
            seen.push(...step.value.items);
            step = walk.next(undefined);
          } else {
            gets += 1;
            expect(step.value.get.length).toBeLessThanOrEqual(64);
            step = walk.next(step.value.get.map((name) => cut.chunks.get(name) ?? null));
          }
        }
        expect(formatItems(seen)).toEqual(formatItems(given));
        // Expect a few read requests for each group of items, and one read request for each batch of
        // segments.
        const bytes = all.reduce((sum, length) => sum + length, 0);
        expect(gets).toBeLessThan(8 + 4 * Math.ceil(bytes / (128 * 1024)) + all.length / 4);
      }),
      { numRuns: 30 },
    );
  });
});

describe('a checkpoint', () => {
  it('does not depend on step sizes or item batching', async () => {
    const whole = cutAll({ machine: items, sessions }, SMALL_FORMAT, () => 1e9);
    await fc.assert(
      fc.property(fc.array(fc.integer({ min: 1, max: 20_000 }), { minLength: 1, maxLength: 20 }), (steps) => {
        let turn = 0;
        const cut = cutAll(
          { sessions, machine: items },
          SMALL_FORMAT,
          () => steps[turn++ % steps.length] as number,
        );
        expect(cut.checkpoint).toEqual(whole.checkpoint);
        expect(cut.order).toEqual(whole.order);
      }),
      { numRuns: 10 },
    );
  });

  it('is built in steps that barely exceed their budget, even with large items', () => {
    const asked: number[] = [];
    const long = Array.from({ length: 40 }, (_, i) => item(i, 0, 40_000));
    const source = {
      length: long.length,
      items: (from: number, to: number) => {
        asked.push(to - from);
        return long.slice(from, to);
      },
    };
    const cutter = new CheckpointCutter({
      header: header(),
      sections: new Map([['machine', source]]),
      hasher: simHasher,
    });
    let largest = 0;
    while (cutter.result === null) {
      largest = Math.max(
        largest,
        cutter.step(10_000).reduce((sum, { bytes }) => sum + bytes.length, 0),
      );
    }
    // The last step may overshoot its budget by a segment, and by the segment lists and leaves above that
    // segment.
    expect(largest).toBeLessThanOrEqual(10_000 + 4 * FORMAT.maxBytes);
    expect(Math.max(...asked)).toBe(1);
  });

  it('yields no more chunks once it is finished', () => {
    const sections = new Map([['machine', itemSource(items.slice(0, 3))]]);
    const cutter = new CheckpointCutter({ header: header(), sections, hasher: simHasher });
    expect(cutter.step(1e9)).toHaveLength(2);
    const { result } = cutter;
    expect([cutter.step(1e9), cutter.result]).toEqual([[], result]);
    expect(result).not.toBeNull();
  });

  it('yields children before parents, and the root last', () => {
    const { checkpoint, chunks, order } = cutAll({ machine: items, sessions });
    expect(order.at(-1)).toBe(checkpoint.name);
    // A missing chunk is listed, but not traversed.
    expect(reachableChunks(checkpoint.name, new Map())).toEqual({ names: [checkpoint.name], read: 1 });
    const { names } = reachableChunks(checkpoint.name, chunks);
    expect(new Set(names)).toEqual(new Set(chunks.keys()));
    const place = new Map(order.map((name, i) => [name, i]));
    for (const [name, bytes] of chunks) {
      const chunk = decodeChunk(bytes);
      if (chunk.kind !== 'inner') continue;
      for (const child of chunk.children) {
        expect(place.get(child.name)).toBeLessThan(place.get(name) as number);
      }
    }
    expect(checkpoint.bytes).toBe(bytesOf(chunks));
  });

  it('passes verification, or names the chunk that fails it', () => {
    const { checkpoint, chunks } = cutAll({ machine: items.slice(0, 700), sessions });
    const { result, items: all } = runWalk(
      verifyCheckpoint(checkpoint.name, simHasher),
      (name) => chunks.get(name) ?? null,
    );
    expect(result).toEqual(checkpoint.root);
    expect(formatItems(all)).toEqual(formatItems([...items.slice(0, 700), ...sessions]));
    for (const damaged of chunks.keys()) {
      for (const bytes of [null, new Uint8Array(3), chunks.get(checkpoint.name) as Uint8Array]) {
        if (bytes === chunks.get(damaged)) continue;
        const walk = verifyCheckpoint(checkpoint.name, simHasher);
        let error: unknown = null;
        try {
          runWalk(walk, (name) => (name === damaged ? bytes : (chunks.get(name) ?? null)));
        } catch (caught) {
          error = caught;
        }
        expect(error).toBeInstanceOf(DamagedChunk);
        expect((error as DamagedChunk).part).toBe(damaged);
      }
    }
  });

  it('is rejected if its totals or chunk boundaries are wrong', () => {
    const { checkpoint, chunks } = cutAll({ machine: items });
    const [section] = checkpoint.root.sections;
    if (section === undefined) throw new Error('no section');
    const get = (name: ChunkName): Uint8Array | null => chunks.get(name) ?? null;
    for (const wrong of [{ items: section.items + 1 }, { bytes: section.bytes - 1 }]) {
      expect(() => runWalk(walkTree({ ...section, ...wrong }, FORMAT, simHasher), get)).toThrow(
        /its parent lists/,
      );
    }
    // Chunk the same items with size limits that differ from the limits declared in the checkpoint's root.
    const other = cutAll({ machine: items }, { ...FORMAT, targetBytes: 3000 });
    const lie = encodeRoot({ ...other.checkpoint.root, format: FORMAT });
    const name = toChunkName(Buffer.from(simHasher.sha256(lie)).toString('hex'));
    other.chunks.set(name, lie);
    expect(() =>
      runWalk(verifyCheckpoint(name, simHasher), (each) => other.chunks.get(each) ?? null),
    ).toThrow(/wrong chunk boundaries/);
  });

  it('can be enumerated by reading a few percent of it', () => {
    const long: SnapshotItem[] = [...items.slice(0, 1000), item(2000, 0, 600_000), ...items.slice(2001)];
    // Each item fills a leaf to its last byte.
    const filling = Array.from({ length: 100 }, (_, i) => item(i, 0, 4_092));
    for (const machine of [items, long, filling]) {
      const { checkpoint, chunks } = cutAll({ machine, sessions });
      const { names, read } = reachableChunks(checkpoint.name, chunks);
      expect(new Set(names)).toEqual(new Set(chunks.keys()));
      expect(read).toBeLessThan(chunks.size / 10);
    }
  });
});

describe('a chunk plan', () => {
  const old = cutAll({ machine: items, sessions });
  const next = cutAll({ machine: items.with(1500, item(1500, 1)).toSpliced(100, 1), sessions });

  it('takes exactly what is missing', () => {
    const have: Chunks = new Map();
    const all = fetchAll(old.checkpoint.name, old.chunks, have, () => false);
    expect(new Set(have.keys())).toEqual(new Set(old.chunks.keys()));
    expect(all.bytes).toEqual({ total: bytesOf(old.chunks), added: bytesOf(old.chunks), reused: 0 });

    const fetched: Chunks = new Map();
    const plan = fetchAll(next.checkpoint.name, next.chunks, fetched, (name) => old.chunks.has(name));
    const missing = [...next.chunks.keys()].filter((name) => !old.chunks.has(name));
    expect(new Set(fetched.keys())).toEqual(new Set(missing));
    expect(plan.bytes.added + plan.bytes.reused).toBe(plan.bytes.total);
    expect(bytesOf(fetched)).toBeLessThan(plan.bytes.total / 5);
  });

  it('takes missing chunks in read order, whatever order they arrive in', () => {
    const plan = new ChunkPlan({ root: old.checkpoint.name, hasher: simHasher, whole: () => false });
    const read: ChunkName[] = [];
    for (let [name] = plan.take(1); name !== undefined; [name] = plan.take(1)) {
      read.push(name);
      plan.add(name, old.chunks.get(name) as Uint8Array);
    }
    const other = new ChunkPlan({ root: old.checkpoint.name, hasher: simHasher, whole: () => false });
    while (!other.done) {
      const names = other.take(7);
      const places = names.map((name) => read.indexOf(name));
      expect(places).toEqual([...places].sort((a, b) => a - b));
      const [first, ...more] = names as [ChunkName, ...ChunkName[]];
      for (const name of more.reverse()) other.add(name, old.chunks.get(name) as Uint8Array);
      other.giveBack(first);
      expect(other.take(1)).toEqual([first]);
      other.add(first, old.chunks.get(first) as Uint8Array);
    }
  });

  it('gives the exact size of each chunk it takes, except for nodes with children', () => {
    const long = [item(1, 0, 1_000), item(2, 0, 2_000), item(3, 0, 90_000)];
    const { checkpoint, chunks } = cutAll({ machine: long }, SMALL_FORMAT);
    const plan = new ChunkPlan({ root: checkpoint.name, hasher: simHasher, whole: () => false });
    const kinds: string[] = [];
    for (let [name] = plan.take(1); name !== undefined; [name] = plan.take(1)) {
      const bytes = chunks.get(name) as Uint8Array;
      const chunk = decodeChunk(bytes);
      const { kind } = chunk;
      const isNode = chunk.kind === 'inner' || (chunk.kind === 'leaf' && chunk.splits.length > 0);
      if (kind !== 'root') {
        expect(plan.likelyBytes(name)).toBe(isNode ? SMALL_FORMAT.targetBytes : bytes.length);
        expect(plan.mayNameOthers(name)).toBe(isNode || kind === 'segments');
      }
      kinds.push(kind);
      plan.add(name, bytes);
    }
    expect([...new Set(kinds)].sort()).toEqual(['leaf', 'root', 'segment', 'segments']);
    expect(plan.done).toBe(true);
  });

  it('finds exactly what is missing between any two states', async () => {
    const subset = fc.subarray(items.slice(0, 400), { minLength: 0 });
    await fc.assert(
      fc.property(subset, subset, (a, b) => {
        const [from, to] = [cutAll({ machine: a }, SMALL_FORMAT), cutAll({ machine: b }, SMALL_FORMAT)];
        const fetched: Chunks = new Map();
        fetchAll(to.checkpoint.name, to.chunks, fetched, (name) => from.chunks.has(name));
        const missing = [...to.chunks.keys()].filter((name) => !from.chunks.has(name));
        // The root is always requested: its children may all be stored already, but only the root lists them.
        expect(new Set(fetched.keys())).toEqual(new Set([to.checkpoint.name, ...missing]));
      }),
      { numRuns: 50 },
    );
  });

  it('rejects invalid or unrequested chunks, and retakes those given back', () => {
    const plan = new ChunkPlan({ root: old.checkpoint.name, hasher: simHasher, whole: () => false });
    const get = (name: ChunkName): Uint8Array => old.chunks.get(name) as Uint8Array;
    const [root] = plan.take(10) as [ChunkName];
    expect(plan.take(10)).toEqual([]);
    expect(() => plan.add(root, new Uint8Array(9))).toThrow(DamagedChunk);
    plan.giveBack(root);
    expect(plan.take(10)).toEqual([root]);
    expect(plan.add(root, get(root))).toBe(true);
    expect(plan.add(root, get(root))).toBe(false);
    const tops = plan.take(10);
    expect(tops.length).toBe(2);
    expect(plan.underWay).toBe(2);
    const [top, other] = tops as [ChunkName, ChunkName];
    expect(() => plan.add(top, get(other))).toThrow(DamagedChunk);
    expect(plan.add(toChunkName('00'.repeat(32)), get(top))).toBe(false);
    plan.giveBack(top);
    expect(plan.take(1)).toEqual([top]);
    expect(plan.add(top, get(top))).toBe(true);
    expect(plan.done).toBe(false);
  });
});

it.each(['the root', 'a chunk'])('%s with a valid hash that cannot be decoded is damaged', (which) => {
  const bytes = Uint8Array.of(99);
  const name = nameOfChunk(bytes, simHasher);
  const root = encodeRoot({ ...header(), sections: [{ name: 'machine', top: name, items: 1, bytes: 1 }] });
  const all = new Map([root, bytes].map((each) => [nameOfChunk(each, simHasher), each]));
  const wanted = which === 'the root' ? name : nameOfChunk(root, simHasher);
  const walk = verifyCheckpoint(wanted, simHasher);
  expect(() => runWalk(walk, (each) => all.get(each) ?? null)).toThrow(
    expect.objectContaining({ name: 'DamagedPart', part: name, cause: expect.any(DecodeError) }),
  );
});

describe('a root', () => {
  it('round-trips, and rejects other bytes', () => {
    const { root } = cutAll({ machine: items, sessions, empty: [] }).checkpoint;
    const bytes = encodeRoot(root);
    expect(decodeRoot(bytes)).toEqual(root);
    expect(root.sections.map(({ name }) => name)).toEqual(['empty', 'machine', 'sessions']);
    for (let at = 0; at < bytes.length; at++) {
      expect(() => decodeRoot(bytes.subarray(0, at))).toThrow();
      for (const xor of [1, 0x80]) {
        const other = Uint8Array.from(bytes);
        other[at] = (other[at] as number) ^ xor;
        let read: Uint8Array;
        try {
          read = encodeRoot(decodeRoot(other));
        } catch {
          continue;
        }
        expect(Buffer.from(read).equals(other)).toBe(true);
      }
    }
  });

  it('covers all metadata of the checkpoint', () => {
    const { root } = cutAll({ machine: items }).checkpoint;
    const variants = [
      root,
      { ...root, time: root.time + 1 },
      { ...root, anchor: { ...root.anchor, term: (root.anchor.term + 1) as never } },
      { ...root, machine: { ...root.machine, version: 3 } },
      { ...root, configuration: textCodec.encode('others count') },
      { ...root, format: SMALL_FORMAT },
      { ...root, sections: [] },
    ];
    expect(new Set(variants.map((each) => Buffer.from(encodeRoot(each)).toString('hex'))).size).toBe(7);
  });

  it('enforces its size limits', () => {
    const { root } = cutAll({ machine: items }).checkpoint;
    const [section] = root.sections as [(typeof root.sections)[0]];
    expect(() => encodeRoot({ ...root, configuration: new Uint8Array(MAX_ROOT_BYTES) })).toThrow(RangeError);
    expect(() => encodeRoot({ ...root, sections: [section, section] })).toThrow(RangeError);
    expect(() => encodeRoot({ ...root, sections: [{ ...section, name: 'No' }] })).toThrow(RangeError);
    expect(() => encodeRoot({ ...root, sections: [{ ...section, top: null }] })).toThrow(RangeError);
    expect(() => decodeRoot(new Uint8Array(MAX_ROOT_BYTES + 1))).toThrow(/bytes/);
  });

  it('has a format that every replica can read from the marker', () => {
    expect(decodeFormat(encodeFormat(SMALL_FORMAT))).toEqual(SMALL_FORMAT);
    for (const wrong of [
      { version: 3 },
      { minBytes: 255 },
      { targetBytes: SMALL_FORMAT.minBytes },
      { maxBytes: SMALL_FORMAT.targetBytes },
      { maxBytes: 524_289 },
      { maxBytes: 500.5 },
    ]) {
      expect(() => encodeFormat({ ...SMALL_FORMAT, ...wrong })).toThrow(RangeError);
      expect(
        () =>
          new CheckpointCutter({
            header: header({ ...SMALL_FORMAT, ...wrong }),
            sections: new Map([['machine', itemSource(items)]]),
            hasher: simHasher,
          }),
      ).toThrow(RangeError);
    }
    expect(() => decodeFormat(Uint8Array.of(3, 1, 1, 1))).toThrow(/unsupported checkpoint format/);
  });
});
