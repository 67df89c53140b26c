import { resolveShortCursor, toShortCursor } from '@smalti/core-internal';
import type { KvMachine, KvQuery, KvResult } from '@smalti/keyspace';
import { isKeyType } from '@smalti/keyspace/internal';
import type { KeyPage, KeySummary, KeyType } from '@smalti/node/internal/view';

/** The number of keys per page. */
const KEYS_PER_PAGE = 50;
/** The maximum number of keys examined for one page, because examining them blocks the event loop. */
const MAX_EXAMINED_KEYS = 2_000;
/** The number of keys per scan query. */
const KEYS_PER_SCAN = 100;

/**
 * A page ends early when its keys or member names total this many bytes, because names are never truncated.
 */
export const MAX_NAME_BYTES = 256 * 1024;

export interface KeyQuery {
  readonly prefix: string;
  /** `next` of the previous page, or null for the first page. */
  readonly after: string | null;
  /** Null for any type. */
  readonly type: KeyType | null;
}

/** Returns a page of key summaries in byte order. A short or empty page can still have a next page. */
export function keyPage(machine: KvMachine, now: number, { prefix, after, type }: KeyQuery): KeyPage {
  const keys: KeySummary[] = [];
  let last = after === null ? null : resolveShortCursor(after, (start) => keysAfter(machine, start));
  // A shortened cursor can lie before a longer prefix.
  if (last !== null && last < prefix) last = null;
  let examined = 0;
  let bytes = 0;
  const page = (next: string | null): KeyPage => ({
    keys,
    next: next === null ? null : toShortCursor(next),
    total: machine.keyCounts.find(({ db }) => db === 0)?.size ?? 0,
  });
  const examine = (key: string): void => {
    const found = summarizeKey(machine, now, key);
    if (found !== null && (type === null || found.type === type)) keys.push(found);
    last = key;
    examined++;
    bytes += key.length;
  };
  if (last === null && prefix !== '') examine(prefix);
  while (examined < MAX_EXAMINED_KEYS) {
    const found = machine.query({ op: 'scan', after: last, count: KEYS_PER_SCAN });
    if (found.kind !== 'page') return page(null);
    for (const key of found.keys) {
      if (!key.startsWith(prefix)) return page(null);
      examine(key);
      if (keys.length === KEYS_PER_PAGE || bytes >= MAX_NAME_BYTES) return page(key);
    }
    if (found.next === null) return page(null);
    last = found.next;
  }
  return page(last);
}

function* keysAfter(machine: KvMachine, start: string): Generator<string, undefined> {
  for (let after: string | null = start; after !== null;) {
    const found: KvResult = machine.query({ op: 'scan', after, count: KEYS_PER_SCAN });
    if (found.kind !== 'page') return;
    yield* found.keys;
    after = found.next;
  }
}

/** Returns the type, size and expiry of a key, or null if it does not exist. */
export function summarizeKey(machine: KvMachine, now: number, key: string): KeySummary | null {
  const type = textIn(machine.query({ op: 'type', key }));
  if (type === null || !isKeyType(type)) return null;
  const size: KvQuery =
    type === 'string'
      ? { op: 'strlen', key }
      : type === 'stream'
        ? { op: 'xlen', key }
        : { op: 'size', key, type };
  const expiry = machine.query({ op: 'expiry', key });
  const expiresMs =
    expiry.kind === 'expiry' && expiry.at !== null ? Math.max(0, Number(expiry.at) - now) : null;
  return { key, type, size: queryNumber(machine, size), expiresMs };
}

function queryNumber(machine: KvMachine, query: KvQuery): number {
  const found = machine.query(query);
  return found.kind === 'integer' ? Number(found.value) : 0;
}

function textIn(result: KvResult): string | null {
  return result.kind === 'value' ? result.value : null;
}
