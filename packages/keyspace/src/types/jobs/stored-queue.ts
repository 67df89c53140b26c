import type { Database } from '../../operation/database.ts';
import type { KvScored } from '../../operation/result.ts';
import { coarseExpiry } from '../../operation/system/coarse-expiry.ts';
import { kept } from '../sorted-sets/member.ts';
import { MAX_JOBS_PER_ENTRY } from './job-options.ts';
import { createdAt, deadIn, deadText, type JobHeader, type JobRecord, jobIn, jobText } from './job-record.ts';
import { KeySlots } from './key-slots.ts';
import { PackedReader, packedText } from './packed-text.ts';
import { QueueHistory } from './queue-history.ts';
import type { QueuePart } from './queue-keys.ts';
import { RateLog } from './rate-log.ts';
import { StoredPart } from './stored-part.ts';
import type { QueueSettings } from './views.ts';

/** The score of a ready job is lower by this much for each level of priority. Group time stays below this constant until the year 2109. */
export const PRIORITY_STEP = 2 ** 42;
/** The score in `jobs` of a job that cannot be taken yet, because it is in `delayed` or waits for a concurrency slot. */
export const PARKED = Number.POSITIVE_INFINITY;

/**
 * The state transitions of a queue's jobs, which all operations use. An instance serves one operation. The scores of `jobs` order the jobs
 * for taking:
 *
 * - a plain job that is ready or delayed has its due time;
 * - a ready job with a priority has its ready time, minus a multiple of {@link PRIORITY_STEP};
 * - a running job has the end of its lease, and is in `running` too;
 * - a job that is in `delayed`, or waits for a slot of its key, is {@link PARKED}.
 *
 * A job that gets a slot is ready from that moment, so the keys take turns and a saturated key is never scanned.
 *
 * Operations do not know the active state machine version, and at version 3 they must write exactly what that version wrote. So the newer
 * collections are written only for a job with `isTracked` set, or because of queue settings. Only operations of version 4 create such jobs
 * and settings.
 */
export class StoredQueue {
  readonly time: number;
  readonly jobs: StoredPart;
  readonly #system: Database;
  readonly #name: string;
  readonly #parts: Partial<Record<QueuePart, StoredPart>> = {};
  #history: QueueHistory | undefined;
  #settings: QueueSettings | undefined;
  #admissionsLeft = MAX_JOBS_PER_ENTRY;

  constructor(system: Database, name: string) {
    this.time = system.time;
    this.#system = system;
    this.#name = name;
    this.jobs = this.part('jobs');
  }

  part(part: QueuePart): StoredPart {
    this.#parts[part] ??= new StoredPart(this.#system, part, this.#name);
    return this.#parts[part];
  }

  /** Runs the state transitions of many jobs. The collections that every transition changes are opened only once for the whole batch. */
  batch(work: () => void): void {
    this.history.countingOnce(() =>
      this.jobs.change(() => this.part('running').change(() => this.part('slots').change(work))),
    );
  }

  get history(): QueueHistory {
    this.#history ??= new QueueHistory(this.#system, this.#name);
    return this.#history;
  }

  get rate(): RateLog {
    return new RateLog(this.part('rate'), this.time, this.settings);
  }

  get settings(): QueueSettings {
    if (this.#settings !== undefined) return this.#settings;
    const reader = new PackedReader(this.part('settings').text('') ?? '');
    this.#settings = {
      isPaused: reader.number() === 1,
      recordsEvents: reader.number() === 1,
      keyConcurrency: reader.number() + 1,
      rateLimit: reader.number(),
      rateWindowMs: reader.number(),
    };
    return this.#settings;
  }

  /** Stores the settings. Returns false if they are unchanged. */
  configure(settings: QueueSettings): boolean {
    const { isPaused, recordsEvents, keyConcurrency, rateLimit, rateWindowMs } = settings;
    const numbers = [Number(isPaused), Number(recordsEvents), keyConcurrency - 1, rateLimit, rateWindowMs];
    const text = numbers.some((each) => each > 0) ? packedText(...numbers) : undefined;
    const part = this.part('settings');
    if (text === part.text('')) return false;
    if (this.settings.recordsEvents && !recordsEvents) this.history.trimEvents();
    if (rateLimit === 0) this.part('rate').clear();
    if (text === undefined) part.clear();
    else part.set('', text);
    this.#settings = settings;
    return true;
  }

  /**
   * The earliest time at which a take operation has something to do, not counting jobs in `suspects`. Null if only a write can create
   * work. Workers sleep until this time, so it must agree with the take operations: if it is too early workers poll, and if it is too
   * late they miss jobs.
   */
  get nextDue(): number | null {
    if (this.settings.isPaused) return null;
    const firstOf = (part: StoredPart): number => part.scoredAt(0)?.score ?? PARKED;
    const head = firstOf(this.jobs);
    const ready = Math.max(head < 0 ? this.time : head, this.rate.blockedUntil ?? 0);
    const due = Math.min(ready, firstOf(this.part('delayed')), firstOf(this.part('running')));
    return due === PARKED ? null : due;
  }

