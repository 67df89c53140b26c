import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { often, seeds, THOROUGH } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { ARCHIVE_SITUATIONS, SWITCH_STEPS } from '../src/product/archive/seeds.ts';
import { chooseSeeds, KEYSPACE_FAULTS, missingFeatures, THOROUGH_ONLY } from '../src/product/coverage.ts';
import { WORKLOADS } from '../src/product/plan.ts';
import { SERVICE_FAULTS } from '../src/product/service/faults.ts';
import {
  INDEX_WORKLOAD,
  RARE_INDEX_SITUATIONS,
  RESTORED_INDEX_SITUATIONS,
} from '../src/product/service/indexes/workload.ts';
import { MAIL_WORKLOAD } from '../src/product/service/mails/workload.ts';
import { SERVICE_WORKLOAD } from '../src/product/service/workload.ts';
import { SLOW_LOAD_SITUATIONS } from '../src/product/slow-loads.ts';

const MAIN = join(import.meta.dirname, '../src/main.ts');
/**
 * These seeds find bugs that few others do, so the search never replaces them. `sim:bugs --apply` shows
 * whether they still find them.
 */
const PINNED_SEEDS = [
  5320, // watch-resumes-in-dropped-entry
  74644, // votes-drift
  43743, // holders-have-no-share
];
/**
 * The first test prints the seeds to use when the plans have changed. It keeps those that still add a
 * feature. That includes the seeds beyond its search, which were picked for their measured processor time.
 */
const CHOSEN_SEEDS = [35330, 38349, 27863, 278724, 214992, 315428, 15172, 54069, 14630, 13693, 6229, 20353];
/** No plan guarantees that a lock is held at a close. This short run has only locks, and closes its app. */
const LOCK_AT_CLOSE_SEED = 83129;
const DEFAULT_SEEDS = [...PINNED_SEEDS, ...CHOSEN_SEEDS, LOCK_AT_CLOSE_SEED];
/** Together, these seeds reach every situation of the service's workload, and of slow loads. */
const SERVICE_SEEDS = [
  'service-333',
  'paged-service-29',
  'paged-service-3',
  'service-29',
  'paged-service-7004',
  'service-467',
  'service-10',
  'service-3',
  'service-24',
  'service-735',
];
/** A thorough run adds these seeds, each for a situation that few fresh seeds reach. */
const RARE_SERVICE_SEEDS = {
  'service-11': 'service outcome out-of-memory',
  'paged-service-35': 'fault missed-wake',
  'paged-service-7002': 'service page that shows its resent command',
  'service-104': 'greedy small command with a large write',
  'paged-service-9100036': 'mail hook on a later leader',
  // All of its clients still have the old definition after the upgrade.
  'paged-service-211639225': 'fault greedy-caller',
};
/** A thorough run adds this seed, because few fresh ones refuse a step for lack of memory. */
const FULL_MEMORY_SEED = 13686;
const PROCESSES = 2;
/** The situations that the faults must cause in every run, and in a thorough one. */
const FAULT_SITUATIONS = [
  'close that drains',
  'lock held at a close',
  'time that is selected',
  'archive with a fork',
  ...SLOW_LOAD_SITUATIONS,
];
const RARE_FAULT_SITUATIONS = ['close that times out', 'burst longer than a second', 'time that is warned'];
/** The liveness checks apply only while a cluster is calm, so they would pass if it hardly ever was. */
const MIN_CALM_CALLS = 1_000;

/** The simulation replaces the global timers, so it runs in a process of its own. */
function sim(...args: string[]): Promise<{ code: unknown; output: string }> {
  return new Promise((resolve) => {
    const command = [
      '--no-warnings',
      '--min-semi-space-size=64',
      '--max-semi-space-size=64',
      MAIN,
      '--product',
      ...args,
    ];
    execFile(process.execPath, command, { maxBuffer: 2 ** 26 }, (error, stdout, stderr) =>
      resolve({ code: error?.code ?? 0, output: stdout + stderr }),
    );
  });
}

/**
 * Expects every seed to pass. Returns a function that gives the number of times that a situation has
 * occurred.
 */
async function runSeeds(all: readonly (number | string)[], processes: number) {
  const shares = Array.from({ length: processes }, (_, i) =>
    all.filter((_, place) => place % processes === i),
  );
  const results = await Promise.all(shares.map((share) => sim('--seed', share.join())));
  for (const { code, output } of results) expect.soft(code, output).toBe(0);

  const lines = results.flatMap(({ output }) => [...output.matchAll(/^ *(\d+) {2}(.+)$/gm)]);
  return (name: string) =>
    lines.reduce((sum, [, count, counted]) => sum + (counted === name ? Number(count) : 0), 0);
}

