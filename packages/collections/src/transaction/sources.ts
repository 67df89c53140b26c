import { SmaltiError } from '@smalti/core';
import type { Backend } from '../typed/state-view.ts';

/** The origin of a collection handle. */
export interface Source {
  readonly client: Backend;
  /** Names the collection in messages: `map users`. */
  readonly where: string;
  /** Creates a handle to the same collection on another client. */
  readonly make: (client: Backend) => object;
}

const sources = new WeakMap<object, Source>();

/** Makes a collection that can take part in transactions. */
export function made<C extends object>(client: Backend, where: string, make: (client: Backend) => C): C {
  const collection = make(client);
  sources.set(collection, { client, where, make });
  return collection;
}

/** @throws SmaltiError `BAD_OPTION` */
export function sourceOf(collection: object, client: Backend): Source {
  const source = sources.get(collection);
  if (source?.client === client) return source;
  const text =
    'tx.on needs a collection from `map`, `set`, `vec`, `queue` or a similar method, in the same group as the transaction';
  throw new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied' });
}
