import { formatBytes } from '@smalti/core-internal';
import { DEFAULT_QUEUE_LIMITS, type QueueLimitsView } from '@smalti/keyspace/internal/wire';
import type {
  BatchListing,
  Excerpt,
  JobListing,
  JobSummary,
  JobsChanged,
  Listing,
  LockListing,
  QueueListing,
  QueueSummary,
  RunSummary,
  ScheduleFacts,
  ScheduleListing,
  StoredScheduleListing,
} from '@smalti/node/internal/view';
import type { ChangeCommand, ListCommand } from '../settings/job-command.ts';
import {
  NONE,
  printable,
  printableKey,
  printableLines,
  showDuration,
  table,
  timeCell,
} from '../terminal/format.ts';

/** The number of characters of a job's data or error that fit into a table cell. */
const MAX_CELL_LENGTH = 60;

/** A queue with its throughput, if that was measured. */
export interface MeasuredQueue extends QueueSummary {
  readonly perSecond?: { readonly completed: number; readonly failed: number };
}

export function showListing(command: Exclude<ListCommand, { name: 'tasks' }>, listing: Listing): string {
  switch (command.name) {
    case 'queues':
      return showQueues(listing as QueueListing);
    case 'batches':
      return showBatches(listing as BatchListing);
    case 'schedules':
      if (command.schedule !== null) return (listing as ScheduleListing).schedules.map(showSchedule).join('');
      return command.queue === null
        ? showSchedules(listing as ScheduleListing)
        : showStoredSchedules(listing as StoredScheduleListing);
    case 'locks':
      return showLocks(listing as LockListing);
    default:
      return command.id === null
        ? showJobs(listing as JobListing, command.state)
        : (listing as JobListing).jobs.map(showJob).join('');
  }
}

export function showChange(command: ChangeCommand, { changed, done, id }: JobsChanged): string {
  const queue = `queue ${command.queue}`;
  const timedOut = ' before the timeout: run the command again, or raise --timeout';
  switch (command.name) {
    case 'run-schedule':
    case 'delete-schedule': {
      const schedule = `schedule ${command.schedule}${command.queue === null ? '' : ` of ${queue}`}`;
      return command.name === 'run-schedule' ? `added job ${id} for ${schedule}` : `deleted ${schedule}`;
    }
    case 'pause-schedule':
    case 'resume-schedule': {
      const state = command.name === 'pause-schedule' ? 'paused' : 'active';
      return `schedule ${command.schedule} of ${queue} ${changed === 0 ? 'was already' : 'is now'} ${state}`;
    }
    case 'pause-queue':
      if (command.forMs === null) return `${queue} ${changed === 0 ? 'was already' : 'is now'} paused`;
      return changed === 0
        ? `${queue} was already paused for longer: resume it first to shorten the pause`
        : `${queue} is now paused for ${formatExactDuration(command.forMs)}`;
    case 'resume-queue':
      return `${queue} ${changed === 0 ? 'was already' : 'is now'} active`;
    case 'retry-task':
      return `retried task ${printableKey(command.key)}`;
    case 'run-task':
      return `task ${printableKey(command.key)} is due now`;
    case 'cancel-task':
      return `cancelled task ${printableKey(command.key)}`;
    case 'retry-tasks':
    case 'cancel-tasks': {
      // Each run starts at the first key.
      const advice = changed > 0 ? timedOut : ' before the timeout: raise --timeout, or add --prefix';
      const verb = command.name === 'retry-tasks' ? 'retried' : 'cancelled';
      return `${verb} ${changed} ${changed === 1 ? 'task' : 'tasks'}${done ? '' : advice}`;
    }
    case 'hold-tasks':
      return 'tasks are held until smalti release-tasks; running actions finish';
    case 'release-tasks':
      return 'tasks are released';
    case 'delete-queue':
      return `deleted ${queue}`;
    case 'drain-queue':
      return `deleted ${formatJobCount(changed)} of ${queue}${done ? '' : timedOut}`;
    default: {
      const [verb, states] = JOB_CHANGE_TEXTS[command.name];
      const sum = `${verb} ${formatJobCount(changed)} of ${queue}`;
      if (!done) return sum + timedOut;
      if (command.name === 'retry-jobs' && command.state === 'delayed')
        return `${sum}; any job that waits for a batch stays delayed`;
      const skipped = new Set(command.ids).size - changed;
      return skipped > 0 ? `${sum}; ${skipped} not found among the ${states}` : sum;
    }
  }
}

