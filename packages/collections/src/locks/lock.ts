import { SmaltiError } from '@smalti/core';
import {
  CALL_OPTIONS,
  type Call,
  type CallOptions,
  pickCallOptions,
  READ_OPTIONS,
  type ReadOptions,
} from '../calls/call-options.ts';
import { checkFunction, readOptions } from '../calls/option-checks.ts';
import { scoredOf } from '../calls/results.ts';
import { toText } from '../calls/stored-text.ts';
import { Held } from './held.ts';
import type { LockTerms } from './lock-options.ts';
import type { ProcessLocks } from './process-locks.ts';

/** A current holder of a lock. */
export interface Holder {
  readonly token: number;
  /** The `note` option of the holder. */
  readonly note: string;
}

/**
 * A distributed lock, or with `permits` a semaphore. Waiters get the lock in order of arrival, across all
 * processes; an outage can change that order. It is not reentrant. A holder that fails to renew within
 * `ttlMs` loses the lock, possibly without knowing: the fencing token, {@link Held.token}, protects against
 * such a holder.
 *
 * A waiting process that has died delays the others by about a second. A process logs a warning once it has
 * waited five seconds for a lock that the same process already holds.
 */
export class Lock {
  readonly #locks: ProcessLocks;
  readonly #terms: LockTerms;

  /** Instances are created by `Collections.lock`. */
  constructor(locks: ProcessLocks, terms: LockTerms) {
    this.#locks = locks;
    this.#terms = terms;
  }

  /**
   * Waits for the lock, without a limit unless `timeoutMs` or `signal` is given. Release the lock when the
   * work is done, because `close()` waits for the release. Without a majority the call fails, by default once
   * a request has had no answer for ten seconds.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * const held = await smalti.lock('report').acquire({ timeoutMs: 5_000 });
   * try {
   *   console.log('fencing token', held.token);
   * } finally {
   *   await held.release();
   * }
   * ```
   *
   * @throws SmaltiError `TIMEOUT` after `timeoutMs`, `ABORTED` if `signal` aborts, `GROUP_CLOSED` if this
   *   process closes, or an error of the group, such as `OFFLINE` while it has no leader.
   */
  async acquire(options: CallOptions = {}): Promise<Held> {
    return await this.#locks.acquire(this.#terms, this.#parseCallOptions(options), undefined);
  }

  /**
   * Takes the lock if it is free and no caller waits for it. Otherwise it returns undefined.
   * @throws SmaltiError if the group fails the request.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * await using held = await smalti.lock('cleanup').tryAcquire();
   * if (held === undefined) console.log('another process is cleaning up');
   * ```
   */
  async tryAcquire(options: CallOptions = {}): Promise<Held | undefined> {
    return await this.#locks.tryAcquire(this.#terms, this.#parseCallOptions(options), undefined);
  }

  /**
   * Waits for the lock like {@link acquire}, runs `work`, releases the lock, and returns the result of
   * `work`. Aborting `options.signal` ends the wait for the lock, or aborts `held.signal` if `work` is
   * already running.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * const token = await smalti.lock('report').run((held) => held.token, { timeoutMs: 5_000 });
   * ```
   *
   * @throws SmaltiError `LOCK_LOST` if `work` has returned, but the lock was lost before its release. Another
   *   holder may then have run at the same time. The call still resolves if the group proves that no other
   *   holder has had the lock, unless the loss may have cut the work short: see
   *   [Losing a lock](docs/guides/locks.md#losing-a-lock). The error's `details.result` is the result of
   *   `work`. The call also throws the errors of {@link acquire} and of `work`.
   */
  async run<T>(work: (held: Held) => T | Promise<T>, options: CallOptions = {}): Promise<T> {
    checkFunction(this.#terms.where, 'the work', work);
    const call = this.#parseCallOptions(options);
    const held = await this.#locks.acquire(this.#terms, call, call.signal);
    // `close` waits for the work even if the lock is lost or released early.
    const end = this.#locks.shutdown.begin();
    const { result, loss: cause } = await Held.run(held, work).finally(end);
    if (!(/* mark: run-lost-lock */ cause)) return result;
    const text = `${cause.message}. Its work has returned, but the loss may have cut it short, or another holder may have run at the same time; check the effects of the work, whose result is in details.result. If the work blocks the event loop, give the lock a ttlMs that is longer than the work`;
    // The result may be private, and loggers print only enumerable properties.
    const details = Object.defineProperty({}, 'result', { value: result });
    throw new SmaltiError('LOCK_LOST', text, { cause, details });
  }

  /**
   * Returns the current holders, in the order in which they got the lock. The array is empty if the lock is
   * free.
   */
  async holders(options: ReadOptions = {}): Promise<Holder[]> {
    const read = readOptions(this.#terms.where, options, READ_OPTIONS);
    const query = { op: 'holders', name: this.#terms.name } as const;
    const { result } = await this.#locks.client.query(
      query,
      read.consistency ?? 'strong',
      pickCallOptions(read),
    );
    const holders = scoredOf(result).map((each) => ({
      token: each?.score ?? 0,
      note: toText(each?.value ?? ''),
    }));
    return holders.sort((a, b) => a.token - b.token);
  }

  #parseCallOptions(options: CallOptions): Call {
    return readOptions(this.#terms.where, options, CALL_OPTIONS);
  }
}
