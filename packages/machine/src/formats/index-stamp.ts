// A leader that maintains the indexes writes a *stamp*, which names its cluster and term, no later than its
// first write to a user's map.
import { HIDDEN_PREFIX } from '../declaration/handler-table.ts';
import { encodeStored } from '../values/value-codec.ts';

/** The keys of the catalog, the stamp and the progress of each index start with this prefix. */
export const INDEX_ROWS_PREFIX = `${HIDDEN_PREFIX}index\0`;
export const STAMP_KEY = `${INDEX_ROWS_PREFIX}stamp`;

/** The term alone is not enough, because a restore starts the terms again. */
export function stampOf(cluster: string, term: number): string {
  return encodeStored([cluster, term]);
}
