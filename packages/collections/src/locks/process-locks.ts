import { SmaltiError, type Timer } from '@smalti/core';
import { withSignal } from '@smalti/core-internal';
import type { Backend } from '../backend/state-view.ts';
import type { Call } from '../calls/call-options.ts';
import { scoredOf } from '../calls/results.ts';
import { toText } from '../calls/stored-text.ts';
import { Deadline } from '../waiting/deadline.ts';
import type { Shutdown } from '../waiting/shutdown.ts';
import { Claim, NOT_WAITING, type Permit } from './claim.ts';
import { Held } from './held.ts';
import type { LockTerms } from './lock-options.ts';
import { Waiters } from './waiters.ts';

/** If this process waits this long for a lock that it already holds, a possible deadlock is logged. */
const DEADLOCK_WARNING_MS = 5_000;
/**
 * The timeout for reading the holders' notes, which a client must fetch from its node. The read can delay a
 * `TIMEOUT` error by this long.
 */
const NOTES_TIMEOUT_MS = 100;
const NOT_REENTRANT_HINT = 'locks are not reentrant, so taking a lock inside its own work deadlocks';

/** The permits of one lock that this process holds. */
interface Holding {
  count: number;
  warning: Timer | null;
}

/** Acquires locks for this process, and tracks which locks the process holds. */
export class ProcessLocks {
  readonly client: Backend;
  readonly shutdown: Shutdown;
  readonly #waiters: Waiters;
  readonly #holdings = new Map<string, Holding>();
  /** Counts each lock's requests and holders in this process, by their option `permits`. */
  readonly #usersByPermits = new Map<string, Map<number, number>>();

  constructor(client: Backend, shutdown: Shutdown) {
    this.client = client;
    this.shutdown = shutdown;
    this.#waiters = new Waiters(client, (command) => void shutdown.track(command));
  }

