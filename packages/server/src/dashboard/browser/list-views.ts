/** The tables of queues, batches, schedules and locks. */
import type {
  BatchListing,
  BatchSummary,
  Listing,
  LockListing,
  LockSummary,
  QueueListing,
  QueueSummary,
  ScheduleListing,
  ScheduleSummary,
} from '@smalti/node/internal/view';
import { shownName } from './bytes.ts';
import { byId, setText } from './dom.ts';
import { count, dateTime, duration, perSecond, pluralize, relativeTime } from './format.ts';
import { formatBytes } from './format-bytes.ts';
import { currentRate, sampleThroughput } from './history.ts';
import { type Cell, type Column, LiveTable } from './live-table.ts';
import type { Page } from './page-loader.ts';
import { Pager } from './pager.ts';
import { formatPause, formatWorkers, queueLink } from './queue-facts.ts';
import { outcomeCell } from './schedule-item.ts';

const EMPTY_CELL: Cell = { text: '–', tone: 'quiet' };

/** The calendar time of the listing that is being shown. */
let listingTime = 0;

function jobCountColumn(
  title: string,
  state: 'waiting' | 'running' | 'delayed' | 'dead',
): Column<QueueSummary> {
  return { title, isNumeric: true, cell: (queue) => jobCountCell(queue, state) };
}

function jobCountCell(queue: QueueSummary, state: 'waiting' | 'running' | 'delayed' | 'dead'): Cell {
  if (queue[state] === 0) return { text: '0', tone: 'quiet' };
  return {
    text: count(queue[state]),
    href: queueLink(queue, state),
    tone: state === 'dead' ? 'bad' : undefined,
  };
}

function workersCell(queue: QueueSummary): Cell {
  const isStalled = queue.workers === 0 && queue.waiting > 0;
  return { text: formatWorkers(queue), tone: isStalled ? 'bad' : queue.workers ? undefined : 'quiet' };
}

function throughputColumn(title: string, outcome: 'completed' | 'failed'): Column<QueueSummary> {
  const cell = (queue: QueueSummary): Cell => {
    const rate = currentRate(queue, outcome);
    return { text: perSecond(rate), tone: !rate ? 'quiet' : outcome === 'failed' ? 'bad' : undefined };
  };
  return { title, isNumeric: true, cell };
}

function waitTimeCell(since: number | null): Cell {
  return since === null ? EMPTY_CELL : { text: duration(Math.max(0, listingTime - since)) };
}

function occurrenceCell(at: number | null): Cell {
  return at === null ? EMPTY_CELL : { text: relativeTime(at, listingTime), detail: dateTime(at) };
}

const queueTable = new LiveTable<QueueSummary>(byId('queues-view'), [
  {
    title: 'Queue',
    cell: (queue) => ({
      text: shownName(queue),
      href: queueLink(queue),
      detail: formatPause(queue, listingTime),
    }),
  },
  jobCountColumn('Waiting', 'waiting'),
  jobCountColumn('Running', 'running'),
  jobCountColumn('Delayed', 'delayed'),
  jobCountColumn('Dead', 'dead'),
  { title: 'Workers', isNumeric: true, cell: workersCell },
  { title: 'Longest wait', isNumeric: true, cell: ({ oldestWaitingAt }) => waitTimeCell(oldestWaitingAt) },
  throughputColumn('Completed/s', 'completed'),
  throughputColumn('Failed/s', 'failed'),
  { title: 'Memory', isNumeric: true, cell: (queue) => ({ text: formatBytes(queue.bytes) }) },
]);

const attentionTable = new LiveTable<QueueSummary>(byId('attention'), [
  {
    title: 'Queue',
    cell: (queue) => ({
      text: shownName(queue),
      href: queueLink(queue, queue.dead > 0 ? 'dead' : 'waiting'),
      detail: formatPause(queue, listingTime),
    }),
  },
  jobCountColumn('Dead', 'dead'),
  jobCountColumn('Waiting', 'waiting'),
]);

const batchTable = new LiveTable<BatchSummary>(byId('batches-view'), [
  { title: 'Batch', cell: (batch) => ({ text: shownName(batch) }) },
  { title: 'Started', cell: ({ createdAt }) => occurrenceCell(Math.min(createdAt, listingTime)) },
  {
    title: 'Progress',
    cell: ({ completed, failed, unfinished, hasEnded, isCancelled }) => ({
      text: `${count(completed)} of ${count(completed + failed + unfinished)} completed`,
      detail: isCancelled ? 'cancelled' : hasEnded ? 'ended' : 'open',
    }),
  },
  batchCountColumn('Unfinished', 'unfinished'),
  batchCountColumn('Failed', 'failed', 'bad'),
  batchCountColumn('Held jobs', 'held'),
  { title: 'Memory', isNumeric: true, cell: (batch) => ({ text: formatBytes(batch.bytes) }) },
]);

function batchCountColumn(
  title: string,
  of: 'unfinished' | 'failed' | 'held',
  tone?: 'bad',
): Column<BatchSummary> {
  const cell = (batch: BatchSummary): Cell => ({ text: count(batch[of]), tone: batch[of] ? tone : 'quiet' });
  return { title, isNumeric: true, cell };
}

