import type { Database } from '../../operation/database.ts';
import { atLeast, boolean, list, natural, optional, position, text, tuple } from '../../operation/fields.ts';
import { defineCommand } from '../../operation/operation.ts';
import { type KvJob, type KvResult, type KvScored, NONE } from '../../operation/result.ts';
import { keysWithPrefix } from '../../operation/system/keys-with-prefix.ts';
import { newToken } from '../../operation/system/token.ts';
import { declareRight } from '../../operation/touches.ts';
import { jobTerms, milliseconds, TOO_MANY_IDS } from './fields.ts';
import {
  effectiveTerms,
  type JobTerms,
  MAX_JOBS_PER_ENTRY,
  MAX_MOVED_BYTES,
  MoveBudget,
} from './job-options.ts';
import { encodeJobHeader, type JobHeader, type JobRecord } from './job-record.ts';
import { queueKey } from './queue-keys.ts';
import type { StoredPart } from './stored-part.ts';
import { StoredQueue, withHeader } from './stored-queue.ts';

/**
 * A job is suspected of crashing its workers, and runs in isolation, once it has lost this many leases. A
 * threshold of one would be too low: after an ordinary crash, a worker's whole batch would be run one job at
 * a time.
 */
const SUSPECT_LOST_LEASES = 2;

/** The rules in which the two take operations differ. */
interface TakeRules {
  /** Ends the expired lease of a job. */
  reap(job: JobRecord): void;
  /** Moves a due job elsewhere and returns true, if it must not be leased. */
  divert(job: JobRecord): boolean;
  leaseMs(job: JobRecord): number;
  /** Returns the job as it is stored while it runs. */
  prepare(job: JobRecord): JobRecord;
}

/** Ends expired leases and delays, and then leases due jobs as far as the queue's settings allow. */
function leaseJobs(
  system: Database,
  queue: StoredQueue,
  count: number,
  suspect: boolean,
  rules: TakeRules,
): JobRecord[] {
  if (/* mark: queue-is-paused */ queue.settings.isPaused || queue.settings.pausedUntil > 0) return [];
  /* mark: reaps-leases */ forEachDue(queue, 'running', rules.reap);
  // Lease nothing while due jobs remain in `dates` or `delayed`, because one of them may take precedence by
  // its date, its priority or its key. The worker asks again at once.
  const budget = new MoveBudget();
  if (!queue.dates.applyDue(budget)) return [];
  if (!forEachDue(queue, 'delayed', (job) => queue.promote(job))) return [];
  const { rate } = queue;
  const maxJobs = Math.min(
    count,
    rate.allowance,
    /* mark: queue-slots */ queue.freeSlots,
    MAX_JOBS_PER_ENTRY,
  );
  const leased: JobRecord[] = [];
  const lease = (job: JobRecord): void => {
    leased.push(queue.lease(rules.prepare(job), leased[0]?.token ?? newToken(system), rules.leaseMs(job)));
  };
  const isolated = suspect && maxJobs > 0 ? queue.firstSuspect() : null;
  if (isolated !== null) {
    queue.part('suspects').delete(isolated.id);
    if (!queue.throttle(isolated)) lease(isolated);
  }
  const notes = queue.part('notes').size > 0 ? queue.part('notes') : null;
  queue.batch(() => {
    for (let diverted = 0; isolated === null && leased.length < maxJobs && diverted < MAX_JOBS_PER_ENTRY;) {
      const job = queue.firstDue();
      if (job === null || (job.header.hasDeadline && budget.isSpent)) break;
      if (job.header.hasDeadline && /* mark: take-checks-deadline */ queue.deadlines.buryIfLate(job, budget))
        continue;
      if (queue.revokeExcessSlot(job) || rules.divert(job) || queue.throttle(job)) diverted++;
      else if (system.mayAnswer(1, job.payload.length + (notes?.text(job.id)?.length ?? 0))) lease(job);
      else break;
    }
  });
  rate.charge(leased.length);
  return leased;
}

/**
 * Calls `move` for a limited number of due jobs in the index. `move` must remove the job from the index.
 * Returns false if due jobs are left for the next take operation.
 */
function forEachDue(
  queue: StoredQueue,
  index: 'running' | 'delayed',
  move: (job: JobRecord) => void,
): boolean {
  for (let [moved, bytes] = [0, 0]; ; moved++) {
    const job = queue.firstDueIn(index);
    if (job === null) return true;
    if (moved === MAX_JOBS_PER_ENTRY || bytes >= MAX_MOVED_BYTES) return false;
    bytes += job.payload.length;
    move(job);
  }
}

