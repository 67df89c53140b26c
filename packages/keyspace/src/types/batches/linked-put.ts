import type { Database } from '../../operation/database.ts';
import { boolean, optional, position, text, type ValueOf } from '../../operation/fields.ts';
import { defineCommand } from '../../operation/operation.ts';
import { error, type KvError, type KvResult, NO } from '../../operation/result.ts';
import { type Touches, withRight } from '../../operation/touches.ts';
import { SINCE } from '../../operation/versions.ts';
import { additionError, addJobs, enqueueFields } from '../jobs/add.ts';
import { milliseconds, record } from '../jobs/fields.ts';
import { LINKED_JOB_WORK } from '../jobs/job-options.ts';
import { StoredQueue } from '../jobs/stored-queue.ts';
import { BatchRun } from './batch-run.ts';
import { type Links, MAX_BATCH_NAME_BYTES, MAX_LINKED_JOBS_PER_PUT, type RunReference } from './views.ts';

/**
 * The memory of a job's links, notes and deadline, and of its entries in its runs, apart from their texts.
 */
const LINKED_JOB_BYTES = 256;

export const BAD_NAME = error(`ERR the name of a batch has 1 to ${MAX_BATCH_NAME_BYTES} bytes`);
const TOO_MANY_JOBS = error(
  `ERR this put can add at most ${MAX_LINKED_JOBS_PER_PUT} jobs: use several calls`,
);
const WAITS_FOR_OWN_BATCH = error('ERR a job cannot wait for its own batch: batch and after must differ');
const DEBOUNCE_CONFLICT = error('ERR debounceMs cannot be combined with batch or after');

export const runReferenceField = record({ name: text, run: position });

const fields = {
  ...enqueueFields,
  batch: optional(runReferenceField),
  after: optional(runReferenceField),
  runsAnyway: boolean,
  startWithin: optional(milliseconds),
  startBy: optional(milliseconds),
};

type LinkedPut = { readonly [Name in keyof typeof fields]: ValueOf<(typeof fields)[Name]> };

/** The two puts differ only in their result for a cancelled run. */
const SHARED_PUT_DEFINITION = {
  touches: ({ name, batch, after }: LinkedPut): Touches => [
    ['put', name],
    ...withRight('batch', namesOf(batch, after)),
  ],
  grows: true,
  copiedBytes: ({ name, batch, after, trace, payloads }: LinkedPut) =>
    ([name, trace, ...namesOf(batch, after)].join('').length + LINKED_JOB_BYTES) * (payloads.length + 1),
  cost: (_: Database, { payloads, dedupKeys }: LinkedPut) => ({
    work: Math.max((payloads.length + 1) * LINKED_JOB_WORK, dedupKeys.length),
  }),
  batches: false,
  fields,
  events: null,
} as const;

/**
 * Like `enqueue`, with these additions:
 *
 * - The jobs become members of `batch`. The put starts a run if it names none, and the newest has ended. It
 *   does so without payloads too. It starts none if it has only duplicates, or no payloads and only
 *   `dedupKeys` that are held.
 * - From machine version 7, a put whose `batch` has the number of a cancelled run changes nothing, and
 *   returns 0.
 * - A put whose `batch` has the number of a released run is refused, unless it adds no job.
 * - The jobs are held until `after` has no unfinished member. An opened run refuses them once it is
 *   cancelled.
 * - A job dies unless it is taken within `startWithin` milliseconds, and before the calendar time `startBy`.
 */
export const putlinked = defineCommand({
  ...SHARED_PUT_DEFINITION,
  op: 'putlinked',
  number: 249,
  since: 6,
  run: ({ system }, command) => addLinkedJobs(system, command, () => NO),
});

/**
 * Like `putlinked`, but returns an error if `batch` has the number of a cancelled run, so that a transaction
 * is rolled back.
 */
export const putstrict = defineCommand({
  ...SHARED_PUT_DEFINITION,
  op: 'putstrict',
  number: 207,
  since: 7,
  run: ({ system }, command) => addLinkedJobs(system, command, /* mark: strict-put */ cancelledError),
});

/** Returns the result of a put into a cancelled run. */
type IfCancelled = (batch: RunReference) => KvResult;

