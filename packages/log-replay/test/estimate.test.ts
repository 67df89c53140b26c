import { makeLog } from '@smalti/sync-harness';
import { describe, expect, it } from 'vitest';
import { Harness, type HarnessOptions } from './harness.ts';

const SOURCE = makeLog(1_000, { 1: 1 }, 900);
const BYTES = SOURCE[500]?.frame.length ?? 0;

function estimate(options: Partial<HarnessOptions>, first = 1, ms = 100) {
  const harness = new Harness({ source: SOURCE, ...options });
  harness.add('a', { first });
  const cost = harness.joiner.estimate(ms);
  expect(harness.fetches('a')).toBe(0);
  return cost;
}

describe('an estimate', () => {
  it('counts the missing entries at the size of the local ones', () => {
    expect(estimate({ held: SOURCE.slice(0, 500) }, 1, 5)).toBeNull();
    expect(estimate({ held: SOURCE.slice(0, 500) })).toEqual({ bytes: 500 * BYTES, impossible: null });
    expect(estimate({})).toEqual({ bytes: 1_000 * 256, impossible: null });
  });

  it('uses the entries that the leader sends meanwhile on a new member', () => {
    const harness = new Harness({ source: SOURCE });
    harness.add('a');
    const cost = harness.joiner.estimate(100, { count: 4, bytes: 40_000 });
    expect(cost).toEqual({ bytes: 1_000 * 10_000, impossible: null });
  });

  it('prefers the size that a peer reports', () => {
    const harness = new Harness({ source: SOURCE, held: SOURCE.slice(0, 400) });
    harness.add('a').entryBytes = 50_000;
    expect(harness.joiner.estimate(100)).toEqual({ bytes: 600 * 50_000, impossible: null });
  });

  it('assumes small entries if none can be read', () => {
    const harness = new Harness({ source: SOURCE, held: SOURCE.slice(0, 500) });
    harness.add('a');
    harness.joiner.log.read = (_first, _last, _maxBytes, done) => done(null, []);
    expect(harness.joiner.estimate(100)).toEqual({ bytes: 500 * 256, impossible: null });
  });

  it('gives the reason if replay is impossible', () => {
    expect(estimate({ held: SOURCE.slice(0, 500) }, 700)?.impossible).toContain(
      "entry 501 is in no peer's log",
    );
  });

  it('reports replay as impossible if peers either lack the entries or have compacted them', () => {
    const harness = new Harness({ source: SOURCE, held: SOURCE.slice(0, 500) });
    harness.add('a', { first: 700 });
    harness.add('b', { last: 500 });
    expect(harness.joiner.estimate(100)?.impossible).toContain("entry 501 is in no peer's log");
  });
});
