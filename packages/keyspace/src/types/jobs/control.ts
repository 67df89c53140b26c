import { BYTES_PER_WORK, costAt, WRITE_WORK } from '../../operation/cost.ts';
import { atLeast, boolean, list, natural, oneOf, optional, text, tuple } from '../../operation/fields.ts';
import { defineCommand } from '../../operation/operation.ts';
import { type KvResult, NO, YES } from '../../operation/result.ts';
import { declareRight } from '../../operation/touches.ts';
import { SINCE } from '../../operation/versions.ts';
import type { Content } from '../../storage/entries/types.ts';
import { textOf } from '../../storage/values/item.ts';
import { orphanLinks } from '../batches/batch-ticks.ts';
import { removeFromIndex } from '../schedules/due-index.ts';
import { setAlarm } from './alarms.ts';
import { milliseconds, NAME_TOO_LONG } from './fields.ts';
import { LINKED_JOB_WORK, MAX_JOBS_PER_ENTRY, MAX_MOVED_BYTES } from './job-options.ts';
import { findLiveJob } from './queries.ts';
import { MAX_QUEUE_NAME_BYTES, QUEUE_PARTS, type QueuePart, queueKey } from './queue-keys.ts';
import { StoredQueue } from './stored-queue.ts';

/**
 * Removes dead jobs, or requeues them with their counts reset. The result counts those that have changed: a
 * job whose deduplication key is taken stays dead.
 */
const deadjobs = defineCommand({
  op: 'deadjobs',
  number: 115,
  since: 3,
  touches: declareRight('work'),
  batches: false,
  fields: { name: text, ids: list(text), how: oneOf(['remove', 'revive']) },
  events: null,
  // Requeuing copies each job with its steps.
  cost: ({ system }, { name, ids, how }) =>
    costAt(system, queueKey('dead', name), 'zset', (dead) => {
      const queue = new StoredQueue(system, name);
      const bytesOf = (id: string) =>
        textOf(dead.get(id) ?? '').length + (queue.notesOf(id).steps?.length ?? 0);
      const bytes = how === 'remove' ? 0 : ids.reduce((sum, id) => sum + bytesOf(id), 0);
      const linkWork = Math.min(ids.length, queue.part('links').size) * LINKED_JOB_WORK;
      return {
        work: ids.length * WRITE_WORK.zset + linkWork + bytes / BYTES_PER_WORK,
        temporaryBytes: bytes,
      };
    }),
  run({ system }, { name, ids, how }) {
    const { deadLetters } = new StoredQueue(system, name);
    // Ids sort in the order in which the jobs were put. Sort the ids, so that requeued jobs get their
    // concurrency slots in that order too.
    const found = ids.toSorted().filter((id) => deadLetters[how](id));
    return { kind: 'integer', value: found.length };
  },
});

/**
 * `cancel` removes a waiting or delayed job. `retry` makes a delayed or dead job ready, unless it waits for a
 * batch, or the rate of its key allows no earlier start. The result is 1, or 0 for any other job.
 */
const changejob = defineCommand({
  op: 'changejob',
  number: 215,
  since: 4,
  touches: declareRight('work'),
  batches: false,
  fields: { name: text, id: text, how: oneOf(['cancel', 'retry']) },
  events: null,
  run({ system }, { name, id, how }) {
    const queue = new StoredQueue(system, name);
    const found = findLiveJob(queue, id);
    if (found === null) return how === 'retry' && queue.deadLetters.revive(id) ? YES : NO;
    const isRunning =
      system.version < SINCE.expiredJobsWait ? found.job.token !== 0 : found.state === 'running';
    if (how === 'cancel' && !isRunning) queue.cancel(found.job);
    else if (
      how === 'retry' &&
      found.state === 'delayed' &&
      /* mark: retry-keeps-hold */ !queue.waitsForBatch(id) &&
      (queue.throttledUntil(found.job) ?? 0) < found.due
    )
      queue.promote(found.job);
    else return NO;
    return YES;
  },
});

