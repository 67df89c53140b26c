import { oneIn } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { poisonRun } from '../../src/poison-run.ts';

describe('poison commands, crashing nodes, and an operator who skips the commands', () => {
  it.each(oneIn(3, [1, 2, 3, 4, 5, 6]))(
    'H47: acknowledged results hold, and all replicas are equal (seed %i)',
    async (seed) => {
      const { troubles, states, roots, skipped } = await poisonRun(seed, false);
      expect(troubles).toEqual([]);
      expect(states.size).toBe(1);
      expect(roots.size).toBe(1);
      expect(skipped).toBeGreaterThan(0);
    },
  );

  it.each(oneIn(3, [1, 2, 3, 4, 5, 6]))(
    'the same while nodes are upgraded to code that can apply them (seed %i)',
    async (seed) => {
      const { troubles, states, roots } = await poisonRun(seed, true);
      expect(troubles).toEqual([]);
      expect(states.size).toBe(1);
      expect(roots.size).toBe(1);
    },
  );
});
