import { often, THOROUGH } from '@smalti/config/thorough';
import { describe, it } from 'vitest';
import { MACHINE_NAMES, SCENARIOS } from '../../src/crowding/scenarios.ts';

describe.each(MACHINE_NAMES)('with %s', (machine) => {
  // The bursts take seconds.
  const isRun = (name: string) =>
    THOROUGH || machine === 'the keyspace' || !name.startsWith('a state that fills');

  it.each(Object.entries(SCENARIOS).filter(([name]) => isRun(name)))('%s', async (_, scenario) => {
    for (let seed = 1; seed <= often(1, 5); seed++) await scenario(seed, machine);
  });
});
