import type { Database } from '../../operation/database.ts';
import { atLeast, oneOf, position, text } from '../../operation/fields.ts';
import { defineCommand } from '../../operation/operation.ts';
import { error, type KvResult, NO, YES } from '../../operation/result.ts';
import { needs } from '../../operation/touches.ts';
import { FALLBACKS } from '../fallbacks.ts';
import { milliseconds } from './fields.ts';
import { withError } from './job-notes.ts';
import { MAX_PROGRESS_BYTES, MAX_RESULT_BYTES } from './job-options.ts';
import type { JobRecord } from './job-record.ts';
import { StoredQueue } from './stored-queue.ts';

const PROGRESS_TOO_LONG = error(`ERR the progress of a job has at most ${MAX_PROGRESS_BYTES} bytes`);

/** The fields that name a job's lease. */
const lease = { name: text, id: text, token: atLeast(1, position) };

/** Calls `change` with the job if the given token is the fencing token of the job's lease. The result is 1 in that case, and 0 otherwise. */
function ifHeld(
  system: Database,
  { name, id, token }: { readonly name: string; readonly id: string; readonly token: number },
  change: (queue: StoredQueue, job: JobRecord) => void,
): KvResult {
  const queue = new StoredQueue(system, name);
  const job = queue.held(id, token);
  if (job === null) return NO;
  change(queue, job);
  return YES;
}

/**
 * Ends or extends a job's lease. The result is 0 if `token` is no longer the job's fencing token. The mode `again` makes the job due in
 * `delay` milliseconds. `back` does the same, but does not count the attempt. `keep` extends the lease to `delay` milliseconds from now.
 */
const settle = defineCommand({
  op: 'settle',
  number: 114,
  since: 3,
  touches: needs('work'),
  priority: () => 'completion',
  completesJob: ({ how }) => how === 'done',
  reserve: ({ how, reason }) => (how === 'dead' && reason !== '' ? 'limited' : null),
  batches: false,
  client: { renews: { how: 'keep' } },
  fields: {
    ...lease,
    how: oneOf(['done', 'again', 'back', 'keep', 'dead']),
    delay: milliseconds,
    reason: text,
  },
  events: null,
  lighter: (command) => ({ ...command, op: 'settle', reason: '' }),
  run: ({ system, time }, command) =>
    ifHeld(system, command, (queue, job) => {
      const { how, delay, reason } = command;
      if (how === 'done') queue.complete(job, null);
      else if (how === 'dead') queue.bury(/* mark: buried-job */ job, reason, '');
      else if (how === 'keep') queue.renew(job, time + delay);
      else if (how === 'back') queue.giveBack(job, delay);
      else queue.retry(job, delay, reason);
    }),
});

/**
 * Like `settle` in the mode `done`, but also retains the job's result. While memory is full, the gateway sends `settle` instead, which
 * drops the result.
 */
const finish = defineCommand({
  op: 'finish',
  number: 213,
  since: 4,
  touches: needs('work'),
  priority: () => 'completion',
  completesJob: () => true,
  grows: ({ result }) => result !== '',
  batches: false,
  fields: { ...lease, result: text },
  events: null,
  fallback: FALLBACKS.finish,
  lighter: FALLBACKS.finish,
  run: ({ system }, command) =>
    ifHeld(system, command, (queue, job) =>
      queue.complete(job, command.result.length > MAX_RESULT_BYTES ? null : command.result),
    ),
});

/**
 * Like `settle` in the mode `again`, but also keeps the reason in the job's notes. While memory is full, the gateway sends `settle`
 * instead.
 */
const failjob = defineCommand({
  op: 'failjob',
  number: 242,
  since: 5,
  touches: needs('work'),
  priority: () => 'completion',
  grows: true,
  step: false,
  batches: false,
  fields: { ...lease, delay: milliseconds, reason: text },
  events: null,
  fallback: FALLBACKS.failjob,
  lighter: FALLBACKS.failjob,
  run: ({ system, time }, command) =>
    ifHeld(system, command, (queue, job) => {
      const { delay, reason } = command;
      queue.setNotes(
        job.id,
        withError(/* mark: earlier-errors */ queue.notesOf(job.id), { attempt: job.attempt, time, reason }),
      );
      queue.retry(job, delay, reason);
    }),
});

/**
 * Like `settle` in the mode `dead`, but also stores the error of the last attempt. While memory is full, the gateway sends `settle`
 * instead.
 */
const bury = defineCommand({
  op: 'bury',
  number: 120,
  since: 4,
  touches: needs('work'),
  priority: () => 'completion',
  grows: true,
  step: false,
  batches: false,
  fields: { ...lease, reason: text, error: text },
  events: null,
  fallback: FALLBACKS.bury,
  lighter: FALLBACKS.bury,
  run: ({ system }, command) =>
    ifHeld(system, command, (queue, job) => queue.bury(job, command.reason, command.error)),
});

/** Stores a progress report of a running job, until the next report or the end of the job. */
const progress = defineCommand({
  op: 'progress',
  number: 214,
  since: 4,
  touches: needs('work'),
  grows: true,
  step: false,
  batches: false,
  fields: { ...lease, value: text },
  events: null,
  run({ system }, command) {
    if (command.value.length > MAX_PROGRESS_BYTES) return PROGRESS_TOO_LONG;
    return ifHeld(system, command, (queue, { id }) => queue.part('progress').set(id, command.value));
  },
});

export const settleCommands = [settle, finish, failjob, bury, progress] as const;
