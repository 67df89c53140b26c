import { THOROUGH } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { runRounds, type WorkloadName } from '../../src/typed-api/rounds.ts';

const THOROUGH_SEEDS = Array.from({ length: 12 }, (_, i) => i + 1);

interface Case {
  readonly workload: WorkloadName;
  /** The seeds of a default run. Seed 2 upgrades the group. */
  readonly seeds: readonly number[];
  readonly promise: string;
  /** The situations that the seeds must reach. */
  readonly situations: readonly string[];
}

const CASES: readonly Case[] = [
  {
    workload: 'locks',
    seeds: [1],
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
    seeds: [2],
    promise: 'contended transactions and updates succeed, each once and after few attempts',
    situations: ['commits', 'commits after a conflict'],
  },
  {
    workload: 'jobs',
    seeds: [1, 2],
    promise: 'every job is done, unless it fails or crashes its worker every time',
    situations: ['lost leases', 'jobs running at a close', 'crashes by poison'],
  },
  {
    workload: 'watches',
    seeds: [2],
    promise: 'a watcher that moves between processes receives the changes of the log',
    situations: ['changes', 'expiries', 'repeated writes', 'states after a snapshot'],
  },
];

describe.each(CASES)(
  '$workload under closes, bursts, faults and an upgrade',
  ({ workload, seeds, promise, situations }) => {
    const reached = new Set<string>();

    it.each(THOROUGH ? THOROUGH_SEEDS : seeds)(`${promise} (seed %i)`, async (seed) => {
      const { problems, counts, story } = await runRounds(workload, seed);
      expect(problems, story).toEqual([]);
      for (const situation of Object.keys(counts)) reached.add(situation);
    });

    it('reaches the situations that matter', () => {
      const expected = [...situations, 'closes that drained'];
      if (THOROUGH) expected.push('upgrades', 'bursts longer than a second');
      expect(expected.filter((situation) => !reached.has(situation))).toEqual([]);
    });

    it.runIf(THOROUGH)('repeats a run from its seed', async () => {
      expect(await runRounds(workload, 1)).toEqual(await runRounds(workload, 1));
    });
  },
);
