import type { Database } from '../database.ts';

const KEYS_PER_PAGE = 1_000;

/**
 * Yields the keys that start with `prefix` in order, or only those after the key `after`. The caller may
 * write between two keys.
 */
export function* keysWithPrefix(
  system: Database,
  prefix: string,
  after: string | null = null,
): Iterable<string> {
  if (after === null && system.typeOf(prefix) !== null) yield prefix;
  for (let cursor: string | null = after ?? prefix; cursor?.startsWith(prefix);) {
    const page = system.page(cursor, KEYS_PER_PAGE);
    for (const key of page.keys) if (key.startsWith(prefix)) yield key;
    cursor = page.next;
  }
}
