import type { Database } from '../../operation/database.ts';
import { loggedCalendarOffset } from '../../operation/system/calendar.ts';
import { SINCE } from '../../operation/versions.ts';
import { addJobs } from '../jobs/add.ts';
import { MAX_JOBS_PER_ENTRY } from '../jobs/job-options.ts';
import { NO_HEADER } from '../jobs/job-record.ts';
import type { StoredQueue } from '../jobs/stored-queue.ts';
import { withValueOrigin } from '../jobs/value-origin.ts';
import { DECLARED_ID, DECLARED_KEY, encodeRunNote } from './run-note.ts';
import { decodeTemplate } from './template.ts';
import {
  type Fired,
  judgeOccurrence,
  type OccurrenceRange,
  type Overlap,
  type ScheduleRecord,
} from './views.ts';

/* What an occurrence does to its queue. Declared and stored schedules share these rules. */

export interface Firing {
  /** The occurrence. */
  readonly at: number;
  /** The missed occurrences between `at` and the next one, which get no job. */
  readonly missed?: OccurrenceRange | null;
  /** Default `queue`. */
  readonly overlap?: Overlap;
  /** The random bytes of the job's id. */
  readonly random?: string;
}

/**
 * Returns true if the process computed its occurrences by a calendar offset that no longer applies. Its
 * command then changes no record.
 */
export function isOffsetOutdated(system: Database, leadMs: number | undefined): boolean {
  return leadMs !== undefined && leadMs !== (loggedCalendarOffset(system) ?? 0);
}

/**
 * Enqueues the job of an occurrence of the schedule `id`. Returns the record with its new last occurrence;
 * the caller sets the next one.
 *
 * The occurrence gets no job if it is more than `skipAfterMs` late, if it is late and ran before the clocks
 * were set back, or because of `overlap`.
 *
 * @param maxReplaced bounds the waiting runs that are cancelled for `latest`.
 */
export function runOccurrence<Record extends ScheduleRecord>(
  system: Database,
  queue: StoredQueue,
  id: string,
  record: Record,
  { at, missed = null, overlap = 'queue', random = '' }: Firing,
  now: number,
  maxReplaced = MAX_JOBS_PER_ENTRY,
): { readonly record: Record; readonly fired: Fired } {
  const { runs } = queue;
  const { isDue, isLate, previousRun } = judgeOccurrence(record, at, now);
  const isBlocked = isDue && overlap === 'skip' && /* mark: run-is-unfinished */ runs.countUnfinished(id) > 0;
  const hasJob = isDue && !isBlocked;
  const replaced = hasJob && overlap === 'latest' ? cancelWaitingRuns(queue, id, maxReplaced) : 0;
  if (hasJob) addRun(system, queue, id, at, random, false);
  const last = missed?.[1] ?? at;
  const lastRun = hasJob ? at : previousRun;
  if (system.version >= SINCE.runLog && (isLate || isBlocked))
    runs.skipped(id, [at, at, 1], isLate ? 'missed' : 'overlap');
  if (missed !== null) runs.skipped(id, missed, 'missed');
  return {
    record: {
      ...record,
      last,
      lastRun: system.version < SINCE.runLog || lastRun === last ? undefined : lastRun,
    },
    fired: {
      missed: Number(isLate) + (missed?.[2] ?? 0),
      overlapped: Number(isBlocked) + replaced,
      unfinished: runs.countUnfinished(id),
    },
  };
}

/** Adds a job for the schedule `id`, which must exist, and returns the job's id. */
export function addRun(
  system: Database,
  queue: StoredQueue,
  id: string,
  at: number,
  random: string,
  isManual: boolean,
): string {
  const { header, payload, origin } =
    id === DECLARED_ID
      ? { header: NO_HEADER, payload: `{"scheduledAt":${at}}`, origin: null }
      : decodeTemplate(queue.part('templates').text(id) ?? '');
  const isLogged = system.version >= SINCE.runLog;
  const result = addJobs(
    system,
    {
      name: queue.name,
      delay: 0,
      terms: header.terms,
      extras: header.extras,
      dedupUntil: 'finished',
      dedupMs: null,
      keys: [id === DECLARED_ID ? DECLARED_KEY : id],
      dedupKeys: [],
      payloads: [payload],
      at: null,
      replaces: false,
      trace: origin === null ? '' : withValueOrigin('', origin),
      random,
    },
    isLogged ? encodeRunNote({ id, at }) : '',
  );
  const jobId = (result.kind === 'scored' && result.members[0]?.member) || '';
  if (isLogged) queue.runs.added(id, jobId, isManual);
  return jobId;
}

/** Cancels the jobs of earlier occurrences that have had no attempt, and returns their number. */
function cancelWaitingRuns(queue: StoredQueue, id: string, max: number): number {
  let count = 0;
  // A started run may come first, and must not use up a limit of 1.
  for (const jobId of queue.runs.unfinishedOccurrences(id, max + 1)) {
    const job = queue.find(jobId);
    if (job === null || /* mark: run-has-started */ job.attempt > 0) continue;
    queue.runs.markReplaced(id, jobId);
    queue.cancel(job);
    count++;
  }
  return count;
}
