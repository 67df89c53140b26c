import { formatJobId, type RunView, type ScheduleRecord } from '@smalti/keyspace/internal/wire';
import { storedText } from '@smalti/node/internal';
import type { RunSummary, ScheduleFacts } from '@smalti/node/internal/view';
import { parseObject, stringOr } from './job-summary.ts';
import { nameFields } from './queue-summary.ts';

/** A schedule is overdue when its next occurrence is this late. */
const OVERDUE_MS = 60_000;

/**
 * Describes a declared or a stored schedule.
 * @param time the current calendar time.
 * @param leadMs how far group time is ahead of calendar time.
 */
export function scheduleFacts(
  name: string,
  { spec, next, last, runs = [] }: ScheduleRecord,
  time: number,
  leadMs: number,
): ScheduleFacts {
  const { expression, timeZone, overlap } = parseObject(spec);
  const nextAt = next?.[0] ?? null;
  return {
    ...nameFields(name),
    expression: stringOr(expression),
    timeZone: stringOr(timeZone),
    nextAt,
    lastAt: last,
    overdue: nextAt !== null && time - nextAt > OVERDUE_MS,
    overlap: stringOr(overlap, 'queue'),
    runs: runs.map((run) => runSummary(run, leadMs)),
  };
}

function runSummary(
  { outcome, first, time, jobId, reason, count, isCapped }: RunView,
  leadMs: number,
): RunSummary {
  return {
    outcome,
    scheduledAt: first,
    endedAt: time - leadMs,
    jobId: jobId === '' ? null : formatJobId(jobId),
    reason: reason === '' ? null : storedText(reason),
    count,
    isAtLeast: isCapped,
  };
}
