import { seeds } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { QueueRun } from '../../src/job-model/queue-run.ts';
import { CronRun } from '../../src/schedule-model/cron-run.ts';
import { runSchedules } from '../../src/schedule-model/schedule-run.ts';

const SEEDS = seeds([1, 2, 3, 4, 5, 6, 7, 8, 9, 10], 300);

/** Runs a model with each seed, and names the seed that fails. */
function runSeeds<Result>(all: readonly number[], run: (seed: number) => Result): Result[] {
  return all.map((seed) => {
    try {
      return run(seed);
    } catch (cause) {
      throw new Error(`seed ${seed} failed`, { cause });
    }
  });
}

describe('the state machine', () => {
  it('runs a queue as a model without indexes does, through an upgrade, checkpoints, rollbacks and jumps of time', () => {
    const reached = new Set(runSeeds(SEEDS, (seed) => [...new QueueRun(seed).run()]).flat());
    expect([...reached].sort().join()).toBe(
      'behind,cancelled,completed,dead,delayed,line,ready,removed,running,suspect',
    );
  });

  it('enqueues each occurrence of a schedule once, whatever the order of the commands', () => {
    runSeeds(SEEDS, (seed) => expect(runSchedules(seed)).toBeGreaterThan(5));
  });

  it('runs declared and stored schedules by their policies, through changes, failovers and wrong clocks', {
    timeout: 600_000,
  }, () => {
    const reached = new Set(runSeeds(seeds([1, 2], 300), (seed) => [...new CronRun(seed).run()]).flat());
    expect([...reached].sort().join()).toBe(
      'blocked,changed,corrected,declared,missed,replaced,resumed,stored',
    );
  });
});
