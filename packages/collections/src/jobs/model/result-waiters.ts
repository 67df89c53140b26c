import { SmaltiError } from '@smalti/core';
import { formatJobId, type JobView } from '@smalti/keyspace/internal/wire';
import { viewOf } from '../../backend/local-view.ts';
import type { Observation } from '../../backend/state-view.ts';
import type { CallOptions } from '../../calls/call-options.ts';
import type { Checked } from '../../calls/option-checks.ts';
import { isFinalError } from '../../calls/results.ts';
import { toText } from '../../calls/stored-text.ts';
import type { StoredKey } from '../../keys/stored-key.ts';
import { abortEvent, Deadline, Notifier, waitForAny } from '../../waiting/deadline.ts';
import { parseJobPage, parseStoredJson } from './job-info.ts';
import { RESEND_DELAY_MS } from './job-options.ts';

/** The options of `result`. Without `timeoutMs` it waits for as long as the job takes. */
export interface ResultOptions extends CallOptions {
  /** Called when the job's progress has changed. Values that are quickly replaced may be skipped. */
  readonly onProgress?: (progress: unknown) => void;
}

/** With the longest name of a queue, this many ids also fit into a subscription. */
const IDS_PER_QUERY = 1_000;

/** The fields of a job whose changes concern its waiters. A debounced put can change `keepsResult`. */
const WATCHED_FIELDS = ['state', 'progress', 'keepsResult'] as const;

interface Waiter {
  readonly id: string;
  readonly changed: Notifier;
  /** Null if the job was not found, and undefined before the first lookup. */
  view?: JobView | null;
  failure?: unknown;
  observed?: ObservedJobs;
}

/** An observation, and the waiters whose jobs it covers. */
interface ObservedJobs {
  readonly observation: Observation;
  readonly waiters: Set<Waiter>;
}

/**
 * The calls in one process that await job results from one queue. They share a few observations of their
 * jobs, and the jobs that have changed are looked up in batches.
 */
export class ResultWaiters {
  readonly #storedKey: StoredKey;
  readonly #onEmpty: () => void;
  readonly #waitersById = new Map<string, Set<Waiter>>();
  readonly #unobserved = new Set<Waiter>();
  /** The waiters whose jobs must be looked up. */
  readonly #stale = new Set<Waiter>();
  readonly #observed = new Set<ObservedJobs>();
  /** The observations with changes that the waiters have not seen. */
  readonly #changed = new Set<ObservedJobs>();
  readonly #wakeUp = new Notifier();
  #isFollowing = false;

  constructor(at: StoredKey, emptied: () => void) {
    this.#storedKey = at;
    this.#onEmpty = emptied;
  }

  async wait(id: string, options: Checked<ResultOptions>): Promise<unknown> {
    const job = `${this.#storedKey.where}: job ${formatJobId(id)}`;
    const deadline = new Deadline(
      this.#storedKey.client.clock,
      options,
      (ms) => `${job} has not ended within ${ms} ms`,
    );
    const waiter: Waiter = { id, changed: new Notifier() };
    this.#waitersById.set(id, (this.#waitersById.get(id) ?? new Set<Waiter>()).add(waiter));
    this.#unobserved.add(waiter);
    this.#markStale([waiter]);
    if (!this.#isFollowing) void this.#followQueue();
    try {
      for (let progress: string | undefined; ;) {
        const { view } = waiter;
        if (waiter.failure !== undefined) throw waiter.failure;
        if (view?.state === 'completed' && view.result !== undefined) return parseStoredJson(view.result);
        if (view !== undefined) checkAwaitable(job, view);
        if (view?.progress !== undefined && view.progress !== progress)
          options.onProgress?.(parseStoredJson(view.progress));
        progress = view?.progress;
        await deadline.wait(Number.POSITIVE_INFINITY, waiter.changed.listen).catch((error) => {
          // An outcome that has arrived together with the timeout still counts.
          if (waiter.view === view) throw error;
        });
      }
    } finally {
      this.#remove(waiter);
    }
  }

  #remove(waiter: Waiter): void {
    const { id, observed } = waiter;
    const others = this.#waitersById.get(id);
    if (others?.delete(waiter) && others.size === 0) this.#waitersById.delete(id);
    this.#unobserved.delete(waiter);
    this.#stale.delete(waiter);
    if (observed?.waiters.delete(waiter) && observed.waiters.size === 0) this.#close(observed);
    this.#wakeUp.notify();
  }

  #allWaiters(): Waiter[] {
    return [...this.#waitersById.values()].flatMap((waiters) => [...waiters]);
  }

  #markStale(waiters: Iterable<Waiter>): void {
    for (const waiter of waiters) if (this.#waitersById.get(waiter.id)?.has(waiter)) this.#stale.add(waiter);
    this.#wakeUp.notify();
  }