describe('the simulation of the whole product', { timeout: often(900_000, 3_600_000) }, () => {
  it('has default seeds that draw every workload, fault and kind of cluster', () => {
    const missing = missingFeatures(DEFAULT_SEEDS);
    const chosen = missing.length === 0 ? CHOSEN_SEEDS : chooseSeeds(PINNED_SEEDS, CHOSEN_SEEDS);
    expect(missing, `set CHOSEN_SEEDS to [${chosen.join(', ')}]`).toEqual([]);
  });

  it('finds that every promise holds, while every fault is injected and every workload runs', async () => {
    const fixed = THOROUGH ? [...DEFAULT_SEEDS, FULL_MEMORY_SEED] : DEFAULT_SEEDS;
    const countOf = await runSeeds(seeds(fixed, 100), PROCESSES);
    const isDrawn = (name: string) => THOROUGH || !THOROUGH_ONLY.includes(name);
    const expected = [
      ...[...KEYSPACE_FAULTS.keys(), 'restore', 'copied directories']
        .filter(isDrawn)
        .map((name) => `fault ${name}`),
      ...[...WORKLOADS]
        .filter(([name]) => isDrawn(name))
        .flatMap(([, { situations }]) => situations.slice(0, often(1, situations.length))),
      ...FAULT_SITUATIONS,
      ...(THOROUGH ? RARE_FAULT_SITUATIONS : []),
    ];
    expect(expected.filter((name) => countOf(name) === 0)).toEqual([]);
    expect(countOf('call that succeeds while calm')).toBeGreaterThan(MIN_CALM_CALLS);
  });

  it('finds that the promises of a service hold, paged and unpaged', async () => {
    const fresh = seeds([], 20).flatMap((seed) => [`service-${seed}`, `paged-service-${seed}`]);
    const fixed = THOROUGH ? [...SERVICE_SEEDS, ...Object.keys(RARE_SERVICE_SEEDS)] : SERVICE_SEEDS;
    const countOf = await runSeeds([...fixed, ...fresh], often(1, PROCESSES));
    const expected = [
      ...[...Object.keys(SERVICE_FAULTS), 'upgrade'].map((name) => `fault ${name}`),
      ...SERVICE_WORKLOAD.situations,
      ...INDEX_WORKLOAD.situations,
      ...MAIL_WORKLOAD.situations,
      ...(THOROUGH ? RARE_INDEX_SITUATIONS : []),
      ...SLOW_LOAD_SITUATIONS,
      ...(THOROUGH ? [...Object.values(RARE_SERVICE_SEEDS), 'service outcome too-large'] : []),
    ];
    expect(expected.filter((name) => countOf(name) === 0)).toEqual([]);
  });

  it.runIf(THOROUGH)(
    'finds that the archive keeps its promises under forks, gaps and wrong clocks',
    async () => {
      const names = seeds([1, 2, 3, 4, 5, 6], 40).map((seed) => `archive-${seed}`);
      const countOf = await runSeeds(names, PROCESSES);
      const expected = [
        ...Object.keys(ARCHIVE_SITUATIONS).map((name) => `archive seed with ${name}`),
        ...SWITCH_STEPS.map((step) => `crash at the ${step} of a switch`),
        ...RESTORED_INDEX_SITUATIONS,
      ];
      expect(expected.filter((name) => countOf(name) === 0)).toEqual([]);
    },
  );

  it.runIf(THOROUGH).each([...DEFAULT_SEEDS, ...SERVICE_SEEDS])(
    'replays seed %s exactly, with a timeline',
    async (seed) => {
      const [first, second] = await Promise.all([sim('--seed', `${seed}`), sim('--seed', `${seed}`)]);
      expect(first.output).toMatch(/^ +[\d.]+ s {2}fault +[a-z-]+$/m);
      expect(first.output).toMatch(/^seed [a-z-]*\d+, digest [0-9a-f]{16}:/m);
      expect(second).toEqual(first);
    },
  );

  it('names an invalid flag', async () => {
    expect(await sim('--seeds', '1.5')).toEqual({
      code: 2,
      output: expect.stringContaining('--seeds must be a whole number of at least 1, not "1.5"'),
    });
  });
});