const scheduleTable = new LiveTable<ScheduleSummary>(byId('schedules-view'), [
  {
    title: 'Schedule',
    cell: (each) => ({
      text: shownName(each),
      href: queueLink(each.queue),
      detail: formatPause(each.queue, listingTime),
    }),
  },
  { title: 'Expression', cell: ({ expression, timeZone }) => ({ text: expression, detail: timeZone }) },
  {
    title: 'Next',
    cell: ({ nextAt, overdue }) =>
      overdue
        ? { ...occurrenceCell(nextAt), detail: 'overdue: no process runs it', tone: 'bad' }
        : occurrenceCell(nextAt),
  },
  { title: 'Last', cell: ({ lastAt }) => occurrenceCell(lastAt) },
  { title: 'Last run', cell: ({ runs }) => (runs[0] === undefined ? EMPTY_CELL : outcomeCell(runs[0])) },
  { title: 'Running', isNumeric: true, cell: ({ queue }) => jobCountCell(queue, 'running') },
  { title: 'Dead', isNumeric: true, cell: ({ queue }) => jobCountCell(queue, 'dead') },
]);

const lockTable = new LiveTable<LockSummary>(byId('locks-view'), [
  { title: 'Lock', cell: (lock) => ({ text: shownName(lock) }) },
  { title: 'Holders', cell: holdersCell },
  {
    title: 'Waiting processes',
    isNumeric: true,
    cell: ({ waiterCount }) => ({ text: count(waiterCount), tone: waiterCount === 0 ? 'quiet' : undefined }),
  },
  { title: 'Longest wait', isNumeric: true, cell: ({ waitingSince }) => waitTimeCell(waitingSince) },
]);

function holdersCell({ holders, holderCount }: LockSummary): Cell {
  if (holderCount === 0) return EMPTY_CELL;
  const lines = holders.map(({ note, token, expiresAt }) => {
    const lease = `token ${token}, expires ${relativeTime(expiresAt, listingTime)}`;
    return holderCount === 1 || note === '' ? lease : `${note}: ${lease}`;
  });
  if (holderCount > holders.length) lines.push(`and ${count(holderCount - holders.length)} more`);
  const note = holderCount === 1 ? holders[0]?.note : '';
  return { text: note || pluralize(holderCount, 'holder'), detail: lines.join('\n') };
}

const queuePager = new Pager<QueueListing>('queues-view');
const attentionPager = new Pager<QueueListing>('attention');
const batchPager = new Pager<BatchListing>('batches-view');
const schedulePager = new Pager<ScheduleListing>('schedules-view');
const lockPager = new Pager<LockListing>('locks-view');

/** Returns a page that loads the listing at `/NAME`, and shows the text that `show` returns above it. */
function listPage<Shown extends Listing>(
  name: string,
  pager: Pager<Shown>,
  query: string,
  show: (listing: Shown) => string,
): Page {
  async function load(signal: AbortSignal): Promise<void> {
    const listing = await pager.load(`${name}?${query}`, signal);
    listingTime = listing.time;
    setText(byId(`${name}-state`), show(listing));
  }
  return { name, load };
}

export function openQueues(): Page {
  return listPage('queues', queuePager, '', ({ queues, time }) => {
    sampleThroughput(queues, time);
    queueTable.show(queues);
    const sum = (state: 'waiting' | 'running' | 'dead'): string =>
      `${count(queues.reduce((total, queue) => total + queue[state], 0))} ${state}`;
    return queues.length === 0 && !queuePager.isPaged
      ? 'There are no queues. A queue appears here when a program puts a job into it.'
      : `${pluralize(queues.length, 'queue')}${queuePager.isPaged ? ' on this page' : ''}. Jobs: ${sum('waiting')}, ${sum('running')}, ${sum('dead')}.`;
  });
}

/**
 * Loads the queues of the cluster page. A failure is shown, because an absent list means that there are none.
 */
export async function loadProblemQueues(signal: AbortSignal): Promise<void> {
  try {
    const { queues, time } = await attentionPager.load('queues/attention?', signal);
    listingTime = time;
    attentionTable.show(queues);
    byId('attention').hidden = queues.length === 0 && !attentionPager.isPaged;
    setText(byId('attention-state'), queues.length > 0 ? '' : 'This page has no such queue.');
  } catch (error) {
    if (signal.aborted) return;
    attentionTable.show([]);
    byId('attention').hidden = false;
    setText(byId('attention-state'), `The queues are unknown. ${(error as Error).message}`);
  }
}

/** Removes the queues of an earlier visit, because the cluster page does not wait for the current ones. */
export function clearProblemQueues(): void {
  attentionTable.show([]);
  setText(byId('attention-state'), '');
}

/** @param query selects one run of a batch, or is empty. */
export function openBatches(query: string): Page {
  return listPage('batches', batchPager, query, ({ batches }) => {
    batchTable.show(batches);
    return batches.length === 0
      ? 'No batch was found. A batch appears when a program puts a job into it, and is removed about an hour after its last job.'
      : 'Held jobs wait until the batch has no unfinished member. A failed member is dead or was cancelled.';
  });
}

export function openSchedules(): Page {
  return listPage('schedules', schedulePager, '', ({ schedules }) => {
    scheduleTable.show(schedules);
    return schedules.length === 0
      ? "There are no declared schedules. One appears here when a program calls schedule(). Stored schedules are on their queue's page."
      : "Each occurrence becomes a job in the schedule's queue. Stored schedules are on their queue's page. Times are in this browser's time zone.";
  });
}

export function openLocks(): Page {
  return listPage('locks', lockPager, '', ({ locks }) => {
    lockTable.show(locks);
    return locks.length === 0
      ? 'No locks are held, and no process is waiting for one.'
      : 'The locks, semaphores and elections that are held or awaited. A holder is named by its note option.';
  });
}