  /** @param caller the caller's signal. When it aborts, so does the signal of the held lock. */
  async acquire(terms: LockTerms, options: Call, caller: AbortSignal | undefined): Promise<Held> {
    let timeoutText: string | undefined;
    const message = (timeoutMs: number): string => {
      const holder = this.#holdsAllPermits(terms) ? 'this process itself' : 'others';
      timeoutText = `${terms.where} was held by ${holder} for ${timeoutMs} ms`;
      return timeoutText;
    };
    try {
      if (options.timeoutMs === 0) {
        const held = await this.tryAcquire(terms, options, caller);
        if (held !== undefined) return held;
        throw new SmaltiError('TIMEOUT', message(0), { outcome: 'not-applied', retryable: true });
      }
      const closing = this.shutdown.stop;
      return await this.#request(terms, options, async (claim, call) => {
        this.#warnOfSelfWait(claim.terms);
        const permit = await this.#waiters.acquire(claim, new Deadline(this.client.clock, call, message));
        return this.#createHeld(terms, claim, permit, closing, caller);
      });
    } catch (error) {
      if (!(error instanceof SmaltiError) || error.message !== timeoutText) throw error;
      const text = error.message + (await this.#describeHolders(terms));
      throw new SmaltiError('TIMEOUT', text, { outcome: error.outcome, retryable: true });
    }
  }

  tryAcquire(terms: LockTerms, options: Call, caller: AbortSignal | undefined): Promise<Held | undefined> {
    const closing = this.shutdown.stop;
    return this.#request(terms, options, async (claim, { signal, timeoutMs }) => {
      let permit: Permit | null = null;
      try {
        // A timeout of 0 means not to wait for the lock. The single request to the group still has the
        // default timeout.
        const answer = await claim.ask(NOT_WAITING, timeoutMs ? { signal, timeoutMs } : { signal });
        if ('token' in answer) permit = answer;
      } finally {
        if (permit === null) void this.shutdown.track(claim.release());
      }
      return permit === null ? undefined : this.#createHeld(terms, claim, permit, closing, caller);
    });
  }

  /** Runs a lock request. `close` aborts the request once all work has drained. */
  async #request<T>(
    terms: LockTerms,
    options: Call,
    request: (claim: Claim, call: Call & { readonly signal: AbortSignal }) => Promise<T>,
  ): Promise<T> {
    const { drained } = this.shutdown;
    drained.throwIfAborted();
    const endUse = this.#beginUse(terms);
    const permitsNow = (): number => this.#permitsFor(terms);
    try {
      // The number can change while the request waits.
      const claim = new Claim(this.client, {
        ...terms,
        get permits() {
          return permitsNow();
        },
      });
      return await this.shutdown.track(
        withSignal([options.signal, drained], (signal) => request(claim, { ...options, signal })),
      );
    } catch (error) {
      if (options.signal?.aborted !== true) drained.throwIfAborted();
      if (!(error instanceof SmaltiError) || error.code !== 'UNKNOWN_OUTCOME') throw error;
      const why = error.cause instanceof SmaltiError ? `; ${error.cause.message}` : '';
      const text = `${terms.where}: timed out waiting for the group; the lock is released in case it was granted${why}`;
      throw new SmaltiError('TIMEOUT', text, { retryable: true, cause: error });
    } finally {
      endUse();
    }
  }

  /**
   * A request obeys the smallest `permits` among this process's holders and requests, so that a changed
   * number never admits more holders than one of them relies on. Requests count because the group may have
   * granted one whose answer has not arrived.
   */
  #permitsFor({ name, permits }: LockTerms): number {
    return Math.min(permits, ...(this.#usersByPermits.get(name)?.keys() ?? []));
  }

  /** Counts a request or a holder, and returns the function that ends that. */
  #beginUse({ name, permits }: LockTerms): () => void {
    const users = this.#usersByPermits.get(name) ?? new Map<number, number>();
    this.#usersByPermits.set(name, users.set(permits, (users.get(permits) ?? 0) + 1));
    return () => {
      const left = (users.get(permits) ?? 0) - 1;
      if (left > 0) users.set(permits, left);
      else users.delete(permits);
      if (users.size === 0) this.#usersByPermits.delete(name);
    };
  }

  #createHeld(
    terms: LockTerms,
    claim: Claim,
    permit: Permit,
    closing: AbortSignal,
    caller: AbortSignal | undefined,
  ): Held {
    if (this.shutdown.drained.aborted) {
      void this.shutdown.track(claim.release());
      this.shutdown.drained.throwIfAborted();
    }
    const { name } = terms;
    const holding = this.#holdings.get(name) ?? { count: 0, warning: null };
    this.#holdings.set(name, holding);
    holding.count++;
    const endUse = this.#beginUse(terms);
    const ended = (): void => {
      endUse();
      holding.warning?.cancel();
      holding.warning = null;
      if (--holding.count === 0) this.#holdings.delete(name);
    };
    return new Held(claim, permit, { shutdown: this.shutdown, closing, caller, ended });
  }

  /**
   * Warns of a possible deadlock instead of throwing, because a nested call cannot be distinguished from an
   * independent caller in the same process.
   */
  #warnOfSelfWait({ name, where, permits }: LockTerms): void {
    const holding = this.#holdings.get(name);
    if (holding === undefined || holding.count < permits) return;
    holding.warning ??= this.client.clock.setTimer(DEADLOCK_WARNING_MS, () => {
      const text = `${where}: this process has waited ${DEADLOCK_WARNING_MS} ms for a lock that it holds itself; ${NOT_REENTRANT_HINT}`;
      if (this.#waiters.has(name)) this.client.logger.warn(text, { lock: toText(name) });
      else holding.warning = null;
    });
  }

  #holdsAllPermits(terms: LockTerms): boolean {
    return (this.#holdings.get(terms.name)?.count ?? 0) >= this.#permitsFor(terms);
  }

  /** Returns the end of the message for a wait that has timed out. */
  async #describeHolders(terms: LockTerms): Promise<string> {
    if (this.#holdsAllPermits(terms)) return `; ${NOT_REENTRANT_HINT}`;
    const holders = await this.client
      .query({ op: 'holders', name: terms.name }, 'weak', { timeoutMs: NOTES_TIMEOUT_MS })
      .then(({ result }) => scoredOf(result))
      .catch(() => []);
    const notes = holders.map((each) => toText(each?.value ?? '')).filter((note) => note !== '');
    return notes.length === 0 ? '' : `: ${notes.join(', ')}`;
  }
}
