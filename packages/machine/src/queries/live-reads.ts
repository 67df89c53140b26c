// This file decides which live queries must run again. It keeps the read set of each query, which is the key
// ranges that its last run has read. When the replica applies a write to one of those ranges, the query is
// marked as stale, and its subscriber is notified. All read sets share a memory budget.
import { SmaltiError } from '@smalti/core';
import type { ReadSetShare, TrackedQuery } from '@smalti/core-internal';
import type { ServiceCall } from '../formats/service-codecs.ts';
import { HandlerScope } from '../maps/machine-map.ts';
import type { AnyStore, Writes } from '../store/writes.ts';
import { IndexedRange, RangeIndex } from './range-index.ts';
import { copyBound, type KeyRange, type ReadSet, totalBytes } from './read-set.ts';

/** The budget of a replica whose host has not set one. */
const DEFAULT_BUDGET_BYTES = 64 * 1024 * 1024;

/**
 * The call of a live query has a function under this key, which takes the reads of a successful or rejected
 * run before the state changes again. If the run has read a snapshot, the function also takes the
 * {@link LiveReads.changeCount} of that snapshot.
 */
export const KEEP_READS = Symbol('keep reads');
/** The queue calls this member when a live query that it has deferred should be asked again. */
export const MARK_STALE = Symbol('mark stale');
/** The queue calls this member when a live query starts to wait for a run on a pinned state. */
export const WATCH_READS = Symbol('watch reads');
export type TrackedCall = ServiceCall & {
  readonly [KEEP_READS]?: (reads: ReadSet, changeCount?: number) => void;
  readonly [WATCH_READS]?: () => void;
  readonly [MARK_STALE]?: () => void;
};

interface LiveQuery {
  readonly onStale: () => void;
  readonly share: ReadSetShare | undefined;
  /** The sorted read set of the last run. The index has all of it, unless the query is stale. */
  ranges: readonly IndexedRange<LiveQuery>[];
  bytes: number;
  /** True if the last run has enlarged the read set. */
  hasGrown: boolean;
  isStale: boolean;
  /**
   * The index has had all of `ranges` since this change count, and no change has touched them. It is null
   * after a change that has.
   */
  untouchedSince: number | null;
}

/**
 * Finds the live queries that a committed write touches, and keeps their read sets within a budget.
 *
 * A write removes only the ranges that it touches from the index. The others stay, because the next run
 * usually reads them again.
 */
export class LiveReads {
  /** The memory that all read sets may take. */
  budgetBytes = DEFAULT_BUDGET_BYTES;
  readonly #queries = new Set<LiveQuery>();
  readonly #index = new RangeIndex<LiveQuery>();
  #bytes = 0;
  #changeCount = 0;

  /** The number of changes that were reported so far. A snapshot lacks all changes after its count. */
  get changeCount(): number {
    return this.#changeCount;
  }

  /** The number of open live queries. */
  get size(): number {
    return this.#queries.size;
  }