/**
 * Cancels the job with an id, or the jobs with a deduplication key: its holder, and the job that has released
 * it by starting. A running job is cancelled only if `running` is set. The result counts the jobs.
 */
const canceljob = defineCommand({
  op: 'canceljob',
  number: 243,
  since: 5,
  touches: declareRight('work'),
  batches: false,
  fields: { name: text, by: oneOf(['id', 'dedupKey']), id: text, running: boolean },
  events: null,
  run({ system }, { name, by, id, running }) {
    const queue = new StoredQueue(system, name);
    const ids = by === 'id' ? [id] : [queue.dedup.holderOf(id), queue.dedup.startedWith(id)];
    const cancelled = ids.filter((each) => each !== undefined && cancelJob(queue, each, running));
    return { kind: 'integer', value: cancelled.length };
  },
});

/** Returns false if the job is not live, is already cancelled, or is running while `running` is not set. */
export function cancelJob(queue: StoredQueue, id: string, running: boolean): boolean {
  const found = findLiveJob(queue, id);
  if (found?.state === 'running') return running && queue.cancelRunning(found.job);
  if (found !== null) queue.cancel(found.job);
  return found !== null;
}

/**
 * Cancels a bounded number of the waiting and delayed jobs whose ids are less than `before`. It starts with
 * the newest, so that repeating it comes to an end while jobs are put. The result is the number of cancelled
 * jobs, and the next `before`, which is null at the end.
 */
const drainjobs = defineCommand({
  op: 'drainjobs',
  number: 244,
  since: 5,
  touches: declareRight('work'),
  allowedInTransaction: false,
  batches: false,
  fields: { name: text, before: optional(text) },
  events: null,
  run({ system }, { name, before }) {
    const queue = new StoredQueue(system, name);
    const ids = (['jobs', 'suspects'] as const).flatMap((part) => lastIds(queue.part(part).content, before));
    let [cursor, cancelled, bytes] = [null as string | null, 0, 0];
    queue.batch(() => {
      for (const id of ids.sort().reverse().slice(0, MAX_JOBS_PER_ENTRY)) {
        if (bytes >= MAX_MOVED_BYTES) break;
        cursor = id;
        const found = findLiveJob(queue, id);
        if (found === null || /* mark: drain-spares */ found.state === 'running') continue;
        /* mark: drained-job */ queue.cancel(found.job);
        cancelled++;
        bytes += found.job.payload.length;
      }
    });
    const next: KvResult = {
      kind: 'value',
      value: cursor === ids.at(-1) && ids.length < MAX_JOBS_PER_ENTRY ? null : cursor,
    };
    return { kind: 'results', results: [{ kind: 'integer', value: cancelled }, next] };
  },
});

/** Returns as many of the greatest ids below `before` as one command may handle. */
export function lastIds(content: Content | null, before: string | null): string[] {
  const ids: string[] = [];
  const end = (before === null ? content?.size : content?.rank(before)) ?? 0;
  for (const [id] of end === 0 ? [] : (content?.walk(end - 1, true) ?? []))
    if (ids.push(id) === MAX_JOBS_PER_ENTRY) break;
  return ids;
}

/**
 * Removes all collections of a queue, whatever their size. Running jobs lose their leases. The result is 1,
 * or 0 if there was none.
 */
const deletequeue = defineCommand({
  op: 'deletequeue',
  number: 245,
  since: 5,
  touches: declareRight('work'),
  allowedInTransaction: false,
  batches: false,
  fields: { name: text },
  events: null,
  run({ system }, { name }) {
    const queue = new StoredQueue(system, name);
    const parts = (Object.keys(QUEUE_PARTS) as QueuePart[]).map((part) => queue.part(part));
    if (parts.every(({ size }) => size === 0)) return NO;
    // Callers that await a result observe this collection, and removing an absent collection would not wake
    // them.
    queue.part('progress').set('', '');
    removeFromIndex(system, name);
    /* mark: destroyed-links */ orphanLinks(system, queue);
    for (const part of /* mark: deleted-parts */ parts) part.clear();
    setAlarm(system, name, Number.POSITIVE_INFINITY);
    queue.dates.setNextAlarm();
    return YES;
  },
});

