import { ClosableIterator, type IteratorSource, SmaltiError } from '@smalti/core';
import type { CallOptions } from '../typed/keyspace-client.ts';
import { clientFailure } from '../typed/results.ts';
import { onAbort } from './abort.ts';
import { abortedError } from './deadline.ts';

export type Pages<T> = AsyncIterable<Iterable<T>>;

interface Ending {
  readonly ended: AbortSignal;
}

/** Closes the iterator when `signal` aborts or this process closes, and makes it throw if a client gives up. */
export function endWith<T>(
  iterator: ClosableIterator<T>,
  client: Ending,
  signal: AbortSignal | undefined,
): void {
  onAbort([signal, client.ended, iterator.closed], () => {
    if (iterator.closed.aborted) return;
    const failure = signal?.aborted === true ? null : clientFailure(client);
    if (failure === null) iterator.close();
    else iterator.fail(failure);
  });
}

/**
 * Returns an iterator over events, which ends as {@link endWith} describes. Nothing refers to the iterator before its first `next`, so one that
 * is dropped unused is garbage collected.
 *
 * @param generate must stop waiting when `closed` aborts.
 */
export function eventIterator<T>(
  client: Ending,
  signal: AbortSignal | undefined,
  generate: (closed: AbortSignal) => IteratorSource<T>,
): ClosableIterator<T> {
  return new ClosableIterator((iterator) => {
    endWith(iterator, client, signal);
    return generate(iterator.closed);
  });
}

/**
 * Returns an iterator over a read. An abort makes it throw, because a loop that ended early would pass for a complete one.
 *
 * @param check returns the checked options. It is called at the first `next`.
 * @param generate yields the values in pages. It receives those options, with a signal that aborts when the iterator ends.
 * @param snapshotOf is given if the read holds a snapshot between its pages, which the end of that process must release.
 */
export function readIterator<T, Options extends CallOptions>(
  check: () => Options,
  generate: (options: Options) => Pages<T>,
  snapshotOf?: Ending,
): ClosableIterator<T> {
  return new ClosableIterator((iterator) => {
    const options = check();
    // If the process has already ended, the read itself fails with the reason.
    const process = snapshotOf?.ended.aborted === false ? snapshotOf : undefined;
    onAbort([options.signal, process?.ended, iterator.closed], () => {
      if (iterator.closed.aborted) return;
      iterator.fail(process?.ended.aborted === true ? endedError(process) : abortedError());
    });
    return new PageReader(generate({ ...options, signal: iterator.closed }));
  });
}

function endedError(process: Ending): SmaltiError {
  return (
    clientFailure(process) ?? new SmaltiError('GROUP_CLOSED', 'this process has closed during the iteration')
  );
}

/** Returns the values of pages one by one. That takes fewer microtasks for each value than a generator's `yield*`. */
class PageReader<T> implements IteratorSource<T> {
  readonly #pages: AsyncIterator<Iterable<T>>;
  #page: Iterator<T> | undefined;
  /** The request for the next page, which concurrent calls of `next` share. */
  #request: Promise<IteratorResult<Iterable<T>>> | null = null;

  constructor(pages: Pages<T>) {
    this.#pages = pages[Symbol.asyncIterator]();
  }

  async next(): Promise<IteratorResult<T>> {
    for (;;) {
      const item = this.#page?.next();
      if (item !== undefined && item.done !== true) return item;
      this.#request ??= this.#pages.next();
      const request = this.#request;
      const page = await request;
      if (page.done === true) return page;
      if (this.#request !== request) continue;
      this.#request = null;
      this.#page = page.value[Symbol.iterator]();
    }
  }

  async return(): Promise<void> {
    this.#page = undefined;
    await this.#pages.return?.();
  }
}
