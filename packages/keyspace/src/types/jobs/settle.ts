import type { Database } from '../../operation/database.ts';
import { atLeast, oneOf, position, text } from '../../operation/fields.ts';
import { defineCommand } from '../../operation/operation.ts';
import { error, type KvResult, NO, YES } from '../../operation/result.ts';
import { declareRight } from '../../operation/touches.ts';
import { milliseconds } from './fields.ts';
import {
  decodeSteps,
  MAX_STEP_NAME_BYTES,
  MAX_STEP_RESULT_BYTES,
  MAX_STEPS,
  MAX_STEPS_BYTES,
  withError,
} from './job-notes.ts';
import { MAX_PROGRESS_BYTES, MAX_RESULT_BYTES } from './job-options.ts';
import type { JobRecord } from './job-record.ts';
import { packedText } from './packed-text.ts';
import { StoredQueue } from './stored-queue.ts';

const PROGRESS_TOO_LONG = error(`ERR the progress of a job has at most ${MAX_PROGRESS_BYTES} bytes`);
const STEPS_TOO_LARGE = error(
  `ERR a job has at most ${MAX_STEPS} steps of ${MAX_STEPS_BYTES} bytes in all, each with a name of ${MAX_STEP_NAME_BYTES} and a result of ${MAX_STEP_RESULT_BYTES} bytes`,
);

/** The fields that name a job's lease. */
const leaseFields = { name: text, id: text, token: atLeast(1, position) };

/**
 * Calls `change` with the job if the given token is the fencing token of the job's lease. The result is 1 in
 * that case, and 0 otherwise.
 */
function withLeasedJob(
  system: Database,
  { name, id, token }: { readonly name: string; readonly id: string; readonly token: number },
  change: (queue: StoredQueue, job: JobRecord) => void,
): KvResult {
  const queue = new StoredQueue(system, name);
  const job = queue.findLeased(id, token);
  if (job === null) return NO;
  change(queue, job);
  return YES;
}

/**
 * Ends or extends a job's lease. The result is 0 if `token` is no longer the job's fencing token. The mode
 * `again` makes the job due in `delay` milliseconds. `back` does the same, but does not count the attempt.
 * `keep` extends the lease to `delay` milliseconds from now.
 */
const settle = defineCommand({
  op: 'settle',
  number: 114,
  since: 3,
  touches: declareRight('work'),
  priority: () => 'completion',
  completesJob: ({ how }) => how === 'done',
  reserve: ({ how, reason }) => (how === 'dead' && reason !== '' ? 'limited' : null),
  batches: false,
  client: { renews: { how: 'keep' } },
  fields: {
    ...leaseFields,
    how: oneOf(['done', 'again', 'back', 'keep', 'dead']),
    delay: milliseconds,
    reason: text,
  },
  events: null,
  lighter: (command) => ({ ...command, op: 'settle', reason: '' }),
  run: ({ system, time }, command) =>
    withLeasedJob(system, command, (queue, job) => {
      const { how, delay, reason } = command;
      if (how === 'done') queue.complete(job, null);
      else if (how === 'dead') queue.bury(/* mark: buried-job */ job, reason, '');
      else if (how === 'keep') queue.renew(job, time + delay);
      else if (how === 'back') queue.giveBack(job, delay);
      else queue.retry(job, delay, reason);
    }),
});

/**
 * Like `settle` in the mode `done`, but also retains the job's result. While memory is full, the gateway
 * sends `settle` instead, which drops the result.
 */
const finish = defineCommand({
  op: 'finish',
  number: 213,
  since: 4,
  touches: declareRight('work'),
  priority: () => 'completion',
  completesJob: () => true,
  grows: ({ result }) => result !== '',
  batches: false,
  fields: { ...leaseFields, result: text },
  events: null,
  lighter: (lease) => toSettle(lease, 'done'),
  run: ({ system }, command) =>
    withLeasedJob(system, command, (queue, job) =>
      queue.complete(job, command.result.length > MAX_RESULT_BYTES ? null : command.result),
    ),
});

