import { runInNewContext } from 'node:vm';
import { often } from '@smalti/config/thorough';
import {
  type CheckpointView,
  type ChunkName,
  type Manifest,
  type SnapshotItem,
  type SnapshotSpan,
  toHex,
} from '@smalti/core';
import { type CheckpointFormat, DamagedChunk } from '@smalti/core/checkpoint';
import { simHasher } from '@smalti/simulator';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { CheckpointCutter } from '../../src/cutting/checkpoint-cutter.ts';
import { itemSource } from '../../src/cutting/item-source.ts';
import { cutAll, FORMAT, header, item, SMALL_FORMAT, seededBytes, ViewStore } from './fixtures.ts';

/**
 * In this format, tree nodes have about eight children, and often end because the next entry does not fit.
 */
const LOW_FANOUT: CheckpointFormat = { version: 1, minBytes: 256, targetBytes: 300, maxBytes: 400 };
/** In this format, almost every node ends because the next entry does not fit. */
const OVERFLOWING: CheckpointFormat = { version: 1, minBytes: 256, targetBytes: 499, maxBytes: 500 };

/** Returns items with the even numbers as keys. */
const evenItems = (count: number, bytes: (i: number) => number = () => 60) =>
  Array.from({ length: count }, (_, i) => item(2 * i, 0, bytes(i)));
const mixedSizes = (i: number) => (i % 50 === 7 ? 5_000 : i % 9 === 0 ? 600 : 20 + (i % 40));
const formatItems = (items: Iterable<{ key: Uint8Array; value: Uint8Array | undefined }>) =>
  [...items].map(({ key, value }) => `${toHex(key)} ${value && toHex(value)}`);

/** Each edit sets the key with that number to an item of that size, or deletes it if the size is 0. */
type Edits = ReadonlyMap<number, number>;

/** Applies edits to a view of {@link evenItems}, and returns the new items with their spans. */
function edited(view: CheckpointView, before: readonly SnapshotItem[], edits: Edits) {
  const items: SnapshotItem[] = [];
  const spans: SnapshotSpan[] = [];
  let rank = 0;
  const keep = (end: number) => {
    items.push(...before.slice(rank, end));
    spans.push(view.span(rank, end));
    rank = end;
  };
  for (const [key, bytes] of [...edits].sort(([a], [b]) => a - b)) {
    keep(Math.min(before.length, Math.ceil(key / 2)));
    if (key % 2 === 0 && rank < before.length) rank += 1;
    if (bytes === 0) continue;
    items.push(item(key, 1, bytes));
    spans.push({ length: 1 });
  }
  keep(before.length);
  return { items, spans };
}

function cutOver(items: readonly SnapshotItem[], spans: readonly SnapshotSpan[], format: CheckpointFormat) {
  const sections = new Map([['machine', { ...itemSource(items), spans: () => spans }]]);
  const cutter = new CheckpointCutter({ header: header(format), sections, hasher: simHasher });
  const names: ChunkName[] = [];
  while (cutter.result === null) names.push(...cutter.step(4_096).map(({ name }) => name));
  return { name: cutter.result.name, names, done: cutter.done };
}

const edits = (count: number) =>
  fc
    .array(fc.tuple(fc.nat(2 * count + 3), fc.constantFrom(0, 0, 20, 61, 140, 390, 700)), { maxLength: 6 })
    .map((pairs): Edits => new Map(pairs));

