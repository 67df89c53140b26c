import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { shrink } from '../src/index.ts';

/** Wraps a predicate, and records its arguments. */
function recordCalls<Item>(fails: (items: readonly Item[]) => boolean) {
  const asked: (readonly Item[])[] = [];
  return {
    asked,
    fails: async (items: readonly Item[]): Promise<boolean> => {
      asked.push(items);
      return fails(items);
    },
  };
}

const upTo = (length: number): number[] => Array.from({ length }, (_, i) => i);
const hasAll =
  (...wanted: readonly number[]) =>
  (items: readonly number[]): boolean =>
    wanted.every((item) => items.includes(item));

/** Returns a deterministic but completely non-monotonic predicate, based on a hash of the list. */
function arbitraryFailure(seed: number, whole: readonly number[]): (items: readonly number[]) => boolean {
  return (items) => {
    if (items.length === whole.length) return true;
    let hash = seed;
    for (const item of items) hash = Math.imul(hash ^ (item + 1), 0x01000193);
    return ((hash ^ (hash >>> 15)) & 3) === 0;
  };
}

describe('shrink', () => {
  it('finds the few items that are needed, wherever they are', async () => {
    const { fails, asked } = recordCalls(hasAll(17, 300, 801));
    const { items, minimal, runs } = await shrink(upTo(1000), { fails });
    expect([items, minimal]).toEqual([[17, 300, 801], true]);
    expect(runs).toBe(asked.length);
    expect(runs).toBeLessThan(200);
  });

  it('first drops what came after the failure, then the tail that is not needed', async () => {
    const { fails, asked } = recordCalls(hasAll(3));
    const failure = { at: 70, timeOf: (item: number) => item * 10 };
    expect((await shrink(upTo(100), { fails, failure })).items).toEqual([3]);
    expect(asked.slice(0, 3).map(({ length }) => length)).toEqual([100, 8, 3]);
    expect(asked.slice(1).every(({ length }) => length <= 8)).toBe(true);
  });

  it('is not misled by a wrong failure time', async () => {
    const failure = { at: 1, timeOf: (item: number) => item };
    expect((await shrink(upTo(10), { fails: async (items) => hasAll(8)(items), failure })).items).toEqual([
      8,
    ]);
  });

  it('returns no items if the empty list fails', async () => {
    expect(await shrink(upTo(9), { fails: async () => true })).toMatchObject({ items: [], minimal: true });
    expect(await shrink([], { fails: async () => true })).toMatchObject({
      items: [],
      minimal: true,
      runs: 1,
    });
  });

  it('simplifies items, and removes those that become unnecessary', async () => {
    // A pause of 5 fails only together with a cut, and a pause of 20 fails alone.
    const fails = async (
      items: readonly { readonly what: string; readonly lasts: number }[],
    ): Promise<boolean> => {
      const pause = items.find(({ what }) => what === 'pause')?.lasts ?? 0;
      const cut = items.some(({ what }) => what === 'cut');
      return pause === 0 ? false : pause <= 8 || cut;
    };
    const given = [
      { what: 'noise', lasts: 3 },
      { what: 'cut', lasts: 40 },
      { what: 'pause', lasts: 40 },
    ];
    const simpler = ({ what, lasts }: { readonly what: string; readonly lasts: number }) =>
      lasts <= 1 ? [] : [{ what, lasts: Math.floor(lasts / 2) }];
    expect(await shrink(given, { fails, simpler })).toMatchObject({
      items: [{ what: 'pause', lasts: 1 }],
      minimal: true,
    });
  });

  it('tries the simplest item first', async () => {
    const fails = async ([item = 0]: readonly number[]): Promise<boolean> => item >= 4;
    const { items } = await shrink([64], { fails, simpler: (item) => upTo(item) });
    expect(items).toEqual([4]);
  });

  it('stops at maxRuns with a failing list that is not marked minimal', async () => {
    for (let maxRuns = 1; maxRuns < 40; maxRuns++) {
      const { fails, asked } = recordCalls(hasAll(17, 30, 81));
      const { items, minimal, runs } = await shrink(upTo(100), { fails, maxRuns });
      expect([hasAll(17, 30, 81)(items), asked.length <= maxRuns, runs]).toEqual([true, true, asked.length]);
      expect(minimal ? items : [17, 30, 81]).toEqual([17, 30, 81]);
      if (maxRuns < 10) expect(minimal).toBe(false);
    }
  });

  it('rejects a list that does not fail, and a maxRuns of 0', async () => {
    await expect(shrink([1], { fails: async () => false })).rejects.toThrow('does not fail');
    await expect(shrink([1], { fails: async () => true, maxRuns: 0 })).rejects.toThrow(
      'at least 1 run, not 0',
    );
    const broken = async (): Promise<boolean> => Promise.reject(new Error('broken'));
    await expect(shrink([1], { fails: broken })).rejects.toThrow('broken');
  });

  it('keeps the order, still fails, needs each item and runs no list twice, whatever the failure depends on', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 0, max: 40 }),
        fc.integer(),
        fc.boolean(),
        async (length, seed, monotone) => {
          const given = upTo(length);
          const wanted = given.filter((item) => ((seed >> (item % 31)) & 3) === 1);
          const rule = monotone ? hasAll(...wanted) : arbitraryFailure(seed, given);
          const { fails, asked } = recordCalls(rule);
          const { items, minimal, runs } = await shrink(given, { fails, maxRuns: 5000 });
          expect(minimal).toBe(true);
          expect(rule(items)).toBe(true);
          expect(items).toEqual(given.filter((item) => items.includes(item)));
          for (const item of items) expect(rule(items.filter((other) => other !== item))).toBe(false);
          if (monotone) expect(items).toEqual(wanted);
          expect(new Set(asked.map((list) => list.join())).size).toBe(asked.length);
          expect(runs).toBe(asked.length);
          const again = recordCalls(rule);
          await shrink(given, { fails: again.fails, maxRuns: 5000 });
          expect(again.asked).toEqual(asked);
        },
      ),
      { numRuns: 300, seed: 3 },
    );
  });
});
