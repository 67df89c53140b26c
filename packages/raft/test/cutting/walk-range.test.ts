import type { SnapshotItem } from '@smalti/core';
import { walkRange } from '@smalti/core-internal';
import { simHasher } from '@smalti/simulator';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type CutTree, cutTree, FORMAT, formatItems, SMALL_FORMAT, seededBytes } from './fixtures.ts';

const keyOf = (number: number): Uint8Array => Uint8Array.of(number >> 8, number & 0xff);
/** The items have the even keys from 2, and some of them are split. */
const itemsOf = (length: number): SnapshotItem[] =>
  Array.from({ length }, (_, i) => ({ key: keyOf(2 * i + 2), value: seededBytes(i % 50 ? 40 : 900, i) }));

function read({ tree, chunks }: CutTree, from: number, to: number, format = SMALL_FORMAT) {
  const found = { items: [] as SnapshotItem[], chunks: new Set<string>(), readBytes: 0, maxYieldBytes: 0 };
  const walk = walkRange(tree, format, simHasher, [keyOf(from), keyOf(to)]);
  for (let step = walk.next(); step.done !== true;) {
    const names = 'get' in step.value ? step.value.get : [];
    const items = 'items' in step.value ? step.value.items : [];
    found.items.push(...items);
    found.maxYieldBytes = Math.max(
      found.maxYieldBytes,
      items.reduce((sum, { value }) => sum + value.length, 0),
    );
    for (const name of names) {
      found.chunks.add(name);
      found.readBytes += chunks.get(name)?.length ?? 0;
    }
    step = walk.next(names.map((name) => chunks.get(name) ?? null));
  }
  return found;
}

it.each([
  [0, 1],
  [3, 1],
  [600, 1],
  [600, 2],
])('yields exactly the items of a range, among %i items in format %i', async (length, version) => {
  const items = itemsOf(length);
  const format = { ...SMALL_FORMAT, version };
  const cut = cutTree(items, format);
  const bound = fc.nat(2 * length + 4);
  await fc.assert(
    fc.property(bound, bound, (from, to) => {
      const expected = items.filter((_, i) => 2 * i + 2 >= from && 2 * i + 2 < to);
      expect(formatItems(read(cut, from, to, format).items)).toEqual(formatItems(expected));
    }),
    { numRuns: 30 },
  );
});

it('reads few chunks outside the range', () => {
  const cut = cutTree(itemsOf(5_000), SMALL_FORMAT);
  const { items, chunks } = read(cut, 9_000, 9_001);
  expect(items).toHaveLength(1);
  expect(chunks.size).toBeLessThan(cut.chunks.size / 15);
});

describe('a range among split items', () => {
  const [count, itemBytes] = [40, 100_000];
  const value = seededBytes(itemBytes, 1);
  const cut = cutTree(
    Array.from({ length: count }, (_, i) => ({ key: keyOf(i), value })),
    FORMAT,
  );

  it('is read about once, and yielded in bounded steps', () => {
    const { items, readBytes, maxYieldBytes } = read(cut, 0, count, FORMAT);
    expect(items).toHaveLength(count);
    expect(maxYieldBytes).toBeLessThanOrEqual(256 * 1024);
    expect(readBytes).toBeLessThan(1.2 * count * itemBytes);
  });

  it('stops reading at its end', () => {
    const { items, readBytes } = read(cut, 0, 1, FORMAT);
    expect(items).toHaveLength(1);
    expect(readBytes).toBeLessThan(8 * itemBytes);
  });

  it('is found by reading only the first items of other leaves', () => {
    const large = value.subarray(0, 90_000);
    const format = { ...FORMAT, minBytes: 1_024, targetBytes: 2_048, maxBytes: 4_096 };
    const leaves = cutTree(
      Array.from({ length: 150 }, (_, i) => ({ key: keyOf(i), value: large })),
      format,
    );
    const { items, readBytes } = read(leaves, 0, 1, format);
    expect(items).toHaveLength(1);
    expect(readBytes).toBeLessThan(20 * large.length);
  });
});
