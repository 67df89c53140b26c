import type { Random } from '@smalti/core';
import { latin1Of } from '../storage/values/latin1-bytes.ts';
import { NO_EXTRAS } from '../types/jobs/job-options.ts';
import { RANDOM_ID_BYTES } from '../types/jobs/job-record.ts';
import type { KvCommand, KvStep } from './types.ts';

/** The machine version that introduced `enqueue`. */
export const RANDOM_JOB_IDS_SINCE = 5;

/** The fields of `enqueue` that `putjobs` lacks. */
const ENQUEUE_DEFAULTS = {
  extras: NO_EXTRAS,
  dedupUntil: 'finished',
  dedupMs: null,
  keys: [],
  dedupKeys: [],
  at: null,
  replaces: false,
  trace: '',
} as const;

/**
 * Replaces the older operations that add jobs by `enqueue`, and draws the random part of all ids. A node does
 * this for its callers, so that the jobs of older clients get such ids too.
 */
export function withRandomJobIds(command: KvCommand, random: Pick<Random, 'bytes'>): KvCommand {
  const convert = <Step extends KvStep>(step: Step): Step => {
    if (!addsJobs(step)) return step;
    const bytes = latin1Of(random.bytes(step.payloads.length * RANDOM_ID_BYTES), 0);
    return {
      ...ENQUEUE_DEFAULTS,
      ...step,
      op: step.op === 'putlinked' || step.op === 'putstrict' ? step.op : 'enqueue',
      random: bytes,
    };
  };
  if (command.op !== 'transaction') return convert(command);
  return command.steps.some(addsJobs) ? { ...command, steps: command.steps.map(convert) } : command;
}

function addsJobs(
  step: KvStep,
): step is Extract<KvStep, { op: 'putjobs' | 'addjobs' | 'enqueue' | 'putlinked' | 'putstrict' }> {
  return (
    (step.op === 'putjobs' ||
      step.op === 'addjobs' ||
      step.op === 'enqueue' ||
      step.op === 'putlinked' ||
      step.op === 'putstrict') &&
    step.payloads.length > 0
  );
}
