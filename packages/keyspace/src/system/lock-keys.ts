import { MAX_COLLECTION_KEY_BYTES } from '../limits.ts';

/** The maximum length of a lock's name. The key of its holders adds a one-byte prefix. */
export const MAX_LOCK_NAME_BYTES = MAX_COLLECTION_KEY_BYTES - 1;
/** The names of the locks that contended transactions take start with this prefix, and continue with the key and a zero byte. */
export const TRANSACTION_LOCK_PREFIX = '\0transaction\0';

const MAX_REFRESH_MS = 60_000;

/** Returns the key of a lock's holders in the system database: a hash with expiring fields, each holding a token and a note. */
export function leaseKey(name: string): string {
  return `l${name}`;
}

/** Returns the key of the processes that wait for a lock. */
export function waitersKey(name: string): string {
  return `p${name}`;
}

/** Returns how often a waiter must repeat `lock` to keep its field, in milliseconds. */
export function waiterRefreshMs(ttlMs: number): number {
  return Math.min(ttlMs, MAX_REFRESH_MS);
}
