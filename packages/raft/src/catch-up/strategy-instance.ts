import type { Settled, Timer } from '@smalti/core';
import { forwardingTo, isThenable } from '@smalti/core/internal';
import { TimeSlice } from '@smalti/core/steps';
import {
  MAX_INBOX_BYTES,
  MAX_PENDING_PROMISES,
  MAX_POLLS_PER_TURN,
  MAX_TIMER_MS,
  MESSAGE_OVERHEAD_BYTES,
  TURN_MS,
} from './bounds.ts';
import { refusedError, revokedError } from './errors.ts';
import type { HostContext } from './host-context.ts';
import type { SyncRole } from './port.ts';
import { WorkSignal } from './work-signal.ts';

/** The calls that a `StrategyInstance` makes to its sync provider or session. None of them throws. */
export interface InstanceHooks {
  /** Returns true to be polled again. */
  poll(): boolean;
  completed(tag: string, outcome: Settled): void;
  /** Called when a method or callback of the strategy has thrown. */
  threw(method: string, error: unknown): void;
}

/** The result of a call that threw. */
export const THREW: unique symbol = Symbol('threw');

/**
 * Manages the lifetime of one strategy instance, which is a sync provider or a session. The instance's queued
 * callbacks, the promises that it started and its poll timer all end with it. Callbacks are delivered from
 * the sync host's `turn` method, in arrival order.
 */
export class StrategyInstance {
  readonly strategy: string;
  readonly role: SyncRole;
  readonly #host: HostContext;
  readonly #hooks: InstanceHooks;
  readonly #signal: WorkSignal;
  #inbox: { readonly deliver: () => void; readonly cost: number }[] = [];
  #inboxBytes = 0;
  #isPollDue = true;
  #pendingPromises = 0;
  #timer: Timer | null = null;
  #timerAt = Number.POSITIVE_INFINITY;
  #isEnded = false;

  constructor(strategy: string, role: SyncRole, host: HostContext, hooks: InstanceHooks) {
    this.strategy = strategy;
    this.role = role;
    this.#host = host;
    this.#hooks = hooks;
    this.#signal = new WorkSignal((error) => hooks.threw('an abort listener', error));
  }

  get over(): boolean {
    return this.#isEnded;
  }

  get hasWork(): boolean {
    return !this.#isEnded && (this.#isPollDue || this.#inbox.length > 0);
  }

