import { nextOccurrenceOf } from '@smalti/collections/internal/cron';
import type { KvMachine, KvQuery, KvResult } from '@smalti/keyspace';
import type { LockView } from '@smalti/keyspace/internal';
import {
  type BatchPage,
  type BatchView,
  type JobPage,
  type JobState,
  type QueueView,
  type RunReference,
  SCHEDULE_QUEUE_PREFIX,
  type StoredSchedulePage,
} from '@smalti/keyspace/internal/wire';
import { type ClusterWorkers, percentEncoded, queryJson, storedText } from '@smalti/node/internal';
import type {
  BatchListing,
  BatchSummary,
  JobListing,
  Listing,
  LockListing,
  QueueListing,
  ScheduleFacts,
  ScheduleListing,
  StoredScheduleListing,
} from '@smalti/node/internal/view';
import { jobSummary, toExcerpt } from './job-summary.ts';
import { nameFields, queueSummary } from './queue-summary.ts';
import { scheduleFacts } from './schedule-summary.ts';

/*
 * Each function reads one page of the local state, with work that does not depend on the number of jobs or
 * keys. Names and cursors are latin1.
 */

/** How many bytes of a job's data are shown: in a list, and when a single job is requested. */
const LIST_EXCERPT_BYTES = 2_048;
const DETAIL_EXCERPT_BYTES = 1024 * 1024;
const ATTENTION_QUEUES_PER_PAGE = 10;

export type Page<Whole extends Listing> = Omit<Whole, 'node' | 'time' | 'notices'>;

/**
 * The state that a page shows. A function reads all of it before it awaits `workers`, so that the page
 * matches `time`.
 */
export interface PageSource {
  readonly machine: KvMachine;
  /** The current calendar time, and how far group time is ahead of it. */
  readonly time: number;
  readonly leadMs: number;
  workers(queues: readonly QueueView[]): Promise<ClusterWorkers>;
}

/** Jobs as the state machine describes them, with their payloads. */
export interface StoredJobs extends JobPage {
  readonly payloads: readonly (string | null)[];
}

export async function queuePage(from: PageSource, after: string | null): Promise<Page<QueueListing>> {
  const { views, next } = readPage<QueueView>(from.machine, { op: 'queues', after, scheduled: false });
  const workers = await from.workers(views);
  return { queues: views.map((view) => queueSummary(view, from.leadMs, workers)), next };
}

/**
 * Returns the queues that have dead jobs or are paused. The first page of the dashboard polls this, so the
 * members are not asked for workers.
 */
export function problemQueuePage({ machine, leadMs }: PageSource, after: string | null): Page<QueueListing> {
  const { names, next } = machine.queuesNeedingAttention(after, ATTENTION_QUEUES_PER_PAGE);
  return {
    queues: names.map((name) => queueSummary(queueView(machine, name), leadMs, null)),
    next: next === null ? null : percentEncoded(next),
  };
}

/** @param only the name of the only schedule to return, or null. */
export async function schedulePage(
  from: PageSource,
  after: string | null,
  only: string | null,
): Promise<Page<ScheduleListing>> {
  const { views, next } =
    only === null
      ? readPage<QueueView>(from.machine, { op: 'queues', after, scheduled: true })
      : { views: [queueView(from.machine, SCHEDULE_QUEUE_PREFIX + only)], next: null };
  const workers = await from.workers(views);
  const schedules = views.flatMap((view) => {
    const facts = declaredSchedule(from, view);
    return facts === null ? [] : { ...facts, queue: queueSummary(view, from.leadMs, workers) };
  });
  return { schedules, next };
}

/**
 * Returns up to `count` stored schedules of a queue after the id `after`, or else the one with the id `only`.
 */
export function storedSchedulePage(
  { machine, time, leadMs }: PageSource,
  name: string,
  {
    after,
    count,
    only,
  }: { readonly after: string | null; readonly count: number; readonly only: string | null },
): Page<StoredScheduleListing> {
  const from = only ?? (after === null ? '' : `${after}\0`);
  const result = machine.query({ op: 'storedschedules', name, from, count: only === null ? count : 1 });
  const [page, payloads] = pageAndPayloads<StoredSchedulePage>(result);
  const schedules = page.schedules.flatMap((record, at) => {
    if (only !== null && record.id !== only) return [];
    const facts = scheduleFacts(record.id, { ...record, next: nextOccurrenceOf(record, page) }, time, leadMs);
    return {
      ...facts,
      paused: record.isPaused === true,
      data: toExcerpt(payloads[at] ?? '', only === null ? LIST_EXCERPT_BYTES : DETAIL_EXCERPT_BYTES),
    };
  });
  return {
    queue: queueSummary(queueView(machine, name), leadMs, null),
    schedules,
    next: only === null && page.next !== null ? (schedules.at(-1)?.encodedName ?? null) : null,
  };
}

