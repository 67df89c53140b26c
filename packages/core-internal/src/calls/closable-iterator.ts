/// <reference lib="esnext.disposable" preserve="true" />

/** The values of a {@link ClosableIterator}. An async generator fits. */
export interface IteratorSource<T> {
  next(): Promise<IteratorResult<T, unknown>>;
  /** Called once, when the iterator closes. A `next` may still be pending then. */
  return?(value: undefined): Promise<unknown>;
  /** True if the iterator stays usable after `next` has rejected. */
  readonly survivesErrors?: boolean;
}

interface Waiter<T> {
  resolve(result: IteratorResult<T>): void;
  reject(error: unknown): void;
}

const DONE = Object.freeze({ done: true, value: undefined } as const);

/**
 * An async iterator that can be closed at any moment. A generator cannot: it queues `return` and `throw`
 * behind a pending `next`, and skips its `finally` if it was never started. Here every way of ending aborts
 * {@link closed} synchronously, and settles the pending calls.
 */
export class ClosableIterator<T> implements AsyncIterableIterator<T>, AsyncDisposable, Disposable {
  readonly #openSource: (iterator: ClosableIterator<T>) => IteratorSource<T>;
  readonly #abortOnClose = new AbortController();
  readonly #waiters = new Set<Waiter<T>>();
  #source: IteratorSource<T> | undefined;
  /** The error that the next call of `next` rejects with. */
  #failure: { readonly error: unknown } | null = null;
  #cleanupPromise: Promise<unknown> | undefined;

  /**
   * @param open is called at the first `next`, unless the iterator has closed. If it throws, that `next`
   * rejects.
   */
  constructor(open: (iterator: ClosableIterator<T>) => IteratorSource<T>) {
    this.#openSource = open;
  }

  /**
   * Aborts when the iterator ends, for any reason. Its owner releases resources and stops waiting on this
   * signal.
   */
  get closed(): AbortSignal {
    return this.#abortOnClose.signal;
  }

  next(): Promise<IteratorResult<T>> {
    if (this.closed.aborted) {
      const failure = this.#failure;
      this.#failure = null;
      return failure === null ? Promise.resolve(DONE) : Promise.reject(failure.error);
    }
    return new Promise((resolve, reject) => {
      const waiter = { resolve, reject };
      this.#waiters.add(waiter);
      try {
        this.#source ??= this.#openSource(this);
        if (!this.closed.aborted) this.#pull(this.#source, waiter);
      } catch (error) {
        this.fail(error);
      }
    });
  }

  async return(value?: unknown): Promise<IteratorResult<T>> {
    this.close();
    await this.#cleanupPromise;
    return { done: true, value: await value };
  }

  async throw(error?: unknown): Promise<IteratorResult<T>> {
    await this.return();
    throw error;
  }

  /** Ends the iteration. Pending and later calls of `next` resolve as done. */
  readonly close = (): void => {
    this.#failure = null;
    this.#end();
  };

  /**
   * Ends the iteration, and makes the oldest pending `next`, or else the next one, reject. It has no effect
   * on a closed iterator.
   */
  fail(error: unknown): void {
    if (this.closed.aborted) return;
    const [oldest] = this.#waiters;
    if (oldest === undefined) this.#failure = { error };
    else oldest.reject(error);
    this.#end();
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  [Symbol.dispose](): void {
    this.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  #pull(source: IteratorSource<T>, waiter: Waiter<T>): void {
    source.next().then(
      (result) => {
        this.#waiters.delete(waiter);
        if (result.done === true) this.#end();
        waiter.resolve(result.done === true ? DONE : result);
      },
      (error) => {
        this.#waiters.delete(waiter);
        if (source.survivesErrors !== true) this.#end();
        waiter.reject(error);
      },
    );
  }

  #end(): void {
    if (this.closed.aborted) return;
    // A reason is given, because the default reason captures a stack trace.
    this.#abortOnClose.abort(null);
    const returned = this.#source?.return?.(undefined).catch(() => {});
    // A generator's `return` would wait for its pending `next`.
    if (this.#waiters.size === 0) this.#cleanupPromise = returned;
    for (const waiter of this.#waiters) waiter.resolve(DONE);
    this.#waiters.clear();
  }
}
