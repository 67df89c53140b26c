import { type RunView, type ScheduleRecord, shownId } from '@smalti/keyspace/wire';
import { storedJson } from '../queue/job-info.ts';
import { dateOf } from '../typed/keyspace-client.ts';
import type { Backend } from '../typed/state-view.ts';
import { toText } from '../typed/texts.ts';
import type { RecentRun, ScheduleState, Spec } from './types.ts';

export function stateOf(client: Backend, { spec, next, last, runs = [] }: ScheduleRecord): ScheduleState {
  return {
    overlap: 'queue',
    ...(storedJson(spec) as Omit<Spec, 'overlap'>),
    nextAt: next && new Date(next[0]),
    lastAt: last === null ? null : new Date(last),
    runs: runs.map((run) => recentRunOf(client, run)),
  };
}

function recentRunOf(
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
      : { jobId: shownId(jobId) }),
  };
}
