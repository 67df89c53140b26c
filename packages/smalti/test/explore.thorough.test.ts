import { expect, it } from 'vitest';
import { explore } from '../src/testing.ts';
import { findFailure, JOB_STYLES, LOCK_STYLES, payments, writers } from './explore-programs.ts';

const TIMEOUT_MS = 600_000;
/** Seeds that no other test uses, so that the first 20 are not a lucky choice. */
const SEEDS = Array.from({ length: 20 }, (_, at) => 1_001 + at);

const PROGRAMS = [
  ...LOCK_STYLES.map((style, at) => ({
    name: `a write under a lock, ${JSON.stringify(style)}`,
    scenario: (isCorrect: boolean) => writers(style, isCorrect),
    violation: 'an earlier holder wrote after a later one',
    passingSeeds: at < 2 ? 100 : 20,
  })),
  ...JOB_STYLES.map((style, at) => ({
    name: `a worker, ${JSON.stringify(style)}`,
    scenario: (isCorrect: boolean) => payments(style, isCorrect),
    violation: 'an order was charged twice',
    passingSeeds: at < 2 ? 100 : 20,
  })),
];

for (const { name, scenario, violation, passingSeeds } of PROGRAMS) {
  it(`finds the bug in at least 8 of 20 seeds: ${name}`, { timeout: TIMEOUT_MS }, async () => {
    let found = 0;
    for (const seed of SEEDS) {
      const failure = await findFailure({ seeds: [seed] }, scenario(false));
      if (failure === null) continue;
      expect(failure.message).toContain(violation);
      if (++found === 8) break;
    }
    expect(found).toBe(8);
  });

  it(`passes ${passingSeeds} seeds once corrected: ${name}`, { timeout: TIMEOUT_MS }, () =>
    explore({ seeds: passingSeeds }, scenario(true)),
  );
}
