import type {
  Excerpt,
  JobListing,
  JobSummary,
  JobsChanged,
  Listing,
  LockListing,
  QueueListing,
  QueueSummary,
  ScheduleListing,
} from '@smalti/node/view';
import { showBytes, showTime } from '../progress/index.ts';
import type { ChangeCommand, ListCommand } from '../settings/index.ts';
import { NONE, printable, printableLines, timeCell } from './body.ts';
import { table } from './table.ts';

/** The number of characters of a job's data or error that fit into a table cell. */
const MAX_CELL_LENGTH = 60;

/** A queue with its throughput, if that was measured. */
export interface MeasuredQueue extends QueueSummary {
  readonly perSecond?: { readonly completed: number; readonly failed: number };
}

export function showListing(command: ListCommand, listing: Listing): string {
  switch (command.name) {
    case 'queues':
      return showQueues(listing as QueueListing);
    case 'schedules':
      return showSchedules(listing as ScheduleListing);
    case 'locks':
      return showLocks(listing as LockListing);
    default:
      return command.id === null
        ? showJobs(listing as JobListing, command.state)
        : (listing as JobListing).jobs.map(showJob).join('');
  }
}

export function showChange(command: ChangeCommand, { changed, done }: JobsChanged): string {
  if (command.name === 'delete-schedule') return `deleted schedule ${command.schedule}`;
  if (!('ids' in command)) {
    const state = command.name === 'pause-queue' ? 'paused' : 'active';
    return `queue ${command.queue} ${changed === 0 ? 'was already' : 'is now'} ${state}`;
  }
  const isRetry = command.name === 'retry-jobs';
  const sum = `${isRetry ? 'retried' : 'deleted'} ${changed} ${changed === 1 ? 'job' : 'jobs'} of queue ${command.queue}`;
  if (!done) return `${sum} before the timeout: run the command again, or raise --timeout`;
  const skipped = new Set(command.ids).size - changed;
  const states = isRetry ? 'dead or delayed' : 'dead, delayed or waiting';
  return skipped > 0 ? `${sum}; ${skipped} not found among the ${states} jobs` : sum;
}

function showQueues({ queues, time }: QueueListing): string {
  const head = [
    'QUEUE',
    'STATE',
    'WAITING',
    'RUNNING',
    'DELAYED',
    'DEAD',
    'OLDEST',
    'COMPLETED/S',
    'FAILED/S',
    'MEMORY',
  ];
  const rows = queues.map((queue: MeasuredQueue) => [
    queue.name,
    queue.paused ? 'paused' : 'active',
    ...[queue.waiting, queue.running, queue.delayed, queue.dead].map(String),
    since(queue.oldestWaitingAt, time),
    queue.perSecond?.completed.toFixed(1) ?? NONE,
    queue.perSecond?.failed.toFixed(1) ?? NONE,
    showBytes(queue.bytes),
  ]);
  return tableOf('queues', head, rows);
}

function showJobs({ jobs, queue }: JobListing, state: string): string {
  const isDead = state === 'dead';
  const rows = jobs.map((job) => [
    job.id,
    timeCell(job.createdAt),
    String(job.attempts),
    shortened(textOf(job.data ?? job.result)),
    ...(isDead ? [shortened(job.reason ?? NONE)] : []),
  ]);
  const head = ['ID', 'CREATED', 'ATTEMPTS', 'DATA', ...(isDead ? ['ERROR'] : [])];
  const counts = `${queue.waiting} waiting, ${queue.running} running, ${queue.delayed} delayed, ${queue.dead} dead`;
  return tableOf(`${state} jobs`, head, rows) + printableLines(`queue ${printable(queue.name)}: ${counts}`);
}

function showJob(job: JobSummary): string {
  const fields = {
    id: job.id,
    state: job.state,
    attempts: `${job.attempts}${job.lostLeases > 0 ? ` (${job.lostLeases} lost their lease)` : ''}`,
    priority: job.priority === 0 ? null : String(job.priority),
    key: job.key,
    created: timeCell(job.createdAt),
    due: job.dueAt === null ? null : timeCell(job.dueAt),
    ended: job.endedAt === null ? null : timeCell(job.endedAt),
    data: job.data && textOf(job.data),
    progress: job.progress && textOf(job.progress),
    result: job.result && textOf(job.result),
    error: job.reason,
  };
  const lines = Object.entries(fields).flatMap(([name, value]) =>
    value === null ? [] : [`${name.padEnd(10)}${printable(value)}\n`],
  );
  return lines.join('') + (job.stack === null ? '' : `\n${printableLines(job.stack)}`);
}

function showSchedules({ schedules }: ScheduleListing): string {
  const rows = schedules.map(({ name, expression, timeZone, nextAt, lastAt, overdue, queue }) => [
    name,
    expression,
    timeZone,
    nextAt === null ? NONE : timeCell(nextAt),
    lastAt === null ? NONE : timeCell(lastAt),
    String(queue.dead),
    overdue ? 'overdue: no process runs it' : queue.paused ? 'paused' : 'active',
  ]);
  return tableOf('schedules', ['SCHEDULE', 'EXPRESSION', 'TIME ZONE', 'NEXT', 'LAST', 'DEAD', 'STATE'], rows);
}

function showLocks({ locks, time }: LockListing): string {
  const rows = locks.flatMap(({ name, holders, holderCount, waiterCount, waitingSince }) => {
    const [first = [NONE, NONE, NONE], ...others] = holders.map(({ token, note, expiresAt }) => [
      String(token),
      showTime(Math.max(0, expiresAt - time)),
      note || NONE,
    ]);
    const lock = [name, String(holderCount), String(waiterCount), since(waitingSince, time)];
    return [[...lock, ...first], ...others.map((holder) => [...lock.map(() => ''), ...holder])];
  });
  return tableOf(
    'locks',
    ['LOCK', 'HOLDERS', 'WAITERS', 'LONGEST WAIT', 'TOKEN', 'EXPIRES IN', 'NOTE'],
    rows,
  );
}

/** Every cell of a listing passes through this function, so no control character in user text reaches the terminal. */
function tableOf(subject: string, head: readonly string[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return `there are no ${subject}\n`;
  return table(
    head,
    rows.map((row) => row.map(printable)),
  );
}

function since(start: number | null, time: number): string {
  return start === null ? NONE : showTime(Math.max(0, time - start));
}

function textOf(excerpt: Excerpt | null): string {
  if (excerpt === null) return NONE;
  const { text, encoding, truncated, bytes } = excerpt;
  return `${encoding === 'base64' ? 'base64:' : ''}${text}${truncated ? `… (${showBytes(bytes)})` : ''}`;
}

function shortened(text: string): string {
  const characters = [...text];
  return characters.length > MAX_CELL_LENGTH ? `${characters.slice(0, MAX_CELL_LENGTH - 1).join('')}…` : text;
}
