import { seeds } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { runRefusedForwards } from '../../src/hand-written-machine/refused-forwards.ts';

describe('forwarded commands that leaders refuse, under cuts and leader changes', {
  timeout: 120_000,
}, () => {
  it.each(seeds([2], 30))(
    'leave each write applied once and in order, or not at all: seed %i',
    async (seed) => {
      expect(await runRefusedForwards(seed)).toEqual(new Set(['execute', 'feed', 'client']));
    },
  );
});
