import { seeds } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { QueueRun } from '../../src/job-model/queue-run.ts';
import { CronRun } from '../../src/schedule-model/cron-run.ts';
import { runSchedules } from '../../src/schedule-model/schedule-run.ts';

const SEEDS = seeds([1, 2, 3, 4, 5, 6, 7, 8, 9, 10], 300);

describe('the state machine', () => {
  it('runs a queue as a model without indexes does, through an upgrade, checkpoints, rollbacks and jumps of time', {
    timeout: 300_000,
  }, () => {
    const reached = new Set(SEEDS.flatMap((seed) => [...new QueueRun(seed).run()]));
    expect([...reached].sort().join()).toBe(
      'behind,cancelled,completed,dead,line,parked,ready,removed,running,suspect',
    );
  });

  it('enqueues each occurrence of a schedule once, whatever the order of the commands', {
    timeout: 300_000,
  }, () => {
    for (const seed of SEEDS) expect(runSchedules(seed)).toBeGreaterThan(5);
  });

  it('runs declared and stored schedules by their policies, through changes, failovers and wrong clocks', {
    timeout: 300_000,
  }, () => {
    const reached = new Set(seeds([1, 2], 300).flatMap((seed) => [...new CronRun(seed).run()]));
    expect([...reached].sort().join()).toBe(
      'blocked,changed,corrected,declared,missed,replaced,resumed,stored',
    );
  });
});
