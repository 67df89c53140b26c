import { endWith } from '@smalti/collections/internal/backend';
import { compareBytes, onAbort } from '@smalti/core';
import { ClosableIterator } from '@smalti/core-internal';
import { orderedValueCodec } from '@smalti/machine/internal';
import type { Connection } from './connection.ts';
import type { Subscription } from './subscriptions.ts';

/**
 * Returns the results of a live query on a client. The client asks for each result when its reader does, so
 * no backlog exists, even in the network. Results stay in order across connections, because the link accepts
 * no node that is behind an earlier one.
 */
export function liveQuery(
  connection: Connection,
  query: Uint8Array,
  signal?: AbortSignal,
): AsyncIterableIterator<unknown> {
  const ended = connection.link.subjectEnded;
  return new ClosableIterator((iterator) => {
    endWith(iterator, { ended }, signal);
    return generateResults(connection, query, iterator);
  });
}

async function* generateResults(
  { link, subscriptions }: Connection,
  query: Uint8Array,
  iterator: ClosableIterator<unknown>,
): AsyncGenerator<unknown> {
  let id: number | null = null;
  let deliver: ((bytes: Uint8Array) => void) | null = null;
  const unsubscribe = (): void => {
    if (id !== null) subscriptions.remove(id);
    id = null;
  };
  const subscription: Subscription = {
    query,
    request: () => ({ observe: query }),
    receive({ answer }) {
      const bytes = answer?.results[0];
      if (bytes === undefined) return;
      // A new connection answers even if the reader is busy. That result could grow old, so the reader
      // subscribes again later.
      if (deliver === null) unsubscribe();
      else deliver(new Uint8Array(bytes));
      deliver = null;
    },
    fail(error) {
      if (!link.ended.aborted) iterator.fail(error);
    },
  };
  onAbort([iterator.closed], unsubscribe);
  let lastBytes: Uint8Array | null = null;
  while (!iterator.closed.aborted) {
    const bytes = await new Promise<Uint8Array>((resolve) => {
      deliver = resolve;
      if (id === null) id = subscriptions.add(subscription);
      else link.send({ id, credit: 1 });
    });
    if (lastBytes === null || compareBytes(bytes, lastBytes) !== 0)
      yield orderedValueCodec.decode(bytes.slice());
    lastBytes = bytes;
  }
}
