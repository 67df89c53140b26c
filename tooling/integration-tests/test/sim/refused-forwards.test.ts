import { seeds } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { runRefusedForwards } from '../../src/hand-written-machine/refused-forwards.ts';

describe('forwarded commands that leaders refuse, under cuts and leader changes', () => {
  it.each(seeds([2], 30))(
    'leave each write applied once and in order, or not at all: seed %i',
    async (seed) => {
      const refusedKinds = await runRefusedForwards(seed);
      expect(refusedKinds.size).toBeGreaterThan(0);
      // The writers are drawn at random, so a fresh seed can spare one kind.
      if (seed === 2) expect(refusedKinds).toEqual(new Set(['execute', 'feed', 'client']));
    },
  );
});
