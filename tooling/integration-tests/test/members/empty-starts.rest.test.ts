import { seeds } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { CHECKPOINT_SCENARIOS } from '../../src/empty-starts/earlier-checkpoints.ts';
import { SCENARIOS } from '../../src/empty-starts/scenarios.ts';

const SEEDS = seeds([1, 2], 40);

describe.each([
  ['with backups in the archive', SCENARIOS],
  ['with checkpoints outside the data directory', CHECKPOINT_SCENARIOS],
])('%s', (_, scenarios) => {
  it.each(Object.entries(scenarios))('%s', async (_, scenario) => {
    for (const seed of SEEDS) await expect(scenario(seed), `seed ${seed}`).resolves.toBeUndefined();
  });
});
