// `Held` is `AsyncDisposable`, and a consumer without the Node.js types has no other source for that type. /
// <reference lib="esnext.disposable" preserve="true" />
import { onAbort, SmaltiError, type Timer } from '@smalti/core';
import { type KvCondition, leaseKey } from '@smalti/keyspace/internal/wire';
import { isFinalError, processFailure } from '../calls/results.ts';
import { toText } from '../calls/stored-text.ts';
import { abortEvent, waitForAny } from '../waiting/deadline.ts';
import type { Shutdown } from '../waiting/shutdown.ts';
import { type Claim, type Permit, type Proof, RENEW_SHARE } from './claim.ts';

/** The fraction of the TTL after which a failed renewal is retried. */
const RETRY_TTL_SHARE = 0.1;
/** The longest wait for the release of a lock that is already lost, and for the proof that precedes it. */
const MAX_RELEASE_MS = 10_000;

interface HeldDeps {
  readonly shutdown: Shutdown;
  /** The value that `shutdown.stop` had when the lock was requested. */
  readonly closing: AbortSignal;
  readonly caller: AbortSignal | undefined;
  /** Called when this process stops renewing the lock. */
  readonly ended: () => void;
}

/** A lock that this process holds. It is renewed until it is released or lost. */
export class Held implements AsyncDisposable {
  /**
   * The fencing token, which is greater than that of every earlier holder. A resource that stores the
   * greatest token it has seen and rejects lower tokens is safe from a paused process that does not know yet
   * that it has lost the lock.
   *
   * Tokens derive from [group time](docs/reference/words.md#group-time). They keep increasing after a restore
   * if the new cluster's clocks are correct, and the old cluster's group time was not ahead of those clocks.
   * Group time stays ahead if the voters' clocks were ever ahead.
   */
  readonly token: number;
  /**
   * Asks the work to stop. It aborts when `close()` begins, when the `signal` given to `run` or `elect`
   * aborts, and when the lock is lost or released. In the first two cases the lock is still held and renewed,
   * so the work can finish safely.
   */
  declare readonly signal: AbortSignal;
  /**
   * Aborts only when the lock is lost, or is no longer renewed because `close()` has timed out. Another
   * process may hold the lock from then on.
   */
  declare readonly lostSignal: AbortSignal;
  /** A condition for a transaction: the transaction is applied only if this holder still has the lock. */
  declare readonly held: KvCondition;
  readonly #condition: KvCondition;
  readonly #cluster: string | null;
  readonly #claim: Claim;
  readonly #shutdown: Shutdown;
  readonly #stop = new AbortController();
  readonly #lost = new AbortController();
  /** Aborts when this process stops renewing the lock. */
  readonly #renewalsEnded = new AbortController();
  /** The end of the lease on the local clock. */
  #expiresAt = 0;
  #timers: readonly Timer[] = [];
  /** The reason why the program may no longer rely on the lock. */
  #error: SmaltiError | null = null;
  #released: Promise<void> | null = null;
  /** True once the work has read a signal, or `check` has thrown. A loss can then have stopped the work. */
  #mayObeyLoss = false;
  #hasReadCondition = false;
  /** True if `run` can use a proof that a loss was harmless. */
  #needsProof = false;
  /** The group's proof at the release of a lost lock. */
  #proof: Proof = 'none';

