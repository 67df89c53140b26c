import { often } from '@smalti/config/thorough';
import type { SnapshotItem } from '@smalti/core';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { addedBytes, bytesOf, cutTree, FORMAT, item } from './fixtures.ts';

const ITEMS = 30_000;
const base = Array.from({ length: ITEMS }, (_, i) => item(i));
const before = cutTree(base);
const total = bytesOf(before.chunks);

/** Returns the size of the chunks that a change rewrites, as a fraction of the checkpoint's total size. */
function cost(items: readonly SnapshotItem[]): number {
  return addedBytes(before.chunks, cutTree(items).chunks) / total;
}

describe('the data shared by two states', () => {
  it('is nearly 99 % when 1 % changes in one place', () => {
    expect(cost(base.map((each, i) => (i >= 9000 && i < 9300 ? item(i, 1) : each)))).toBeLessThan(0.02);
    expect(cost(base.filter((_, i) => i < 9000 || i >= 9300))).toBeLessThan(0.02);
  });

  it('is at least 70 % when every hundredth item is changed, added or removed', () => {
    expect(cost(base.map((each, i) => (i % 100 === 7 ? item(i, 1) : each)))).toBeLessThan(0.3);
    expect(cost(base.map((each, i) => (i % 100 === 7 ? item(i, 1, 60 + (i % 80)) : each)))).toBeLessThan(0.3);
    expect(cost(base.filter((_, i) => i % 100 !== 7))).toBeLessThan(0.3);
    const more = base.flatMap((each, i) =>
      i % 100 === 7 ? [each, { ...each, key: new Uint8Array([...each.key, 1]) }] : [each],
    );
    expect(cost(more)).toBeLessThan(0.3);
  });

  it('is everything except one path and a few neighbours when one item changes', () => {
    // On each of the tree's three levels, the node that contains the change is rewritten. So are the
    // following nodes, until the chunk boundaries realign.
    const bytes = (items: readonly SnapshotItem[]): number =>
      addedBytes(before.chunks, cutTree(items).chunks);
    for (let i = 0; i < ITEMS; i += often(9001, 3001)) {
      expect(bytes(base.with(i, item(i, 1)))).toBeLessThanOrEqual(3 * FORMAT.maxBytes);
      expect(bytes(base.filter((_, n) => n !== i))).toBeLessThanOrEqual(12 * FORMAT.maxBytes);
    }
  });

  it('stays high through any sequence of changes', async () => {
    const change = fc.record({
      at: fc.nat(2999),
      what: fc.constantFrom('update', 'delete', 'insert'),
      version: fc.integer({ min: 1, max: 1000 }),
    });
    await fc.assert(
      fc.property(fc.array(change, { minLength: 20, maxLength: 30 }), (changes) => {
        const state = new Map(base.slice(0, 3000).map((each, i) => [i * 2, each]));
        let last = cutTree([...state.values()]);
        let fresh = 0;
        let all = 0;
        for (const { at, what, version } of changes) {
          if (what === 'delete') state.delete(at * 2);
          else
            state.set(
              what === 'update' ? at * 2 : at * 2 + 1,
              item(at, version, what === 'update' ? 100 : 90),
            );
          // An inserted item has the same number as an existing item, and sorts right after that item.
          const items = [...state]
            .sort(([a], [b]) => a - b)
            .map(([n, each]) => (n % 2 === 0 ? each : { ...each, key: new Uint8Array([...each.key, 0]) }));
          const next = cutTree(items);
          fresh += addedBytes(last.chunks, next.chunks);
          all += bytesOf(next.chunks);
          last = next;
        }
        // Changing one of 3000 items rewrites a few of about 160 nodes.
        expect(fresh / all).toBeLessThan(0.1);
      }),
      { numRuns: often(4, 15) },
    );
  });
});
