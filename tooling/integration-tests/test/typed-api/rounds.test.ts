import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { THOROUGH } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import type { BackendName } from '../../src/typed-api/app-cluster.ts';
import type { WorkloadName } from '../../src/typed-api/rounds.ts';

const THOROUGH_SEEDS = Array.from({ length: 12 }, (_, i) => i + 1);

const MAIN = join(import.meta.dirname, '../../src/typed-api/main.ts');

/** A run replaces the global timers and must not wait for the test runner's module loader, so it has a process of its own. */
async function runRounds(...args: [WorkloadName, number, BackendName]) {
  const { stdout } = await promisify(execFile)(process.execPath, [MAIN, ...args.map(String)], {
    maxBuffer: 2 ** 26,
  });
  return JSON.parse(stdout) as { violation: unknown; counts: object; timeline: string[] };
}

interface Case {
  readonly workload: WorkloadName;
  /** The seeds of a default run on each backend. Seed 2 includes a rolling upgrade. */
  readonly seeds: Readonly<Record<BackendName, readonly number[]>>;
  readonly promise: string;
  /** The situations that the seeds must reach. */
  readonly situations: readonly string[];
}

const CASES: readonly Case[] = [
  {
    workload: 'histories',
    seeds: { members: [], clients: [3] },
    promise: 'calls are linearizable, and each write is applied once and in call order',
    situations: ['reads', 'writes', 'errors with ABORTED', 'errors with UNKNOWN_OUTCOME'],
  },
  {
    workload: 'locks',
    seeds: { members: [2], clients: [1] },
    promise: 'a lock has no more holders than permits, and is granted in order of arrival',
    situations: [
      'grants with a line',
      'lost locks',
      'locks held at a close',
      'locks taken by draining work',
      'holders with unawaited writes',
      'writes that only the token stopped',
    ],
  },
  {
    workload: 'transactions',
    seeds: { members: [2], clients: [] },
    promise: 'contended transactions and updates succeed, each once and after few attempts',
    situations: ['commits', 'commits after a conflict'],
  },
  {
    workload: 'jobs',
    seeds: { members: [], clients: [] },
    promise: 'every job is done, unless it fails or crashes its worker every time',
    situations: ['lost leases', 'jobs running at a close', 'crashes by poison', 'jumps of group time'],
  },
  {
    workload: 'jobLimits',
    seeds: { members: [], clients: [3] },
    promise:
      'keys keep their order and take turns, no rate is exceeded, results arrive, and each occurrence has one job',
    situations: [
      'results',
      'occurrences',
      'jobs behind their key',
      'starts at the rate limit',
      'denied requests',
      'keys that wait for their turn',
    ],
  },
  {
    workload: 'jobFeatures',
    seeds: { members: [2], clients: [] },
    promise: 'priorities, deduplication and time limits hold, and results and events match the log',
    situations: [
      'duplicates',
      'starts by priority',
      'saturated keys',
      'time limits',
      'dead jobs',
      'cancelled jobs',
      'progress reports',
      'events',
    ],
  },
  {
    workload: 'watches',
    seeds: { members: [], clients: [3] },
    promise: 'a watcher that moves between processes receives the changes of the log',
    situations: ['changes', 'expiries', 'repeated writes', 'states after a snapshot'],
  },
];

const RUNS = (['members', 'clients'] as const)
  .flatMap((backend) =>
    CASES.map((each) => ({ ...each, backend, seeds: THOROUGH ? THOROUGH_SEEDS : each.seeds[backend] })),
  )
  .filter(({ seeds }) => seeds.length > 0);

describe.each(RUNS)(
  '$workload on $backend under closes, bursts, faults and an upgrade',
  ({ workload, backend, seeds, promise, situations }) => {
    const reached = new Set<string>();

    it.each(seeds)(`${promise} (seed %i)`, async (seed) => {
      const { violation, counts, timeline } = await runRounds(workload, seed, backend);
      expect(violation, timeline.slice(-60).join('\n')).toBeNull();
      for (const situation of Object.keys(counts)) reached.add(situation);
    });

    it('reaches the situations that matter', () => {
      const expected = [...situations, 'closes that drained'];
      if (backend === 'clients') expected.push('failovers', 'evictions');
      if (THOROUGH) expected.push('upgrades', 'bursts longer than a second');
      expect(expected.filter((situation) => !reached.has(situation))).toEqual([]);
    });

    it.runIf(THOROUGH)('repeats a run from its seed', async () => {
      expect(await runRounds(workload, 1, backend)).toEqual(await runRounds(workload, 1, backend));
    });
  },
);
