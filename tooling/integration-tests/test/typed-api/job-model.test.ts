import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { THOROUGH } from '@smalti/config/thorough';
import { mutated } from '@smalti/simulation/plant';
import { describe, expect, it } from 'vitest';
import { MODEL_MUTANTS } from '../../src/job-model/mutants.ts';
import { QueueRun } from '../../src/job-model/queue-run.ts';
import { runSchedules } from '../../src/job-model/schedule-run.ts';

const SEEDS = Array.from({ length: THOROUGH ? 300 : 10 }, (_, i) => i + 1);
const SCRIPT = join(import.meta.dirname, '../../src/job-model/try-mutant.ts');

describe('the state machine', () => {
  it('runs a queue as a model without indexes does, through an upgrade, checkpoints, rollbacks and jumps of time', {
    timeout: 300_000,
  }, () => {
    const reached = new Set(SEEDS.flatMap((seed) => [...new QueueRun(seed).run()]));
    expect([...reached].sort().join()).toBe('cancelled,completed,dead,line,parked,ready,running,suspect');
  });

  it('enqueues each occurrence of a schedule once, whatever the order of the commands', {
    timeout: 300_000,
  }, () => {
    for (const seed of SEEDS) expect(runSchedules(seed)).toBeGreaterThan(5);
  });
});

describe('planted bugs of queues and schedules', () => {
  it('match the source', () => {
    for (const mutant of MODEL_MUTANTS) expect(mutated(mutant).size, mutant.id).toBe(1);
  });

  it.runIf(THOROUGH).each(MODEL_MUTANTS)('are found: $id', { timeout: 120_000 }, async ({ id }) => {
    expect((await promisify(execFile)(process.execPath, [SCRIPT, id])).stdout).toContain('found');
  });
});