/**
 * Like `settle` in the mode `again`, but also keeps the reason in the job's notes. While memory is full, the
 * gateway sends `settle` instead.
 */
const failjob = defineCommand({
  op: 'failjob',
  number: 242,
  since: 5,
  touches: declareRight('work'),
  priority: () => 'completion',
  grows: true,
  allowedInTransaction: false,
  batches: false,
  fields: { ...leaseFields, delay: milliseconds, reason: text },
  events: null,
  lighter: (failure) => toSettle(failure, 'again'),
  run: ({ system, time }, command) =>
    withLeasedJob(system, command, (queue, job) => {
      const { delay, reason } = command;
      queue.setNotes(
        job.id,
        withError(/* mark: earlier-errors */ queue.notesOf(job.id), { attempt: job.attempt, time, reason }),
      );
      queue.retry(job, delay, reason);
    }),
});

/**
 * Like `settle` in the mode `dead`, but also stores the error of the last attempt. While memory is full, the
 * gateway sends `settle` instead.
 */
const bury = defineCommand({
  op: 'bury',
  number: 120,
  since: 4,
  touches: declareRight('work'),
  priority: () => 'completion',
  grows: true,
  allowedInTransaction: false,
  batches: false,
  fields: { ...leaseFields, reason: text, error: text },
  events: null,
  lighter: (failure) => toSettle(failure, 'dead'),
  run: ({ system }, command) =>
    withLeasedJob(system, command, (queue, job) => queue.bury(job, command.reason, command.error)),
});

/** Stores a progress report of a running job, until the next report or the end of the job. */
const progress = defineCommand({
  op: 'progress',
  number: 214,
  since: 4,
  touches: declareRight('work'),
  grows: true,
  allowedInTransaction: false,
  batches: false,
  fields: { ...leaseFields, value: text },
  events: null,
  run({ system }, command) {
    if (command.value.length > MAX_PROGRESS_BYTES) return PROGRESS_TOO_LONG;
    return withLeasedJob(system, command, (queue, { id }) => queue.part('progress').set(id, command.value));
  },
});

/**
 * Stores the result of a step in the notes of a running job, unless the step has one. The result is 0 if
 * `token` is no longer the job's fencing token.
 */
const savestep = defineCommand({
  op: 'savestep',
  number: 253,
  since: 6,
  touches: declareRight('work'),
  priority: () => 'completion',
  reserve: () => 'steps',
  allowedInTransaction: false,
  batches: false,
  fields: { ...leaseFields, step: text, result: text },
  events: null,
  run({ system }, { name, id, token, step, result }) {
    const queue = new StoredQueue(system, name);
    if (/* mark: step-lease */ queue.findLeased(id, token) === null) return NO;
    const notes = queue.notesOf(id);
    const recorded = decodeSteps(notes);
    if (recorded.has(step)) return YES;
    const steps = (notes.steps ?? '') + packedText(step, result);
    const isTooLong = step.length > MAX_STEP_NAME_BYTES || result.length > MAX_STEP_RESULT_BYTES;
    if (isTooLong || recorded.size >= MAX_STEPS || steps.length > MAX_STEPS_BYTES) return STEPS_TOO_LARGE;
    queue.setNotes(id, { ...notes, steps });
    return YES;
  },
});

export const settleCommands = [settle, finish, failjob, bury, progress, savestep] as const;

/** Returns the `settle` that ends a lease in the same way, but stores no result and no error. */
function toSettle(
  {
    name,
    id,
    token,
    delay = 0,
    reason = '',
  }: { name: string; id: string; token: number; delay?: number; reason?: string },
  how: 'done' | 'again' | 'dead',
) {
  return { op: 'settle', name, id, token, how, delay, reason };
}
