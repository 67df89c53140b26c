import { SmaltiError } from '@smalti/core';
import type { Backend } from '../backend/state-view.ts';

/** The origin of a collection handle. */
export interface Source {
  readonly client: Backend;
  /** Names the collection in messages: `map users`. */
  readonly where: string;
  readonly hasSchema: boolean;
  /** Creates a handle to the same collection on another client. */
  readonly make: (client: Backend) => object;
}

/**
 * This symbol replaces a `WeakMap`, which would slow the garbage collector, because programs make a handle
 * for each call.
 */
const SOURCE = Symbol('source');

/** Makes a collection that can take part in transactions. */
export function newHandle<C extends object>(source: Source & { readonly make: (client: Backend) => C }): C {
  return Object.defineProperty(source.make(source.client) as C, SOURCE, {
    value: source,
    configurable: true,
  });
}

/** @throws SmaltiError `BAD_OPTION` */
export function sourceOf(collection: object, client: Backend): Source {
  const source = (collection as { [SOURCE]?: Source } | undefined)?.[SOURCE];
  if (source?.client === client) return source;
  const text =
    'tx.on needs a collection from `map`, `set`, `vec`, `queue` or a similar method, in the same group as the transaction';
  throw new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied' });
}
