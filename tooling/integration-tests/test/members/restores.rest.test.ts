import { seeds } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { SCENARIOS } from '../../src/restores/scenarios.ts';

const SEEDS = seeds([1, 2], 40);

describe('after a restore', () => {
  it.each(Object.entries(SCENARIOS))('%s', async (_, scenario) => {
    for (const seed of SEEDS) await expect(scenario(seed), `seed ${seed}`).resolves.toBeUndefined();
  });
});
