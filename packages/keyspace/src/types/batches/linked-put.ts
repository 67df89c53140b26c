import type { Database } from '../../operation/database.ts';
import { boolean, optional, position, text } from '../../operation/fields.ts';
import { defineCommand } from '../../operation/operation.ts';
import { error, type KvError } from '../../operation/result.ts';
import { each, type Touches } from '../../operation/touches.ts';
import { type Addition, additionError, addJobs, enqueueFields } from '../jobs/add.ts';
import { milliseconds, record } from '../jobs/fields.ts';
import { LINKED_JOB_WORK } from '../jobs/job-options.ts';
import { StoredQueue } from '../jobs/stored-queue.ts';
import { BatchRun } from './batch-run.ts';
import { type Links, MAX_BATCH_NAME_BYTES, MAX_LINKED_JOBS_PER_PUT, type RunReference } from './views.ts';

/** The memory of a job's links, notes and deadline, and of its entries in its runs, apart from their texts. */
const LINKED_JOB_BYTES = 256;

const BAD_NAME = error(`ERR the name of a batch has 1 to ${MAX_BATCH_NAME_BYTES} bytes`);
const TOO_MANY_JOBS = error(
  `ERR this put can add at most ${MAX_LINKED_JOBS_PER_PUT} jobs: use several calls`,
);
const OWN_BATCH = error('ERR a job cannot wait for its own batch: batch and after must differ');
const DEBOUNCED = error('ERR debounceMs cannot be combined with batch or after');

export const runReference = record({ name: text, run: position });

/**
 * Like `enqueue`, with these additions:
 *
 * - The jobs become members of `batch`. The put starts a run if it names none, and the newest has ended. It does so without payloads too.
 *   It starts none if it has only duplicates, or no payloads and only `dedupKeys` that are held.
 * - The jobs are held until `after` has no unfinished member.
 * - A job dies unless it is taken within `startWithin` milliseconds, and before the calendar time `startBy`.
 */
export const putlinked = defineCommand({
  op: 'putlinked',
  number: 249,
  since: 6,
  touches: ({ name, batch, after }): Touches => [['put', name], ...each('batch', namesOf(batch, after))],
  grows: true,
  copiedBytes: ({ name, batch, after, trace, payloads }) =>
    ([name, trace, ...namesOf(batch, after)].join('').length + LINKED_JOB_BYTES) * (payloads.length + 1),
  cost: (_, { payloads, dedupKeys }) => ({
    work: Math.max((payloads.length + 1) * LINKED_JOB_WORK, dedupKeys.length),
  }),
  batches: false,
  fields: {
    ...enqueueFields,
    batch: optional(runReference),
    after: optional(runReference),
    runsAnyway: boolean,
    startWithin: optional(milliseconds),
    startBy: optional(milliseconds),
  },
  events: null,
  run({ system }, command) {
    const { batch, after, payloads, startWithin, startBy } = command;
    const invalid = payloads.length > MAX_LINKED_JOBS_PER_PUT ? TOO_MANY_JOBS : additionError(command);
    if (invalid !== null) return invalid;
    const links = batch === null && after === null ? null : resolveLinks(system, command);
    if (links !== null && 'kind' in links) return links;
    const deadline = startWithin === null && startBy === null ? null : { startWithin, startBy };
    return addJobs(system, command, '', links, deadline);
  },
});

function namesOf(...references: readonly (RunReference | null)[]): string[] {
  return references.flatMap((reference) => reference?.name ?? []);
}

/** Returns the runs to which the put's jobs will refer. It starts a run only after all checks, because a refused put must change nothing. */
function resolveLinks(system: Database, command: Addition & Links): Links | KvError {
  const { batch, after, runsAnyway, payloads, dedupKeys } = command;
  if (namesOf(batch, after).some(({ length }) => length === 0 || length > MAX_BATCH_NAME_BYTES))
    return BAD_NAME;
  if (batch?.name === after?.name) return OWN_BATCH;
  if (command.replaces) return DEBOUNCED;
  const [found, awaited] = [batch && BatchRun.find(system, batch), after && BatchRun.find(system, after)];
  if (after !== null && awaited === null) return notFound(after);
  if (batch !== null && batch.run !== 0 && found === null) return notFound(batch);

  const queue = new StoredQueue(system, command.name);
  const holders = (payloads.length > 0 ? payloads : dedupKeys).map((_, place) =>
    queue.dedup.holderOf(dedupKeys[place] ?? ''),
  );
  // A producer that repeats its puts after the run has ended must not leave an empty run for its held job.
  const isRepeated = holders.length > 0 && !holders.includes(undefined);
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

function notFound({ name, run }: RunReference): KvError {
  return error(
    `ERR ${run === 0 ? '' : `run ${run} of `}batch ${name} was not found: put its members first, or create it with putAll([], { batch }). A batch is removed an hour after its last job`,
  );
}
