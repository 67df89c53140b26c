import type { Database } from '../../operation/database.ts';
import { boolean, list, natural, oneOf, optional, position, text } from '../../operation/fields.ts';
import { defineQuery } from '../../operation/operation.ts';
import type { KvResult, KvScored } from '../../operation/result.ts';
import { keysWithPrefix } from '../../operation/system/keys-with-prefix.ts';
import { declareRight, type OwnNames, touchesAll } from '../../operation/touches.ts';
import { memberOfOrderKey, sortableScore } from '../../storage/entries/number-text.ts';
import { scheduleWithRuns } from '../schedules/declared.ts';
import { decodeScored } from '../sorted-sets/member.ts';
import { TOO_MANY_IDS } from './fields.ts';
import { MAX_JOBS_PER_ENTRY } from './job-options.ts';
import { createdAt, type DeadRecord, decodeDeadJob, type JobRecord } from './job-record.ts';
import { QUEUE_PARTS, type QueuePart, queueKey } from './queue-keys.ts';
import { BLOCKED_SCORE, decodeRecord, PRIORITY_STEP, priorityBandOf, StoredQueue } from './stored-queue.ts';
import {
  JOB_STATES,
  type JobEventPage,
  type JobPage,
  type JobState,
  type JobView,
  type QueueView,
} from './views.ts';

/** A page ends after this many bytes of payloads, results and errors. Its first job may be larger. */
export const MAX_PAGE_BYTES = 1024 * 1024;
const MAX_QUEUES_PER_PAGE = 100;
/**
 * The maximum number of delayed jobs to skip while searching for the oldest job that waits for a concurrency
 * slot.
 */
const MAX_DELAYED_EXAMINED = 16;

export function jsonResult(value: unknown): KvResult {
  return { kind: 'value', value: JSON.stringify(value) };
}

interface LiveJob {
  readonly job: JobRecord;
  readonly state: 'waiting' | 'delayed' | 'running';
  readonly due: number;
}

/**
 * Finds a job that has not ended. A job whose lease has expired counts as waiting, although it has its token
 * until a take operation ends the lease.
 */
export function findLiveJob(queue: StoredQueue, id: string): LiveJob | null {
  const found = queue.jobs.scored(id) ?? queue.part('suspects').scored(id);
  if (found === undefined) return null;
  const job = decodeRecord(found) as JobRecord;
  const due = found.score === BLOCKED_SCORE ? (queue.part('delayed').score(id) ?? 0) : found.score;
  return { job, due, state: due <= queue.time ? 'waiting' : job.token !== 0 ? 'running' : 'delayed' };
}

interface FoundJob {
  readonly view: JobView;
  /** Null for a job that has completed or was cancelled. */
  readonly payload: string | null;
}

export function findJob(queue: StoredQueue, id: string): FoundJob | null {
  const found = (
    { attempt, header, payload }: JobRecord | DeadRecord,
    rest: Pick<JobView, 'state'> & Partial<JobView>,
  ): FoundJob => {
    const { lostLeases, key, extras } = header;
    const keepsResult = extras.keepResultMs > 0;
    const { errors } = queue.notesOf(id);
    const view = { id, attempt, lostLeases, priority: extras.priority, key, keepsResult, ...rest };
    if (header.hasDeadline) view.startBy = queue.deadlines.of(id);
    if (header.isMember || header.hasAfter) {
      const { batch, after } = queue.links.of(id);
      if (batch !== null) view.batch = batch;
      if (after !== null && (rest.state === 'dead' || queue.waitsForBatch(id))) view.after = after;
    }
    return { view: errors.length === 0 ? view : { ...view, errors }, payload };
  };
  const live = findLiveJob(queue, id);
  if (live !== null) {
    const { job, state, due } = live;
    return found(job, {
      state,
      progress: queue.part('progress').text(id),
      ...(state === 'delayed' && due !== BLOCKED_SCORE ? { at: Math.min(due, queue.dates.dueOf(id)) } : {}),
      ...(queue.isCancelling(id) ? { isCancelling: true } : {}),
    });
  }
  const dead = queue.part('dead').scored(id);
  if (dead !== undefined) {
    const job = decodeDeadJob(dead.value ?? '');
    return found(job, { state: 'dead', at: dead.score, reason: job.reason, error: job.error });
  }
  const view = queue.history.outcomeOf(id);
  return view === null ? null : { view, payload: null };
}

