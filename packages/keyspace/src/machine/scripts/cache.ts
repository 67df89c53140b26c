import { contentAt, type Database } from '../../operation/database.ts';
import { OK } from '../../operation/result.ts';
import type { Draft } from '../../storage/entries/types.ts';
import { textOf } from '../../storage/values/item.ts';

/*
 * The script cache is one hash in the system database, so it is replicated, and FLUSHALL leaves it alone. The
 * cache's limits are part of machine version 4. A script that SCRIPT LOAD added is never evicted, because a
 * client cannot recover from NOSCRIPT inside MULTI.
 */

const CACHE_KEY = '#scripts';
/** This field holds the total bytes that all scripts count against the cache's size limit. */
const BYTES_FIELD = 'bytes';
/**
 * A script's field is named by this prefix followed by the script's SHA-1 hash. The field holds the script's
 * eviction position and its source.
 */
const SOURCE_PREFIX = 's';
/**
 * Each script that may be evicted has another field, named by this prefix, its eviction position and its
 * SHA-1 hash. These fields sort oldest first, and before all other fields.
 */
const EVICTABLE_PREFIX = '!';
/**
 * A script's eviction position is the index of the log entry that added it. A script that is never evicted
 * has this value instead.
 */
const PINNED_POSITION = '-'.repeat(16);

export const MAX_CACHE_BYTES = 32 * 1024 * 1024;
/** The number of scripts that are kept for EVAL, as in Redis 7.4. */
export const MAX_EVICTABLE_SCRIPTS = 500;
/** Each script counts this many bytes against the cache's size limit, in addition to its source. */
const SCRIPT_OVERHEAD_BYTES = 256;

/** A script in the cache. */
export interface CachedScript {
  readonly source: string;
  /** True if SCRIPT LOAD added the script, which is then never evicted. */
  readonly pinned: boolean;
}

/** Returns the script with this SHA-1 hash, or null. */
export function cachedScript({ system }: Database, sha: string): CachedScript | null {
  const item = contentAt(system, CACHE_KEY, 'hash')?.get(SOURCE_PREFIX + sha);
  if (item === undefined) return null;
  return {
    source: textOf(item).slice(PINNED_POSITION.length),
    pinned: textOf(item).startsWith(PINNED_POSITION),
  };
}

/** Returns the bytes that a script counts against the cache's size limit. */
export function scriptBytes(source: string): number {
  return source.length + SCRIPT_OVERHEAD_BYTES;
}

/**
 * Adds a script, or pins a script that is already cached. Returns false if the script does not fit even after
 * all evictable scripts are evicted.
 */
export function cacheScript(
  { system, index }: Database,
  sha: string,
  { source, pinned }: CachedScript,
): boolean {
  let fits = false;
  system.change(CACHE_KEY, 'hash', (cache) => {
    remove(cache, sha);
    const excess = (): boolean => bytesIn(cache) + scriptBytes(source) > MAX_CACHE_BYTES;
    for (let count = cache.rank(BYTES_FIELD); count > 0; count--) {
      if (!excess() && (pinned || count < /* mark: script-cache-limit */ MAX_EVICTABLE_SCRIPTS)) break;
      remove(cache, cache.at(0)?.[0].slice(EVICTABLE_PREFIX.length + PINNED_POSITION.length) ?? '');
    }
    fits = !excess();
    if (!fits) return OK;
    const place = pinned ? PINNED_POSITION : String(index).padStart(PINNED_POSITION.length, '0');
    cache.set(SOURCE_PREFIX + sha, place + source);
    if (!pinned) cache.set(EVICTABLE_PREFIX + place + sha, '');
    cache.set(BYTES_FIELD, String(bytesIn(cache) + scriptBytes(source)));
    return OK;
  });
  return fits;
}

/** Returns the number of scripts, and the bytes that they count against the cache's size limit. */
export function cacheSize({ system }: Database): { readonly count: number; readonly bytes: number } {
  const cache = contentAt(system, CACHE_KEY, 'hash');
  if (cache === null) return { count: 0, bytes: 0 };
  return { count: cache.size - cache.rank(SOURCE_PREFIX), bytes: bytesIn(cache) };
}

/** Removes all scripts. */
export function flushScripts({ system }: Database): void {
  system.remove(CACHE_KEY);
}

function remove(cache: Draft, sha: string): void {
  const item = cache.get(SOURCE_PREFIX + sha);
  if (item === undefined) return;
  const text = textOf(item);
  cache.delete(SOURCE_PREFIX + sha);
  cache.delete(EVICTABLE_PREFIX + text.slice(0, PINNED_POSITION.length) + sha);
  cache.set(BYTES_FIELD, String(bytesIn(cache) - scriptBytes(text.slice(PINNED_POSITION.length))));
}

function bytesIn(cache: Pick<Draft, 'get'>): number {
  return Number(textOf(cache.get(BYTES_FIELD) ?? ''));
}
