import type { SmaltiError } from '@smalti/core';
import type { Backend } from '../../backend/state-view.ts';
import { toText } from '../../calls/stored-text.ts';
import type { StoredKey } from '../../keys/stored-key.ts';
import { continuous } from '../../waiting/deadline.ts';

/** A refused job waits for as long as the refusals of its queue have lasted, within these bounds. */
const MIN_WAIT_MS = 1_000;
const MAX_WAIT_MS = 10_000;
/**
 * The refused jobs of a queue become due at least this far apart, so that a large backlog does not keep its
 * workers spinning.
 */
const MIN_SPACING_MS = 5;
const MAX_DELAY_MS = 300_000;
const WARN_EVERY_MS = 60_000;

/** The recent refusals of one queue in this process. All times are on the continuous clock. */
interface Streak {
  readonly startedAt: number;
  refusedAt: number;
  /** When the job that was refused last becomes due. */
  dueAt: number;
  warnedAt: number;
  count: number;
}

const streaks = new WeakMap<Backend, Map<string, Streak>>();

/**
 * Records that the group has refused a call of a job's handler, and returns the delay in milliseconds with
 * which the job is given back.
 *
 * @param elapsedMs the time since the job was requested.
 */
export function noteRefusal(at: StoredKey, refusal: SmaltiError, elapsedMs: number): number {
  const now = continuous(at.client.clock).now();
  const streak = streakOf(at, now);
  const isMemory = refusal.code === 'OUT_OF_MEMORY';
  // Other jobs may fit into the memory. Spacing the refused jobs by twice the time that they took leaves half
  // of a worker's time to the others, even if those have a lower priority.
  const spacingMs = Math.max(MIN_SPACING_MS, isMemory ? 2 * Math.min(elapsedMs, now - streak.refusedAt) : 0);
  const waitMs = Math.min(Math.max(MIN_WAIT_MS, now - streak.startedAt), MAX_WAIT_MS);
  streak.dueAt = Math.min(Math.max(now + waitMs, streak.dueAt + spacingMs), now + MAX_DELAY_MS);
  streak.refusedAt = now;
  streak.count++;
  if (now - streak.warnedAt >= WARN_EVERY_MS) {
    streak.warnedAt = now;
    const why = isMemory
      ? 'is out of memory. To drain the queue meanwhile, write in a transaction with tx.done(job), and less than the job frees'
      : refusal.code === 'REJECTED'
        ? 'lacks the machine version that a step needs. Finish the upgrade of all members'
        : 'has no quorum, or cannot be reached';
    at.client.logger.warn(
      `${at.where}: jobs are given back without using an attempt, because the cluster ${why}`,
      { queue: toText(at.key), refusals: streak.count, reason: refusal.message },
    );
  }
  return Math.ceil(streak.dueAt - now);
}

function streakOf({ client, key }: StoredKey, now: number): Streak {
  const ofQueues = streaks.get(client) ?? new Map<string, Streak>();
  streaks.set(client, ofQueues);
  const isOver = ({ dueAt }: Streak): boolean => now - dueAt >= WARN_EVERY_MS;
  const found = ofQueues.get(key);
  if (found !== undefined && !isOver(found)) return found;
  for (const [name, each] of ofQueues) if (isOver(each)) ofQueues.delete(name);
  const never = Number.NEGATIVE_INFINITY;
  const streak = { startedAt: now, refusedAt: never, dueAt: never, warnedAt: never, count: 0 };
  ofQueues.set(key, streak);
  return streak;
}
