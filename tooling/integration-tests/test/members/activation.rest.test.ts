import { seeds } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { SCENARIOS } from '../../src/activation/scenarios.ts';

const SEEDS = seeds([1, 2, 3], 30);

describe('the activation', { timeout: 300_000 }, () => {
  const [[upgradeName, upgrade], ...others] = Object.entries(SCENARIOS) as [
    [string, (typeof SCENARIOS)[keyof typeof SCENARIOS]],
    ...[string, (typeof SCENARIOS)[keyof typeof SCENARIOS]][],
  ];

  it(upgradeName, async () => {
    const seen = new Set<string>();
    for (const seed of SEEDS) {
      const cluster = await upgrade(seed).catch((cause) => expect.fail(`seed ${seed}: ${cause.message}`));
      for (const each of cluster.seen) seen.add(each);
    }
    expect([...seen].sort()).toEqual([
      'ignored mistake',
      'install',
      'recovery of a checkpoint',
      'recovery of a log',
      'rejected mistake',
    ]);
  });

  it.each(others)('%s', async (_, scenario) => {
    for (const seed of SEEDS) await expect(scenario(seed), `seed ${seed}`).resolves.toBeDefined();
  });
});
