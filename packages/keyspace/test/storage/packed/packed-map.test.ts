import type { SnapshotItem } from '@smalti/core';
import { SimRandom } from '@smalti/simulator';
import { expect, it, vi } from 'vitest';
import { itemCursor } from '../../../src/machine/list-cursor.ts';
import { Block } from '../../../src/storage/packed/block.ts';
import { PackedMap } from '../../../src/storage/packed/index.ts';
import { expiryOf, type KvItem, LONG_TEXT_BYTES } from '../../../src/storage/values/item.ts';
import { TextRunWriter } from '../../../src/storage/values/text-run.ts';

/** Appends a snapshot item as a load does. Returns false if its key does not sort after all others. */
function append(map: PackedMap, item: { key: Uint8Array; value: Uint8Array }): boolean {
  const cursor = itemCursor([item]);
  return cursor.next() && map.precedes(cursor) && !map.appendFrom(cursor, { add() {} }, new TextRunWriter(0));
}

/** A packed map paired with a naive reference model. */
class MapWithModel {
  readonly packed: PackedMap;
  readonly plain: Map<string, KvItem>;

  constructor(packed = new PackedMap(), plain = new Map<string, KvItem>()) {
    this.packed = packed;
    this.plain = plain;
  }

  get sorted(): [string, KvItem][] {
    return [...this.plain].sort(([a], [b]) => (a < b ? -1 : 1));
  }

  set(key: string, item: KvItem, spareHeap = 0): void {
    expect(this.packed.set(key, item, spareHeap)).toBe(this.expiry(key));
    this.plain.set(key, item);
  }

  delete(key: string): void {
    expect(this.packed.delete(key)).toBe(this.expiry(key));
    this.plain.delete(key);
  }

  checkReads(key: string): void {
    expect(this.packed.get(key)).toEqual(this.plain.get(key));
    expect(this.packed.expiry(key)).toBe(this.expiry(key));
  }

  clone(): MapWithModel {
    return new MapWithModel(this.packed.clone(), new Map(this.plain));
  }

  check(from: string): void {
    const { packed, sorted } = this;
    expect([...packed.entries()]).toEqual(sorted);
    expect([...packed.keys(from)]).toEqual(sorted.map(([key]) => key).filter((key) => key >= from));
    expect(packed.size).toBe(sorted.length);
    // A map restored from the snapshot items alone equals the original.
    const copy = new PackedMap();
    const items = itemsFrom(packed, 0);
    for (const item of items) expect(append(copy, item)).toBe(true);
    expect([...copy.entries()]).toEqual(sorted);
    expect([copy.size, copy.memory]).toEqual([packed.size, packed.memory]);
    const skipped = sorted.length >> 1;
    expect(itemsFrom(packed, skipped)).toEqual(items.slice(skipped));
  }

  private expiry(key: string): unknown {
    const item = this.plain.get(key);
    return item === undefined ? undefined : expiryOf(item);
  }
}

/** Reads the items in batches of ten. */
function itemsFrom(map: PackedMap, first: number): SnapshotItem[] {
  const reader = map.reader(first);
  const items: SnapshotItem[] = [];
  while (reader.at < map.size) reader.read(10, items);
  return items;
}

function formatItems(items: readonly SnapshotItem[]): string {
  return items.map(({ key, value }) => `${key.join()} ${value.join()}`).join('\n');
}

/**
 * Returns a random key. Keys have long common prefixes or none, contain zero bytes and high bytes, and can be
 * prefixes of each other.
 */
function randomKey(random: SimRandom, max: number): string {
  const number = random.below(max);
  const kinds = [
    String(number),
    `a-long-beginning-${String(number).padStart(7, '0')}`,
    '\0'.repeat(number % 9),
    '\xff\0\xff',
  ];
  return (kinds[random.below(12)] ?? kinds[1] ?? '') + (random.below(8) === 0 ? '\0' : '');
}

