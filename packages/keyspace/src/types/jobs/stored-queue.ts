import type { Database } from '../../operation/database.ts';
import type { KvScored } from '../../operation/result.ts';
import { coarseExpiry } from '../../operation/system/coarse-expiry.ts';
import { SINCE } from '../../operation/versions.ts';
import type { HeldJobEntry } from '../batches/batch-run.ts';
import { JobLinks } from '../batches/job-links.ts';
import { RunLog } from '../schedules/run-log.ts';
import { encodeScored } from '../sorted-sets/member.ts';
import { ALARM_STEP_MS, alarmOf, setAlarm } from './alarms.ts';
import { DeadLetters } from './dead-letters.ts';
import { DedupKeys } from './dedup-keys.ts';
import { JobDates } from './job-dates.ts';
import { JobDeadlines } from './job-deadlines.ts';
import { decodeJobNotes, encodeJobNotes, type JobNotes } from './job-notes.ts';
import { MoveBudget } from './job-options.ts';
import { createdAt, decodeJob, encodeJob, type JobHeader, type JobRecord } from './job-record.ts';
import { KeyRates } from './key-rates.ts';
import { KeySlots } from './key-slots.ts';
import { QueueHistory } from './queue-history.ts';
import type { QueuePart } from './queue-keys.ts';
import { type QueueSettings, readSettings, writeSettings } from './queue-settings.ts';
import { RateLog } from './rate-log.ts';
import { queuePart, type StoredPart } from './stored-part.ts';

/**
 * The score of a ready job is lower by this much for each level of priority. Group time stays below this
 * constant until the year 2109.
 */
export const PRIORITY_STEP = 2 ** 42;
/**
 * The score in `jobs` of a job that cannot be taken yet, because it is in `delayed` or waits for another job.
 */
export const BLOCKED_SCORE = Number.POSITIVE_INFINITY;

/** The collections that every state transition reads or changes. */
const COMMON_PARTS: readonly QueuePart[] = ['progress', 'cancelling', 'notes', 'slots', 'running', 'jobs'];

/**
 * The state transitions of a queue's jobs, which all operations use. An instance serves one operation. The
 * scores of `jobs` order the jobs for taking:
 *
 * - a plain job that is ready or delayed has its due time;
 * - a ready job with a priority has its ready time, minus a multiple of {@link PRIORITY_STEP};
 * - a running job has the end of its lease, and is in `running` too;
 * - a job that is in `delayed`, waits for a slot of its key, or waits for a started job with its
 *   deduplication key, is {@link BLOCKED_SCORE}.
 *
 * A job that gets a slot is ready from that moment, so the keys take turns and a saturated key is never
 * scanned.
 *
 * At each state machine version, operations must write exactly what that version's release wrote. So the
 * collections of version 4 are written only for a job with `isTracked` set, or because of queue settings,
 * which only operations of version 4 create. Likewise, only operations of version 5 create notes,
 * cancellations and the newer settings. Alarms, started jobs, `dueSince` and `dates` depend on the active
 * version.
 */
export class StoredQueue {
  readonly time: number;
  readonly name: string;
  readonly jobs: StoredPart;
  readonly #system: Database;
  readonly #parts: Partial<Record<QueuePart, StoredPart>> = {};
  #history: QueueHistory | undefined;
  #dates: JobDates | undefined;
  #settings: QueueSettings | undefined;
  #alarmAt: number | undefined;
  #admissionBudget: MoveBudget | undefined;

  /**
   * @param budget is given by an operation on many queues, so that one limit covers the jobs that get a slot
   * in any of them.
   */
  constructor(system: Database, name: string, budget?: MoveBudget) {
    this.#admissionBudget = budget;
    this.time = system.time;
    this.#system = system;
    this.name = name;
    this.jobs = this.part('jobs');
  }

  part(part: QueuePart): StoredPart {
    this.#parts[part] ??= queuePart(this.#system, part, this.name);
    return this.#parts[part];
  }

  /**
   * Runs the state transitions of many jobs. The collections that every transition changes are opened only
   * once for the whole batch.
   */
  batch(work: () => void): void {
    const within = (inner: () => void, part: QueuePart) => () => this.part(part).change(inner);
    this.history.batchCounts(COMMON_PARTS.reduce(within, work));
  }

  get history(): QueueHistory {
    this.#history ??= new QueueHistory(this.#system, this.name);
    return this.#history;
  }