/** Collects jobs for an answer, which is a `JobPage` and the list of their payloads. */
class PageBuilder {
  readonly #views: JobView[] = [];
  readonly #payloads: (string | null)[] = [];
  #bytes = 0;

  get size(): number {
    return this.#views.length;
  }

  get isFull(): boolean {
    return this.#bytes >= MAX_PAGE_BYTES;
  }

  add({ view, payload }: FoundJob): void {
    this.#views.push(view);
    this.#payloads.push(payload);
    for (const each of [payload, view.progress, view.result, view.reason, view.error])
      this.#bytes += each?.length ?? 0;
    for (const { reason } of view.errors ?? []) this.#bytes += reason.length;
  }

  answer(next: string | null): KvResult {
    const page: JobPage = { jobs: this.#views, next };
    return { kind: 'results', results: [jsonResult(page), { kind: 'values', values: this.#payloads }] };
  }
}

/**
 * Returns the jobs that exist among `ids`. If the page is full, `next` is the first id that was not looked
 * up.
 */
const getjobs = defineQuery({
  op: 'getjobs',
  number: 220,
  since: 4,
  touches: ({ name, values }): OwnNames => [[values ? 'work' : 'inspect', name]],
  allowedInTransaction: false,
  fields: { name: text, ids: list(text), values: boolean },
  run({ system }, { name, ids, values }) {
    if (ids.length > MAX_JOBS_PER_ENTRY) return TOO_MANY_IDS;
    const [queue, page] = [new StoredQueue(system, name), new PageBuilder()];
    for (const id of ids) {
      if (page.isFull) return page.answer(id);
      const found = findJob(queue, id);
      if (found !== null) page.add(values ? found : { ...found, payload: null });
    }
    return page.answer(null);
  },
});

/**
 * Like `getjobs`, for the holder of a deduplication key, or else for the job that has released the key by
 * starting.
 */
const findjob = defineQuery({
  op: 'findjob',
  number: 247,
  since: 5,
  touches: ({ name, values }): OwnNames => [[values ? 'work' : 'inspect', name]],
  allowedInTransaction: false,
  fields: { name: text, dedupKey: text, values: boolean },
  run({ system }, { name, dedupKey, values }) {
    const [queue, page] = [new StoredQueue(system, name), new PageBuilder()];
    const id = queue.dedup.holderOf(dedupKey) ?? queue.dedup.startedWith(dedupKey);
    const found = id === undefined ? null : findJob(queue, id);
    if (found !== null) page.add(values ? found : { ...found, payload: null });
    return page.answer(null);
  },
});

/** Returns the ids of the running jobs that were cancelled, up to the number that one command may handle. */
const cancelledjobs = defineQuery({
  op: 'cancelledjobs',
  number: 248,
  since: 5,
  touches: declareRight('work'),
  allowedInTransaction: false,
  fields: { name: text },
  run({ system }, { name }) {
    const values: string[] = [];
    for (const [id] of new StoredQueue(system, name).part('cancelling').content?.walk() ?? [])
      if (values.push(id) === MAX_JOBS_PER_ENTRY) break;
    return { kind: 'values', values };
  },
});

/**
 * A source of job ids. It is either a whole collection in id order, or the members whose scores are from
 * `min` to just below `max`.
 */
type IdSource = readonly [part: QueuePart, min?: number, max?: number];

/** Returns the sources that contain all jobs in `state`. They may also contain a few jobs in other states. */
function sourcesOf(state: JobState, time: number): readonly IdSource[] {
  if (state === 'waiting') return [['suspects'], ['jobs', -BLOCKED_SCORE, time + 1], ['jobs', BLOCKED_SCORE]];
  if (state === 'delayed')
    return [
      ['jobs', time + 1, BLOCKED_SCORE],
      ['delayed', time + 1],
    ];
  return [[state === 'running' || state === 'dead' ? state : 'outcomes']];
}

/**
 * Yields the ids of the sources with their cursors. A cursor is the number of a source, and a position in it.
 */
function* idsIn(
  queue: StoredQueue,
  sources: readonly IdSource[],
  after: string,
): Iterable<readonly [id: string, cursor: string]> {
  for (const [number, [part, min, max]] of sources.entries()) {
    const prefix = String(number);
    if (prefix < after.slice(0, 1)) continue;
    const { content } = queue.part(part);
    const entries = min === undefined ? content?.stored : content?.order;
    const first = entries?.rank(min === undefined ? '' : sortableScore(min)) ?? 0;
    const end = max === undefined ? null : sortableScore(max);
    const resumed = after.startsWith(prefix) ? (entries?.rank(`${after.slice(1)}\0`) ?? 0) : 0;
    for (const [place] of entries?.walk(Math.max(first, resumed)) ?? []) {
      if (end !== null && place >= end) break;
      yield [min === undefined ? place : memberOfOrderKey(place), prefix + place];
    }
  }
}

/**
 * Returns up to `count` jobs in a state. It examines a bounded number of jobs, so a page that is not the last
 * may be empty.
 */
const listjobs = defineQuery({
  op: 'listjobs',
  number: 221,
  since: 4,
  touches: declareRight('work'),
  allowedInTransaction: false,
  fields: { name: text, state: oneOf(JOB_STATES), after: text, count: natural },
  run({ system, time }, { name, state, after, count }) {
    const [queue, page] = [new StoredQueue(system, name), new PageBuilder()];
    let examined = 0;
    for (const [id, cursor] of idsIn(queue, sourcesOf(state, time), after)) {
      const found = findJob(queue, id);
      if (found?.view.state === state) page.add(found);
      if (page.size >= count || page.isFull || ++examined === MAX_JOBS_PER_ENTRY) return page.answer(cursor);
    }
    return page.answer(null);
  },
});

/** Returns a `JobEventPage` with up to `count` events after the sequence number `after`. */
const jobevents = defineQuery({
  op: 'jobevents',
  number: 222,
  since: 4,
  touches: declareRight('work'),
  allowedInTransaction: false,
  fields: { name: text, after: position, count: natural },
  run({ system }, { name, after, count }) {
    const { history } = new StoredQueue(system, name);
    const events = history.eventsAfter(after, Math.min(count, MAX_JOBS_PER_ENTRY));
    return jsonResult({
      last: history.lastSequence,
      since: history.eventsSince,
      events,
    } satisfies JobEventPage);
  },
});

const ALL_PARTS = Object.keys(QUEUE_PARTS) as readonly QueuePart[];

function viewOfQueue(system: Database, name: string): QueueView {
  const queue = new StoredQueue(system, name);
  const { jobs, time, settings } = queue;
  const [running, delayedPart] = [queue.part('running'), queue.part('delayed')];
  const later = (part: typeof jobs): number => part.countBelow(BLOCKED_SCORE) - part.countBelow(time + 1);
  const leased = later(running);
  const delayed = later(jobs) - leased + delayedPart.size - delayedPart.countBelow(time + 1);
  return {
    name,
    waiting: jobs.size + queue.part('suspects').size - leased - delayed,
    delayed,
    running: leased,
    dead: queue.part('dead').size,
    oldestWaitingAt: oldestWaitingAt(queue),
    bytes: ALL_PARTS.reduce((sum, part) => sum + (system.memoryOf(queueKey(part, name)) ?? 0), 0),
    counters: queue.history.counters,
    settings: { ...settings, isPaused: settings.isPaused || settings.pausedUntil > 0 },
    schedule: scheduleWithRuns(queue),
    schedules: queue.part('timetable').size || undefined,
  };
}

/** Returns the earliest time since which a waiting job is due; null if no job waits. */
function oldestWaitingAt(queue: StoredQueue): number | null {
  const { jobs, time } = queue;
  const [delayed, dueSince] = [queue.part('delayed'), queue.part('dueSince')];
  let oldest = Math.min(
    ...[dueSince, delayed, queue.part('suspects')].map((part) => part.scoredAt(0)?.score ?? BLOCKED_SCORE),
  );
  // Look at the first ready job of each priority. A job whose lease has expired has returned to an earlier
  // place, so it is skipped.
  for (let [rank, skipsLeft] = [0, MAX_JOBS_PER_ENTRY]; ;) {
    const first = jobs.scoredAt(rank);
    if (first === undefined || first.score > time) break;
    const band = priorityBandOf(first.score);
    const isRecorded = dueSince.text(first.member) !== undefined;
    if (!isRecorded) oldest = Math.min(oldest, first.score - band);
    const looksFurther = first.score - band < oldest && skipsLeft-- > 0;
    rank = looksFurther ? rank + 1 : jobs.countBelow(band + PRIORITY_STEP);
  }
  // Before state machine version 6, nothing recorded since when a job waits for another, so the time of its
  // put is the best estimate.
  for (let [rank, left] = [jobs.countBelow(BLOCKED_SCORE), MAX_DELAYED_EXAMINED]; left > 0; rank++, left--) {
    const id = jobs.scoredAt(rank)?.member;
    if (id !== undefined && delayed.text(id) === undefined && dueSince.text(id) === undefined)
      oldest = Math.min(oldest, createdAt(id));
  }
  return oldest <= time ? oldest : null;
}

/** Returns the `QueueView` of a queue. */
const queuestats = defineQuery({
  op: 'queuestats',
  number: 223,
  since: 4,
  touches: declareRight('inspect'),
  allowedInTransaction: false,
  fields: { name: text },
  run: ({ system }, { name }) => jsonResult(viewOfQueue(system, name)),
});

/** A queue is listed while one of these collections exists. */
const LISTED_PARTS: readonly QueuePart[] = [
  'jobs',
  'suspects',
  'dead',
  'settings',
  'counters',
  'schedule',
  'timetable',
];

/**
 * Returns the `QueueView`s of the next queues after the name `after`, optionally only for queues that have a
 * schedule. The last page is empty.
 */
const queues = defineQuery({
  op: 'queues',
  number: 224,
  since: 4,
  touches: touchesAll,
  allowedInTransaction: false,
  fields: { after: optional(text), scheduled: boolean },
  run({ system }, { after, scheduled }) {
    const names = new Set<string>();
    for (const part of scheduled ? (['schedule'] as const) : LISTED_PARTS) {
      let left = MAX_QUEUES_PER_PAGE;
      for (const key of keysWithPrefix(
        system,
        queueKey(part, ''),
        after === null ? null : queueKey(part, after),
      )) {
        names.add(key.slice(1));
        if (--left === 0) break;
      }
    }
    return jsonResult(
      [...names]
        .sort()
        .slice(0, MAX_QUEUES_PER_PAGE)
        .map((name) => viewOfQueue(system, name)),
    );
  },
});

/**
 * Returns the state of a queue: when the next job is due, the number of waiting and running jobs, the number
 * of dead jobs, up to `dead` dead jobs after the id `after`, and when a suspect (a job that must run in
 * isolation) can be taken.
 */
const jobs = defineQuery({
  op: 'jobs',
  number: 61,
  since: 3,
  touches: ({ name, dead }): OwnNames => [[dead > 0 ? 'work' : 'inspect', name]],
  allowedInTransaction: false,
  fields: { name: text, after: optional(text), dead: natural },
  run({ system, time }, { name, after, dead }) {
    const queue = new StoredQueue(system, name);
    const suspects = queue.part('suspects').size;
    return {
      kind: 'results',
      results: [
        { kind: 'expiry', at: queue.nextDue, time },
        { kind: 'integer', value: queue.jobs.size + suspects },
        { kind: 'integer', value: queue.part('dead').size },
        deadJobsAfter(system, queue, after, dead),
        { kind: 'expiry', at: queue.suspectDue, time },
      ],
    };
  },
});

function deadJobsAfter(system: Database, queue: StoredQueue, after: string | null, count: number): KvResult {
  const members: KvScored[] = [];
  const dead = count === 0 ? null : queue.part('dead').content;
  for (const [member, item] of dead?.walk(after === null ? 0 : dead.rank(`${after}\0`)) ?? []) {
    const each = decodeScored(member, item);
    if (members.length === count || !system.mayAnswer(1, each.value?.length ?? 0)) break;
    members.push(each);
  }
  return { kind: 'scored', key: null, members };
}

export const jobQueries = [
  jobs,
  getjobs,
  findjob,
  cancelledjobs,
  listjobs,
  jobevents,
  queuestats,
  queues,
] as const;
