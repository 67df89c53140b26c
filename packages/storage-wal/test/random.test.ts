import { describe, expect, it } from 'vitest';
import { RandomHistory } from './random-history.ts';

describe('a random history', () => {
  it('with full disks, kills, power losses and interrupted starts always matches the model (H5, H38, H45)', () => {
    const counts: Record<string, number> = {};
    for (let seed = 1; seed <= 25; seed++) {
      const history = new RandomHistory(seed, { groups: 1 + (seed % 3), rounds: 50 });
      try {
        history.run();
      } catch (error) {
        throw new Error(`seed ${seed}: ${(error as Error).message}`, { cause: error });
      }
      for (const [what, count] of Object.entries(history.counts)) counts[what] = (counts[what] ?? 0) + count;
    }
    // Check that the histories exercised every kind of event.
    for (const what of ['refused', 'close', 'interrupted start', 'reset', 'prune'])
      expect(counts[what], what).toBeGreaterThan(20);
    for (const what of [
      'failed write',
      'failed sync',
      'failed second file',
      'full where nothing is written in place',
    ])
      expect(counts[what], what).toBeGreaterThan(5);
  });

  it('of many groups, whose hard states span several sectors, also matches the model (H5)', () => {
    for (let seed = 1; seed <= 6; seed++) new RandomHistory(`many ${seed}`, { groups: 14, rounds: 40 }).run();
  });
});
