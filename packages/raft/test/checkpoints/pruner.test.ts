import { type Anchor, cursor, type Index, ORIGIN, type SmaltiError } from '@smalti/core';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { LogSizeEstimator, Pruner, type PrunerDeps } from '../../src/checkpoints/pruner.ts';

const NEVER = Number.POSITIVE_INFINITY;

function createHarness(keepBytes = 0, deps: Partial<PrunerDeps> = {}) {
  const now = {
    anchor: null as Anchor | null,
    before: null as Anchor | null,
    applied: 1_000,
    safe: null as number | null,
    ms: 0,
  };
  const pruned: number[] = [];
  const faults: string[] = [];
  const answer = { error: null as SmaltiError | null };
  const pruner = new Pruner(keepBytes, {
    context: {
      applied: () => cursor(1, now.applied),
      fail: ({ code }) => faults.push(code),
      wake: () => {},
    },
    driver: {
      prune: (through, done) => {
        pruned.push(through);
        done(answer.error);
      },
    },
    log: { base: ORIGIN, bytes: 0 },
    kept: {
      get newest() {
        return now.anchor;
      },
      get oldestRetained() {
        return now.before;
      },
    },
    safeToPrune: () => now.safe as Index | null,
    ...deps,
  });
  const anchor = (index: number, before = index): void => {
    now.anchor = { at: { index, term: 1 }, root: 'r' } as unknown as Anchor;
    now.before = { at: { index: before, term: 1 }, root: 'q' } as unknown as Anchor;
    pruner.requestPoll();
  };
  const look = (): number => pruner.poll(now.ms);
  return { now, pruner, pruned, faults, answer, anchor, look };
}

describe('pruning', () => {
  it('H41: goes no further than the checkpoint before the newest, what is applied, and what any strategy needs', () => {
    const cases = [
      { anchor: 500, applied: 1_000, safe: 900, through: 500 },
      { anchor: 500, before: 450, applied: 1_000, safe: 900, through: 450 },
      { anchor: 500, applied: 400, safe: 900, through: 400 },
      { anchor: 500, applied: 1_000, safe: 300, through: 300 },
    ];
    for (const { anchor: index, before, applied, safe, through } of cases) {
      const { now, pruned, anchor, look } = createHarness();
      now.applied = applied;
      now.safe = safe;
      anchor(index, before);
      look();
      expect(pruned).toEqual([through]);
    }
  });

  it.each([
    { stateMib: 20, through: 990 },
    { stateMib: 400, through: 800 },
    { stateMib: 3_000, through: 744 },
  ])(
    'keeps a tail for a paged state of $stateMib MiB, also of an earlier process',
    ({ stateMib, through }) => {
      const mib = 2 ** 20;
      const log = { base: ORIGIN, bytes: 1_000 * mib };
      const { now, pruner, pruned, anchor, look } = createHarness(0, {
        log,
        stateBytes: () => stateMib * mib,
      });
      for (let index = 901; index <= 1_000; index++) pruner.onEntryApplied(index as Index, mib);
      now.safe = 1_000;
      anchor(999);
      look();
      expect(pruned).toEqual([through]);
    },
  );

  it('does not happen without two checkpoints, or if all strategies abstain', () => {
    const { now, pruned, anchor, look } = createHarness();
    now.safe = 900;
    expect(look()).toBe(NEVER);
    anchor(500);
    now.before = null;
    expect(look()).toBe(NEVER);
    now.safe = null;
    anchor(500);
    expect(look()).toBe(NEVER);
    expect(pruned).toEqual([]);
  });

  it('continues when a strategy needs less, and checks for that only while it can help', () => {
    const { now, pruned, anchor, look } = createHarness();
    now.safe = 100;
    anchor(500);
    const inMs = look();
    expect(pruned).toEqual([100]);
    now.safe = 700;
    expect(look()).toBe(inMs);
    expect(pruned).toEqual([100]);
    now.ms += inMs;
    look();
    now.ms += inMs;
    expect(look()).toBe(NEVER);
    expect(pruned).toEqual([100, 500]);
  });

  it('keeps keepBytes before the checkpoint, and not much more', () => {
    const { now, pruner, pruned, anchor, look } = createHarness(1_000_000);
    now.safe = 9_999;
    for (let index = 1; index <= 3_000; index++) pruner.onEntryApplied(index as Index, 1_000);
    now.applied = 3_000;
    anchor(2_500);
    look();
    const kept = (2_500 - (pruned[0] ?? 0)) * 1_000;
    expect(kept).toBeGreaterThanOrEqual(1_000_000);
    expect(kept).toBeLessThan(1_200_000);
  });

  it('is tried again if the disk was full, and stops the node if it has failed', () => {
    const { now, pruned, faults, answer, anchor, look } = createHarness();
    now.safe = 900;
    answer.error = { code: 'STORAGE_FULL' } as SmaltiError;
    anchor(500);
    now.ms += look();
    answer.error = { code: 'STORAGE_FAILED' } as SmaltiError;
    look();
    expect(pruned).toEqual([500, 500]);
    expect(faults).toEqual(['STORAGE_FAILED']);
  });
});

describe('log size estimates', () => {
  it('never overestimate the bytes between two entries', async () => {
    const sizes = fc.array(fc.integer({ min: 1, max: 200_000 }), { minLength: 1, maxLength: 300 });
    await fc.assert(
      fc.property(sizes, fc.nat(), fc.nat(5_000_000), (list, pick, bytes) => {
        const lengths = new LogSizeEstimator();
        for (const [i, size] of list.entries()) lengths.add((i + 1) as Index, size);
        const index = (1 + (pick % list.length)) as Index;
        const found = lengths.indexBytesBefore(index, bytes);
        const between = list.slice(found, index).reduce((sum, size) => sum + size, 0);
        if (found > 0) expect(between).toBeGreaterThanOrEqual(bytes);
      }),
    );
  });

  it('give the latest sample that is far enough back', () => {
    const lengths = new LogSizeEstimator();
    const size = 64 * 1024;
    for (let index = 1; index <= 20; index++) lengths.add(index as Index, size);
    expect(
      [0, 1, 3 * size, 3 * size + 1, 99 * size].map((bytes) => lengths.indexBytesBefore(10 as Index, bytes)),
    ).toEqual([10, 9, 7, 6, 0]);
  });

  it('give the size of the entries after an index, including those from before a restart', () => {
    // Entries 11 to 110 have 10,000 bytes each and were applied by an earlier process. Entries 111 to 120
    // have 100 bytes each.
    const log = { base: cursor(1, 10), bytes: 100 * 10_000 + 10 * 100 };
    const lengths = new LogSizeEstimator();
    expect(lengths.bytesAfter(10 as Index, log)).toBeNull();
    for (let index = 111; index <= 120; index++) lengths.add(index as Index, 100);
    expect([9, 10, 100, 110, 115, 120].map((index) => lengths.bytesAfter(index as Index, log))).toEqual([
      null,
      1_001_000,
      101_000,
      1_000,
      500,
      0,
    ]);
  });

  it('take bounded memory, and stay useful however long the log becomes', () => {
    const lengths = new LogSizeEstimator();
    for (let index = 1; index <= 200_000; index++) lengths.add(index as Index, 60_000);
    const found = lengths.indexBytesBefore(200_000 as Index, 1_000_000_000);
    const between = (200_000 - found) * 60_000;
    expect(between).toBeGreaterThanOrEqual(1_000_000_000);
    expect(between).toBeLessThan(1_100_000_000);
  });
});
