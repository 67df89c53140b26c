import { makeLog, TIMING } from '@smalti/sync-harness';
import { describe, expect, it } from 'vitest';
import { checkpointAt } from './checkpoint-at.ts';
import { Harness } from './harness.ts';

const KIB = 1024;
const RATE = 128 * KIB;
const SOURCE = makeLog(1_000);
const CHECKPOINT = checkpointAt(SOURCE[499], 30_000);

/** Returns a joiner that has fetched for two seconds, while the leader announces an entry every 20 ms. */
function fetching(): Harness {
  const options = { busyBytesPerSecond: RATE };
  const harness = new Harness({
    source: SOURCE,
    checkpoints: [CHECKPOINT],
    options,
    position: 600,
    ceiling: 600,
  });
  for (const name of ['a', 'leader']) harness.add(name);
  harness.joiner.start();
  for (let i = 1; i <= 400; i++) {
    harness.sim.schedule(20 * i, 'commit', () => {
      harness.joiner.ceiling = 600 + i;
      harness.joiner.wake();
    });
  }
  harness.pass(2_000);
  return harness;
}

/** Returns the chunk bytes received in the next two seconds, as a fraction of the rate limit. */
function shareOfRate(harness: Harness): number {
  const before = harness.chunkBytes();
  harness.pass(2_000);
  return (harness.chunkBytes() - before) / (2 * RATE);
}

describe('while the group commits, chunks are fetched', () => {
  it('at the configured rate', () => {
    expect(shareOfRate(fetching())).toBeCloseTo(1, 0.8);
  });
});

it('in an idle group, the cap costs at most two heartbeats', () => {
  const took = (busyBytesPerSecond: number): number => {
    const harness = new Harness({
      source: SOURCE,
      checkpoints: [CHECKPOINT],
      options: { busyBytesPerSecond },
    });
    for (const name of ['a', 'leader']) harness.add(name);
    harness.joiner.start();
    harness.runTo(0.5);
    return harness.sim.now;
  };
  expect(took(KIB) - took(0)).toBeLessThanOrEqual(2 * TIMING.heartbeatMs);
});

it('requests stay small while the runtime decides on compression', () => {
  const harness = new Harness({ source: SOURCE, checkpoints: [CHECKPOINT] });
  harness.add('leader');
  harness.joiner.start();
  harness.runTo(0.5);
  const sizes = harness.delivered.flatMap(({ message }) =>
    message.type === 'fetch' ? message.maxBytes : [],
  );
  expect(Math.max(...sizes)).toBe(128 * KIB);
});
