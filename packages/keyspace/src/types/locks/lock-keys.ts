import type { OwnNames } from '../../operation/touches.ts';
import { MAX_COLLECTION_KEY_BYTES } from '../../storage/limits.ts';

/**
 * The maximum length of a lock's name. The key that stores the lock's holders is the name with a one-byte
 * prefix.
 */
export const MAX_LOCK_NAME_BYTES = MAX_COLLECTION_KEY_BYTES - 1;
/**
 * A contended transaction takes a lock. The name of that lock is this prefix, followed by the key and a zero
 * byte.
 */
export const TRANSACTION_LOCK_PREFIX = '\0transaction\0';
/** That lock is never renewed, so a dead or slow process delays the others no longer than this. */
export const TRANSACTION_LOCK_TTL_MS = 1_000;

/**
 * This hash of the system database has a field for each lock, with the token and the id of its newest holder.
 * A condition on that token holds until the lock is granted again.
 */
export const LAST_HOLDERS_KEY = '#last-holders';

const MAX_REFRESH_MS = 60_000;

/**
 * Returns the key of a lock's holders in the system database: a hash with expiring fields, each holding a
 * token and a note.
 */
export function leaseKey(name: string): string {
  return `l${name}`;
}

/** Returns the key in the system database that stores the processes waiting for a lock. */
export function waitersKey(name: string): string {
  return `p${name}`;
}

/** Returns how often a waiter must repeat `lock` to stay in the wait queue, in milliseconds. */
export function waiterRefreshMs(ttlMs: number): number {
  return Math.min(ttlMs, MAX_REFRESH_MS);
}

/**
 * The operation uses the lock in its field `name`. A contended transaction takes a lock for its key. For such
 * a lock, the operation needs the right `onKey` on that key instead of the `lock` right, unless it asks for a
 * longer lease than a transaction does.
 */
export function usesLock(
  onKey: 'read' | 'write',
): (operation: { readonly name: string; readonly ttl?: number | bigint }) => OwnNames {
  return ({ name, ttl = 0 }) => {
    if (!name.startsWith(TRANSACTION_LOCK_PREFIX) || ttl > TRANSACTION_LOCK_TTL_MS) return [['lock', name]];
    const [key = ''] = name.slice(TRANSACTION_LOCK_PREFIX.length).split('\0', 1);
    return [[onKey, key]];
  };
}
