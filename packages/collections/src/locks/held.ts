// It is `AsyncDisposable`, which a consumer without the types of Node.js has from nowhere else.
/// <reference lib="esnext.disposable" preserve="true" />

import { SmaltiError, type Timer } from '@smalti/core';
import { type KvCondition, leaseKey } from '@smalti/keyspace';
import { type Claim, COUNTED, isFinal, type Permit } from './claim.ts';

/** The part of its time that is left when a lock is renewed: a third of it has passed then, and not all of it is counted on. */
const LEFT_TO_RENEW = COUNTED - 1 / 3;
/** The part of its time after which it is tried again, if that has failed. */
const AGAIN = 0.1;

/** A lock that this process holds, and renews for as long as it does. */
export class Held implements AsyncDisposable {
  /**
   * Greater than that of every holder before. Whatever is written under the lock can keep it, and refuse lower ones: so it takes
   * nothing of a process that was paused, and does not know that it is a holder no more.
   */
  readonly token: number;
  /** Aborts when the lock is held no more, with the reason; within `run` and `elect` also when their caller's signal does. */
  readonly signal: AbortSignal;
  /** As a condition of a transaction: it takes place only if this is still the holder. */
  readonly held: KvCondition;
  readonly #claim: Claim;
  readonly #over = new AbortController();
  /** By the clock of this process. */
  #until = 0;
  #timers: readonly Timer[] = [];
  #released: Promise<void> | null = null;

  /**
   * For `Lock`.
   *
   * @param leaving aborts when this process is about to leave the group.
   * @param caller somebody who may want the work to end.
   */
  constructor(claim: Claim, { token, until }: Permit, leaving: AbortSignal, caller: AbortSignal | undefined) {
    this.#claim = claim;
    this.token = token;
    this.held = { key: leaseKey(claim.terms.name), member: claim.holder, token };
    const { signal } = this.#over;
    this.signal = caller === undefined ? signal : AbortSignal.any([signal, caller]);
    this.#keep(until);
    const left = (): void => this.#end('this process has left the group');
    for (const end of [leaving, claim.client.ended]) end.addEventListener('abort', left, { signal });
  }

  /**
   * Right before something that only the holder may do: `signal` is told by a timer, and a process that was paused goes on before its
   * timers do.
   *
   * @throws SmaltiError `LOCK_LOST`
   */
  check(): void {
    if (this.#claim.client.clock.now() >= this.#until) this.#lateEnd();
    this.#over.signal.throwIfAborted();
  }

  /** Gives it back. Resolves when others can have it, or if the group cannot be told: then they can when its time has passed. */
  release(): Promise<void> {
    this.#end('it was given back');
    this.#released ??= this.#claim.release();
    return this.#released;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  #keep(until: number): void {
    const { client, terms } = this.#claim;
    this.#until = until;
    const left = until - client.clock.now();
    this.#wait(
      client.clock.setTimer(Math.max(0, left), () => this.#lateEnd()),
      client.clock.setTimer(Math.max(0, left - LEFT_TO_RENEW * terms.ttlMs), () => void this.#renew()),
    );
  }

  /** For these, and for no others any more. */
  #wait(...timers: readonly Timer[]): void {
    for (const timer of this.#timers) timer.cancel();
    this.#timers = timers;
  }

  async #renew(): Promise<void> {
    const { client, terms } = this.#claim;
    const { signal } = this.#over;
    try {
      const timeoutMs = Math.max(0, this.#until - client.clock.now());
      const until = await this.#claim.renew({ signal, timeoutMs });
      if (signal.aborted) return;
      if (until === null) this.#end('the group has let others have it');
      else this.#keep(until);
    } catch (error) {
      if (signal.aborted) return;
      if (isFinal(error)) this.#end((error as Error).message, error);
      else
        this.#timers = [
          ...this.#timers,
          client.clock.setTimer(AGAIN * terms.ttlMs, () => void this.#renew()),
        ];
    }
  }

  #lateEnd(): void {
    this.#end(`the group was not reached for ${this.#claim.terms.ttlMs} ms, or this process was paused`);
  }

  #end(why: string, cause?: unknown): void {
    if (this.#over.signal.aborted) return;
    this.#wait();
    this.#over.abort(
      new SmaltiError('LOCK_LOST', `${this.#claim.terms.where} is held no more: ${why}`, { cause }),
    );
  }
}