/** Returns up to `count` runs of batches that started before the run `before`, newest first. */
export function batchPage(from: PageSource, before: number | null, count: number): Page<BatchListing> {
  const views = queryJson<BatchView[]>(from.machine, { op: 'listbatches', before, count: count + 1 });
  const batches = views.slice(0, count).map((view) => batchSummary(from, view));
  return { batches, next: views.length > count ? String(batches.at(-1)?.run) : null };
}

/** Returns a page with one run of a batch, or with none if the run is unknown. */
export function singleBatchPage(from: PageSource, batch: RunReference): Page<BatchListing> {
  const found = queryJson<BatchPage | null>(from.machine, { op: 'getbatch', batch, after: '', count: 0 });
  return { batches: found === null ? [] : [batchSummary(from, found.batch)], next: null };
}

function batchSummary({ leadMs }: PageSource, view: BatchView): BatchSummary {
  return { ...view, ...nameFields(view.name), createdAt: view.createdAt - leadMs };
}

export function lockPage({ machine, leadMs }: PageSource, after: string | null): Page<LockListing> {
  const { views, next } = readPage<LockView>(machine, { op: 'locks', after });
  const locks = views.map(({ name, holders, ...counts }) => ({
    ...nameFields(name),
    ...counts,
    waitingSince: counts.waitingSince === null ? null : counts.waitingSince - leadMs,
    holders: holders.map(({ token, note, until }) => ({
      token,
      note: storedText(note),
      expiresAt: until - leadMs,
    })),
  }));
  return { locks, next };
}

/** Returns up to `count` jobs in a state. A short or empty page can still have a next page. */
export function jobPage(
  from: PageSource,
  name: string,
  state: JobState,
  after: string,
  count: number,
): Promise<Page<JobListing>> {
  const { machine } = from;
  const found = storedJobs(machine, { op: 'listjobs', name, state, after, count });
  // Peek at the next job, because a full page has a cursor even if no job follows.
  const rest =
    found.next === null
      ? found
      : storedJobs(machine, { op: 'listjobs', name, state, after: found.next, count: 1 });
  const isLast = rest.next === null && (rest === found || rest.jobs.length === 0);
  return jobListing(from, name, { ...found, next: isLast ? null : found.next }, LIST_EXCERPT_BYTES);
}

/** Returns a page with one job, or with none if the id is unknown. */
export function singleJobPage(from: PageSource, name: string, id: string): Promise<Page<JobListing>> {
  const found = storedJobs(from.machine, { op: 'getjobs', name, ids: [id], values: true });
  return jobListing(from, name, found, DETAIL_EXCERPT_BYTES);
}

export function storedJobs(
  machine: KvMachine,
  query: Extract<KvQuery, { op: 'listjobs' | 'getjobs' }>,
): StoredJobs {
  const [page, payloads] = pageAndPayloads<JobPage>(machine.query(query));
  return { ...page, payloads };
}

export function queueView(machine: KvMachine, name: string): QueueView {
  return queryJson(machine, { op: 'queuestats', name });
}

function pageAndPayloads<Content>(result: KvResult): [Content, readonly (string | null)[]] {
  const [page, payloads] = result.kind === 'results' ? result.results : [];
  if (page?.kind !== 'value' || payloads?.kind !== 'values')
    throw new Error(`unexpected result of a listing: ${result.kind}`);
  return [JSON.parse(page.value ?? '') as Content, payloads.values];
}

async function jobListing(
  from: PageSource,
  name: string,
  found: StoredJobs,
  maxBytes: number,
): Promise<Page<JobListing>> {
  const view = queueView(from.machine, name);
  return {
    // The id is read before the wait for the workers, so that it belongs to the same state as the counts.
    nextId: `${from.machine.nextToken}-0`,
    queue: queueSummary(view, from.leadMs, await from.workers([view])),
    schedule: declaredSchedule(from, view),
    jobs: found.jobs.map((job, at) => jobSummary(job, found.payloads[at] ?? null, maxBytes, from.leadMs)),
    next: found.next === null ? null : percentEncoded(found.next),
  };
}

function declaredSchedule({ time, leadMs }: PageSource, { name, schedule }: QueueView): ScheduleFacts | null {
  return schedule && scheduleFacts(name.slice(SCHEDULE_QUEUE_PREFIX.length), schedule, time, leadMs);
}

/** The state machine marks the end of a listing with an empty page, so this function reads one page ahead. */
function readPage<View extends { readonly name: string }>(
  machine: KvMachine,
  query: Extract<KvQuery, { op: 'queues' | 'locks' }>,
): { readonly views: readonly View[]; readonly next: string | null } {
  const views = queryJson<View[]>(machine, query);
  const after = views.at(-1)?.name;
  const hasMore = after !== undefined && queryJson<View[]>(machine, { ...query, after }).length > 0;
  return { views, next: hasMore ? percentEncoded(after) : null };
}
