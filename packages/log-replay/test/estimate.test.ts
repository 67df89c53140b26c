import { makeLog } from '@smalti/sync-harness';
import { describe, expect, it } from 'vitest';
import { Bench, type BenchOptions } from './bench.ts';

const SOURCE = makeLog(1_000, { 1: 1 }, 900);
const BYTES = SOURCE[500]?.frame.length ?? 0;

function estimate(options: Partial<BenchOptions>, first = 1, ms = 100) {
  const bench = new Bench({ source: SOURCE, ...options });
  bench.add('a', { first });
  const cost = bench.joiner.estimate(ms);
  expect(bench.fetches('a')).toBe(0);
  return cost;
}

describe('an estimate', () => {
  it('counts the missing entries at the size of the local ones', () => {
    expect(estimate({ held: SOURCE.slice(0, 500) }, 1, 5)).toBeNull();
    expect(estimate({ held: SOURCE.slice(0, 500) })).toEqual({ bytes: 500 * BYTES, impossible: null });
    expect(estimate({})).toEqual({ bytes: 1_000 * 256, impossible: null });
  });

  it('uses the entries that the leader sends meanwhile on a new member', () => {
    const bench = new Bench({ source: SOURCE });
    bench.add('a');
    const cost = bench.joiner.estimate(100, { count: 4, bytes: 40_000 });
    expect(cost).toEqual({ bytes: 1_000 * 10_000, impossible: null });
  });

  it('prefers the size that a peer reports', () => {
    const bench = new Bench({ source: SOURCE, held: SOURCE.slice(0, 400) });
    bench.add('a').entryBytes = 50_000;
    expect(bench.joiner.estimate(100)).toEqual({ bytes: 600 * 50_000, impossible: null });
  });

  it('assumes small entries if none can be read', () => {
    const bench = new Bench({ source: SOURCE, held: SOURCE.slice(0, 500) });
    bench.add('a');
    bench.joiner.log.read = (_first, _last, _maxBytes, done) => done(null, []);
    expect(bench.joiner.estimate(100)).toEqual({ bytes: 500 * 256, impossible: null });
  });

  it('gives the reason if replay is impossible', () => {
    expect(estimate({ held: SOURCE.slice(0, 500) }, 700)?.impossible).toContain(
      "entry 501 is in no peer's log",
    );
  });

  it('reports replay as impossible if peers either lack the entries or have compacted them', () => {
    const bench = new Bench({ source: SOURCE, held: SOURCE.slice(0, 500) });
    bench.add('a', { first: 700 });
    bench.add('b', { last: 500 });
    expect(bench.joiner.estimate(100)?.impossible).toContain("entry 501 is in no peer's log");
  });
});
