import type { Database } from '../../operation/database.ts';
import { boolean, natural, optional, position, text } from '../../operation/fields.ts';
import { defineCommand, defineQuery } from '../../operation/operation.ts';
import { error } from '../../operation/result.ts';
import { declareRight, type Touches, touchesAll } from '../../operation/touches.ts';
import { encodeExpiry } from '../../storage/entries/number-text.ts';
import { cancelJob, lastIds } from '../jobs/control.ts';
import { milliseconds } from '../jobs/fields.ts';
import { MAX_JOBS_PER_ENTRY, MoveBudget } from '../jobs/job-options.ts';
import { findJob, jsonResult, MAX_PAGE_BYTES } from '../jobs/queries.ts';
import { StoredPart } from '../jobs/stored-part.ts';
import { StoredQueue } from '../jobs/stored-queue.ts';
import { BatchRun, RUNS_KEY } from './batch-run.ts';
import { decideHeldJobs } from './batch-ticks.ts';
import { BAD_NAME, isBadName, putlinked, putstrict, runReferenceField } from './linked-put.ts';
import { dropresults } from './unneeded-results.ts';
import type { BatchPage, CancelledPage, MemberView, RunReference } from './views.ts';

const ABOVE_ALL_IDS = '\xff';
/** The memory of a run's record, name and alarm, apart from their texts. */
const RUN_OVERHEAD_BYTES = 256;

const BAD_RETENTION = error('ERR keepMs of a batch must be at least 1');

const touchesBatch = ({ batch }: { readonly batch: RunReference }): Touches => [['batch', batch.name]];

/**
 * Starts a run, which becomes the newest of its name, and returns its number. Until a job has waited for the
 * run, it is kept for `keepMs` after its last job or put. Earlier runs are unaffected.
 */
const openbatch = defineCommand({
  op: 'openbatch',
  number: 206,
  since: 7,
  touches: declareRight('batch'),
  grows: true,
  copiedBytes: () => RUN_OVERHEAD_BYTES,
  allowedInTransaction: false,
  batches: false,
  fields: { name: text, keepMs: milliseconds },
  events: null,
  run({ system }, { name, keepMs }) {
    if (isBadName(name)) return BAD_NAME;
    if (keepMs < 1) return BAD_RETENTION;
    const run = /* mark: opened-run */ BatchRun.start(system, name, keepMs);
    return { kind: 'integer', value: run.id };
  },
});

/**
 * Cancels a bounded number of a run's jobs: first those that it holds, and then the members whose ids are
 * less than `before`, newest first. A running member is cancelled only if `running` is set. The result is a
 * `CancelledPage`.
 */
const cancelbatch = defineCommand({
  op: 'cancelbatch',
  number: 250,
  since: 6,
  touches: touchesBatch,
  allowedInTransaction: false,
  batches: false,
  fields: { batch: runReferenceField, before: optional(text), running: boolean },
  events: null,
  run({ system }, { batch, before, running }) {
    const run = BatchRun.find(system, batch);
    if (run === null) return jsonResult({ cancelled: 0, next: null } satisfies CancelledPage);
    const budget = new MoveBudget();
    // Ticks cancel held jobs too, so the first command counts them all.
    let [cancelled, cursor] = before === null ? [run.view.held, ABOVE_ALL_IDS] : [0, before];
    if (before === null) run.cancel();
    if (run.record.isCancelling === 1) decideHeldJobs(system, run, budget);
    for (const id of lastIds(run.members.content, before)) {
      if (budget.isSpent) break;
      cursor = id;
      const queue = new StoredQueue(system, run.member(id).queue, budget);
      budget.charge(queue.jobs.text(id)?.length);
      if (cancelJob(queue, id, running)) cancelled++;
    }
    const next = budget.isSpent ? { run: run.id, before: cursor } : null;
    return jsonResult({ cancelled, next } satisfies CancelledPage);
  },
});

/**
 * Returns a `BatchPage` with up to `count` members after the id `after`, in the order of their puts. It is
 * null if the run does not exist.
 */
const getbatch = defineQuery({
  op: 'getbatch',
  number: 251,
  since: 6,
  touches: touchesBatch,
  allowedInTransaction: false,
  fields: { batch: runReferenceField, after: text, count: natural },
  run({ system }, { batch, after, count }) {
    const run = BatchRun.find(system, batch);
    if (run === null) return jsonResult(null);
    const { content } = run.members;
    const members: MemberView[] = [];
    const page = (next: string | null) => jsonResult({ batch: run.view, members, next } satisfies BatchPage);
    let bytes = 0;
    for (const [id] of content?.walk(content.rank(`${after}\0`)) ?? []) {
      if (members.length >= Math.min(count, MAX_JOBS_PER_ENTRY) || bytes >= MAX_PAGE_BYTES)
        return page(members.at(-1)?.id ?? after);
      const member = viewOfMember(system, run, id);
      members.push(member);
      bytes += member.queue.length + (member.result ?? member.reason ?? '').length;
    }
    return page(null);
  },
});

function viewOfMember(system: Database, run: BatchRun, id: string): MemberView {
  const { state, queue } = run.member(id);
  if (state === 'completed') return { id, queue, state, result: run.results.text(id) };
  if (state === 'returnedNothing') return { id, queue, state: 'completed', result: '' };
  const view = findJob(new StoredQueue(system, queue), id)?.view;
  const shown = state === 'unfinished' ? (view?.state ?? 'cancelled') : state;
  return { id, queue, state: shown, reason: view?.reason, after: view?.after };
}

/** Returns the `BatchView`s of up to `count` runs that started before the run `before`, newest first. */
const listbatches = defineQuery({
  op: 'listbatches',
  number: 252,
  since: 6,
  touches: touchesAll,
  allowedInTransaction: false,
  fields: { before: optional(position), count: natural },
  run({ system }, { before, count }) {
    const { content } = new StoredPart(system, RUNS_KEY, 'hash');
    const fields = lastIds(content, before === null ? null : encodeExpiry(before)).slice(0, count);
    return jsonResult(fields.map((field) => BatchRun.at(system, field).view));
  },
});

export const batchCommands = [putlinked, putstrict, openbatch, cancelbatch, dropresults] as const;
export const batchQueries = [getbatch, listbatches] as const;