  track(call: ServiceCall, onStale: () => void, share?: ReadSetShare): TrackedQuery {
    const live: LiveQuery = {
      onStale,
      share,
      ranges: [],
      bytes: 0,
      hasGrown: false,
      isStale: true,
      untouchedSince: null,
    };
    this.#queries.add(live);
    const query: TrackedCall = {
      ...call,
      [KEEP_READS]: (reads, changeCount = this.#changeCount) => {
        if (this.#queries.has(live)) timed(live, () => this.#keepReads(live, reads, changeCount));
      },
      [WATCH_READS]: () => {
        if (live.untouchedSince !== null) return;
        live.untouchedSince = this.#changeCount;
        timed(live, () => {
          for (const range of live.ranges) this.#index.add(range);
        });
      },
      [MARK_STALE]: () => {
        if (this.#queries.has(live)) markStale(live);
      },
    };
    const close = (): void => {
      this.#queries.delete(live);
      this.#replaceRanges(live, []);
    };
    return { query, close, checkBudget: () => this.#checkBudget(live, call.name) };
  }

  markWrites({ ranges, keys }: Writes): void {
    this.#changeCount++;
    if (this.#queries.size === 0) return;
    for (const [from, to] of ranges) this.#markReaders(from, to);
    for (const [key] of keys) this.#markReaders(key, key);
  }

  markAll(): void {
    this.#changeCount++;
    for (const live of this.#queries) markTouched(live);
  }

  /**
   * The changes after a snapshot could not mark the reads of a run on it. So the query stays fresh only if
   * its previous read set covers the new one, and none of those changes has touched it. Otherwise it runs
   * once more, and the new read set then serves as the previous one.
   */
  #keepReads(live: LiveQuery, reads: ReadSet, changeCount: number): void {
    const { untouchedSince, ranges } = live;
    const isCurrent =
      changeCount === this.#changeCount ||
      (untouchedSince !== null && untouchedSince <= changeCount && reads.isCoveredBy(ranges));
    this.#replaceRanges(live, reads.fit(this.#allowedBytes(live)));
    live.untouchedSince = this.#changeCount;
    live.isStale = false;
    if (!isCurrent) markStale(live);
  }

  #markReaders(first: string, last: string): void {
    for (const range of this.#index.overlapping(first, last)) {
      this.#index.delete(range);
      markTouched(range.owner);
    }
  }

  /**
   * A read set may take a sixteenth of an empty budget, and steeply less as the budget fills. So large sets
   * are widened first, and the last part of each budget remains for sets that cannot be widened further.
   */
  #allowedBytes({ share, bytes }: LiveQuery): number {
    const budgets = [{ used: this.#bytes, limit: this.budgetBytes }, ...(share?.budgets() ?? [])];
    return Math.min(...budgets.map(({ used, limit }) => (limit / 16) * (1 - (used - bytes) / limit) ** 5));
  }

  #checkBudget({ share, hasGrown }: LiveQuery, name: string): SmaltiError | null {
    if (!hasGrown) return null;
    const exceedsShare = share?.claim() === false;
    if (!exceedsShare && this.#bytes <= this.budgetBytes) return null;
    const why = exceedsShare
      ? "those of the ticket's subject have used up their share of this node's memory: end some"
      : `those of this node have used up their ${this.budgetBytes} bytes: end some, or raise --max-old-space-size`;
    const text = `out of memory for the live query ${name}. Live queries record the keys that they read, and ${why}`;
    return new SmaltiError('OVERLOADED', text, { retryable: true });
  }

  #replaceRanges(live: LiveQuery, ranges: readonly KeyRange[]): void {
    const previous = live.ranges;
    let at = 0;
    live.ranges = ranges.map(({ from, to }) => {
      let range: IndexedRange<LiveQuery> | undefined;
      for (let old = previous[at]; old !== undefined && old.from <= from; old = previous[++at]) {
        if (old.from === from && old.to === to) range = old;
        else this.#index.delete(old);
      }
      range ??= new IndexedRange(copyBound(from), copyBound(to), live);
      this.#index.add(range);
      return range;
    });
    for (const old of previous.slice(at)) this.#index.delete(old);
    const growth = totalBytes(ranges) - live.bytes;
    live.hasGrown = growth > 0;
    live.bytes += growth;
    this.#bytes += growth;
    live.share?.add(growth);
  }
}

function timed({ share }: LiveQuery, work: () => void): void {
  if (share === undefined) work();
  else share.timed(work);
}

function markTouched(live: LiveQuery): void {
  live.untouchedSince = null;
  if (!live.isStale) markStale(live);
}

function markStale(live: LiveQuery): void {
  live.isStale = true;
  live.onStale();
}

/** Marks live queries while a replica runs a command that was logged in the form of `defineMachine`. */
export class MarkingScope extends HandlerScope {
  readonly #index: LiveReads;

  constructor(store: AnyStore, warn: HandlerScope['warn'], index: LiveReads) {
    super(store, warn);
    this.#index = index;
  }

  override write(key: string, value: string | undefined): boolean {
    this.#index.markWrites({ ranges: [], keys: [[key, value]] });
    return super.write(key, value);
  }

  override clear(from: string, to: string): void {
    this.#index.markWrites({ ranges: [[from, to]], keys: [] });
    super.clear(from, to);
  }
}
