import type { Database } from '../../operation/database.ts';
import { RateLog } from './rate-log.ts';
import { StoredQueue } from './stored-queue.ts';

/** The work that a queue has for its workers at some time. */
export interface ReadyJobs {
  /**
   * An estimate of the number of jobs that can be leased. It is 0 if and only if a take operation has nothing
   * to do, apart from suspects.
   */
  readonly count: number;
  /** The group time from which `count` is positive; null if only a write can create work. */
  readonly due: number | null;
  readonly runningCount: number;
  readonly hasSuspects: boolean;
}

/** @param time a group time, which may be ahead of the last applied entry. */
export function readyJobs(system: Database, name: string, time: number): ReadyJobs {
  const queue = new StoredQueue(system, name);
  const due = queue.nextDue;
  const rest = { due, runningCount: queue.part('running').size, hasSuspects: queue.suspectDue !== null };
  const at = Math.max(Math.floor(time), system.time);
  if (due === null || due > at) return { count: 0, ...rest };
  const dueIn = (part: 'jobs' | 'delayed' | 'running'): number => queue.part(part).countBelow(at + 1);
  const count = Math.min(
    dueIn('jobs') + dueIn('delayed'),
    queue.freeSlots + dueIn('running'),
    new RateLog(queue.part('rate'), at, queue.settings).allowance,
  );
  return { count: Math.max(1, count), ...rest };
}
