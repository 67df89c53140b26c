import { type Codec, jsonCodec } from '@smalti/core';
import { abortedError } from '@smalti/core-internal';
import { SCHEDULE_QUEUE_PREFIX } from '@smalti/keyspace/internal/wire';
import type { Backend } from '../backend/state-view.ts';
import type { CallOptions, ReadOptions } from '../calls/call-options.ts';
import { badOption } from '../calls/option-checks.ts';
import type { Changed } from '../calls/results.ts';
import { toText } from '../calls/stored-text.ts';
import type { PutResult } from '../jobs/model/put.ts';
import { queueViews } from '../jobs/model/queue-stats.ts';
import { WorkQueue } from '../jobs/queue/work-queue.ts';
import type { ScheduleCall } from '../jobs/schedule/run-declared.ts';
import { toScheduleState } from '../jobs/schedule/schedule-state.ts';
import type { RunningSchedule, ScheduledRun, ScheduleInfo } from '../jobs/schedule/schedule-types.ts';
import { withCron } from '../jobs/schedule/with-cron.ts';
import type { ProcessWorkers, Work } from '../jobs/worker/worker.ts';
import { StoredKey } from '../keys/stored-key.ts';

const json = jsonCodec<{ readonly scheduledAt: number | string }>();
const scheduledRunCodec: Codec<ScheduledRun> = {
  encode: ({ scheduledAt }) => json.encode({ scheduledAt: scheduledAt.getTime() }),
  decode: (bytes) => ({ scheduledAt: new Date(json.decode(bytes).scheduledAt) }),
};

function scheduleQueueKey(client: Backend, name: string): StoredKey {
  if (typeof name !== 'string') throw badOption('schedule', 'the name', name, 'a string');
  return new StoredKey(client, 'queue', SCHEDULE_QUEUE_PREFIX + name);
}

/** Implements `Collections.schedule`. */
export function schedule(
  client: Backend,
  workers: ProcessWorkers,
  given: Pick<ScheduleCall, 'name' | 'expression' | 'options'>,
  handler: Work<ScheduledRun>,
): RunningSchedule {
  let [onStored, onEnded] = [(): void => {}, (_: unknown): void => {}];
  const stored = new Promise<void>((resolve, reject) => {
    [onStored, onEnded] = [resolve, reject];
  });
  // Most programs never read `stored`. They get the error from the call's own promise.
  stored.catch(() => {});
  const workerOf: ScheduleCall['workerOf'] = (options) => {
    const queue = new WorkQueue(
      client,
      SCHEDULE_QUEUE_PREFIX + given.name,
      { ...options, codec: scheduledRunCodec },
      workers,
    );
    return (work) => queue.work(handler, work);
  };
  const running = withCron((cron) =>
    cron.runDeclared(
      { ...given, at: scheduleQueueKey(client, given.name), handler, workerOf, onStored },
      workers,
    ),
  );
  const ended = running.then(
    () => onEnded(abortedError({ outcome: 'not-applied' })),
    (error) => {
      onEnded(error);
      throw error;
    },
  );
  return Object.assign(ended, { stored });
}

/** Implements `Collections.runSchedule`. */
export function runSchedule(client: Backend, name: string, options: CallOptions): Promise<PutResult> {
  return withCron((cron) => cron.runNow(scheduleQueueKey(client, name), null, options));
}

/** Implements `Collections.unschedule`. */
export async function unschedule(client: Backend, name: string, options: CallOptions): Promise<Changed> {
  const at = scheduleQueueKey(client, name);
  return await at.change({ op: 'unschedule', name: at.key }, options);
}

/** Implements `Collections.schedules`. */
export async function* schedules(client: Backend, options: ReadOptions): AsyncIterableIterator<ScheduleInfo> {
  for await (const { name, schedule: record } of queueViews(client, true, options)) {
    if (record === null) continue;
    const queue = toText(name);
    yield { ...toScheduleState(client, record), name: queue.slice(SCHEDULE_QUEUE_PREFIX.length), queue };
  }
}
