import { seeds } from '@smalti/config/thorough';
import { expect, it } from 'vitest';
import { BatchRun } from '../../src/job-model/batch-run.ts';

it('keeps the rules of batches, steps and deadlines, however their jobs end', { timeout: 600_000 }, () => {
  const reached = new Set(seeds([1, 2, 3, 4], 300).flatMap((seed) => [...new BatchRun(seed).run()]));
  expect([...reached].sort()).toEqual([
    'attempt with recorded steps',
    'cancelled member',
    'completed member',
    'debounced free job',
    'debounced held job',
    'deleted member',
    'destroyed member',
    'drained member',
    'dropped results',
    'expired run',
    'job that dies with its batch',
    'late free job',
    'late held job',
    'late member',
    'opened run',
    'put into a cancelled run',
    'released job',
    'requeued free job',
    'requeued held job',
    'reused batch name',
    'rollback',
    'run that spans an upgrade',
    'transaction',
  ]);
});