/**
 * Changes the settings that are not null. A rate of 0 jobs removes the rate limit. The result is two
 * integers: 1 if a setting has changed, and the sequence number of the last event. This operation counts as
 * draining, because a worker takes no jobs until its limits are stored.
 */
const configure = defineCommand({
  op: 'configure',
  number: 216,
  since: 4,
  touches: declareRight('work'),
  allowedInTransaction: false,
  reserve: () => 'draining',
  batches: false,
  fields: {
    name: text,
    paused: optional(boolean),
    events: optional(boolean),
    keyConcurrency: optional(atLeast(1, natural)),
    rate: optional(tuple(natural, atLeast(1, milliseconds))),
  },
  events: null,
  run({ system }, { name, paused, events, keyConcurrency, rate }) {
    if (name.length > MAX_QUEUE_NAME_BYTES) return NAME_TOO_LONG;
    const queue = new StoredQueue(system, name);
    const { settings } = queue;
    const [rateLimit, rateWindowMs] = rate ?? [settings.rateLimit, settings.rateWindowMs];
    const hasChanged = queue.configure({
      ...settings,
      pausedUntil: paused === null ? settings.pausedUntil : 0,
      isPaused: paused ?? settings.isPaused,
      recordsEvents: events ?? settings.recordsEvents,
      keyConcurrency: keyConcurrency ?? settings.keyConcurrency,
      rateLimit,
      rateWindowMs: rateLimit === 0 ? 0 : rateWindowMs,
    });
    const last: KvResult = { kind: 'integer', value: queue.history.lastSequence };
    return { kind: 'results', results: [hasChanged ? YES : NO, last] };
  },
});

/**
 * Changes the settings of version 5 that are not null, as `configure` does. 0 removes a limit, except that
 * `keepDead` retains any number of jobs if its second element is null. `pauseMs` pauses the queue for that
 * long, unless it is paused for longer. The result is 1 if a setting has changed.
 */
const setlimits = defineCommand({
  op: 'setlimits',
  number: 246,
  since: 5,
  touches: declareRight('work'),
  allowedInTransaction: false,
  reserve: () => 'draining',
  batches: false,
  fields: {
    name: text,
    pauseMs: optional(atLeast(1, milliseconds)),
    queueConcurrency: optional(natural),
    keyRate: optional(tuple(natural, atLeast(1, milliseconds))),
    keepDead: optional(tuple(milliseconds, optional(natural))),
  },
  events: null,
  run({ system, time }, { name, pauseMs, queueConcurrency, keyRate, keepDead }) {
    if (name.length > MAX_QUEUE_NAME_BYTES) return NAME_TOO_LONG;
    const queue = new StoredQueue(system, name);
    const { settings } = queue;
    const pauseEnd =
      pauseMs === null || settings.isPaused ? 0 : Math.min(time + pauseMs, Number.MAX_SAFE_INTEGER);
    const hasChanged = queue.configure({
      ...settings,
      pausedUntil: /* mark: longest-pause */ Math.max(settings.pausedUntil, pauseEnd),
      queueConcurrency: queueConcurrency ?? settings.queueConcurrency,
      ...(keyRate && { keyRateLimit: keyRate[0], keyRateWindowMs: keyRate[0] === 0 ? 0 : keyRate[1] }),
      ...(keepDead && { deadMaxAgeMs: keepDead[0], deadMaxJobs: keepDead[1] ?? -1 }),
    });
    return hasChanged ? YES : NO;
  },
});

export const controlCommands = [
  deadjobs,
  changejob,
  canceljob,
  configure,
  setlimits,
  drainjobs,
  deletequeue,
] as const;