describe('a view', () => {
  it.each([0, 20_000, 1 << 24])('finds every key and every gap with a cache of %d bytes', (cacheBytes) => {
    const store = new ViewStore(cacheBytes);
    const items = evenItems(200, mixedSizes);
    const view = store.open(items);
    for (let key = 0; key <= 400; key += cacheBytes === 0 ? 7 : 1) {
      const { rank, value } = view.seek(item(key).key);
      const expected = key % 2 === 0 ? items[key / 2]?.value : undefined;
      expect([rank, value && toHex(value)]).toEqual([Math.ceil(key / 2), expected && toHex(expected)]);
      expect(store.views.cachedBytes).toBeLessThanOrEqual(cacheBytes);
    }
    expect(view.seek(new Uint8Array(0))).toEqual({ rank: 0, value: undefined });
    expect(formatItems(view.items(3, 190))).toEqual(formatItems(items.slice(3, 190)));
  });

  it('finds keys that are longer than a segment', () => {
    const items = [1, 2, 3].map((i) => ({
      key: new Uint8Array(5_000).fill(i, 4_999),
      value: seededBytes(9_000, i),
    }));
    const view = new ViewStore().open(items);
    expect(items.map(({ key }) => view.seek(key))).toEqual(items.map(({ value }, rank) => ({ rank, value })));
  });

  it('returns bytes that the caller may change', () => {
    const items = evenItems(10, mixedSizes);
    const view = new ViewStore().open(items);
    for (const { key } of items) view.seek(key).value?.fill(0);
    for (const { key, value } of view.items(0, 10)) [key, value].map((bytes) => bytes.fill(0));
    expect(formatItems(items.map(({ key }) => ({ key, value: view.seek(key).value })))).toEqual(
      formatItems(items),
    );
  });

  it('reads few chunks for its first key, none for the same key again, and caches no leaf of a scan', () => {
    const store = new ViewStore();
    const view = store.open(
      evenItems(20_000, () => 120),
      FORMAT,
    );
    expect(store.views.coldReads).toBe(0);
    view.seek(item(12_346).key);
    const { coldReads } = store.views;
    expect(coldReads).toBeLessThan(25);
    view.seek(item(12_346).key);
    expect(store.views.coldReads).toBe(coldReads);
    view.items(0, view.length);
    expect(store.views.cachedBytes).toBeLessThan(400_000);
  });

  it.each(['missing', 'changed'])('throws and records damage for every chunk that is %s', (fault) => {
    const store = new ViewStore(0);
    const items = evenItems(60, mixedSizes);
    store.open(items);
    const checkpoint = cutAll({ machine: items }, SMALL_FORMAT).checkpoint;
    for (const [name, bytes] of [...store.chunks].filter(([each]) => each !== checkpoint.name)) {
      if (fault === 'missing') store.chunks.delete(name);
      else
        store.chunks.set(
          name,
          bytes.map((byte, i) => (i === bytes.length - 1 ? byte ^ 1 : byte)),
        );
      expect(() => store.views.open(checkpoint).items(0, 60)).toThrow(DamagedChunk);
      expect(store.views.damage?.part).toBe(name);
      store.chunks.set(name, bytes);
    }
  });

  it('records no damage for a probe', () => {
    const store = new ViewStore();
    const view = store.open(evenItems(60));
    store.chunks.clear();
    store.views.probe(() => view.items(0, 60));
    expect(store.views.damage).toBeNull();
    expect(() => view.items(0, 60)).toThrow(DamagedChunk);
    expect(store.views.damage).not.toBeNull();
  });

  it('reads the same after its cache was cleared', () => {
    const store = new ViewStore();
    const view = store.open(evenItems(60));
    const before = [view.seek(item(20).key), store.views.cachedBytes];
    store.views.clearCache();
    expect(store.views.cachedBytes).toBe(0);
    expect([view.seek(item(20).key), store.views.cachedBytes]).toEqual(before);
  });

  it('leases its checkpoint until it is released, or a repair replaces it', () => {
    const store = new ViewStore();
    const [first, second, third] = [1, 2, 3].map((count) => store.open(evenItems(count))) as CheckpointView[];
    first?.release();
    expect(() => first?.seek(item(0).key)).toThrow('was released');
    store.views.repair(third as CheckpointView, () => {});
    expect(store.leases).toEqual([second?.root, third?.root]);
    store.views.report(new DamagedChunk(second?.root as ChunkName, 'it is missing'));
    store.views.repair(third as CheckpointView, () => {});
    expect([store.leases, store.views.damage]).toEqual([[third?.root], null]);
  });
});

describe('a checkpoint over a view', () => {
  it.each([
    ['tight', LOW_FANOUT, mixedSizes],
    ['overflowing', OVERFLOWING, () => 230],
  ] as const)('equals a full one, and returns every new chunk, with %s nodes', async (_, format, sizeOf) => {
    const before = evenItems(400, sizeOf);
    const store = new ViewStore();
    const view = store.open(before, format);
    const property = fc.property(edits(400), (changes) => {
      const { items, spans } = edited(view, before, changes);
      const full = cutAll({ machine: items }, format);
      const { name, names } = cutOver(items, spans, format);
      expect(name).toBe(full.checkpoint.name);
      expect(full.order.filter((each) => !store.chunks.has(each) && !names.includes(each))).toEqual([]);
    });
    await fc.assert(property, { numRuns: often(40, 2_000) });
  });

  it('equals a full one when the child after an inner node that overflowed shrinks so much that it fits', () => {
    // Leaves alternate between one long item and two short ones. The entry of a leaf with fewer than 128
    // bytes is a byte shorter, and with this limit, that byte decides whether the twelfth entry fits. The
    // second item changes, which no leaf's lookahead covers.
    const format = { version: 1, minBytes: 419, targetBytes: 420, maxBytes: 421 };
    const before = evenItems(150, (i) => [390, 40, 110][i % 3] as number);
    const view = new ViewStore().open(before, format);
    for (let rank = 2; rank < 60; rank += 3) {
      const { items, spans } = edited(view, before, new Map([[2 * rank, 20]]));
      expect(cutOver(items, spans, format).name).toBe(cutAll({ machine: items }, format).checkpoint.name);
    }
  });

  it('reads little for one change', () => {
    const store = new ViewStore();
    const before = evenItems(20_000, () => 120);
    const { items, spans } = edited(store.open(before, FORMAT), before, new Map([[9_001, 120]]));
    expect(cutOver(items, spans, FORMAT).done).toBeLessThan(20_000);
    expect(store.views.coldReads).toBeLessThan(80);
  });

  it('reads all items if the format differs', () => {
    const before = evenItems(100);
    const view = new ViewStore().open(before);
    const { name } = cutOver(before, [view.span(0, 100)], LOW_FANOUT);
    expect(name).toBe(cutAll({ machine: before }, LOW_FANOUT).checkpoint.name);
  });

  it('fails for spans of two views, of a released view, or out of order', () => {
    const store = new ViewStore();
    const items = evenItems(4);
    const [one, other] = [store.open(items), store.open(items)];
    expect(() => cutOver(items, [one.span(0, 2), other.span(2, 4)], SMALL_FORMAT)).toThrow('two views');
    expect(() => cutOver(items, [one.span(2, 4), one.span(0, 2)], SMALL_FORMAT)).toThrow('ascending order');
    const span = one.span(0, 4);
    one.release();
    expect(() => cutOver(items, [span], SMALL_FORMAT)).toThrow('was released');
  });
});

