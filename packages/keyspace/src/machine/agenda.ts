import { contentAt, type Database } from '../operation/database.ts';
import { keysWithPrefix } from '../operation/system/keys-with-prefix.ts';
import { expiryOf } from '../storage/values/item.ts';
import { firstAlarm } from '../types/jobs/alarms.ts';
import { firstDateAlarm } from '../types/jobs/job-dates.ts';
import { queueKey } from '../types/jobs/queue-keys.ts';
import { StoredQueue } from '../types/jobs/stored-queue.ts';
import { leaseKey, waitersKey } from '../types/locks/lock-keys.ts';
import { readDeclarations, readScheduleRecord } from '../types/schedules/declared.ts';
import { dueSchedules } from '../types/schedules/due-index.ts';
import type { Databases } from './databases.ts';

/**
 * What a state is waiting for. A test cluster reads it to decide how much idle time it may skip. All times
 * are group time.
 */
export interface Agenda {
  /**
   * The first time at which a key expires, or a job or a schedule becomes due; Infinity if there is none. It
   * is not in the future while such work is overdue, or while different declarations compete for a schedule.
   */
  readonly nextAt: number;
  /** The end of each lock and job lease, by a name that stays the same when the lease is renewed. */
  readonly leaseEnds: ReadonlyMap<string, number>;
  readonly hasLockWaiters: boolean;
}

/** Reads every lease, queue and schedule. */
export function collectAgenda(databases: Databases, system: Database, now: number, leadMs: number): Agenda {
  const leaseEnds = new Map<string, number>();
  let nextAt = Number.POSITIVE_INFINITY;
  const note = (at: number | null | undefined): void => {
    nextAt = Math.min(nextAt, at ?? nextAt);
  };
  const queuesWith = (part: 'jobs' | 'suspects' | 'schedule'): (readonly [string, StoredQueue])[] =>
    [...keysWithPrefix(system, queueKey(part, ''))].map((key) => [
      key,
      new StoredQueue(system, key.slice(1)),
    ]);

  for (const [, state] of databases.numbered) note(state.deadline);
  for (const key of keysWithPrefix(system, leaseKey('')))
    for (const [holder, item] of contentAt(system, key, 'hash')?.walk() ?? [])
      leaseEnds.set(`${key} ${holder}`, Number(expiryOf(item)));
  for (const [key, queue] of [...queuesWith('jobs'), ...queuesWith('suspects')]) {
    const running = queue.part('running');
    for (const [id] of running.content?.walk() ?? []) leaseEnds.set(`${key} ${id}`, running.score(id) ?? 0);
    note(firstDelayedAt(queue, now));
    note(queue.deadlines.next);
    if (queue.nextStart > now) note(queue.nextStart);
  }
  note(firstDateAlarm(system)?.at);
  note(firstAlarm(system, 'batch')?.at);
  for (const [, queue] of queuesWith('schedule')) {
    const declared = readDeclarations(queue).length;
    const at = (readScheduleRecord(queue)?.next?.[0] ?? Number.POSITIVE_INFINITY) + leadMs;
    // An overdue schedule that no process declares stays overdue.
    if (declared > 0 || at > now) note(declared > 1 ? now : at);
  }
  const stored = dueSchedules(system, now - leadMs, 0);
  note(stored.isSweeping ? now : stored.nextAt + leadMs);
  const [waiters] = keysWithPrefix(system, waitersKey(''));
  return { nextAt, leaseEnds, hasLockWaiters: waiters !== undefined };
}

function firstDelayedAt(queue: StoredQueue, now: number): number {
  const [delayed, running] = [queue.part('delayed'), queue.part('running')];
  let rank = queue.jobs.countBelow(now + 1);
  while (running.size > 0 && running.score(queue.jobs.scoredAt(rank)?.member ?? '') !== undefined) rank++;
  const firsts = [queue.jobs.scoredAt(rank), delayed.scoredAt(delayed.countBelow(now + 1))];
  return Math.min(...firsts.map((job) => job?.score ?? Number.POSITIVE_INFINITY));
}
