import { SmaltiError } from '@smalti/core';
import type { KeyspaceClient } from '../typed/keyspace-client.ts';

/** The origin of a collection handle. */
export interface Source {
  readonly client: KeyspaceClient;
  /** Names the collection in messages: `map users`. */
  readonly where: string;
  /** Creates a handle to the same collection on another client. */
  readonly make: (client: KeyspaceClient) => object;
}

const sources = new WeakMap<object, Source>();

/** Makes a collection that can take part in transactions. */
export function made<C extends object>(
  client: KeyspaceClient,
  where: string,
  make: (client: KeyspaceClient) => C,
): C {
  const collection = make(client);
  sources.set(collection, { client, where, make });
  return collection;
}

/** @throws SmaltiError `BAD_OPTION` */
export function sourceOf(collection: object, client: KeyspaceClient): Source {
  const source = sources.get(collection);
  if (source?.client === client) return source;
  const text =
    'tx.on takes what `map`, `set`, `vec`, `queue` and the like have made, of the same group as the transaction';
  throw new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied' });
}