const JOB_CHANGE_TEXTS = {
  'retry-jobs': ['retried', 'dead or delayed jobs, or waiting for a batch'],
  'cancel-jobs': ['cancelled', 'running, delayed or waiting jobs, or already cancelled'],
  'delete-jobs': ['deleted', 'dead, delayed or waiting jobs'],
} as const;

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
    'WORKERS',
  ];
  const rows = queues.map((queue: MeasuredQueue) => [
    queue.name,
    formatQueueState(queue),
    ...[queue.waiting, queue.running, queue.delayed, queue.dead].map(String),
    formatAge(queue.oldestWaitingAt, time),
    queue.perSecond?.completed.toFixed(1) ?? NONE,
    queue.perSecond?.failed.toFixed(1) ?? NONE,
    formatBytes(queue.bytes),
    formatWorkers(queue),
  ]);
  return formatTable('queues', head, rows);
}

function showBatches({ batches }: BatchListing): string {
  const head = ['BATCH', 'RUN', 'STARTED', 'STATE', 'COMPLETED', 'UNFINISHED', 'FAILED', 'HELD', 'MEMORY'];
  const rows = batches.map(({ name, run, createdAt, hasEnded, completed, unfinished, failed, ...batch }) => [
    name,
    String(run),
    timeCell(createdAt),
    batch.isCancelled ? 'cancelled' : hasEnded ? 'ended' : 'open',
    `${completed}/${completed + unfinished + failed}`,
    ...[unfinished, failed, batch.held].map(String),
    formatBytes(batch.bytes),
  ]);
  return formatTable('batches', head, rows);
}

export function formatQueueState({ paused, pausedUntil }: QueueSummary): string {
  if (!paused) return 'active';
  return pausedUntil === null ? 'paused' : `paused until ${timeCell(pausedUntil)}`;
}

function formatWorkers({ workers, mayHaveMoreWorkers }: QueueSummary): string {
  return workers === null ? '?' : `${workers}${mayHaveMoreWorkers ? '+' : ''}`;
}

/** Returns a line with the limits that are set, under the names of their options. */
function showLimits(queue: QueueLimitsView): string {
  const { queueConcurrency, ...others } = DEFAULT_QUEUE_LIMITS;
  // The line starts with `queueConcurrency`, unlike the JSON.
  const limits = Object.entries({ queueConcurrency, ...others }).flatMap(([name, initial]) => {
    const value = queue[name as keyof QueueLimitsView];
    return value == null || value === initial ? [] : [`${name} ${showLimit(value)}`];
  });
  return limits.length === 0 ? '' : `limits: ${limits.join(', ')}\n`;
}

function showLimit(value: NonNullable<QueueLimitsView[keyof QueueLimitsView]>): string {
  if (typeof value !== 'object') return String(value);
  if ('windowMs' in value) return `${value.limit} in ${formatExactDuration(value.windowMs)}`;
  const { maxJobs, maxAgeMs } = value;
  const retention = [
    maxJobs !== null && formatJobCount(maxJobs),
    maxAgeMs !== null && `for ${formatExactDuration(maxAgeMs)}`,
  ];
  return retention.filter(Boolean).join(' ');
}

/** A list of jobs has each of these columns only if a job has a value for it. */
const OPTIONAL_COLUMNS: Readonly<Record<string, (job: JobSummary) => string | undefined>> = {
  BATCH: ({ batch }) => batch?.name,
  'WAITS FOR': ({ after }) => after?.name,
  'START BY': ({ startBy }) => (startBy === null ? undefined : timeCell(startBy)),
};

