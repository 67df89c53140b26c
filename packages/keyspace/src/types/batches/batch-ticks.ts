/*
 * The work on batches that proceeds in bounded steps. The leader logs ticks in an idle group too, and while
 * memory is full.
 */
import type { Database } from '../../operation/database.ts';
import { newToken } from '../../operation/system/token.ts';
import { firstAlarm, setAlarm } from '../jobs/alarms.ts';
import { MoveBudget } from '../jobs/job-options.ts';
import { queueKey } from '../jobs/queue-keys.ts';
import { StoredPart } from '../jobs/stored-part.ts';
import { StoredQueue } from '../jobs/stored-queue.ts';
import { BatchRun, type HeldJobEntry } from './batch-run.ts';
import { JobLinks } from './job-links.ts';

/** The links of a deleted queue move to a key with this prefix. The key is also the name of their alarm. */
const ORPHANS_PREFIX = '#batch-orphans';

/**
 * Takes the links out of a queue that is being deleted, in constant work. Ticks then report their jobs as
 * removed.
 */
export function orphanLinks(system: Database, queue: StoredQueue): void {
  if (queue.part('links').size === 0) return;
  const key = ORPHANS_PREFIX + newToken(system);
  system.rename(queueKey('links', queue.name), key);
  setAlarm(system, key, system.time, 'batch');
}

/**
 * Handles the alarms that are due. Each step renews its alarm, which then goes behind older ones, so a large
 * run holds up no other.
 */
export function tickBatches(system: Database): void {
  for (const budget = new MoveBudget(); !budget.isSpent; budget.charge()) {
    const alarm = firstAlarm(system, 'batch');
    if (alarm === null || alarm.at > system.time) return;
    if (alarm.name.startsWith(ORPHANS_PREFIX)) {
      removeOrphans(system, alarm.name, budget);
      continue;
    }
    const run = BatchRun.at(system, alarm.name);
    if (run.record.references === 0) run.remove();
    else decideHeldJobs(system, run, budget);
  }
}

function removeOrphans(system: Database, key: string, budget: MoveBudget): void {
  const orphans = new StoredPart(system, key, 'hash');
  const links = new JobLinks(system, orphans);
  for (; orphans.size > 0 && !budget.isSpent; budget.charge())
    links.removed(orphans.content?.at(0)?.[0] ?? '');
  setAlarm(system, key, orphans.size > 0 ? system.time : Number.POSITIVE_INFINITY, 'batch');
}

/**
 * Releases, fails or cancels held jobs, oldest first. The run must be cancelling, or have no unfinished
 * member.
 */
export function decideHeldJobs(system: Database, run: BatchRun, budget: MoveBudget): void {
  for (let hold = run.firstHold; hold !== null && !budget.isSpent; hold = run.firstHold)
    decideHeldJob(new StoredQueue(system, hold.queue, budget), run, hold, budget);
}

function decideHeldJob(queue: StoredQueue, run: BatchRun, hold: HeldJobEntry, budget: MoveBudget): void {
  const { name, completed, failed, isCancelling } = run.record;
  const job = queue.find(hold.id);
  budget.charge(job?.payload.length);
  run.endHold(hold.id);
  // The job may have been deleted with its queue.
  if (job === null) return;
  if (isCancelling === 1) queue.cancel(job);
  else if (/* mark: failed-members */ failed === 0 || queue.links.of(job.id).runsAnyway) {
    run.markReleased();
    queue.releaseHold(job, hold);
  } else queue.buryUnstarted(job, failureReason(name, failed, completed + failed));
}

/** The reason is part of the replicated state, so its wording must never change. */
function failureReason(name: string, failed: number, total: number): string {
  return `batch ${name} failed: ${failed} of ${total} members died or were cancelled. If all of those can be requeued, do that before requeuing this job; otherwise put it again after the same run, with onBatchFailure: 'run'`;
}