function randomItem(random: SimRandom): KvItem {
  const length = random.below(20) === 0 ? LONG_TEXT_BYTES - 1 + random.below(3) : random.below(40);
  const value = String.fromCharCode(random.below(256)).repeat(length);
  if (random.below(4) > 0) return value;
  return { value, at: random.below(2) === 0 ? random.below(1_000) : 2n ** 62n };
}

it.each([100, 1_000])('matches a plain map, as do its copies, with up to %i keys', (max) => {
  const random = new SimRandom(`packed ${max}`);
  const pairs = [new MapWithModel()];
  for (let step = 0; step < 1_500; step++) {
    const pair = pairs[random.below(pairs.length)] as MapWithModel;
    const key = randomKey(random, max);
    // The map alternately grows and shrinks.
    if (random.below(10) < (step % 750 < 450 ? 7 : 2)) pair.set(key, randomItem(random));
    else pair.delete(key);
    pair.checkReads(randomKey(random, max));
    if (step % 250 === 249) pairs.splice(random.below(3), 1, pair.clone());
    if (step % 500 === 499) for (const each of pairs) each.check(randomKey(random, max));
  }
});

it('yields the same items whether strings were added before or after a copy', () => {
  const random = new SimRandom('copies');
  const pairs = [new MapWithModel()];
  for (let i = 0; i < 250; i++) pairs[0]?.set(randomKey(random, 1_000), randomItem(random));
  for (let round = 0; round < 25; round++) {
    const pair = (pairs[random.below(pairs.length)] as MapWithModel).clone();
    const keys = [...pair.plain.keys()];
    // Mostly write strings to existing keys: a few in each block, or many in one.
    const max = random.below(2) === 0 ? keys.length : 20;
    for (let left = random.below(80); left > 0; left--) {
      const key = keys[random.below(max)] as string;
      if (random.below(60) === 0) pair.delete(key);
      else pair.set(random.below(60) === 0 ? randomKey(random, 1_000) : key, randomItem(random));
      pair.checkReads(key);
    }
    pairs.splice(random.below(4), 1, pair);
    const other = pairs[random.below(pairs.length)] as MapWithModel;
    const anew = new PackedMap();
    for (const [key, item] of other.plain) anew.set(key, item);
    expect(itemsFrom(other.packed, 0)).toEqual(itemsFrom(anew, 0));
    expect(other.packed.memory).toBe(anew.memory);
  }
  for (const pair of pairs) pair.check('');
});

it('matches a plain map, whichever of its copies are released', () => {
  const random = new SimRandom('released');
  const pairs = [new MapWithModel()];
  for (let i = 0; i < 200; i++) pairs[0]?.set(randomKey(random, 400), randomItem(random));
  /** Items that were read, with their contents at that time. */
  const read: [SnapshotItem[], string][] = [];
  for (let round = 0; round < 120; round++) {
    const pair = pairs[random.below(pairs.length)] as MapWithModel;
    const keys = [...pair.plain.keys()];
    for (let left = random.below(25); left > 0; left--) {
      const key = keys[random.below(keys.length)] as string;
      if (random.below(40) === 0) pair.delete(key);
      else
        pair.set(
          random.below(40) === 0 ? randomKey(random, 400) : key,
          'w'.repeat(random.below(40)) + round,
          1e6,
        );
    }
    if (pairs.length === 1 || random.below(3) === 0) {
      pairs.push(pair.clone());
      continue;
    }
    const [{ packed, sorted }] = pairs.splice(random.below(pairs.length), 1) as [MapWithModel];
    expect([...packed.entries()]).toEqual(sorted);
    const items = itemsFrom(packed, 0);
    read.push([items, formatItems(items)]);
    // Releasing twice is the same as releasing once.
    packed.release();
    packed.release();
  }
  for (const pair of pairs) pair.check('');
  for (const [items, then] of read) expect(formatItems(items)).toBe(then);
});

