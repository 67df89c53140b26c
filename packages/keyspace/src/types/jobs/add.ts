import type { Database } from '../../operation/database.ts';
import { atLeast, boolean, list, oneOf, optional, text, type ValueOf } from '../../operation/fields.ts';
import { defineCommand } from '../../operation/operation.ts';
import { error, type KvError, type KvResult, type KvScored, NO } from '../../operation/result.ts';
import { groupTimeOf } from '../../operation/system/calendar.ts';
import { newToken } from '../../operation/system/token.ts';
import { declareRight } from '../../operation/touches.ts';
import { SINCE } from '../../operation/versions.ts';
import type { Links } from '../batches/views.ts';
import { DECLARED_ID, DECLARED_KEY } from '../schedules/run-note.ts';
import { encodeScored } from '../sorted-sets/member.ts';
import { jobExtras, jobTerms, milliseconds, NAME_TOO_LONG } from './fields.ts';
import type { Deadline } from './job-deadlines.ts';
import { MAX_TRACE_BYTES, NO_NOTES } from './job-notes.ts';
import { type JobTerms, MAX_JOB_KEY_BYTES, MAX_PRIORITY, NO_TERMS } from './job-options.ts';
import { encodeJob, jobId, NO_HEADER, RANDOM_ID_BYTES, randomJobId } from './job-record.ts';
import { MAX_QUEUE_NAME_BYTES, SCHEDULE_QUEUE_PREFIX } from './queue-keys.ts';
import { StoredQueue } from './stored-queue.ts';

const KEY_TOO_LONG = error(
  `ERR the key or deduplication key of a job has at most ${MAX_JOB_KEY_BYTES} bytes`,
);
const PRIORITY_TOO_HIGH = error(`ERR the priority of a job is at most ${MAX_PRIORITY}`);
const TOO_FEW_RANDOM_BYTES = error(`ERR each job needs ${RANDOM_ID_BYTES} random bytes`);
const TRACE_TOO_LONG = error(`ERR the trace context of a job has at most ${MAX_TRACE_BYTES} bytes`);

/** The memory of a job's notes, apart from their texts. */
const NOTES_OVERHEAD_BYTES = 64;

/**
 * Returns true if the queue's jobs must get the key of its declared schedule, so that a job which is put by
 * hand overlaps no run.
 */
function needsScheduleKey(system: Database, queue: StoredQueue): boolean {
  const mayBe = system.version >= SINCE.scheduleKeys && queue.name.startsWith(SCHEDULE_QUEUE_PREFIX);
  return mayBe && queue.part('schedule').text(DECLARED_ID) !== undefined;
}

/**
 * Adds jobs that are stored only in the `jobs` collection, without a secondary index. Returns the token from
 * which their ids are made.
 */
function putPlain(
  system: Database,
  name: string,
  delay: number,
  terms: JobTerms,
  payloads: readonly string[],
): number {
  const token = newToken(system);
  const header = { ...NO_HEADER, terms };
  const queue = new StoredQueue(system, name);
  if (needsScheduleKey(system, queue)) {
    const job = { token: 0, attempt: 0, header: { ...header, isTracked: true, key: DECLARED_KEY } };
    for (const [place, payload] of payloads.entries())
      queue.enqueue({ ...job, id: jobId(token, place), payload }, system.time + delay);
    return token;
  }
  if (delay > 0) queue.wakeAt(system.time + delay);
  queue.jobs.change((jobs) => {
    for (const [place, payload] of payloads.entries()) {
      const id = jobId(token, place);
      jobs.set(
        id,
        encodeScored(system.time + delay, encodeJob({ id, token: 0, attempt: 0, header, payload })),
      );
    }
  });
  return token;
}

/** Adds jobs, in order, that are due in `delay` milliseconds. The result counts them. */
const put = defineCommand({
  op: 'put',
  number: 112,
  since: 3,
  touches: declareRight('put'),
  grows: true,
  batches: false,
  fields: { name: text, delay: milliseconds, payloads: list(text) },
  events: null,
  run({ system }, { name, delay, payloads }) {
    if (name.length > MAX_QUEUE_NAME_BYTES) return NAME_TOO_LONG;
    if (payloads.length > 0) putPlain(system, name, delay, NO_TERMS, payloads);
    return { kind: 'integer', value: payloads.length };
  },
});

/**
 * Like `put`, and stores the producer's options with each job. The result is the token from which the job ids
 * are derived, as a decimal string.
 */
const putjobs = defineCommand({
  op: 'putjobs',
  number: 118,
  since: 4,
  touches: declareRight('put'),
  grows: true,
  batches: false,
  fields: { name: text, delay: milliseconds, terms: jobTerms, payloads: list(text) },
  events: null,
  run({ system }, { name, delay, terms, payloads }) {
    if (name.length > MAX_QUEUE_NAME_BYTES) return NAME_TOO_LONG;
    if (payloads.length === 0) return NO;
    return { kind: 'value', value: String(putPlain(system, name, delay, terms, payloads)) };
  },
});

const additionFields = {
  name: text,
  delay: milliseconds,
  terms: jobTerms,
  extras: jobExtras,
  dedupUntil: oneOf(['finished', 'started']),
  dedupMs: optional(atLeast(1, milliseconds)),
  keys: list(text),
  dedupKeys: list(text),
  payloads: list(text),
};

export const enqueueFields = {
  ...additionFields,
  at: optional(milliseconds),
  replaces: boolean,
  trace: text,
  random: text,
};

export type EnqueueFields = {
  readonly [Name in keyof typeof enqueueFields]: ValueOf<(typeof enqueueFields)[Name]>;
};

