import type { KvInteger } from './machine/integer.ts';

/** Ranks from the first on, up to the one before `end`. */
export interface Span {
  readonly from: number;
  readonly end: number;
}

/** The ranks from one to another, both included; those below 0 count from the end. Empty ones end where they begin. */
export function spanOf(from: KvInteger, to: KvInteger, size: number): Span {
  const first = Math.max(0, rankOf(from, size));
  const last = Math.min(size - 1, rankOf(to, size));
  return first > last ? { from: 0, end: 0 } : { from: first, end: last + 1 };
}

/** Below 0 for an index that is before the first. */
export function rankOf(index: KvInteger, size: number): number {
  const rank = Number(index);
  return rank < 0 ? rank + size : rank;
}