/**
 * Leases at most `count` due jobs for `lease` milliseconds, oldest first. A job that was already taken
 * `attempts` times moves to the dead-letter queue instead. The result is the jobs or, if there are none, the
 * time at which the next job is due. `takejobs` supersedes this operation.
 */
const take = defineCommand({
  op: 'take',
  number: 113,
  since: 3,
  touches: declareRight('work'),
  shortens: true,
  allowedInTransaction: false,
  // Each attempt can add to the queue's rate log and events, and one job can have any number of attempts.
  reserve: () => 'draining',
  batches: false,
  fields: { name: text, lease: atLeast(1, milliseconds), attempts: atLeast(1, natural), count: natural },
  events: null,
  run({ system, time }, { name, lease, attempts, count }) {
    const queue = new StoredQueue(system, name);
    const leased = leaseJobs(system, queue, count, false, {
      reap: (job) => queue.recoverExpired(job),
      divert(job) {
        const isSpent = job.attempt - job.header.lostLeases >= (job.header.terms.attempts || attempts);
        if (isSpent) queue.bury(job, '', '');
        return isSpent;
      },
      leaseMs: () => lease,
      // The limit on the queue's concurrency counts only tracked jobs.
      prepare: (job) => (queue.settings.queueConcurrency > 0 ? withHeader(job, { isTracked: true }) : job),
    });
    if (leased.length === 0) return { kind: 'expiry', at: queue.nextDue, time };
    return { kind: 'jobs', jobs: leased.map((job) => toTakenJob(job, '')) };
  },
});

/**
 * Leases at most `count` due jobs to a worker whose options are `terms`. Lost leases are counted separately
 * from a job's failures. Jobs that keep losing leases are set aside as suspects (jobs that may be crashing
 * their workers), and in the end move to the dead-letter queue. If `suspect` is set and a suspect exists, the
 * worker gets that one job and nothing else. `decodeTakenJobs` reads the result.
 */
const takejobs = defineCommand({
  op: 'takejobs',
  number: 119,
  since: 4,
  touches: declareRight('work'),
  allowedInTransaction: false,
  shortens: true,
  reserve: () => 'draining',
  batches: false,
  fields: { name: text, terms: jobTerms, count: natural, suspect: boolean },
  events: null,
  run({ system }, { name, terms, count, suspect }) {
    const [jobs, expired, ...notes] = takeJobs(system, new StoredQueue(system, name), terms, count, suspect);
    return {
      kind: 'results',
      results: notes.length === 0 ? [jobs, expired] : [jobs, expired, NONE, ...notes],
    };
  },
});

/**
 * Completes many jobs as `settle` does, and then takes further jobs, as specified by `next`, as `takejobs`
 * does. The result is that of `takejobs`, with the ids of the jobs whose fencing token was no longer valid as
 * its third element. A member of a batch completes with the result `undefined`.
 */
const finishjobs = defineCommand({
  op: 'finishjobs',
  number: 226,
  since: 4,
  touches: declareRight('work'),
  priority: () => 'completion',
  allowedInTransaction: false,
  shortens: true,
  reserve: ({ next }) => (next === null ? null : 'draining'),
  batches: false,
  fields: {
    name: text,
    leases: list(tuple(text, atLeast(1, position))),
    next: optional(tuple(jobTerms, natural)),
  },
  events: null,
  lighter: (command) => ({ ...command, op: 'finishjobs', next: null }),
  run({ system }, { name, leases, next }) {
    if (leases.length > MAX_JOBS_PER_ENTRY) return TOO_MANY_IDS;
    const queue = new StoredQueue(system, name);
    const lost: string[] = [];
    queue.batch(() => {
      for (const [id, token] of leases) {
        const job = queue.findLeased(id, token);
        if (job === null) lost.push(id);
        else queue.complete(job, job.header.isMember ? '' : null);
      }
    });
    const [jobs, expired, ...notes] = next === null ? [NONE, NONE] : takeJobs(system, queue, ...next, false);
    return { kind: 'results', results: [jobs, expired, { kind: 'values', values: lost }, ...notes] };
  },
});

/**
 * Returns the leased jobs, the leases that were found expired, and the notes and the links of the leased
 * jobs, as far as any has them.
 */