  /** Looks up a job in the `jobs` collection. */
  find(id: string): JobRecord | null {
    return recordOf(this.jobs.scored(id));
  }

  /** Returns the job if `token` is the fencing token of its lease. */
  held(id: string, token: number): JobRecord | null {
    const job = this.find(id);
    return job?.token === token ? job : null;
  }

  /** Returns the first job of `jobs` if it is due. It is ready, or its lease has expired. */
  firstDue(): JobRecord | null {
    const first = this.jobs.scoredAt(0);
    return first !== undefined && first.score <= this.time ? recordOf(first) : null;
  }

  /** Returns the first job of `running` if its lease has expired, or the first job of `delayed` if it is due. */
  firstDueIn(index: 'running' | 'delayed'): JobRecord | null {
    const first = this.part(index).scoredAt(0);
    return first !== undefined && first.score <= this.time ? this.find(first.member) : null;
  }

  firstSuspect(): JobRecord | null {
    return recordOf(this.part('suspects').scoredAt(0));
  }

  /** Takes a deduplication key for the job. Returns the id of the job that holds the key afterwards. */
  claim(dedupKey: string, id: string, forMs: number | null): string {
    const dedup = this.part('dedup');
    const holder = dedup.text(dedupKey);
    if (holder !== undefined) return holder;
    dedup.set(dedupKey, forMs === null ? id : { value: id, at: coarseExpiry(this.time + forMs) });
    return id;
  }

  /** Stores a job that is not leased. It can be taken from the time `due` on. */
  enqueue(job: JobRecord, due: number): void {
    const { key, hasSlot, extras } = job.header;
    const needsSlot = key !== '' && !hasSlot;
    if (due > this.time && (needsSlot || extras.priority > 0)) {
      this.#store(job, PARKED);
      this.part('delayed').set(job.id, kept(due, null));
    } else if (!needsSlot) {
      this.#store(job, due - /* mark: job-priority */ extras.priority * PRIORITY_STEP);
    } else if (this.#slots.enter(key, job.id, this.settings.keyConcurrency)) {
      this.enqueue(withHeader(job, { hasSlot: true }), due);
    } else {
      this.#store(job, PARKED);
      this.#admitWaiting(key, 0);
    }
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
    const leased = { ...job, token, attempt: job.attempt + 1 };
    if (job.header.dedupEndsAtStart) this.#releaseDedupKey(job);
    this.renew(leased, this.time + leaseMs);
    // The per-key concurrency limit may have been raised since the key's jobs were put.
    if (job.header.hasSlot && this.settings.keyConcurrency > 1) this.#admitWaiting(job.header.key, 0);
    return leased;
  }

