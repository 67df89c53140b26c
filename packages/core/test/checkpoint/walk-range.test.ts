import fc from 'fast-check';
import { expect, it } from 'vitest';
import { walkRange } from '../../src/building-blocks/checkpoint/walk.ts';
import type { SnapshotItem } from '../../src/index.ts';
import { nodeHasher } from '../node-hasher.ts';
import { type CutTree, cutTree, formatItems, SMALL_FORMAT, seededBytes } from './fixtures.ts';

const keyOf = (number: number): Uint8Array => Uint8Array.of(number >> 8, number & 0xff);
/** The items have the even keys from 2, and some of them are split. */
const itemsOf = (length: number): SnapshotItem[] =>
  Array.from({ length }, (_, i) => ({ key: keyOf(2 * i + 2), value: seededBytes(i % 50 ? 40 : 900, i) }));

function read({ tree, chunks }: CutTree, from: number, to: number, version = 1) {
  const found = { items: [] as SnapshotItem[], chunks: new Set<string>() };
  const walk = walkRange(tree, { ...SMALL_FORMAT, version }, nodeHasher, [keyOf(from), keyOf(to)]);
  for (let step = walk.next(); step.done !== true; ) {
    const names = 'get' in step.value ? step.value.get : [];
    if ('items' in step.value) found.items.push(...step.value.items);
    for (const name of names) found.chunks.add(name);
    step = walk.next(names.map((name) => chunks.get(name) ?? null));
  }
  return found;
}

it.each([
  [0, 1],
  [3, 1],
  [600, 1],
  [600, 2],
])('yields exactly the items of a range, among %i items in format %i', (length, version) => {
  const items = itemsOf(length);
  const cut = cutTree(items, { ...SMALL_FORMAT, version });
  const bound = fc.nat(2 * length + 4);
  fc.assert(
    fc.property(bound, bound, (from, to) => {
      const expected = items.filter((_, i) => 2 * i + 2 >= from && 2 * i + 2 < to);
      expect(formatItems(read(cut, from, to, version).items)).toEqual(formatItems(expected));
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