describe('the changes since another checkpoint', () => {
  it('are exactly the keys that differ', async () => {
    const before = evenItems(300, mixedSizes);
    const store = new ViewStore();
    const old = store.open(before, LOW_FANOUT);
    const property = fc.property(edits(300), fc.constantFrom(LOW_FANOUT, SMALL_FORMAT), (changes, format) => {
      const view = store.open(edited(old, before, changes).items, format);
      const expected = [...changes]
        .filter(([key, bytes]) => bytes > 0 || (key % 2 === 0 && key < 600))
        .sort(([a], [b]) => a - b)
        .map(([key, bytes]) =>
          bytes === 0 ? { key: item(key).key, value: undefined } : item(key, 1, bytes),
        );
      expect(formatItems(view.changesSince(old.root) ?? [])).toEqual(formatItems(expected));
      view.release();
    });
    await fc.assert(property, { numRuns: often(25, 1_000) });
    expect(store.leases).toEqual([old.root]);
    expect(formatItems(old.changesSince(null) ?? [])).toEqual(formatItems(before));
  });

  it('cost few reads', () => {
    const store = new ViewStore();
    const before = evenItems(20_000, () => 120);
    const old = store.open(before, FORMAT);
    const view = store.open(edited(old, before, new Map([[9_001, 120]])).items, FORMAT);
    expect([...(view.changesSince(old.root) ?? [])]).toHaveLength(1);
    expect(store.views.coldReads).toBeLessThan(20);
  });

  it('are unknown for a checkpoint that may be incomplete, and during a repair', () => {
    const store = new ViewStore();
    const old = store.open(evenItems(5));
    const view = store.open(evenItems(6));
    expect(store.open(evenItems(6), SMALL_FORMAT, true).changesSince(old.root)).toBeNull();
    old.release();
    expect(view.changesSince(old.root)).toBeNull();
    store.manifests.push({ root: old.root } as Manifest);
    expect([...(view.changesSince(old.root) ?? [])]).toHaveLength(1);
  });
});

describe('speculative reads', () => {
  it.each([0, 1 << 24])(
    'record a lost chunk as damage, but no stack overflow (cache of %i bytes)',
    (cacheBytes) => {
      const store = new ViewStore(cacheBytes);
      const view = store.open(evenItems(20));
      const get = store.chunks.get.bind(store.chunks);
      const nested = <T>(depth: number, work: () => T): T => (depth === 0 ? work() : nested(depth - 1, work));
      // Like the chunk store, this one turns any error into an unreadable chunk.
      store.chunks.get = (name) => {
        try {
          return nested(200, () => get(name));
        } catch {
          return undefined;
        }
      };
      const readAtFullStack = (): unknown => {
        try {
          return readAtFullStack();
        } catch {
          return view.items(0, 1);
        }
      };
      const reads = store.views.createPagedReads({ now: () => 0 });
      view.items(0, 1);
      reads.speculate(readAtFullStack);
      expect(store.views.damage).toBeNull();
      store.chunks.clear();
      reads.clearCache();
      expect(() => reads.speculate(() => view.items(0, 20))).toThrow(DamagedChunk);
      expect(store.views.damage).not.toBeNull();
    },
  );

  it('leave the view intact if they are terminated inside the store', () => {
    const store = new ViewStore(1 << 24);
    const items = evenItems(20);
    const view = store.open(items);
    const get = store.chunks.get.bind(store.chunks);
    let now = 0;
    const reads = store.views.createPagedReads({ now: () => now });
    store.chunks.get = () => {
      now += 7;
      for (;;);
    };
    const work = () => view.items(0, 20);
    // On a busy host, the time may run out before the read starts.
    while (now === 0)
      reads.speculate(() =>
        expect(() => runInNewContext('work()', { work }, { timeout: 20 })).toThrow('timed out'),
      );
    now += 100;
    store.chunks.get = get;
    expect(reads.readMs).toBe(7);
    expect(work()).toEqual(items);
    expect(store.views.damage).toBeNull();
  });

  it('are timed, even if they do not return', () => {
    const store = new ViewStore(0);
    const view = store.open(evenItems(20));
    let now = 0;
    const reads = store.views.createPagedReads({ now: () => now });
    store.chunks.get = () => {
      now += 7;
      throw new Error('terminated');
    };
    expect(() => reads.speculate(() => view.items(0, 1))).toThrow('terminated');
    now += 100;
    expect(reads.readMs).toBe(7);
  });
});
