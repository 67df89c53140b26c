import { seeds } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { SCENARIOS } from '../../src/replacements/scenarios.ts';

const SEEDS = seeds([1, 2, 3], 20);

describe('replacements', () => {
  it.each(Object.entries(SCENARIOS))('%s', async (_, scenario) => {
    for (const seed of SEEDS) await expect(scenario(seed), `seed ${seed}`).resolves.toBeUndefined();
  });
});
