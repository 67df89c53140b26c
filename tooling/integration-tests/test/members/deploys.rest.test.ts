import { seeds } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { run, SCENARIOS, type ScenarioName } from '../../src/deploys/scenarios.ts';

const SEEDS = seeds([1], 12);

describe('deploys', () => {
  it.each(Object.keys(SCENARIOS) as ScenarioName[])('%s', async (name) => {
    for (const seed of SEEDS) await expect(run(name, seed), `seed ${seed}`).resolves.toBeUndefined();
  });
});