  /**
   * Handles a concurrency limit that was lowered. If the job's key holds more slots than the limit allows, returns the ready job to the
   * key's wait queue and returns true.
   */
  revokeExcessSlot(job: JobRecord): boolean {
    if (job.token !== 0 || !job.header.hasSlot) return false;
    const isExcess = this.#slots.used(job.header.key) > this.settings.keyConcurrency;
    if (isExcess) this.enqueue(this.#releaseSlot(job), this.time);
    return isExcess;
  }

  renew(job: JobRecord, leaseEnd: number): void {
    this.#store(job, leaseEnd);
    if (/* mark: indexes-lease */ job.header.isTracked)
      this.part('running').set(job.id, kept(leaseEnd, null));
  }

  /** Ends a lease without counting its attempt. The handler may still be running, so the job keeps its concurrency slot. */
  giveBack(job: JobRecord, delayMs: number): void {
    this.enqueue({ ...this.#endLease(job), attempt: job.attempt - 1 }, this.time + delayMs);
  }

  /**
   * Ends a failed attempt. If a key's jobs run one at a time, the job keeps its concurrency slot during the backoff, so that no later
   * job overtakes it.
   */
  retry(job: JobRecord, delayMs: number, reason: string): void {
    this.#record('failed', job, reason);
    const waiting = this.#endLease(job);
    const keepsSlot = delayMs === 0 || this.settings.keyConcurrency === /* mark: ordered-concurrency */ 1;
    this.enqueue(keepsSlot ? waiting : this.#releaseSlot(waiting), this.time + delayMs);
  }

  /**
   * Ends an expired lease. The job returns to the place that it had when it was put, ahead of any backlog, because it may be blocking
   * other jobs with the same concurrency key. The place is exact only to the time in the id: random ids use one microsecond each, so a
   * job of a large batch can return behind the rest of that batch. It keeps its concurrency slot, and with it its turn within its key.
   */
  recover(job: JobRecord): void {
    this.#record('failed', job, 'the lease expired');
    this.enqueue(this.#endLease(job), Math.min(createdAt(job.id), this.time));
  }

  /** Moves a job to `suspects`, where it waits to be run in isolation. The job keeps its concurrency slot. */
  setAside(job: JobRecord): void {
    this.jobs.delete(job.id);
    this.part('suspects').set(job.id, kept(this.time, jobText(job)));
  }

  /** @param result the job's result, or null if the worker has not sent a result. */
  complete(job: JobRecord, result: string | null): void {
    this.#remove(job);
    this.#record('completed', job, '');
    this.history.keepOutcome(job, 'completed', result);
  }

  /** Removes a job that is not running. */
  cancel(job: JobRecord): void {
    this.part('suspects').delete(job.id);
    this.part('delayed').delete(job.id);
    this.#slots.leaveLine(job.header.key, job.id);
    this.#remove(job);
    this.#record('cancelled', job, '');
    this.history.keepOutcome(job, 'cancelled', null);
  }

  /** Moves a job to the dead-letter queue. */
  bury(job: JobRecord, reason: string, error: string): void {
    const dead = deadText({ ...this.#remove(job), reason, error });
    this.part('dead').set(job.id, kept(this.time, dead));
    this.#record('dead', job, reason);
  }

  /** Removes a dead job, or requeues it with its counts reset. Returns false if there is none, or if another job has its deduplication key. */
  removeDead(id: string, revives: boolean): boolean {
    const dead = this.part('dead');
    const found = dead.scored(id);
    if (found === undefined) return false;
    if (revives) {
      const { header, payload } = deadIn(found.value ?? '');
      if (header.dedupKey !== '' && this.claim(header.dedupKey, id, null) !== id) return false;
      this.enqueue({ id, token: 0, attempt: 0, header: { ...header, lostLeases: 0 }, payload }, this.time);
    }
    dead.delete(id);
    return true;
  }

  get #slots(): KeySlots {
    return new KeySlots(this.part('slots'));
  }

  #store(job: JobRecord, score: number): void {
    this.jobs.set(job.id, kept(score, jobText(job)));
  }

  #endLease(job: JobRecord): JobRecord {
    if (job.header.isTracked) this.part('running').delete(job.id);
    return { ...job, token: 0 };
  }

  /** Removes a live job and releases its resources, such as its concurrency slot. */
  #remove(job: JobRecord): JobRecord {
    this.jobs.delete(job.id);
    this.part('progress').delete(job.id);
    this.#releaseDedupKey(job);
    return this.#releaseSlot(this.#endLease(job));
  }

  /** A job that has released its key at its start may find that another job has taken it. */
  #releaseDedupKey({ id, header: { dedupKey } }: JobRecord): void {
    if (dedupKey !== '' && /* mark: dedup-holder */ this.part('dedup').text(dedupKey) === id)
      /* mark: frees-dedup-key */ this.part('dedup').delete(dedupKey);
  }

  #releaseSlot(job: JobRecord): JobRecord {
    if (!job.header.hasSlot) return job;
    this.#admitWaiting(job.header.key, 1);
    return withHeader(job, { hasSlot: false });
  }

  /**
   * Gives the key's free concurrency slots to waiting jobs. Many slots may be free after the limit was raised, so each admission after
   * the first counts against a limit for the whole operation.
   */
  #admitWaiting(key: string, freed: 0 | 1): void {
    let toFree = freed;
    do {
      const id = this.#slots.admitNext(key, this.settings.keyConcurrency, toFree);
      toFree = 0;
      if (id === null) return;
      this.enqueue(withHeader(this.find(id) as JobRecord, { hasSlot: true }), this.time);
    } while (this.#admissionsLeft-- > 0);
  }

  #record(type: 'completed' | 'failed' | 'dead' | 'cancelled', job: JobRecord, reason: string): void {
    const { history } = this;
    if (this.settings.recordsEvents) history.addEvent(type, job, reason);
    if (/* mark: skips-counters */ !job.header.isTracked || type === 'cancelled') return;
    // If a job moves to the dead-letter queue while it is not leased, its last failure has already been counted.
    history.count(
      Number(type === 'completed'),
      Number(type !== 'completed' && job.token !== 0),
      Number(type === 'dead'),
    );
  }
}

export function withHeader(job: JobRecord, changes: Partial<JobHeader>): JobRecord {
  return { ...job, header: { ...job.header, ...changes } };
}

export function recordOf(found: KvScored | undefined): JobRecord | null {
  return found === undefined ? null : jobIn(found.member, found.value ?? '');
}
