import { often } from '@smalti/config/thorough';
import { it } from 'vitest';
import { SCENARIOS } from '../../src/stalls/scenarios.ts';

it.each(Object.entries(SCENARIOS))('%s', async (_, scenario) => {
  for (let seed = 1; seed <= often(1, 5); seed++) await scenario(seed);
});