  /**
   * Observes each job before its first lookup, so that no change is missed between the two. It never rejects.
   */
  async #followQueue(): Promise<void> {
    const { client } = this.#storedKey;
    this.#isFollowing = true;
    const unlisten = abortEvent(client.ended)(() => this.#markStale(this.#allWaiters()));
    const isDue = (): boolean => this.#stale.size + this.#changed.size > 0 || this.#waitersById.size === 0;
    try {
      // The calls that begin together share the first observation and lookup.
      await Promise.resolve();
      while (this.#waitersById.size > 0) {
        if (this.#unobserved.size > 0) this.#observeNewWaiters();
        for (const observed of this.#changed) this.#readChanges(observed);
        if (!(await this.#lookUpStale()))
          await waitForAny(client.clock, RESEND_DELAY_MS, abortEvent(client.ended));
        await this.#wakeUp.until(client.clock, isDue);
      }
    } catch (error) {
      failWaiters(this.#allWaiters(), error);
    }
    unlisten();
    for (const observed of this.#observed) this.#close(observed);
    this.#onEmpty();
  }

  /**
   * An observation cannot grow, so the new one replaces those that are not much larger. Their number then
   * grows with the logarithm of the waiters, and so does the number of times that an id is sent.
   */
  #observeNewWaiters(): void {
    const { client, key: name } = this.#storedKey;
    const view = viewOf(client);
    const waiters = [...this.#unobserved];
    this.#unobserved.clear();
    for (const observed of [...this.#observed].sort((a, b) => a.waiters.size - b.waiters.size)) {
      const { size } = observed.waiters;
      if (2 * size > IDS_PER_QUERY || (size > 2 * waiters.length && view.isCrowded?.() !== true)) break;
      waiters.push(...observed.waiters);
      this.#close(observed);
    }
    for (let from = 0; from < waiters.length; from += IDS_PER_QUERY) {
      const covered = waiters.slice(from, from + IDS_PER_QUERY);
      const observation = view.observe({ op: 'getjobs', name, ids: idsOf(covered), values: false });
      const observed = { observation, waiters: new Set(covered) };
      for (const waiter of covered) waiter.observed = observed;
      this.#observed.add(observed);
      this.#changed.add(observed);
      observation.changed(() => {
        this.#changed.add(observed);
        this.#wakeUp.notify();
      });
    }
  }

  #close(observed: ObservedJobs): void {
    if (this.#observed.delete(observed)) observed.observation.close();
    this.#changed.delete(observed);
  }

  /**
   * The observed views may be stale, so a waiter gets only that of a completed job, which stays completed. If
   * a view shows nothing new, a later change will be reported too. All other changed jobs need a lookup.
   */
  #readChanges(observed: ObservedJobs): void {
    const { observation } = observed;
    this.#changed.delete(observed);
    let views: Map<string, JobView>;
    try {
      const result = observation.current();
      views = viewsById(result === undefined ? [] : parseJobPage(result).jobs);
    } catch (error) {
      failWaiters(observed.waiters, error);
      return;
    }
    for (const id of observation.changedIds ?? []) {
      const view = views.get(id);
      for (const waiter of this.#waitersById.get(id) ?? []) {
        if (view?.state === 'completed') {
          updateWaiter(waiter, view);
          this.#stale.delete(waiter);
        } else if (view === undefined || differs(view, waiter)) this.#stale.add(waiter);
      }
    }
    observation.changedIds?.clear();
  }

  /**
   * Returns false if the lookup has failed, and must be repeated.
   * @throws any error that retrying would not fix.
   */
  async #lookUpStale(): Promise<boolean> {
    const waiters = [...this.#stale];
    this.#stale.clear();
    // The first lookup of a job is linearizable, because a stale replica may lack a new job. Later reads can
    // be weak, since they are at least as new as that lookup.
    let consistency: 'strong' | 'weak' = waiters.some(({ view }) => view === undefined) ? 'strong' : 'weak';
    try {
      for (let from = 0; from < waiters.length; consistency = 'weak') {
        const asked = waiters.slice(from, from + IDS_PER_QUERY);
        const query = { op: 'getjobs', name: this.#storedKey.key, ids: idsOf(asked), values: false } as const;
        const { jobs, next } = parseJobPage((await this.#storedKey.query(query, { consistency })).result);
        const views = viewsById(jobs);
        const count = next === null ? asked.length : asked.findIndex(({ id }) => id === next);
        for (const waiter of asked.slice(0, count)) updateWaiter(waiter, views.get(waiter.id) ?? null);
        from += count;
      }
      return true;
    } catch (error) {
      if (isFinalError(error)) throw error;
      this.#markStale(waiters);
      return false;
    }
  }
}

function idsOf(waiters: readonly Waiter[]): string[] {
  return [...new Set(waiters.map(({ id }) => id))];
}

function viewsById(views: readonly JobView[]): Map<string, JobView> {
  return new Map(views.map((view) => [view.id, view]));
}

function differs(view: JobView, { view: before }: Waiter): boolean {
  return WATCHED_FIELDS.some((field) => view[field] !== before?.[field]);
}

function failWaiters(waiters: Iterable<Waiter>, error: unknown): void {
  for (const waiter of waiters) {
    waiter.failure = error;
    waiter.changed.notify();
  }
}

function updateWaiter(waiter: Waiter, view: JobView | null): void {
  if (view !== null && !differs(view, waiter)) return;
  waiter.view = view;
  waiter.changed.notify();
}

/** @throws SmaltiError `REJECTED` if waiting longer cannot yield a result. */
function checkAwaitable(job: string, view: JobView | null): void {
  const refusal = (reason: string, text: string, cause?: unknown): SmaltiError =>
    new SmaltiError('REJECTED', `${job} ${text}`, {
      details: { reason },
      ...(cause === undefined ? {} : { cause }),
    });
  if (view === null)
    throw refusal(
      'not-found',
      'was not found: it does not exist, or its outcome is not retained (see keepResultMs)',
    );
  if (view.state === 'dead')
    throw refusal('dead', `is dead: ${toText(view.reason ?? '')}`, parseStoredJson(view.error ?? ''));
  if (view.state === 'cancelled') throw refusal('cancelled', 'was cancelled');
  if (view.state === 'completed')
    throw refusal('result-dropped', 'has completed, but its result could not be stored');
  if (!view.keepsResult)
    throw refusal(
      'not-retained',
      'keeps no result: pass the option keepResultMs when you put the job, also in each put that debounces it',
    );
}
