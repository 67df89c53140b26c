// This file sets the deadlines of a time slice, in which several handlers of a service run in a row under one
// watchdog. Calls start only early in the slice, so that the slice cannot block the event loop for much
// longer than one call may. The file also catches the rejections of promises that commands and queries
// create, which would otherwise end the process.
import { HandlerSlice, type ServiceHost } from '@smalti/core-internal';
import { type Failure, type FaultLog, toFailure } from '../calls/failures.ts';
import type { CallKind } from '../declaration/call-input.ts';
import type { ServiceCall } from '../formats/service-codecs.ts';

// These four durations are multiples of the time limit of one handler. A block of twice that limit would move
// the leadership.
/** No call starts after this part of a time slice. */
export const START_WINDOW = 0.1;
/** A read of a map ends the run after this time, even if the disk has used it. */
const WALL_BUDGET = 1.1;
const WALL_BUDGET_AFTER_DISK = 1.6;
/** The watchdog waits this much longer, so that it rarely terminates a read of the disk. */
const WATCHDOG_GRACE = 0.2;

/**
 * Each watched promise costs memory, and time after the watchdog has ended. An endless loop can create
 * millions.
 */
const MAX_WATCHED_PROMISES_PER_CALL = 50_000;

export type RunKind = CallKind | 'action';

export interface SliceOptions {
  readonly kind: RunKind;
  /** The watchdog terminates no call before this time, even if the time limit is shorter. */
  readonly minHardLimitMs?: number | undefined;
}

/**
 * A time slice with the limits of a service. It also collects the promises that commands and queries create.
 */
export class ServiceSlice extends HandlerSlice<ServiceCall> {
  readonly #watchdog: ServiceHost['watchdog'];
  readonly #kind: RunKind;
  readonly #usualHardLimitMs: number;
  /** The promises that the calls have created, by the name of their handler. */
  readonly #promises = new Map<string, Promise<unknown>[]>();
  #callPromiseCount = 0;

  /** @param needsDisk true if reads of the disk have made an earlier run of a call overrun. */
  constructor(host: ServiceHost, { kind, minHardLimitMs = 0 }: SliceOptions, needsDisk: boolean) {
    const { maxMs } = host;
    const budgetMs = (needsDisk ? WALL_BUDGET_AFTER_DISK : WALL_BUDGET) * maxMs;
    const usualHardLimitMs = budgetMs + WATCHDOG_GRACE * maxMs;
    const hardLimitMs = Math.max(usualHardLimitMs, minHardLimitMs);
    super(
      host,
      { startWindowMs: START_WINDOW * maxMs, callMs: maxMs, budgetMs, hardLimitMs },
      ({ name }) => `the ${kind} ${name}`,
    );
    this.#watchdog = host.watchdog;
    this.#kind = kind;
    this.#usualHardLimitMs = usualHardLimitMs;
  }

  /**
   * The time for which the slice has blocked the process. It is capped, so that a stall or a breakpoint
   * causes no long pause.
   */
  get blockedMs(): number {
    return Math.min(this.elapsedMs, this.#usualHardLimitMs);
  }

  override watch(work: () => void): boolean {
    return super.watch(work, this.#kind === 'action' ? undefined : this.#addPromise);
  }

  override start(call: ServiceCall, index: number): boolean {
    this.#callPromiseCount = 0;
    return super.start(call, index);
  }

  readonly beforeRead = (): void => {
    if (this.checkOverrun()) throw new RangeError('the handler has exceeded its time limit');
  };

  /**
   * An unhandled rejection would end the process. It comes too late to fail its call, so each handler's first
   * one is logged.
   */
  catchRejections(faults: FaultLog, failures: readonly [name: string, failure: Failure][]): void {
    for (const [name, created] of this.#promises) {
      let isLogged = failures.some(([each, { schemaPromise }]) => each === name && schemaPromise);
      const report = (thrown: unknown): void => {
        if (isLogged) return;
        isLogged = true;
        const failure = toFailure(`asynchronous code that the ${this.#kind} ${name} started`, thrown);
        const message = `${failure.message}. Do asynchronous work in an action`;
        faults.report(name, { frames: '', ...failure, message });
      };
      for (const promise of created) this.#catchRejection(promise, report);
    }
  }

  #catchRejection(promise: Promise<unknown>, report: (thrown: unknown) => void): void {
    try {
      // A user's own watchdog cannot tell which rejections are handled. The `then` of a lazy subclass would
      // start its work.
      if (this.#watchdog?.catchRejection === undefined)
        void Promise.prototype.then.call(promise, undefined, report);
      else this.#watchdog.catchRejection(promise, report);
    } catch {
      // The constructor of a subclass may refuse the standard argument.
    }
  }

  readonly #addPromise = (promise: Promise<unknown>): void => {
    if (++this.#callPromiseCount > MAX_WATCHED_PROMISES_PER_CALL) return;
    const name = this.current?.call.name ?? '';
    const created = this.#promises.get(name);
    if (created === undefined) this.#promises.set(name, [promise]);
    else created.push(promise);
  };
}