function showJobs({ jobs, queue }: JobListing, state: string): string {
  const isDead = state === 'dead';
  const hasErrors = isDead || jobs.some(({ errors }) => errors.length > 0);
  const isRunning = state === 'running';
  const optional = Object.entries(OPTIONAL_COLUMNS).filter(([, cell]) => jobs.some(cell));
  const rows = jobs.map((job) => [
    job.id,
    timeCell(job.createdAt),
    String(job.attempts),
    ...optional.map(([, cell]) => truncateCell(cell(job) ?? NONE)),
    truncateCell(formatExcerpt(job.data ?? job.result)),
    ...(hasErrors ? [truncateCell(job.reason ?? job.errors.at(-1)?.reason ?? NONE)] : []),
    ...(isRunning ? [formatJobState(job)] : []),
  ]);
  const head = [
    'ID',
    'CREATED',
    'ATTEMPTS',
    ...optional.map(([title]) => title),
    'DATA',
    ...(hasErrors ? ['ERROR'] : []),
    ...(isRunning ? ['STATE'] : []),
  ];
  const counts = `${queue.waiting} waiting, ${queue.running} running, ${queue.delayed} delayed, ${queue.dead} dead`;
  const facts = [
    counts,
    `workers: ${formatWorkers(queue)}`,
    ...(queue.schedules ? [`stored schedules: ${queue.schedules}`] : []),
    ...(queue.paused ? [formatQueueState(queue)] : []),
  ];
  return `${formatTable(`${state} jobs`, head, rows)}queue ${printable(queue.name)}: ${facts.join('; ')}\n${showLimits(queue)}`;
}

function formatJobState({ state, cancelling }: JobSummary): string {
  return cancelling ? `${state}, being cancelled` : state;
}

function showJob(job: JobSummary): string {
  const { batch, after, startBy } = job;
  const condition = job.state === 'dead' ? ' after a retry' : '';
  const fields = {
    id: job.id,
    state: formatJobState(job),
    attempts: `${job.attempts}${job.lostLeases > 0 ? ` (${job.lostLeases} lost their lease)` : ''}`,
    priority: job.priority === 0 ? null : String(job.priority),
    key: job.key,
    batch: batch ? `${batch.name} (run ${batch.run})` : null,
    'waits for': after ? `batch ${after.name} (run ${after.run})${condition}` : null,
    created: timeCell(job.createdAt),
    due: job.dueAt === null ? null : timeCell(job.dueAt),
    'start by': startBy === null ? null : timeCell(startBy),
    ended: job.endedAt === null ? null : timeCell(job.endedAt),
    data: job.data && formatExcerpt(job.data),
    progress: job.progress && formatExcerpt(job.progress),
    result: job.result && formatExcerpt(job.result),
    error: job.reason,
  };
  const errors = job.errors.map(({ attempt, at, reason }) => [String(attempt), timeCell(at), reason]);
  return [
    showFields(fields),
    ...(errors.length === 0 ? [] : [formatTable('errors', ['ATTEMPT', 'FAILED', 'EARLIER ERROR'], errors)]),
    ...(job.stack === null ? [] : [printableLines(job.stack)]),
  ].join('\n');
}

function showFields(fields: Readonly<Record<string, string | null>>): string {
  return Object.entries(fields)
    .flatMap(([name, value]) => (value === null ? [] : [`${name.padEnd(10)}${printable(value)}\n`]))
    .join('');
}

const SCHEDULE_COLUMNS = ['SCHEDULE', 'EXPRESSION', 'TIME ZONE', 'NEXT', 'LAST'];

function scheduleCells({ name, expression, timeZone, nextAt, lastAt }: ScheduleFacts): string[] {
  return [name, expression, timeZone, ...[nextAt, lastAt].map((at) => (at === null ? NONE : timeCell(at)))];
}

function showSchedules({ schedules }: ScheduleListing): string {
  const rows = schedules.map((each) => [
    ...scheduleCells(each),
    String(each.queue.dead),
    each.overdue ? 'overdue: no process runs it' : formatQueueState(each.queue),
    each.runs[0]?.outcome ?? NONE,
  ]);
  return formatTable('schedules', [...SCHEDULE_COLUMNS, 'DEAD', 'STATE', 'LAST RUN'], rows);
}