it('yields the original items of a copy if a block is copied in the middle of a read', () => {
  const keys = Array.from({ length: 84 }, (_, i) => `key ${String(i).padStart(3, '0')}`);
  const pair = new MapWithModel();
  for (const key of keys) pair.set(key, 'first');
  // The clone shares the second block's buffer, so the following writes are held as pending writes and not
  // applied to that buffer.
  pair.clone();
  for (const key of keys.slice(64).filter((_, i) => i % 5 === 1)) pair.set(key, 'a longer one', 1e6);
  const { packed } = pair.clone();
  const expected = formatItems(itemsFrom(packed, 0));
  const [reader, items] = [packed.reader(), [] as SnapshotItem[]];
  reader.read(70, items);
  // The first block shrinks until it is merged with the second.
  for (const key of keys.slice(0, 60)) pair.delete(key);
  reader.read(14, items);
  expect(formatItems(items)).toBe(expected);
});

it('accepts any number of short strings beside a very long key while a copy is held', () => {
  const [map, key] = [new PackedMap(), 'k'.repeat(2 ** 22)];
  for (const each of ['a', key]) map.set(each, 'first');
  const copy = map.clone();
  for (let i = 0; i < 50_000; i++) map.set('a', '', 1e9);
  map.delete(key);
  expect([map.get('a'), copy.get('a')]).toEqual(['', 'first']);
});

it('copies no block for a copy that is released', () => {
  const copies = vi.spyOn(Block.prototype, 'copy');
  const map = new PackedMap();
  map.set('a', 'first');
  map.clone().release();
  map.set('a', 'second');
  expect(copies).not.toHaveBeenCalled();
  map.clone();
  map.set('a', 'third');
  expect(copies).toHaveBeenCalledOnce();
  copies.mockRestore();
});

it('cannot be read once it is released, even by an open iterator', () => {
  const map = new PackedMap();
  for (const key of ['a', 'b']) map.set(key, 'v');
  const walk = map.keys();
  walk.next();
  map.release();
  const uses = [() => map.get('a'), () => map.set('a', 'w'), () => map.clone(), () => map.reader()];
  for (const use of [...uses, () => walk.next()]) expect(use).toThrow('not used after they were released');
});

it('yields each key once and in order, despite concurrent writes', () => {
  const random = new SimRandom('walk');
  const map = new PackedMap();
  for (let i = 0; i < 1_000; i++) map.set(randomKey(random, 2_000), 'v');
  const stays = [...map.keys()].filter((_, i) => i % 3 === 0);
  const given: string[] = [];
  for (const [key] of map.entries()) {
    given.push(key);
    for (let i = 0; i < 3; i++) {
      const other = randomKey(random, 2_000);
      if (!stays.includes(other)) map.delete(other);
      map.set(randomKey(random, 2_000), 'w');
    }
    if (given.length % 50 === 0) map.clone();
  }
  expect(given).toEqual([...new Set(given)].sort((a, b) => (a < b ? -1 : 1)));
  expect(given).toEqual(expect.arrayContaining(stays));
});

it('refuses to append an item whose key is not after all others', () => {
  const map = new PackedMap();
  const item = (key: string) => ({ key: Buffer.from(`\x01${key}`, 'latin1'), value: Buffer.from('\0v') });
  expect(['b', 'b', 'a', 'b\0', '', 'c', 'bb'].map((key) => append(map, item(key)))).toEqual([
    ...[true, false, false, true, false, true, false],
  ]);
  expect([...map.keys()]).toEqual(['b', 'b\0', 'c']);
});

it('finds nothing for a key that is not latin1, however much it resembles another', () => {
  const map = new PackedMap();
  for (const key of ['ka', 'kb', 'kc', 'k1aaaaaa']) map.set(key, 'v');
  // If truncated to bytes, each of these would equal an existing key.
  const others = ['k\u0161', 'k\u0162', 'k1aaaaa\u0161', '\u016ba'];
  expect(others.map((key) => map.get(key))).toEqual(others.map(() => undefined));
});
