import { makeLog } from '@smalti/sync-harness';
import { describe, expect, it } from 'vitest';
import { Harness } from './harness.ts';

describe('log replay', () => {
  it('fetches all that is missing from several peers at once', () => {
    const harness = new Harness({
      source: makeLog(10_000, { 1: 1, 3000: 2, 7777: 5 }),
      options: { batchEntries: 500 },
    });
    for (const name of ['a', 'b', 'leader']) harness.add(name);
    harness.joiner.start();
    harness.run();
    expect(harness.joiner.end).toEqual({ done: { index: 10_000, term: 5 } });
    expect(harness.joiner.committed.index).toBe(10_000);
  });

  it('divides a small gap among all peers, even if one reports its range first', () => {
    const harness = new Harness({ source: makeLog(300), options: { batchEntries: 100 } });
    harness.add('a').extraMs = 3;
    harness.add('b').extraMs = 2;
    harness.add('leader');
    harness.joiner.start();
    harness.run();
    expect(harness.joiner.end).toMatchObject({ done: { index: 300 } });
    const { a, b, leader = 0 } = harness.joiner.sources();
    expect(a).toBeGreaterThanOrEqual(100);
    expect(b).toBeGreaterThanOrEqual(100);
    expect(leader).toBeLessThanOrEqual(100);
  });

  it('requests the configured number of entries at a time, even just one', () => {
    const harness = new Harness({ source: makeLog(30), options: { batchEntries: 1 } });
    for (const name of ['a', 'leader']) harness.add(name);
    harness.joiner.start();
    harness.run();
    expect(harness.joiner.end).toMatchObject({ done: { index: 30 } });
    const counts = harness.delivered.flatMap(({ message }) =>
      message.type === 'fetch' ? message.last - message.first + 1 : [],
    );
    expect(new Set(counts)).toEqual(new Set([1]));
  });

  it('waits at most two heartbeats for peers that do not report their range', () => {
    const harness = new Harness({ source: makeLog(300), options: { batchEntries: 100 } });
    harness.add('a').paused = true;
    harness.add('leader');
    harness.joiner.start();
    harness.run();
    expect(harness.joiner.end).toMatchObject({ done: { index: 300 } });
    expect(harness.joiner.sources()).toEqual({ leader: 300 });
    expect(harness.sim.now).toBeLessThan(200);
  });
});
