import { makeLog } from '@smalti/sync-harness';
import { describe, expect, it } from 'vitest';
import { checkpointAt } from './checkpoint-at.ts';
import { Harness } from './harness.ts';

const SOURCE = makeLog(1_000, { 1: 1, 300: 2 });

describe('snapshot sync', () => {
  it('fetches the chunks of the checkpoint from several peers, installs it, and fetches the entries after it', () => {
    const harness = new Harness({ source: SOURCE, checkpoints: [checkpointAt(SOURCE[499], 20_000)] });
    for (const name of ['a', 'b', 'leader']) harness.add(name);
    harness.joiner.start();
    harness.run();
    expect(harness.joiner.end).toEqual({ done: { index: 1_000, term: 2 } });
    expect(harness.joiner.installs.map(({ at }) => at.index)).toEqual([500]);
    expect(harness.joiner.log.base.index).toBe(500);
    expect(harness.joiner.committed.index).toBe(1_000);
    const { a = 0, b = 0, leader = 0 } = harness.joiner.sources();
    expect(Math.min(a, b)).toBeGreaterThan(leader);
  });
});