  /**
   * Wraps `members` in a revocable object. After the instance has ended, every use throws `CONTEXT_REVOKED`
   * with the member's name.
   *
   * @param name the name to report for all members, if they belong to a nested object.
   */
  makeRevocable<T extends object>(members: T, name: string | null = null): T {
    const { guard } = this.#host;
    const shown = {};
    for (const [key, { get, value }] of Object.entries(Object.getOwnPropertyDescriptors(members))) {
      const check = (): void => {
        if (this.#isEnded) throw revokedError(this.strategy, this.role, name ?? key);
      };
      const call = (...args: unknown[]): unknown => {
        check();
        return guard.runContextCall(() => value(...args));
      };
      const given = typeof value === 'function' ? forwardingTo([value], call) : value;
      const guardedGet = (): unknown => {
        check();
        return get === undefined ? given : guard.runContextCall(get);
      };
      Object.defineProperty(shown, key, { get: guardedGet });
    }
    return shown as T;
  }

  /** Calls a method or callback of the strategy, and passes any error to the hooks. */
  call<T>(method: string, work: () => T): T | typeof THREW {
    try {
      const answer = this.#host.guard.call(work);
      if (silenceIfPromise(answer)) {
        throw new TypeError(`${method} returned a promise, but must be synchronous: use start`);
      }
      return answer;
    } catch (error) {
      this.#hooks.threw(method, error);
      return THREW;
    }
  }

  /** Queues a callback for the sync host's next `turn`. It is dropped if the instance ends first. */
  post(deliver: () => void): void {
    this.#enqueue(deliver, 0);
  }

  /** Like `post`, for a message of `bytes`. Returns false and drops the message if the queue is full. */
  postMessage(deliver: () => void, bytes: number): boolean {
    const cost = bytes + MESSAGE_OVERHEAD_BYTES;
    if (this.#inboxBytes + cost > MAX_INBOX_BYTES) return false;
    this.#enqueue(deliver, cost);
    return true;
  }

  /** Requests a poll. */
  requestPoll(): void {
    if (this.#isEnded || this.#isPollDue) return;
    this.#isPollDue = true;
    this.#host.wake();
  }

  start(work: (signal: AbortSignal) => Promise<unknown>, tag: string): void {
    if (typeof work !== 'function') throw new TypeError(`${this.strategy}: start needs a function`);
    if (this.#pendingPromises >= MAX_PENDING_PROMISES) {
      throw refusedError(
        this.strategy,
        `${MAX_PENDING_PROMISES} promises of this ${this.role} are already pending`,
        {
          tag,
        },
      );
    }
    this.#pendingPromises += 1;
    const settled = (outcome: Settled): void => {
      this.post(() => {
        this.#pendingPromises -= 1;
        this.#hooks.completed(tag, outcome);
      });
    };
    // The Promise executor converts a synchronous throw into a rejection.
    new Promise((resolve) => resolve(work(this.#signal.signal))).then(
      (value) => settled({ ok: true, value }),
      (error: unknown) => settled({ ok: false, error }),
    );
  }

  wakeAfter(ms: number): void {
    if (!Number.isFinite(ms) || ms < 0) {
      throw new RangeError(`${this.strategy}: wakeAfter needs at least 0 ms, but got ${ms}`);
    }
    const { clock } = this.#host.port.platform;
    const delay = Math.min(ms, MAX_TIMER_MS);
    const at = clock.now() + delay;
    if (at >= this.#timerAt) return;
    this.#timer?.cancel();
    this.#timerAt = at;
    this.#timer = clock.setTimer(delay, () => {
      this.#timer = null;
      this.#timerAt = Number.POSITIVE_INFINITY;
      this.requestPoll();
    });
  }

  /**
   * Runs queued callbacks and polls, within the limits of one event loop turn. The rest waits for the next
   * turn.
   */
  run(): void {
    const { clock, scheduler } = this.#host.port.platform;
    const timeSlice = new TimeSlice(clock, scheduler, { ms: TURN_MS, most: Number.POSITIVE_INFINITY });
    // Callbacks that are queued during this loop wait for the next event loop turn.
    for (let left = this.#inbox.length; left > 0 && !this.#isEnded; left--) {
      const next = this.#inbox.shift();
      if (next === undefined) break;
      this.#inboxBytes -= next.cost;
      this.#isPollDue = true;
      next.deliver();
      if (timeSlice.did(1)) break;
    }
    for (let polls = 0; polls < MAX_POLLS_PER_TURN && this.#isPollDue && !this.#isEnded; polls++) {
      this.#isPollDue = false;
      if (this.#hooks.poll()) this.#isPollDue = true;
      if (timeSlice.did(1)) break;
    }
  }

  /** Revokes the context and drops all queued callbacks. */
  end(): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#timer?.cancel();
    this.#timer = null;
    this.#inbox = [];
    this.#inboxBytes = 0;
    // The signal's listeners are strategy code, so they must go through the gate that prevents re-entrant
    // calls.
    this.#host.guard.whenFree(() => {
      this.#host.guard.call(() => this.#signal.abort(revokedError(this.strategy, this.role, 'signal')));
    });
  }

  #enqueue(deliver: () => void, cost: number): void {
    if (this.#isEnded) return;
    this.#inbox.push({ deliver, cost });
    this.#inboxBytes += cost;
    this.#host.wake();
  }
}

const noop = (): void => {};

/**
 * Returns true for an unexpected promise, and suppresses its rejection so that it cannot crash the process.
 */
export function silenceIfPromise(value: unknown): boolean {
  if (!isThenable(value)) return false;
  Promise.resolve(value).then(noop, noop);
  return true;
}
