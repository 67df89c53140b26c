import type { KvInteger } from '../../storage/values/integer.ts';

/** A range of ranks: `from` is inclusive, and `end` is exclusive. */
export interface Span {
  readonly from: number;
  readonly end: number;
}

/**
 * Resolves an inclusive range of indexes, where negative ones count from the end. An empty span has `from`
 * equal to `end`.
 */
export function resolveSpan(from: KvInteger, to: KvInteger, size: number): Span {
  const first = Math.max(0, resolveRank(from, size));
  const last = Math.min(size - 1, resolveRank(to, size));
  return first > last ? { from: 0, end: 0 } : { from: first, end: last + 1 };
}

/**
 * Resolves an index that may count from the end. The result is negative if the index lies before the first
 * element.
 */
export function resolveRank(index: KvInteger, size: number): number {
  const rank = Number(index);
  return rank < 0 ? rank + size : rank;
}