function addLinkedJobs(system: Database, command: LinkedPut, ifCancelled: IfCancelled): KvResult {
  const { batch, after, payloads, startWithin, startBy } = command;
  const invalid = payloads.length > MAX_LINKED_JOBS_PER_PUT ? TOO_MANY_JOBS : additionError(command);
  if (invalid !== null) return invalid;
  const links = batch === null && after === null ? null : resolveLinks(system, command, ifCancelled);
  if (links !== null && 'kind' in links) return links;
  const deadline = startWithin === null && startBy === null ? null : { startWithin, startBy };
  return addJobs(system, command, '', links, deadline);
}

export function isBadName({ length }: string): boolean {
  return length === 0 || length > MAX_BATCH_NAME_BYTES;
}

function namesOf(...references: readonly (RunReference | null)[]): string[] {
  return references.flatMap((reference) => reference?.name ?? []);
}

/**
 * Returns the runs to which the put's jobs will refer, or the result of a put that adds none. It starts a run
 * only after all checks, because a refused put must change nothing.
 */
function resolveLinks(system: Database, command: LinkedPut, ifCancelled: IfCancelled): Links | KvResult {
  const { batch, after, runsAnyway, payloads, dedupKeys } = command;
  if (namesOf(batch, after).some(isBadName)) return BAD_NAME;
  if (batch?.name === after?.name) return WAITS_FOR_OWN_BATCH;
  if (command.replaces) return DEBOUNCE_CONFLICT;
  const [found, awaited] = [batch && BatchRun.find(system, batch), after && BatchRun.find(system, after)];
  if (
    batch !== null &&
    batch.run !== 0 &&
    found?.isCancelled &&
    system.version >= /* mark: final-cancel-since */ SINCE.finalCancel
  )
    return ifCancelled(batch);
  if (after !== null && awaited === null) return notFoundError(system, after);
  if (batch !== null && batch.run !== 0 && found === null) return notFoundError(system, batch);
  if (awaited?.isCancelled && /* mark: refuses-after */ awaited.record.keepMs > 0)
    return cancelledError(awaited.view);

  const queue = new StoredQueue(system, command.name);
  const holders = (payloads.length > 0 ? payloads : dedupKeys).map((_, place) =>
    queue.dedup.holderOf(dedupKeys[place] ?? ''),
  );
  // A producer that repeats its puts after the run has ended must not leave an empty run for its held job.
  const isRepeated = holders.length > 0 && !holders.includes(undefined);
  if (batch?.run && payloads.length > 0 && !isRepeated && /* mark: refuses-late-member */ found?.isReleased)
    return releasedError(batch);
  const joined = batch?.run === 0 && found?.hasEnded && !isRepeated ? null : found;
  const conflict = holders.slice(0, payloads.length).findIndex((id) => {
    if (id === undefined || !queue.has(id)) return false;
    const links = queue.links.of(id);
    return (
      links.batch?.name !== batch?.name ||
      links.batch?.run !== joined?.id ||
      links.after?.name !== after?.name ||
      // Nothing would wait for the members of the newer run.
      (links.after?.run !== awaited?.id && awaited?.members.size !== 0)
    );
  });
  if (conflict >= 0)
    return error(
      `ERR no job was added: the dedupKey ${dedupKeys[conflict]} is held by a job with another batch or after, or of an earlier run; use keys that are unique to this run`,
    );
  if (batch?.run === 0 && !isRepeated) /* mark: put-reopens-run */ joined?.reopen();
  return {
    batch: batch && { name: batch.name, run: (joined ?? BatchRun.start(system, batch.name)).id },
    after: after && awaited && { name: after.name, run: awaited.id },
    runsAnyway,
  };
}

function cancelledError({ name, run }: RunReference): KvError {
  return error(
    `ERR no job was added: run ${run} of batch ${name} was cancelled; start a new run with batch.open()`,
  );
}

function releasedError({ name, run }: RunReference): KvError {
  return error(
    `ERR no job was added: run ${run} of batch ${name} has already released a job that waited for it; put all members before the held job, or start a new run with batch.open()`,
  );
}

function notFoundError({ version }: Database, { name, run }: RunReference): KvError {
  const text = `ERR ${run === 0 ? '' : `run ${run} of `}batch ${name} was not found`;
  if (version < SINCE.batchNotFoundText)
    return error(
      `${text}: put its members first, or create it with putAll([], { batch }). A batch is removed an hour after its last job`,
    );
  const advice =
    run === 0
      ? 'put its members first, or start it with batch.open()'
      : 'start a new run with batch.open(); if a step has recorded this run, put a new job, because a requeued one keeps its steps';
  return error(
    `${text}: ${advice}. An opened run waits keepMs for its held job, and any other run is removed an hour after its last job`,
  );
}
