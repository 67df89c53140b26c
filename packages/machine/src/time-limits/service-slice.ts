// This file sets the deadlines of a time slice, in which several handlers of a service run in a row under one
// watchdog. Calls start only early in the slice, so that the slice cannot block the event loop for much
// longer than one call may. The file also catches the rejections of promises that commands and queries
// create, which would otherwise end the process.
import { HandlerSlice, type ServiceHost } from '@smalti/core-internal';
import type { Failure, FaultLog } from '../calls/failures.ts';
import type { CallKind } from '../declaration/call-input.ts';
import type { ServiceCall } from '../formats/service-codecs.ts';
import { AsyncWork } from './async-work.ts';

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
/**
 * No call starts after this many promises. The watchdog finds the continuations of only twice as many, and
 * the promises of other calls must not hide a call's rejection.
 */
const MAX_PROMISES_BEFORE_CALL = 5_000;

export type RunKind = CallKind | 'action';

export interface SliceOptions {
  readonly kind: RunKind;
  /** The watchdog terminates no call before this time, even if the time limit is shorter. */
  readonly minHardLimitMs?: number | undefined;
  /** Is called inside the watchdog, when a run creates its first promise. */
  onAsyncWork?(index: number, work: AsyncWork): void;
}

/**
 * A time slice with the limits of a service. It also collects the promises that commands and queries create.
 */
export class ServiceSlice extends HandlerSlice<ServiceCall> {
  readonly #watchdog: ServiceHost['watchdog'];
  readonly #options: SliceOptions;
  readonly #usualHardLimitMs: number;
  readonly #asyncWork: AsyncWork[] = [];
  /** Null until the current call creates a promise. */
  #callWork: AsyncWork | null = null;
  #promiseCount = 0;

  /** @param needsDisk true if reads of the disk have made an earlier run of a call overrun. */
  constructor(host: ServiceHost, options: SliceOptions, needsDisk: boolean) {
    const { kind, minHardLimitMs = 0 } = options;
    const { maxMs } = host;
    const budgetMs = (needsDisk ? WALL_BUDGET_AFTER_DISK : WALL_BUDGET) * maxMs;
    const usualHardLimitMs = budgetMs + WATCHDOG_GRACE * maxMs;
    const hardLimitMs = Math.max(usualHardLimitMs, minHardLimitMs);
    super(
      host,
      // An action may use all memory after its first `await`, so a limit before it would protect nothing.
      {
        startWindowMs: START_WINDOW * maxMs,
        callMs: maxMs,
        budgetMs,
        hardLimitMs,
        limitsHeap: kind !== 'action',
      },
      ({ name }) => `the ${kind} ${name}`,
    );
    this.#watchdog = host.watchdog;
    this.#options = options;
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
    return super.watch(work, this.#options.kind === 'action' ? undefined : this.#addPromise);
  }

  override start(call: ServiceCall, index: number): boolean {
    this.#callWork = null;
    return this.#promiseCount <= MAX_PROMISES_BEFORE_CALL && super.start(call, index);
  }

  readonly beforeRead = (): void => {
    if (this.checkOverrun()) throw new RangeError('the handler has exceeded its limit of time or memory');
  };

  /** Keeps unhandled rejections from ending the process, and logs the first one of each handler. */
  catchRejections(faults: FaultLog, failures: readonly [name: string, failure: Failure][]): void {
    if (this.#asyncWork.length === 0) return;
    const logged = new Set(failures.filter(([, { schemaPromise }]) => schemaPromise).map(([name]) => name));
    for (const work of this.#asyncWork)
      work.watch(this.#watchdog, (failure) => {
        if (logged.has(work.name)) return;
        logged.add(work.name);
        faults.report(work.name, { frames: '', ...failure });
      });
  }

  readonly #addPromise = (promise: Promise<unknown>): void => {
    this.#promiseCount += 1;
    if (this.#callWork === null) {
      const work = new AsyncWork(this.#options.kind, this.current?.call.name ?? '');
      this.#asyncWork.push(work);
      this.#callWork = work;
      this.#options.onAsyncWork?.(this.current?.index ?? 0, work);
    }
    const { promises } = this.#callWork;
    if (promises.length < MAX_WATCHED_PROMISES_PER_CALL) promises.push(promise);
  };
}
