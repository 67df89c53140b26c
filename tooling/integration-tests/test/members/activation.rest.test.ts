import { seeds } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { SCENARIOS } from '../../src/activation/scenarios.ts';
import { startSwitched, upgradeValues } from '../../src/activation/values-scenario.ts';

const SEEDS = seeds([1, 2, 3], 30);

describe('the activation', () => {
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
      'ignored mistake at activation 0',
      'install',
      'recovery of a checkpoint',
      'recovery of a log',
      'rejected mistake at activation 6',
      'rejected mistake at activation 7',
    ]);
  });

  it("keeps the order of keys and a unique index while a service's code changes", async () => {
    const seen = new Set<string>();
    for (const seed of SEEDS) {
      const cluster = await upgradeValues(seed, seed % 3 === 0).catch((cause) =>
        expect.fail(`seed ${seed}: ${cause.message}`),
      );
      for (const each of cluster.seen) seen.add(each);
    }
    const ordered = ['a result', 'a row', "a task's input"].map((each) => `${each} with its own order`);
    expect([...seen]).toEqual(expect.arrayContaining([...ordered, 'duplicate', 'exception']));
  });

  it('delays the commands of a new group until it has switched to logging writes', async () => {
    for (const seed of SEEDS) expect((await startSwitched(seed)).seen).toContain('a row with its own order');
  });

  it.each(others)('%s', async (_, scenario) => {
    for (const seed of SEEDS) await expect(scenario(seed), `seed ${seed}`).resolves.toBeDefined();
  });
});
