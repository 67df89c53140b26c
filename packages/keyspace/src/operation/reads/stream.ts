import type { KvResult, KvScored } from '../result.ts';
import { itemBytes, type Listing, type Steps } from './listing.ts';

/** A result that takes more steps than this, or has more bytes, is streamed. */
export const MAX_DIRECT_STEPS = 4_096;
const MAX_DIRECT_BYTES = 256 * 1024;

/** A page of a stream ends after this many steps, or once its items total this many bytes. */
export const MAX_PAGE_STEPS = 1_024;
const MAX_PAGE_BYTES = 64 * 1024;

/**
 * A query that costs nothing. It serves as a read barrier: once it is answered, the machine may be read
 * directly.
 */
export const READ_BARRIER = Object.freeze({ op: 'exists', keys: [] } as const);

/** Consecutive items of a query's result. */
export type KvPage = Extract<KvResult, { readonly kind: 'values' | 'scored' }>;

/** The data that a stream keeps in memory. */
export interface StreamSource {
  readonly db: number;
  /** Null if the stream holds several keys, or the whole database. */
  readonly key: string | null;
  /** The estimated memory of that data when the stream was opened. */
  readonly bytes: number;
}

type Item = string | KvScored | null;

/**
 * A large result, computed page by page from the state as it was when the stream was opened. The caller
 * decides when to compute the next page, so it can wait for a socket or let other work run. Writes have to
 * copy any data that a stream still reads, so release a stream promptly.
 */
export class KvStream {
  readonly kind = 'stream';
  readonly source: StreamSource;
  readonly #listing: Listing;

  /** @param listing must read only data that later writes leave unchanged. */
  constructor(listing: Listing, source: StreamSource = { db: 0, key: null, bytes: 0 }) {
    this.source = source;
    this.#listing = listing;
  }

  /** The working memory needed to compute the pages, in bytes, excluding the current page. */
  get memory(): number {
    return this.#listing.memory ?? 0;
  }

  /**
   * Returns the number of items in all pages. If they have to be counted, the generator yields after each
   * page's worth of work.
   */
  *count(): Generator<undefined, number> {
    const listing = this.#listing;
    if (listing.length !== null) return listing.length;
    let [count, steps] = [0, 0];
    for (const item of listing.unordered?.() ?? listing.steps()) {
      if (item !== undefined) count++;
      if (++steps % MAX_PAGE_STEPS === 0) yield;
    }
    return count;
  }

  /**
   * Yields the result in order, from its beginning. Each page takes a bounded amount of work, so a page can
   * be empty.
   */
  *pages(): Generator<KvPage, undefined> {
    const { kind } = this.#listing;
    let items: Item[] = [];
    let [steps, bytes] = [0, 0];
    for (const item of this.#listing.steps() as Steps<Item>) {
      if (item !== undefined) {
        items.push(item);
        bytes += itemBytes(item);
      }
      if (++steps < MAX_PAGE_STEPS && bytes < MAX_PAGE_BYTES) continue;
      yield toPage(kind, items);
      [items, steps, bytes] = [[], 0, 0];
    }
    if (items.length > 0) yield toPage(kind, items);
  }

  /** Releases the snapshot. The stream may not be used afterwards. */
  release(): void {
    this.#listing.release?.();
  }
}

/** Returns the whole result if it is small; otherwise null, after a bounded amount of work. */
export function smallResult(listing: Listing): KvPage | null {
  if ((listing.length ?? 0) > MAX_DIRECT_STEPS) return null;
  const items: Item[] = [];
  let steps = 0;
  let bytes = 0;
  for (const item of listing.steps() as Steps<Item>) {
    if (item !== undefined) {
      items.push(item);
      bytes += itemBytes(item);
    }
    if (++steps > MAX_DIRECT_STEPS || bytes > MAX_DIRECT_BYTES) return null;
  }
  return toPage(listing.kind, items);
}

/** @param items come from a listing of that kind. */
export function toPage(kind: Listing['kind'], items: readonly Item[]): KvPage {
  return kind === 'values'
    ? { kind, values: items as readonly (string | null)[] }
    : { kind, key: null, members: items as readonly (KvScored | null)[] };
}
