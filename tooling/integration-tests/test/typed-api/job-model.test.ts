import { THOROUGH } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { QueueRun } from '../../src/job-model/queue-run.ts';
import { CronRun } from '../../src/schedule-model/cron-run.ts';
import { runSchedules } from '../../src/schedule-model/schedule-run.ts';

const SEEDS = Array.from({ length: THOROUGH ? 300 : 10 }, (_, i) => i + 1);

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
    const seeds = THOROUGH ? SEEDS : SEEDS.slice(0, 2);
    const reached = new Set(seeds.flatMap((seed) => [...new CronRun(seed).run()]));
    expect([...reached].sort().join()).toBe('blocked,changed,corrected,declared,missed,replaced,stored');
  });
});
