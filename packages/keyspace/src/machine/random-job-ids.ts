import type { Random } from '@smalti/core';
import { latin1Of } from '../storage/values/latin1-bytes.ts';
import { NO_EXTRAS, NO_TERMS } from '../types/jobs/job-options.ts';
import { RANDOM_ID_BYTES } from '../types/jobs/job-record.ts';
import { distrustOrigin, valueOriginOf, withValueOrigin } from '../types/jobs/value-origin.ts';
import type { KvCommand, KvStep } from './types.ts';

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

/**
 * Marks the jobs and the stored schedules of a ticket holder's command, so that workers check their values
 * even if the holder claims to have applied a schema.
 */
export function withUntrustedJobs(command: KvCommand): KvCommand {
  if (command.op === 'setschedules') return { ...command, origin: distrustOrigin(command.origin ?? null) };
  const mark = <Step extends KvStep>(step: Step): Step => {
    const put: KvStep = step.op === 'put' ? { ...step, op: 'putjobs', terms: NO_TERMS } : step;
    if (!addsJobs(put)) return step;
    const trace = 'trace' in put ? put.trace : '';
    const origin = valueOriginOf(trace);
    if (origin === 'raw' || origin === 'deferred') return step;
    const op = put.op === 'putjobs' || put.op === 'addjobs' ? 'enqueue' : put.op;
    return {
      ...ENQUEUE_DEFAULTS,
      random: '',
      ...put,
      op,
      trace: withValueOrigin(trace, distrustOrigin(origin)),
    } as Step;
  };
  return command.op === 'transaction' ? { ...command, steps: command.steps.map(mark) } : mark(command);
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
