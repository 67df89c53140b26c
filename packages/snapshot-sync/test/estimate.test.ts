import type { SyncCost } from '@smalti/core';
import { makeLog } from '@smalti/sync-harness';
import { describe, expect, it } from 'vitest';
import { Bench, type BenchOptions } from './bench.ts';
import { checkpointAt } from './checkpoint-at.ts';

const SOURCE = makeLog(1_000);
const CHECKPOINT = checkpointAt(SOURCE[499], 5_000);

/** Polls a session's estimate for `ms`, and returns the last result. */
function estimate(options: Partial<BenchOptions>, ms = 100): { cost: SyncCost | null; bench: Bench } {
  const bench = new Bench({ source: SOURCE, checkpoints: [CHECKPOINT], ...options });
  bench.add('a');
  const cost = bench.joiner.estimate(ms);
  return { cost, bench };
}

describe('an estimate', () => {
  it('is unknown until a peer responds, and then is the offered size of the checkpoint', () => {
    expect(estimate({}, 5).cost).toBeNull();
    const { cost, bench } = estimate({});
    expect(cost).toEqual({ bytes: CHECKPOINT.manifest.bytes, impossible: null });
    expect(bench.fetches('a')).toBe(0);
  });

  it('is capped by what can have changed since a local checkpoint', () => {
    const own = checkpointAt(SOURCE[490], 5_000);
    expect(estimate({ own: [own] }).cost?.bytes).toBe(9 * 8 * 1024);
  });

  it('gives the reason if snapshot sync is impossible', () => {
    expect(estimate({ checkpoints: [] }).cost?.impossible).toContain('no leader has announced');
    const held = SOURCE.slice(0, 600);
    expect(estimate({ held, mustInstall: false }).cost?.impossible).toContain('already has everything');
    expect(estimate({ held, mustInstall: true }).cost?.impossible).toBeNull();
  });
});