function showStoredSchedules({ schedules, queue }: StoredScheduleListing): string {
  const rows = schedules.map((each) => [
    ...scheduleCells(each),
    each.paused ? 'schedule paused' : each.overdue ? 'overdue' : formatQueueState(queue),
    each.runs[0]?.outcome ?? NONE,
    truncateCell(formatExcerpt(each.data)),
  ]);
  const subject = `stored schedules in queue ${printable(queue.name)}`;
  return formatTable(subject, [...SCHEDULE_COLUMNS, 'STATE', 'LAST RUN', 'DATA'], rows);
}

function showSchedule(
  schedule: ScheduleFacts & { readonly data?: Excerpt; readonly paused?: boolean },
): string {
  const { name, expression, timeZone, overlap, nextAt, overdue, data, runs } = schedule;
  const fields = {
    schedule: name,
    state: schedule.paused ? 'paused' : null,
    [expression.startsWith('@every') ? 'interval' : 'cron']: expression,
    'time zone': timeZone,
    overlap,
    next: nextAt === null ? NONE : `${timeCell(nextAt)}${overdue ? ' (overdue)' : ''}`,
    data: data === undefined ? null : formatExcerpt(data),
  };
  const rows = runs.map((run) => [
    timeCell(run.scheduledAt),
    timeCell(run.endedAt),
    formatOutcome(run),
    run.jobId ?? NONE,
    run.reason ?? NONE,
  ]);
  return `${showFields(fields)}\n${formatTable('recent runs', ['SCHEDULED', 'ENDED', 'OUTCOME', 'JOB', 'REASON'], rows)}`;
}

function formatOutcome({ outcome, count, isAtLeast }: RunSummary): string {
  return count > 1 ? `${outcome} ${count}${isAtLeast ? '+' : ''} times` : outcome;
}

function showLocks({ locks, time }: LockListing): string {
  const rows = locks.flatMap(({ name, holders, holderCount, waiterCount, waitingSince }) => {
    const [first = [NONE, NONE, NONE], ...others] = holders.map(({ token, note, expiresAt }) => [
      String(token),
      showDuration(Math.max(0, expiresAt - time)),
      note || NONE,
    ]);
    const lock = [name, String(holderCount), String(waiterCount), formatAge(waitingSince, time)];
    return [[...lock, ...first], ...others.map((holder) => [...lock.map(() => ''), ...holder])];
  });
  return formatTable(
    'locks',
    ['LOCK', 'HOLDERS', 'WAITERS', 'LONGEST WAIT', 'TOKEN', 'EXPIRES IN', 'NOTE'],
    rows,
  );
}

/**
 * Every cell of a listing passes through this function, so no control character in user text reaches the
 * terminal.
 */
export function formatTable(
  subject: string,
  head: readonly string[],
  rows: readonly (readonly string[])[],
): string {
  if (rows.length === 0) return `there are no ${subject}\n`;
  return table(
    head,
    rows.map((row) => row.map(printable)),
  );
}

function formatJobCount(count: number): string {
  return `${count} ${count === 1 ? 'job' : 'jobs'}`;
}

/** Formats a setting in the largest unit that divides it. */
function formatExactDuration(ms: number): string {
  const units = [
    ['d', 86_400_000],
    ['h', 3_600_000],
    ['min', 60_000],
    ['s', 1_000],
  ] as const;
  const [unit, size] = units.find(([, each]) => ms % each === 0) ?? ['ms', 1];
  return `${ms / size} ${unit}`;
}

function formatAge(start: number | null, time: number): string {
  return start === null ? NONE : showDuration(Math.max(0, time - start));
}

function formatExcerpt(excerpt: Excerpt | null): string {
  if (excerpt === null) return NONE;
  const { text, encoding, truncated, bytes } = excerpt;
  return `${encoding === 'base64' ? 'base64:' : ''}${text}${truncated ? `… (${formatBytes(bytes)})` : ''}`;
}

export function truncateCell(text: string): string {
  const characters = [...text];
  return characters.length > MAX_CELL_LENGTH ? `${characters.slice(0, MAX_CELL_LENGTH - 1).join('')}…` : text;
}
