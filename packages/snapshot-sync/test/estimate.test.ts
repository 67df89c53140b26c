import type { SyncCost } from '@smalti/core';
import { makeLog } from '@smalti/sync-harness';
import { describe, expect, it } from 'vitest';
import { checkpointAt } from './checkpoint-at.ts';
import { Harness, type HarnessOptions } from './harness.ts';

const SOURCE = makeLog(1_000);
const CHECKPOINT = checkpointAt(SOURCE[499], 5_000);

/** Polls a session's estimate for `ms`, and returns the last result. */
function estimate(options: Partial<HarnessOptions>, ms = 100): { cost: SyncCost | null; harness: Harness } {
  const harness = new Harness({ source: SOURCE, checkpoints: [CHECKPOINT], ...options });
  harness.add('a');
  const cost = harness.joiner.estimate(ms);
  return { cost, harness };
}

describe('an estimate', () => {
  it('is unknown until a peer responds, and then is the offered size of the checkpoint', () => {
    expect(estimate({}, 5).cost).toBeNull();
    const { cost, harness } = estimate({});
    expect(cost).toEqual({ bytes: CHECKPOINT.manifest.bytes, impossible: null });
    expect(harness.fetches('a')).toBe(0);
  });

  it('includes the entries after the checkpoint', () => {
    const harness = new Harness({ source: SOURCE, checkpoints: [CHECKPOINT] });
    harness.add('a').entryBytes = 1_000;
    expect(harness.joiner.estimate(100)?.bytes).toBe(CHECKPOINT.manifest.bytes + 500 * 1_000);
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

it('the reported time left is within a factor of two from its first value on', () => {
  const harness = new Harness({ source: SOURCE.slice(0, 500), checkpoints: [CHECKPOINT] });
  const peer = harness.add('a');
  peer.bytesPerMs = CHECKPOINT.manifest.bytes / 10_000;
  peer.extraMs = 100;
  harness.joiner.start();
  const predictedEnds: number[] = [];
  while (harness.joiner.end === null) {
    harness.pass(50);
    const remainingMs = harness.joiner.reports.at(-1)?.remainingMs ?? null;
    if (remainingMs !== null) predictedEnds.push(harness.sim.now + remainingMs);
  }
  expect(predictedEnds.length).toBeGreaterThan(100);
  expect(Math.min(...predictedEnds)).toBeGreaterThan(harness.sim.now / 2);
  expect(Math.max(...predictedEnds)).toBeLessThan(harness.sim.now * 2);
});
