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

const IDS_PER_QUERY = 1_000;
/**
 * A process that awaits up to this many jobs observes those jobs. Any other observes the whole queue, because
 * it would have to replace its observation too often.
 */
const MAX_OBSERVED_IDS = 4;
/**
 * Every observed change makes this process look up all awaited jobs. To limit the load, the process then
 * pauses. The pause in milliseconds is the number of jobs divided by this constant.
 */
const IDS_PER_PAUSE_MS = 50;

/** The fields of a job whose changes concern its waiters. A debounced put can change `keepsResult`. */
const WATCHED_FIELDS = ['state', 'progress', 'keepsResult'] as const;

interface Waiter {
  readonly id: string;
  readonly changed: Notifier;
  /** Null if the job was not found, and undefined before the first lookup. */
  view?: JobView | null;
  failure?: unknown;
}

/**
 * The calls in one process that await job results from one queue. They share one subscription to the queue's
 * changes, and their jobs are looked up in batches.
 */
export class ResultWaiters {
  readonly #storedKey: StoredKey;
  readonly #onEmpty: () => void;
  readonly #waiters = new Set<Waiter>();
  readonly #wakeUp = new Notifier();
  /** `ids` is empty for an observation of the whole queue. */
  #observed: { readonly ids: readonly string[]; readonly observation: Observation } | null = null;
  #isStale = false;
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
    this.#waiters.add(waiter);
    this.#markStale();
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
      this.#waiters.delete(waiter);
      this.#wakeUp.notify();
    }
  }

  #markStale(): void {
    this.#isStale = true;
    this.#wakeUp.notify();
  }

  /**
   * Subscribes to the queue's changes before the first lookup, so that no change is missed between the two.
   * It never rejects.
   */
  async #followQueue(): Promise<void> {
    const { client } = this.#storedKey;
    this.#isFollowing = true;
    const unlisten = abortEvent(client.ended)(() => this.#markStale());
    try {
      // The calls that begin together share the first observation and lookup.
      await Promise.resolve();
      while (this.#waiters.size > 0) {
        const observed = this.#observe().current();
        this.#isStale = false;
        const pauseMs = await this.#refreshWaiters(observed === undefined ? [] : parseJobPage(observed).jobs);
        if (pauseMs >= 1) await waitForAny(client.clock, pauseMs, abortEvent(client.ended));
        await this.#wakeUp.until(client.clock, () => this.#isStale || this.#waiters.size === 0);
      }
    } catch (error) {
      for (const waiter of this.#waiters) {
        waiter.failure = error;
        waiter.changed.notify();
      }
    }
    unlisten();
    this.#observed?.observation.close();
    this.#onEmpty();
  }

  /** Returns an observation that covers all awaited jobs. */
  #observe(): Observation {
    const { client, key: name } = this.#storedKey;
    const before = this.#observed;
    if (before?.ids.length === 0) return before.observation;
    const ids = this.#waiters.size > MAX_OBSERVED_IDS ? [] : Array.from(this.#waiters, ({ id }) => id);
    if (ids.length > 0 && before !== null && ids.every((id) => before.ids.includes(id)))
      return before.observation;
    before?.observation.close();
    const observation = viewOf(client).observe({ op: 'getjobs', name, ids, values: false });
    observation.changed(() => this.#markStale());
    this.#observed = { ids, observation };
    return observation;
  }

  /**
   * Updates all waiters, and returns how long to pause afterwards.
   * @param observed may be stale, but a completed job stays completed, and needs no lookup.
   * @throws any error that retrying would not fix.
   */
  async #refreshWaiters(observed: readonly JobView[]): Promise<number> {
    const waiters: Waiter[] = [];
    for (const waiter of this.#waiters) {
      const view = observed.find(({ id, state }) => id === waiter.id && state === 'completed');
      if (view === undefined) waiters.push(waiter);
      else updateWaiter(waiter, view);
    }
    // The first lookup of a job is linearizable, because a stale replica may lack a new job. Later reads can
    // be weak, since they are at least as new as that lookup.
    let consistency: 'strong' | 'weak' = waiters.some(({ view }) => view === undefined) ? 'strong' : 'weak';
    try {
      for (let from = 0; from < waiters.length; consistency = 'weak') {
        const ids = waiters.slice(from, from + IDS_PER_QUERY).map(({ id }) => id);
        const query = {
          op: 'getjobs',
          name: this.#storedKey.key,
          ids: [...new Set(ids)],
          values: false,
        } as const;
        const { jobs, next } = parseJobPage((await this.#storedKey.query(query, { consistency })).result);
        const views = new Map(jobs.map((view) => [view.id, view]));
        const end = from + (next === null ? ids.length : ids.indexOf(next));
        for (const waiter of waiters.slice(from, end)) updateWaiter(waiter, views.get(waiter.id) ?? null);
        from = end;
      }
      return this.#waiters.size / IDS_PER_PAUSE_MS;
    } catch (error) {
      if (isFinalError(error)) throw error;
      this.#isStale = true;
      return RESEND_DELAY_MS;
    }
  }
}

function updateWaiter(waiter: Waiter, view: JobView | null): void {
  const { view: before } = waiter;
  if (view !== null && WATCHED_FIELDS.every((field) => view[field] === before?.[field])) return;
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