/** Returns the error for a value beyond its limit, or null. */
export function additionError({
  name,
  extras,
  keys,
  dedupKeys,
  trace,
  random,
  payloads,
}: EnqueueFields): KvError | null {
  if (name.length > MAX_QUEUE_NAME_BYTES) return NAME_TOO_LONG;
  if (extras.priority > MAX_PRIORITY) return PRIORITY_TOO_HIGH;
  if ([keys, dedupKeys].some((all) => all.some((each) => each.length > MAX_JOB_KEY_BYTES)))
    return KEY_TOO_LONG;
  if (trace.length > MAX_TRACE_BYTES) return TRACE_TOO_LONG;
  if (random !== '' && random.length < payloads.length * RANDOM_ID_BYTES) return TOO_FEW_RANDOM_BYTES;
  return null;
}

/**
 * Adds jobs as `enqueue` and `putlinked` describe.
 * @param run see `JobNotes`.
 */
export function addJobs(
  system: Database,
  command: EnqueueFields,
  run = '',
  links: Links | null = null,
  deadline: Deadline | null = null,
): KvResult {
  const { name, delay, terms, extras, dedupUntil, dedupMs, keys, dedupKeys, payloads } = command;
  const { at, replaces, trace, random } = command;
  const invalid = additionError(command);
  if (invalid !== null) return invalid;
  const queue = new StoredQueue(system, name);
  const token = newToken(system, random === '' ? 1 : Math.max(1, payloads.length));
  const due = Math.max(
    system.time + delay,
    at === null ? 0 : Number(/* mark: job-date */ groupTimeOf(system, at)),
  );
  const shared = { ...NO_HEADER, isTracked: true, dedupEndsAtStart: dedupUntil === 'started', terms, extras };
  const sharedKey = needsScheduleKey(system, queue) ? DECLARED_KEY : undefined;
  const date = at !== null && delay === 0 ? at : 0;
  const members = payloads.map((payload, place): KvScored => {
    const newId = random === '' ? jobId(token, place) : randomJobId(token + place, random, place);
    const dedupKey = dedupKeys[place] ?? '';
    const until = dedupMs === null ? null : system.time + dedupMs;
    const id = dedupKey === '' ? newId : queue.dedup.claim(dedupKey, newId, until);
    // A holder that would release its key by starting has not started.
    const holder = id !== newId && /* mark: debounces */ replaces && dedupMs === null ? queue.find(id) : null;
    const replaced = holder?.header.dedupEndsAtStart ? holder : null;
    if (id !== newId && replaced?.header.dedupKey !== dedupKey) return { member: id, score: 0, value: null };
    const header = {
      ...shared,
      key: sharedKey ?? keys[place] ?? '',
      dedupKey: dedupMs === null ? dedupKey : '',
      isMember: replaced?.header.isMember ?? links?.batch != null,
      hasAfter: replaced?.header.hasAfter ?? links?.after != null,
      hasDeadline: deadline !== null,
    };
    const job = { id, token: 0, attempt: 0, header, payload };
    const isHeld =
      header.hasAfter && (replaced === null || /* mark: debounce-keeps-hold */ queue.waitsForBatch(id));
    if (links !== null) queue.links.add(id, links);
    if (replaced !== null) queue.withdraw(replaced, job);
    if (isHeld) queue.holdForBatch(job, due, date);
    else queue.enqueue(job, due);
    if (!isHeld && date > 0) queue.dates.add(id, date);
    if (deadline !== null) queue.deadlines.add(id, deadline);
    if (trace !== '' || run !== '' || replaced !== null) queue.setNotes(id, { ...NO_NOTES, trace, run });
    return { member: id, score: 1, value: null };
  });
  if (links !== null)
    queue.links.countAdded(
      name,
      members.flatMap(({ member, score }) => (score === 1 ? member : [])),
      links,
    );
  return { kind: 'scored', key: null, members };
}

/**
 * Like `putjobs`, with further options. `keys` and `dedupKeys` are empty, or have one item for each payload.
 * A deduplication key is held until its job ends,
 * until its job starts, or for `dedupMs`, depending on the options. The result has one member for each
 * payload. The member is a job id. Its score is 1 if the job is new, or 0 if the payload is a duplicate of
 * the job with that id.
 */
const addjobs = defineCommand({
  op: 'addjobs',
  number: 212,
  since: 4,
  touches: declareRight('put'),
  grows: true,
  batches: false,
  fields: additionFields,
  events: null,
  run: ({ system }, command) =>
    addJobs(system, { ...command, at: null, replaces: false, trace: '', random: '' }),
});

/**
 * Like `addjobs`, with these additions:
 *
 * - The jobs are not due before the calendar time `at`.
 * - With `replaces`, a payload replaces the holder of its deduplication key, if that job holds the key until
 *   it starts. The job keeps its id, and counts as new in the result.
 * - `trace` is stored in the notes of each job.
 * - Unless `random` is empty, ids cannot be derived from the time or from each other. Each job gets a token
 *   of its own, which keeps the ids in order, and a place that is taken from `random`.
 */
const enqueue = defineCommand({
  op: 'enqueue',
  number: 233,
  since: 5,
  touches: declareRight('put'),
  grows: true,
  copiedBytes: ({ trace, payloads }) =>
    trace === '' ? 0 : (trace.length + NOTES_OVERHEAD_BYTES) * payloads.length,
  batches: false,
  fields: enqueueFields,
  events: null,
  run: ({ system }, command) => addJobs(system, command),
});

export const addCommands = [put, putjobs, addjobs, enqueue] as const;
