import { type Clock, onAbort, type SmaltiError, type Timer } from '@smalti/core';
import { ClosableIterator, type IteratorSource } from '@smalti/core-internal';
import { errorWithCause } from '../api/errors.ts';
import type { CallOptions } from '../api/options.ts';

/** The source and options of a stream. */
export interface Source<T> {
  readonly clock: Clock;
  /** `timeoutMs` is how long each `next` waits. */
  readonly options: CallOptions;
  /** Explains a timeout. */
  readonly offlineReason?: () => SmaltiError | null;
  /**
   * True if `begin` gives the current state first. Such a stream misses nothing by subscribing only at the
   * first `next`.
   */
  readonly startsWithState?: boolean;
  /**
   * Subscribes. Values are buffered by `keep` while the consumer is busy. If `end` is given a failure, the
   * stream throws it after those values.
   *
   * @returns a function that unsubscribes.
   */
  readonly begin: (give: (value: T) => void, end: (failure?: SmaltiError) => void) => () => void;
  /** Adds a value to the buffer, and enforces the buffer's limit. */
  readonly keep: (kept: T[], value: T) => void;
}

interface Waiter<T> {
  readonly resolve: (result: IteratorResult<T>) => void;
  readonly reject: (error: SmaltiError) => void;
  readonly timer: Timer | null;
}

/**
 * Returns an async iterator that ends with the group or its abort signal, once its buffered values have been
 * read.
 */
export function createStream<T>(source: Source<T>): ClosableIterator<T> {
  const buffer = new StreamBuffer(source);
  const iterator = new ClosableIterator(() => buffer);
  if (source.startsWithState === true) return iterator;
  buffer.start();
  onAbort([iterator.closed], () => void buffer.return());
  return iterator;
}

/** Hands the values that a source pushes to the calls of `next`. */
class StreamBuffer<T> implements IteratorSource<T> {
  readonly survivesErrors = true;
  readonly #source: Source<T>;
  readonly #buffer: T[] = [];
  #waiters: Waiter<T>[] = [];
  #unsubscribe: (() => void) | null = null;
  #isEnded = false;
  /** The error with which the stream has ended, until a call of `next` has rejected with it. */
  #failure: SmaltiError | undefined;

  constructor(source: Source<T>) {
    this.#source = source;
  }

  /** Rejects with `TIMEOUT` if no value arrives in time. The stream stays usable. */
  next(): Promise<IteratorResult<T>> {
    this.start();
    const [kept] = this.#buffer.splice(0, 1).map((value) => ({ done: false, value }) as const);
    if (kept !== undefined) return Promise.resolve(kept);
    return new Promise((resolve, reject) => {
      if (this.#isEnded) return this.#finishWaiter({ resolve, reject, timer: null });
      const { clock, options } = this.#source;
      const { timeoutMs } = options;
      const expire = (): void => {
        this.#waiters = this.#waiters.filter((other) => other !== waiter);
        const text = `timed out after ${timeoutMs} ms waiting for the next item`;
        reject(errorWithCause('TIMEOUT', text, 'none', this.#source.offlineReason?.() ?? null));
      };
      const timer = timeoutMs === undefined ? null : (clock.continuous ?? clock).setTimer(timeoutMs, expire);
      const waiter = { resolve, reject, timer };
      this.#waiters.push(waiter);
    });
  }

  async return(): Promise<void> {
    this.#buffer.length = 0;
    this.#end();
  }

  start(): void {
    if (this.#unsubscribe !== null || this.#isEnded) return;
    const { signal } = this.#source.options;
    if (signal?.aborted) {
      this.#isEnded = true;
      return;
    }
    const unsubscribe = onAbort([signal], () => this.#end());
    let unlisten = (): void => {};
    this.#unsubscribe = () => {
      unlisten();
      unsubscribe();
    };
    unlisten = this.#source.begin(
      (value) => this.#push(value),
      (failure) => this.#end(failure),
    );
  }

  #push(value: T): void {
    if (this.#isEnded) return;
    const waiter = this.#waiters.shift();
    if (waiter === undefined) {
      this.#source.keep(this.#buffer, value);
      return;
    }
    waiter.timer?.cancel();
    waiter.resolve({ done: false, value });
  }

  #end(failure?: SmaltiError): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#failure = failure;
    this.#unsubscribe?.();
    for (const waiter of this.#waiters.splice(0)) this.#finishWaiter(waiter);
  }

  #finishWaiter({ resolve, reject, timer }: Waiter<T>): void {
    timer?.cancel();
    if (this.#failure === undefined) resolve({ done: true, value: undefined });
    else reject(this.#failure);
    this.#failure = undefined;
  }
}

/** Buffers only the newest value, so that a slow consumer skips intermediate values. */
export function keepOnlyNewest<T>(kept: T[], value: T): void {
  kept.length = 0;
  kept.push(value);
}