function takeJobs(
  system: Database,
  queue: StoredQueue,
  terms: JobTerms,
  count: number,
  suspect: boolean,
): readonly [jobs: KvResult, expired: KvResult, ...notes: KvResult[]] {
  const expired: KvScored[] = [];
  const divert = (found: JobRecord): boolean => {
    const isExpired = found.token !== 0;
    if (isExpired && queue.endIfCancelled(found)) return true;
    const job = isExpired
      ? withHeader(found, {
          isTracked: true,
          lostLeases: found.header.lostLeases + /* mark: lost-lease-count */ 1,
        })
      : found;
    const applying = effectiveTerms(job.header.terms, terms);
    const reason = reasonToGiveUp(job, applying);
    if (isExpired) expired.push({ member: job.id, score: job.header.lostLeases, value: reason });
    if (reason !== null) {
      queue.bury(job, reason, '');
      return true;
    }
    if (isExpired) queue.recoverExpired(job);
    if (/* mark: job-is-trusted */ !isSuspect(job, applying)) return isExpired;
    queue.moveToSuspects({ ...job, token: 0 });
    return true;
  };
  const leased = leaseJobs(system, queue, count, suspect, {
    reap: divert,
    divert,
    leaseMs: (job) => effectiveTerms(job.header.terms, terms).leaseMs,
    prepare: (job) => (job.header.isTracked ? job : withHeader(job, { isTracked: true })),
  });
  const [notes, links] = [
    readJobTexts(leased, queue.part('notes')),
    readJobTexts(leased, queue.part('links')),
  ];
  return [
    {
      kind: 'jobs',
      jobs: leased.map((job) =>
        toTakenJob(job, encodeJobHeader(job.header.isMember ? withResultRequested(job.header) : job.header)),
      ),
    },
    { kind: 'scored', key: null, members: expired },
    ...(links !== NONE ? [notes, links] : notes !== NONE ? [notes] : []),
  ];
}

/** Returns what a collection holds for each job; `NONE` if it holds nothing for any. */
function readJobTexts(jobs: readonly JobRecord[], part: StoredPart): KvResult {
  const values = part.size === 0 ? [] : jobs.map(({ id }) => part.text(id) ?? null);
  return values.some((each) => each !== null) ? { kind: 'values', values } : NONE;
}

/**
 * A batch keeps the results of its members, but workers of every release send a result only for a job with
 * `keepResultMs`.
 */
function withResultRequested(header: JobHeader): JobHeader {
  return { ...header, extras: { ...header.extras, keepResultMs: header.extras.keepResultMs || 1 } };
}

function toTakenJob({ id, token, attempt, payload }: JobRecord, header: string): KvJob {
  return { id, token, attempt, value: header + payload };
}

/**
 * Returns the reason to move the job to the dead-letter queue, or null. The reasons are part of the
 * replicated state, so their wording must never change.
 */
function reasonToGiveUp({ attempt, header: { lostLeases } }: JobRecord, terms: JobTerms): string | null {
  if (lostLeases >= terms.maxLostLeases)
    return `lost leases: ${lostLeases}; the job may be crashing its worker, or blocking the event loop for longer than leaseMs`;
  const failures = attempt - lostLeases;
  return failures >= terms.attempts
    ? `failures: ${failures}; the worker's attempts option allows no more`
    : null;
}

/**
 * A job runs in isolation at least once before lost leases move it to the dead-letter queue, unless
 * `maxLostLeases` is 1.
 */
function isSuspect({ header: { lostLeases } }: JobRecord, { maxLostLeases }: JobTerms): boolean {
  return lostLeases > 0 && lostLeases >= Math.min(SUSPECT_LOST_LEASES, maxLostLeases - 1);
}

/**
 * Extends the lease of every running job by `ms`. Workers renew their leases through the log, so the log's
 * throughput bounds the number of leases.
 */
export function extendJobLeases(system: Database, ms: number): void {
  for (const key of keysWithPrefix(system, queueKey('running', ''))) {
    const queue = new StoredQueue(system, key.slice(1));
    const running = queue.part('running');
    for (const [id] of [...(running.content?.walk() ?? [])]) {
      const end = running.score(id) ?? 0;
      if (end > queue.time) queue.renew(queue.find(id) as JobRecord, end + ms);
    }
  }
}

/** Returns the group time at which the last job lease ends, or 0 if there is none. */
export function lastJobLeaseEnd(system: Database): number {
  let last = 0;
  for (const key of keysWithPrefix(system, queueKey('running', ''))) {
    const running = new StoredQueue(system, key.slice(1)).part('running');
    for (const [id] of running.content?.walk() ?? []) last = Math.max(last, running.score(id) ?? 0);
  }
  return last;
}

export const takeCommands = [take, takejobs, finishjobs] as const;