  get rate(): RateLog {
    return new RateLog(this.part('rate'), this.time, this.settings);
  }

  get runs(): RunLog {
    return new RunLog((part) => this.part(part), this.time);
  }

  get dedup(): DedupKeys {
    return new DedupKeys(this.part('dedup'), this.part('started'));
  }

  get dates(): JobDates {
    this.#dates ??= new JobDates(this.#system, this);
    return this.#dates;
  }

  get deadlines(): JobDeadlines {
    return new JobDeadlines(this.#system, this);
  }

  get links(): JobLinks {
    return new JobLinks(this.#system, this.part('links'));
  }

  get deadLetters(): DeadLetters {
    return new DeadLetters(this);
  }

  get settings(): QueueSettings {
    this.#settings ??= readSettings(this.part('settings'));
    return this.#settings;
  }

  /** Stores the settings. Returns false if they are unchanged. */
  configure(settings: QueueSettings): boolean {
    const before = this.settings;
    if (settings.recordsEvents && this.#system.version >= SINCE.eventsStart) this.history.beginEvents();
    if (!writeSettings(this.part('settings'), before, settings)) return false;
    if (before.recordsEvents && !settings.recordsEvents) this.history.trimEvents();
    if (settings.rateLimit === 0) this.part('rate').clear();
    this.#settings = settings;
    this.wakeAt(this.deadLetters.nextTrim);
    return true;
  }

  /** The number of jobs that the limit on the whole queue's concurrency allows to start. */
  get freeSlots(): number {
    const { queueConcurrency } = this.settings;
    return queueConcurrency === 0 ? BLOCKED_SCORE : Math.max(0, queueConcurrency - this.part('running').size);
  }

  /**
   * The earliest time at which the settings allow a job to start. It may be 0. Infinity if only a write can
   * allow it.
   */
  get nextStart(): number {
    const { isPaused, pausedUntil } = this.settings;
    return isPaused || this.freeSlots === 0
      ? BLOCKED_SCORE
      : Math.max(pausedUntil, this.rate.blockedUntil ?? 0);
  }

  /**
   * The earliest time at which a worker should ask for a job in `suspects`; null if there is none, or if only
   * a write can allow it. While the queue's concurrency is used up, that is the end of the first lease, so
   * that workers still see that a suspect waits for a slot.
   */
  get suspectDue(): number | null {
    if (this.settings.isPaused || this.part('suspects').size === 0) return null;
    if (this.freeSlots > 0) return /* mark: suspect-due */ this.nextStart;
    return Math.max(this.settings.pausedUntil, this.part('running').scoredAt(0)?.score ?? 0);
  }

  /**
   * The earliest time at which a take operation has something to do, not counting jobs in `suspects`. Null if
   * only a write can create work. Workers sleep until this time, so it must agree with the take operations:
   * if it is too early workers poll, and if it is too late they miss jobs.
   */
  get nextDue(): number | null {
    if (this.settings.isPaused) return null;
    const firstOf = (part: StoredPart): number => part.scoredAt(0)?.score ?? BLOCKED_SCORE;
    const head = Math.min(firstOf(this.jobs), this.dates.nextDue);
    const ready = Math.max(head < 0 ? this.time : head, this.nextStart);
    const due = Math.min(ready, firstOf(this.part('delayed')), firstOf(this.part('running')));
    return due === BLOCKED_SCORE ? null : Math.max(due, this.settings.pausedUntil);
  }

  /**
   * The next time at which a delay or a lease ends, a deadline passes, or at which a dead job must be
   * removed. Infinity if there is none.
   */
  get nextChange(): number {
    const nextIn = (part: StoredPart): number =>
      part.scoredAt(part.countBelow(this.time + 1))?.score ?? BLOCKED_SCORE;
    return Math.min(
      nextIn(this.jobs),
      nextIn(this.part('delayed')),
      this.deadLetters.nextTrim,
      this.deadlines.next,
    );
  }

  /** Makes sure that the group logs a tick at or soon after the group time `at`. */
  wakeAt(at: number): void {
    if (/* mark: sets-no-alarm */ this.#system.version < SINCE.alarms || at === BLOCKED_SCORE) return;
    const alarm = at > this.time ? coarseExpiry(at, ALARM_STEP_MS) : this.time;
    this.#alarmAt ??= alarmOf(this.#system, this.name);
    if (alarm >= this.#alarmAt) return;
    this.#alarmAt = alarm;
    setAlarm(this.#system, this.name, alarm);
  }

  notesOf(id: string): JobNotes {
    return decodeJobNotes(this.part('notes').text(id));
  }

  setNotes(id: string, notes: JobNotes): void {
    const text = encodeJobNotes(notes);
    if (text === '') this.part('notes').delete(id);
    else this.part('notes').set(id, text);
  }

  /** Looks up a job in the `jobs` collection. */
  find(id: string): JobRecord | null {
    return decodeRecord(this.jobs.scored(id));
  }

  /** Returns true for a live or a dead job. */
  has(id: string): boolean {
    return (['jobs', 'suspects', 'dead'] as const).some((part) => this.part(part).text(id) !== undefined);
  }

  waitsForBatch(id: string): boolean {
    return this.part('delayed').score(id) === BLOCKED_SCORE;
  }

  /** Returns the job if `token` is the fencing token of its lease. */
  findLeased(id: string, token: number): JobRecord | null {
    const job = this.find(id);
    return job?.token === token ? job : null;
  }

  /** Returns the first job of `jobs` if it is due. It is ready, or its lease has expired. */
  firstDue(): JobRecord | null {
    const first = this.jobs.scoredAt(0);
    return first !== undefined && first.score <= this.time ? decodeRecord(first) : null;
  }

  /**
   * Returns the first job of `running` if its lease has expired, or the first job of `delayed` if it is due.
   */
  firstDueIn(index: 'running' | 'delayed'): JobRecord | null {
    const first = this.part(index).scoredAt(0);
    return first !== undefined && first.score <= this.time ? this.find(first.member) : null;
  }

  firstSuspect(): JobRecord | null {
    return decodeRecord(this.part('suspects').scoredAt(0));
  }

  /** Stores a job that is not leased. It can be taken from the time `due` on. */
  enqueue(job: JobRecord, due: number): void {
    const { key, hasSlot, extras } = job.header;
    const needsSlot = key !== '' && !hasSlot;
    const isBehind = job.header.dedupKey !== '' && /* mark: waits-for-started */ this.dedup.isBehind(job);
    this.dates.remove(job.id);
    if (due > this.time) {
      this.wakeAt(due);
      this.#endWait(job);
    }
    if (due > this.time && (needsSlot || isBehind || extras.priority > 0)) {
      this.#store(job, BLOCKED_SCORE);
      this.part('delayed').set(job.id, encodeScored(due, null));
    } else if (isBehind) {
      // The job must not hold a slot meanwhile, because the started job may need that slot for a retry.
      this.#block(job, due);
      this.dedup.setDue(job, true);
    } else if (!needsSlot) {
      this.#store(job, due - /* mark: job-priority */ extras.priority * PRIORITY_STEP);
    } else if (this.#keySlots.acquireOrWait(key, job.id, this.#maxSlots(key))) {
      this.enqueue(withHeader(job, { hasSlot: true }), due);
    } else {
      this.#block(job, due);
      this.#admitWaiting(key, 0);
    }
  }

  /**
   * Stores a job that waits for the batch in its links. It is delayed without an end, and has no place among
   * the jobs of its key.
   */
  holdForBatch(job: JobRecord, due: number, date: number): void {
    this.#store(job, BLOCKED_SCORE);
    this.part('delayed').set(job.id, encodeScored(BLOCKED_SCORE, null));
    this.links.hold({ id: job.id, queue: this.name, due, date });
  }

  /** Ends a job's wait for a batch. The rest of its own delay still applies. */
  releaseHold(job: JobRecord, { due, date }: HeldJobEntry): void {
    this.part('delayed').delete(job.id);
    this.enqueue(job, Math.max(this.time, this.dates.correctedDue(due, date)));
    this.dates.add(job.id, date);
  }

  /** Ends the delay of a job. */
  promote(job: JobRecord): void {
    const delayed = this.part('delayed');
    const due = Math.min(delayed.score(job.id) ?? this.time, this.time);
    delayed.delete(job.id);
    this.enqueue(job, due);
  }

  /** Starts an attempt. The job may come from `jobs` or from `suspects`. */
  lease(job: JobRecord, token: number, leaseMs: number): JobRecord {
    const started = job.header.hasDeadline ? this.deadlines.clear(job) : job;
    const leased = { ...started, token, attempt: job.attempt + 1 };
    const { key, hasSlot, dedupKey, dedupEndsAtStart } = job.header;
    if (dedupEndsAtStart && dedupKey !== '') this.dedup.start(job, this.#system.version);
    /* mark: start-ends-wait */ this.#endWait(job);
    this.dates.remove(job.id);
    this.renew(leased, this.time + leaseMs);
    if (!hasSlot) return leased;
    this.#keyRates.leaveFront(key, job.id);
    if (this.settings.keyRateLimit > 0) /* mark: charges-key */ this.#keyRates.charge(key);
    // The per-key concurrency limit may have been raised since the key's jobs were put.
    if (this.settings.keyConcurrency > 1) this.#admitWaiting(key, 0);
    return leased;
  }

  /**
   * Returns the time until which the rate of its key holds back a job that has a slot; null if it does not.
   */
  throttledUntil({ header: { key, hasSlot } }: JobRecord): number | null {
    return hasSlot && this.settings.keyRateLimit > 0 ? this.#keyRates.blockedUntil(key) : null;
  }

  /**
   * If the rate of a ready job's key is used up, delays the job or returns it to the key's wait queue, and
   * returns true.
   */
  throttle(job: JobRecord): boolean {
    const [{ key }, until] = [job.header, this.throttledUntil(job)];
    if (until === null) return false;
    if ((this.#keyRates.frontOf(key) ?? job.id) === job.id) {
      this.#keyRates.setFront(key, job.id);
      this.enqueue(job, until);
    } else {
      this.#returnToWaitQueue(job);
    }
    return true;
  }

  /**
   * Handles a concurrency limit that was lowered. If the job's key holds more slots than the limit allows,
   * returns the ready job to the key's wait queue and returns true.
   */
  revokeExcessSlot(job: JobRecord): boolean {
    if (job.token !== 0 || !job.header.hasSlot) return false;
    const isExcess = this.#keySlots.used(job.header.key) > this.settings.keyConcurrency;
    if (isExcess) this.#returnToWaitQueue(job);
    return isExcess;
  }

  renew(job: JobRecord, leaseEnd: number): void {
    this.#store(job, leaseEnd);
    this.wakeAt(Math.max(leaseEnd, this.time + 1));
    if (/* mark: indexes-lease */ job.header.isTracked)
      this.part('running').set(job.id, encodeScored(leaseEnd, null));
  }

  /**
   * Ends a lease without counting its attempt. The handler may still be running, so the job keeps its
   * concurrency slot.
   */
  giveBack(job: JobRecord, delayMs: number): void {
    if (this.endIfCancelled(job)) return;
    this.enqueue(
      { ...this.#endLease(job), attempt: job.attempt - 1 },
      this.time + /* mark: postponement */ delayMs,
    );
  }

  /**
   * Ends a failed attempt. If a key's jobs run one at a time, the job keeps its concurrency slot during the
   * backoff, so that no later job overtakes it.
   */
  retry(job: JobRecord, delayMs: number, reason: string): void {
    if (this.endIfCancelled(job)) return;
    this.#recordEvent('failed', job, reason);
    const waiting = this.#endLease(job);
    const keepsSlot = delayMs === 0 || this.settings.keyConcurrency === /* mark: ordered-concurrency */ 1;
    /* mark: retried-job */ this.enqueue(
      keepsSlot ? waiting : this.#releaseSlot(waiting),
      this.time + delayMs,
    );
  }

  /**
   * Ends an expired lease. The job returns to the place that it had when it was put, ahead of any backlog,
   * because it may be blocking other jobs with the same concurrency key. The place is exact only to the time
   * in the id: random ids use one microsecond each, so a job of a large batch can return behind the rest of
   * that batch. It keeps its concurrency slot, and with it its turn within its key.
   */
  recoverExpired(job: JobRecord): void {
    if (this.endIfCancelled(job)) return;
    this.#recordEvent('failed', job, 'the lease expired');
    /* mark: recovered-job-waits */ this.#saveWaitStart(job);
    this.enqueue(this.#endLease(job), Math.min(createdAt(job.id), this.time));
  }

  /** Moves a job to `suspects`, where it waits to be run in isolation. The job keeps its concurrency slot. */
  moveToSuspects(job: JobRecord): void {
    this.#saveWaitStart(job);
    this.jobs.delete(job.id);
    this.part('suspects').set(job.id, encodeScored(this.time, encodeJob(job)));
  }

  /** @param result the job's result, or null if the worker has not sent a result. */
  complete(job: JobRecord, result: string | null): void {
    this.#remove(job);
    this.#recordEvent('completed', job, '');
    this.history.keepOutcome(job, 'completed', result);
    if (job.header.isMember || job.header.hasAfter) this.links.completed(job.id, result);
    this.part('notes').delete(job.id);
  }

  /** Removes a live job. */
  cancel(job: JobRecord): void {
    this.#leaveWaitQueues(job);
    this.#remove(job);
    this.#recordEvent('cancelled', job, '');
    this.history.keepOutcome(job, 'cancelled', null);
    if (job.header.isMember || job.header.hasAfter) /* mark: removed-job-links */ this.links.removed(job.id);
    this.part('notes').delete(job.id);
  }

  /**
   * Cancels a running job. It keeps its lease and its slot while the handler runs, and is not run again. From
   * state machine version 6 it releases its deduplication key as a started job does, so the key's next job
   * can be put, and waits for the handler. Returns false if the job was already cancelled.
   */
  cancelRunning(job: JobRecord): boolean {
    const { version } = this.#system;
    if (/* mark: cancel-frees-key */ version >= SINCE.cancelFreesKey && job.header.dedupKey !== '')
      this.dedup.start(job, version);
    if (this.isCancelling(job.id)) return false;
    this.part('cancelling').set(job.id, '');
    // Every take operation ends the expired lease of a tracked job before it could lease that job again.
    if (!job.header.isTracked) this.renew(withHeader(job, { isTracked: true }), this.jobs.score(job.id) ?? 0);
    return true;
  }

  isCancelling(id: string): boolean {
    return this.part('cancelling').text(id) !== undefined;
  }

  /**
   * Ends an attempt that has not completed, if its job was cancelled meanwhile. Returns true in that case.
   */
  endIfCancelled(job: JobRecord): boolean {
    const isCancelled = /* mark: stays-cancelled */ this.isCancelling(job.id);
    if (isCancelled) this.cancel(job);
    return isCancelled;
  }

  /**
   * Takes a job that has not started out of all indexes. The caller then stores `next`, which has the same id
   * and deduplication key.
   */
  withdraw(job: JobRecord, next: JobRecord): void {
    if (job.header.hasDeadline) this.deadlines.clear(job);
    this.#leaveWaitQueues(job);
    /* mark: replaced-job-frees-slot */ this.#releaseSlot(job);
    this.#endWait(job);
    const dropsResult = job.header.extras.keepResultMs > 0 && next.header.extras.keepResultMs === 0;
    if (!dropsResult || this.#system.version < SINCE.droppedResultWakes) return;
    // No outcome will wake the callers that await the result. They also observe this collection.
    this.part('progress').set(job.id, '');
    this.part('progress').delete(job.id);
  }

  /** Moves a job to the dead-letter queue. */
  bury(job: JobRecord, reason: string, error: string): void {
    if (this.endIfCancelled(job)) return;
    const dead = { ...this.#remove(job), reason, error };
    this.#recordEvent('dead', job, reason);
    if (job.header.isMember || job.header.hasAfter) /* mark: dead-job-links */ this.links.died(job.id);
    this.deadLetters.add(job.id, dead);
  }

  /** Like {@link bury}, for a job that may be delayed, or wait for a batch or for another job. */
  buryUnstarted(job: JobRecord, reason: string): void {
    this.#leaveWaitQueues(job);
    this.bury(job, reason, '');
  }

  get #keyRates(): KeyRates {
    return new KeyRates(this.part('keyRates'), this.time, this.settings);
  }

  /**
   * Returns the number of slots that the key's jobs may hold now. No job gets a slot while another waits for
   * the key's rate.
   */
  #maxSlots(key: string): number {
    const { keyRateLimit, keyConcurrency } = this.settings;
    return keyRateLimit > 0 && this.#keyRates.frontOf(key) !== undefined ? 0 : keyConcurrency;
  }

  #leaveWaitQueues(job: JobRecord): void {
    this.part('suspects').delete(job.id);
    this.part('delayed').delete(job.id);
    this.#keySlots.leaveWaitQueue(job.header.key, job.id);
    if (this.dedup.isBehind(job)) this.dedup.setDue(job, false);
  }

  get #keySlots(): KeySlots {
    return new KeySlots(this.part('slots'));
  }

  #store(job: JobRecord, score: number): void {
    this.jobs.set(job.id, encodeScored(score, encodeJob(job)));
  }

  /** Stores a job that has been due since `due`, but must wait for another job. */
  #block(job: JobRecord, due: number): void {
    this.#store(job, BLOCKED_SCORE);
    this.#beginWait(job, /* mark: blocked-job-waits */ due);
  }

  #returnToWaitQueue(job: JobRecord): void {
    this.#saveWaitStart(job);
    this.enqueue(this.#releaseSlot(job), this.time);
  }

  /** Records since when a job is due, unless that is already recorded. */
  #beginWait({ id }: JobRecord, since: number): void {
    const dueSince = this.part('dueSince');
    if (this.#system.version >= SINCE.dueSince && dueSince.text(id) === undefined)
      dueSince.set(id, encodeScored(since, null));
  }

  /** Must be called before a job that is ready, or whose lease has expired, loses its score in `jobs`. */
  #saveWaitStart(job: JobRecord): void {
    const score = this.jobs.score(job.id) ?? this.time;
    this.#beginWait(job, score - priorityBandOf(score));
  }

  #endWait({ id }: JobRecord): void {
    this.part('dueSince').delete(id);
  }

  #endLease(job: JobRecord): JobRecord {
    if (job.header.isTracked) this.part('running').delete(job.id);
    return { ...job, token: 0 };
  }

  /** Removes a live job and releases its resources, such as its concurrency slot. */
  #remove(job: JobRecord): JobRecord {
    this.jobs.delete(job.id);
    this.dates.remove(job.id);
    this.part('progress').delete(job.id);
    this.part('cancelling').delete(job.id);
    this.#endWait(job);
    // The next job enters its key's wait queue before the slot is released, so that no later job overtakes
    // it.
    const next = job.header.dedupKey === '' ? null : this.dedup.end(job);
    if (next !== null) this.enqueue(this.find(next) as JobRecord, this.time);
    return this.#releaseSlot(this.#endLease(job.header.hasDeadline ? this.deadlines.clear(job) : job));
  }

  #releaseSlot(job: JobRecord): JobRecord {
    if (!job.header.hasSlot) return job;
    /* mark: front-leaves */ this.#keyRates.leaveFront(job.header.key, job.id);
    this.#admitWaiting(job.header.key, 1);
    return withHeader(job, { hasSlot: false });
  }

  /**
   * Gives the key's free concurrency slots to waiting jobs. Many slots may be free after the limit was
   * raised, so each admission after the first counts against a limit for the whole operation. With a rate for
   * each key, one job is admitted, and its start admits the next. Otherwise every window would move the key's
   * whole backlog out of the wait queue and back.
   */
  #admitWaiting(key: string, freed: 0 | 1): void {
    this.#admissionBudget ??= new MoveBudget();
    let toFree = freed;
    do {
      const id = this.#keySlots.admitNext(key, this.#maxSlots(key), toFree);
      toFree = 0;
      if (id === null) return;
      this.enqueue(withHeader(this.find(id) as JobRecord, { hasSlot: true }), this.time);
    } while (this.settings.keyRateLimit === 0 && this.#admissionBudget.charge());
  }

  #recordEvent(type: 'completed' | 'failed' | 'dead' | 'cancelled', job: JobRecord, reason: string): void {
    const { history } = this;
    // Every job of a schedule has a key.
    const run = job.header.key === '' ? '' : this.notesOf(job.id).run;
    if (type !== 'failed' && run !== '') this.runs.ended(run, job.id, type, reason);
    if (this.settings.recordsEvents) history.addEvent(type, job, reason);
    if (/* mark: skips-counters */ !job.header.isTracked || type === 'cancelled') return;
    // If a job moves to the dead-letter queue while it is not leased, its last failure has already been
    // counted.
    history.count(
      Number(type === 'completed'),
      Number(type !== 'completed' && job.token !== 0),
      Number(type === 'dead'),
    );
  }
}

/** Returns the part of a ready job's score that stands for its priority. */
export function priorityBandOf(score: number): number {
  return Math.floor(score / PRIORITY_STEP) * PRIORITY_STEP;
}

export function withHeader(job: JobRecord, changes: Partial<JobHeader>): JobRecord {
  return { ...job, header: { ...job.header, ...changes } };
}

export function decodeRecord(found: KvScored | undefined): JobRecord | null {
  return found === undefined ? null : decodeJob(found.member, found.value ?? '');
}
