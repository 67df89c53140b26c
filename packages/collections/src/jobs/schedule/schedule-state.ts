import { formatJobId, type RunView, type ScheduleRecord } from '@smalti/keyspace/internal/wire';
import { dateOf } from '../../backend/keyspace-client.ts';
import type { Backend } from '../../backend/state-view.ts';
import { toText } from '../../calls/stored-text.ts';
import { parseStoredJson } from '../model/job-info.ts';
import type { RecentRun, ScheduleState, Spec } from './schedule-types.ts';

export function toScheduleState(client: Backend, record: ScheduleRecord): ScheduleState {
  const { spec, next, last, runs = [] } = record;
  return {
    overlap: 'queue',
    ...(parseStoredJson(spec) as Omit<Spec, 'overlap'>),
    nextAt: next && new Date(next[0]),
    lastAt: last === null ? null : new Date(last),
    runs: runs.map((run) => toRecentRun(client, run)),
  };
}

function toRecentRun(
  client: Backend,
  { outcome, first, last, count, isCapped, time, jobId, reason }: RunView,
): RecentRun {
  return {
    outcome,
    scheduledAt: new Date(first),
    endedAt: dateOf(client, time),
    ...(reason === '' ? {} : { reason: toText(reason) }),
    ...(jobId === ''
      ? { skipped: { count, isAtLeast: isCapped, lastAt: new Date(last) } }
      : { jobId: formatJobId(jobId) }),
  };
}