  /** These are own properties, so that a copy such as `{ ...held }` has them. */
  static readonly #trackedMembers: PropertyDescriptorMap = {
    signal: tracked((held) => held.#read(held.#stop.signal)),
    lostSignal: tracked((held) => held.#read(held.#lost.signal)),
    held: tracked((held) => {
      held.#hasReadCondition = true;
      return held.#condition;
    }),
  };

  /**
   * Runs the work of `Lock.run`, and releases the lock.
   *
   * @returns the result, and the error of a loss that may have affected the work.
   * @internal
   */
  static async run<T>(
    held: Held,
    work: (held: Held) => T | Promise<T>,
  ): Promise<{ result: T; loss: SmaltiError | null }> {
    let result: T;
    held.#needsProof = true;
    try {
      result = await work(held);
      // Work that has obeyed the loss is unfinished, even if no other holder has had the lock.
      if (held.#mayObeyLoss && held.#lost.signal.aborted) held.#needsProof = false;
    } catch (error) {
      held.#needsProof = false;
      throw error;
    } finally {
      await held.release();
    }
    // Once the lease has ended in the group, a transaction with the condition `held` is skipped.
    const isProved = held.#proof === 'lease' || (held.#proof === 'last-holder' && !held.#hasReadCondition);
    const isHarmless = !held.#lost.signal.aborted || (held.#needsProof && /* mark: run-is-proved */ isProved);
    return { result, loss: isHarmless ? null : held.#lost.signal.reason };
  }

  /** Instances are created by `Lock`. */
  constructor(claim: Claim, permit: Permit, { shutdown, closing: closeSignal, caller, ended }: HeldDeps) {
    const { client, terms } = claim;
    this.#claim = claim;
    this.#shutdown = shutdown;
    this.token = permit.token;
    this.#condition = { key: leaseKey(terms.name), member: claim.holder, token: permit.token };
    this.#cluster = client.cluster?.() ?? null;
    Object.defineProperties(this, Held.#trackedMembers);
    this.#setLeaseEnd(permit.until);
    const closing = (): SmaltiError =>
      new SmaltiError('LOCK_LOST', `${terms.where}: close() was called, so end the work under this lock`, {
        details: { reason: 'closing' },
      });
    // If `close` began during the wait for the lock, abort the signal from a timer, so that the work has time
    // to add its listener first.
    const lateStop = closeSignal.aborted ? client.clock.setTimer(0, () => this.#stop.abort(closing())) : null;
    const stop = (): void => {
      if (lateStop === null) this.#stop.abort(closing());
    };
    const cleanups = [
      ended,
      shutdown.begin(),
      onAbort([caller], (reason) => this.#stop.abort(reason)),
      onAbort([closeSignal], /* mark: stops-at-close */ stop),
      () => lateStop?.cancel(),
      onAbort([shutdown.timedOut], () => this.#markLost('close() timed out, so it is no longer renewed')),
      onAbort([client.ended], () => {
        const failure = processFailure(client);
        this.#markLost(failure?.message ?? 'this process has left the group', failure ?? undefined);
      }),
    ];
    onAbort([this.#renewalsEnded.signal], () => {
      for (const cleanup of cleanups) cleanup();
    });
  }

  /**
   * Checks that the lock is still held. Call it after synchronous work, and right before an action that only
   * the holder may take: the signals are aborted by a timer, which cannot fire while the event loop is
   * blocked.
   *
   * @throws SmaltiError `LOCK_LOST` if the lock is lost or released.
   */
  check(): void {
    this.#checkLease();
    if (this.#error !== null) throw this.#read(this.#error);
  }

  /**
   * Releases the lock. It never rejects: if the group cannot be reached, the lock is freed when its TTL ends.
   */
  release(): Promise<void> {
    this.#released ??= this.#release();
    return this.#released;
  }

  /** Calls {@link release} at the end of an `await using` block. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  /** Hands the work something that shows a loss. */
  #read<T>(evidence: T): T {
    this.#mayObeyLoss = true;
    return evidence;
  }

  async #release(): Promise<void> {
    const { client, terms } = this.#claim;
    this.#checkLease();
    if (this.#error !== null) {
      const call = { timeoutMs: this.#needsProof ? MAX_RELEASE_MS : Math.min(terms.ttlMs, MAX_RELEASE_MS) };
      // The proof is sent first, because the release removes what it examines.
      const proof = this.#needsProof ? this.#claim.proveAlone(this.token, this.#cluster, call) : this.#proof;
      [this.#proof] = await this.#shutdown.track(Promise.all([proof, this.#claim.release(call)]));
      return;
    }
    this.#error = this.#notHeldError('it was released');
    this.#stop.abort(this.#error);
    // The release is queued behind any writes that the holder has not awaited. Keep renewing until the
    // release is applied, so that those writes are not applied while the next holder has the lock.
    void this.#shutdown.track(this.#claim.release()).then((wasGone) => {
      // The local clock may have stood still, as it does while a machine is suspended.
      if (wasGone && client.clock.now() < this.#expiresAt)
        this.#reportLoss(this.#notHeldError('its lease had ended in the group before it was released'));
      this.#endRenewals();
    });
    await waitForAny(client.clock, Number.POSITIVE_INFINITY, abortEvent(this.#renewalsEnded.signal));
  }

  #setLeaseEnd(until: number): void {
    const { client, terms } = this.#claim;
    this.#expiresAt = until;
    const left = until - client.clock.now();
    this.#setTimers(
      client.clock.setTimer(Math.max(0, left), () => this.#expire()),
      client.clock.setTimer(Math.max(0, left - RENEW_SHARE * terms.ttlMs), () => void this.#renew()),
    );
  }

  #setTimers(...timers: readonly Timer[]): void {
    for (const timer of this.#timers) timer.cancel();
    this.#timers = timers;
  }

  async #renew(): Promise<void> {
    const { client, terms } = this.#claim;
    const { signal } = this.#renewalsEnded;
    this.#checkLease();
    if (signal.aborted) return;
    try {
      const until = await this.#claim.renew({
        signal,
        timeoutMs: Math.max(0, this.#expiresAt - client.clock.now()),
      });
      if (signal.aborted) return;
      if (until === null) this.#markLost('its lease has ended in the group');
      else this.#setLeaseEnd(until);
    } catch (error) {
      if (signal.aborted) return;
      if (isFinalError(error)) this.#markLost((error as Error).message, error);
      else
        this.#timers = [
          ...this.#timers,
          client.clock.setTimer(RETRY_TTL_SHARE * terms.ttlMs, () => void this.#renew()),
        ];
    }
  }

  #checkLease(): void {
    if (this.#claim.client.clock.now() >= this.#expiresAt) this.#expire();
  }

  #expire(): void {
    this.#markLost(
      `the group was unreachable for ${this.#claim.terms.ttlMs} ms, or this process was paused or its event loop blocked`,
    );
  }

  #markLost(why: string, cause?: unknown): void {
    if (this.#error === null) {
      this.#error = this.#notHeldError(why, cause);
      this.#reportLoss(this.#error);
      this.#stop.abort(this.#error);
    }
    this.#endRenewals();
  }

  #reportLoss(error: SmaltiError): void {
    const { client, terms } = this.#claim;
    client.logger.warn(error.message, { lock: toText(terms.name), token: this.token });
    this.#lost.abort(error);
  }

  #endRenewals(): void {
    this.#setTimers();
    this.#renewalsEnded.abort(this.#error);
  }

  #notHeldError(why: string, cause?: unknown): SmaltiError {
    return new SmaltiError('LOCK_LOST', `${this.#claim.terms.where} is no longer held: ${why}`, { cause });
  }
}

function tracked(read: (held: Held) => unknown): PropertyDescriptor {
  return {
    enumerable: true,
    configurable: true,
    get(this: Held) {
      return read(this);
    },
  };
}
