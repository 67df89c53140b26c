import type { Clock, Logger } from '@smalti/core';
import { runDetached } from '../calls/async-scope.ts';
import type { HeapLimit, PagedReads, Watchdog } from './service-hooks.ts';
import { recordTermination } from './terminations.ts';

export interface SlicePorts {
  readonly clock: Pick<Clock, 'now'>;
  readonly logger: Pick<Logger, 'warn'>;
  readonly watchdog: Watchdog | undefined;
  /** With these controls, reads of the disk do not count against {@link SliceLimits.callMs}. */
  readonly pagedReads: PagedReads | null;
}

/** All limits but `callMs` count from the start of the time slice. */
export interface SliceLimits {
  /** No further call starts after this time. */
  readonly startWindowMs: number;
  /** A call is out of time once it has run for this long. */
  readonly callMs: number;
  /** Any call is out of time after this time, even if the disk has used it. */
  readonly budgetMs: number;
  /** The watchdog terminates the work after this time. Null if the work must not be terminated. */
  readonly hardLimitMs: number | null;
  /** If true, a call that nearly fills the heap is stopped like one that is out of time. */
  readonly limitsHeap: boolean;
}

/** The reads of a call measure the heap at this interval, so a short call never does. */
const HEAP_CHECK_MS = 1;

/** Completes the error of a call that was stopped for its memory, after the call's name. */
export const OUT_OF_MEMORY_TEXT =
  'was stopped, because it would have run the node out of memory: keep fewer rows or values at once, as with an index or a limit, or raise --max-old-space-size';

/** The loggers that have received the warning about the inspector. */
const warnedLoggers = new WeakSet<object>();

/**
 * Enforces the limits of time and memory while a service's handlers run. A use of the watchdog, which
 * terminates endless code, costs more than a small call, so several calls run under it one after another:
 * that is one *time slice*. This class measures the slice and the call that is running in it.
 */
export class HandlerSlice<Call> {
  /**
   * True if the current call has been found out of time or memory. It stays true even if the handler catches
   * the exception of its read.
   */
  hasOverrun = false;
  current: { readonly call: Call; readonly index: number } | null = null;
  readonly #ports: SlicePorts;
  readonly #limits: SliceLimits;
  readonly #describe: (call: Call) => string;
  /** A breakpoint must not fail a call, so no time limit applies under a debugger. */
  readonly #isUnlimited: boolean;
  readonly #startedAt: number;
  readonly #heap: HeapLimit | undefined;
  #heapCheckedAt: number;
  #callStartedAt = 0;
  #readMsBeforeCall = 0;

  /** @param describe returns the kind and the name of a call's handler, such as `the query list`. */
  constructor(ports: SlicePorts, limits: SliceLimits, describe: (call: Call) => string) {
    this.#ports = ports;
    this.#limits = limits;
    this.#describe = describe;
    this.#isUnlimited = ports.watchdog?.isInspectorOpen?.() === true;
    if (this.#isUnlimited) warnOfInspector(ports.logger);
    this.#startedAt = ports.clock.now();
    this.#heap = limits.limitsHeap ? ports.watchdog?.createHeapLimit?.() : undefined;
    this.#heapCheckedAt = this.#startedAt;
  }

  /** True if the slice has exceeded its memory. No further call starts then. */
  get isOutOfMemory(): boolean {
    return this.#heap?.isExceeded === true;
  }

  get elapsedMs(): number {
    return this.#ports.clock.now() - this.#startedAt;
  }

  /** The time since the current call started. */
  get callMs(): number {
    return this.#ports.clock.now() - this.#callStartedAt;
  }

  /** True if the current call would be within its limit without its reads of the disk. */
  get isDiskBound(): boolean {
    return this.#diskMs > 0 && !this.isOutOfMemory && !this.#exceedsCallLimit(this.#ports.clock.now());
  }

  /** Runs the work in the async context of no request. Returns false if the watchdog has terminated it. */
  watch(work: () => void, onPromise?: Parameters<Watchdog>[2]): boolean {
    const { watchdog, pagedReads } = this.#ports;
    const { hardLimitMs } = this.#limits;
    let isFinished = true;
    const watched = (): void => {
      if (watchdog === undefined || hardLimitMs === null) work();
      else
        isFinished = watchdog(
          this.#isUnlimited ? Number.POSITIVE_INFINITY : hardLimitMs,
          work,
          onPromise,
          this.#heap,
        );
    };
    // Inside the watchdog, a termination would skip the cleanup of `speculate` and of the async scope.
    runDetached(pagedReads === null ? watched : () => pagedReads.speculate(watched));
    this.#heap?.release();
    if (!isFinished && watchdog !== undefined && this.current !== null)
      recordTermination(watchdog, this.#describe(this.current.call));
    return isFinished;
  }

  /** Returns false if it is too late for another call. */
  start(call: Call, index: number): boolean {
    const { clock, pagedReads } = this.#ports;
    const now = clock.now();
    if (index > 0 && (now - this.#startedAt > this.#limits.startWindowMs || this.isOutOfMemory)) return false;
    this.hasOverrun = false;
    this.#callStartedAt = now;
    this.#readMsBeforeCall = pagedReads?.readMs ?? 0;
    this.current = { call, index };
    return true;
  }

  /** Updates and returns {@link hasOverrun}. */
  checkOverrun(now = this.#ports.clock.now()): boolean {
    if (this.#heap !== undefined && now - this.#heapCheckedAt >= HEAP_CHECK_MS) {
      this.#heapCheckedAt = now;
      this.hasOverrun ||= this.#heap.check();
    }
    if (this.#isUnlimited) return this.hasOverrun;
    this.hasOverrun ||= now - this.#startedAt > this.#limits.budgetMs || this.#exceedsCallLimit(now);
    return this.hasOverrun;
  }

  get #diskMs(): number {
    return (this.#ports.pagedReads?.readMs ?? 0) - this.#readMsBeforeCall;
  }

  #exceedsCallLimit(now: number): boolean {
    return now - this.#callStartedAt - this.#diskMs > this.#limits.callMs;
  }
}

function warnOfInspector(logger: SlicePorts['logger']): void {
  if (warnedLoggers.has(logger)) return;
  warnedLoggers.add(logger);
  try {
    logger.warn(
      'handlers have no time limit while the inspector is open for a debugger, so an endless loop blocks this node: do not use --inspect or SMALTI_DEBUGGER in production',
    );
  } catch {
    // The exception of a logger must not fail the calls.
  }
}
