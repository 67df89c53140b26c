import type { Entry, Type } from '../../storage/entries/types.ts';
import { MAX_COLLECTION_KEY_BYTES } from '../../storage/limits.ts';
import type { Database } from '../database.ts';
import { KEY_TOO_LONG, type KvResult } from '../result.ts';

/**
 * Replaces the value at the key with a collection of these entries, which must be sorted by member. If there
 * are no entries, the key is removed. The result is the number of entries.
 */
export function putCollection(
  database: Database,
  key: string,
  type: Type,
  entries: readonly Entry[],
): KvResult {
  if (entries.length > 0 && key.length > MAX_COLLECTION_KEY_BYTES) return KEY_TOO_LONG;
  database.remove(key);
  return database.change(key, type, (draft) => {
    if (entries.length > 0) draft.refill(entries);
    return { kind: 'integer', value: entries.length };
  });
}
