import { onAbort, SmaltiError } from '@smalti/core';
import { abortedError, ClosableIterator, type IteratorSource, withSignal } from '@smalti/core-internal';
import type { CallOptions } from '../calls/call-options.ts';
import { processFailure } from '../calls/results.ts';

export type Pages<T> = AsyncIterable<Iterable<T>>;

/** An endless iterator over changes or events. */
export interface EventStream<T> extends AsyncIterableIterator<T> {
  /**
   * Resolves once the stream is sure to report every write that begins afterwards, in any process. Await it
   * before you ask another process for a write that the stream must yield. It waits through outages, and
   * rejects if the stream or this process ends first.
   */
  readonly ready: Promise<void>;
}

interface HasEndSignal {
  readonly ended: AbortSignal;
}

/**
 * Closes the iterator when `signal` aborts or this process closes, and makes it throw if this process fails.
 */
export function endWith<T>(
  iterator: ClosableIterator<T>,
  client: HasEndSignal,
  signal: AbortSignal | undefined,
): void {
  onAbort([signal, client.ended, iterator.closed], () => {
    if (iterator.closed.aborted) return;
    const failure = signal?.aborted === true ? null : processFailure(client);
    if (failure === null) iterator.close();
    else iterator.fail(failure);
  });
}

/**
 * Returns an iterator over events, which ends as {@link endWith} describes. Nothing refers to the iterator
 * before its first `next`, so one that is dropped unused is garbage collected.
 *
 * @param generate must stop waiting when `closed` aborts.
 * @param confirm settles `ready`. It is called when that property is first read, with a signal that aborts
 * when the iterator ends.
 */
export function eventIterator<T>(
  { ended }: HasEndSignal,
  signal: AbortSignal | undefined,
  generate: (closed: AbortSignal) => IteratorSource<T>,
  confirm: (stop: AbortSignal) => Promise<unknown>,
): ClosableIterator<T> & EventStream<T> {
  const iterator: ClosableIterator<T> = new ClosableIterator(() => {
    endWith(iterator, { ended }, signal);
    return generate(iterator.closed);
  });
  let ready: Promise<void> | undefined;
  const get = (): Promise<void> => {
    ready ??= withSignal([signal, iterator.closed], confirm).then(() => {});
    // A program may read the property without awaiting it. The loop reports a failure too.
    ready.catch(() => {});
    return ready;
  };
  return Object.defineProperty(iterator, 'ready', { get }) as ClosableIterator<T> & EventStream<T>;
}

/**
 * Returns an iterator over a read. An abort makes it throw, because a loop that ended early would pass for a
 * complete one.
 *
 * @param check returns the checked options. It is called at the first `next`.
 * @param generate yields the values in pages. It receives those options, with a signal that aborts when the
 * iterator ends.
 */
export function createReadIterator<T, Options extends CallOptions>(
  { ended }: HasEndSignal,
  check: () => Options,
  generate: (options: Options) => Pages<T>,
): ClosableIterator<T> {
  return new ClosableIterator((iterator) => {
    const { closed } = iterator;
    const options = check();
    const failAt = (signal: AbortSignal | undefined, error: () => SmaltiError) =>
      onAbort([signal, closed], () => {
        if (!closed.aborted) iterator.fail(error());
      });
    failAt(options.signal, () => abortedError({ outcome: 'not-applied' }));
    const pages = generate({ ...options, signal: closed })[Symbol.asyncIterator]();
    const nextPage = async (): Promise<IteratorResult<Iterable<T>>> => {
      if (ended.aborted) {
        // A loop that has seen all values is complete, although this process has closed meanwhile.
        const last = await pages.next().catch(() => null);
        if (last?.done === true) return last;
        throw endedError({ ended });
      }
      // A listener that stayed between pages would keep an iterator alive that a program has dropped after
      // its first value.
      const stopListening = failAt(ended, () => endedError({ ended }));
      return await pages.next().finally(stopListening);
    };
    return new PageReader(pages, nextPage);
  });
}

function endedError(client: HasEndSignal): SmaltiError {
  return (
    processFailure(client) ?? new SmaltiError('GROUP_CLOSED', 'cannot read further: this process has closed')
  );
}

/**
 * Returns the values of pages one by one. That takes fewer microtasks for each value than a generator's
 * `yield*`.
 */
class PageReader<T> implements IteratorSource<T> {
  readonly #pages: AsyncIterator<Iterable<T>>;
  readonly #nextPage: () => Promise<IteratorResult<Iterable<T>>>;
  #page: Iterator<T> | undefined;
  /** The request for the next page, which concurrent calls of `next` share. */
  #pageRequest: Promise<IteratorResult<Iterable<T>>> | null = null;

  /** @param nextPage advances `pages`. */
  constructor(pages: AsyncIterator<Iterable<T>>, nextPage: () => Promise<IteratorResult<Iterable<T>>>) {
    this.#pages = pages;
    this.#nextPage = nextPage;
  }

  async next(): Promise<IteratorResult<T>> {
    for (;;) {
      const item = this.#page?.next();
      if (item !== undefined && item.done !== true) return item;
      this.#pageRequest ??= this.#nextPage();
      const request = this.#pageRequest;
      const page = await request;
      if (page.done === true) return page;
      if (this.#pageRequest !== request) continue;
      this.#pageRequest = null;
      this.#page = page.value[Symbol.iterator]();
    }
  }

  async return(): Promise<void> {
    this.#page = undefined;
    await this.#pages.return?.();
  }
}
