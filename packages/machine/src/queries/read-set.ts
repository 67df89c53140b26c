// This file records the keys and key ranges that one run of a live query reads, including keys that do not
// exist. If the ranges take too much memory, they are merged into wider ones. The result may then cover keys
// that were not read, but it never omits a key that was.
import { PREFIX_END, type ReadRecorder } from '../maps/machine-map.ts';
import { borrowBytes, fromCharCodes } from '../values/binary-string.ts';

/** The largest read set that a live query keeps. */
const MAX_READ_SET_BYTES = 512 * 1024;
/** The memory of an indexed range besides the characters of its bounds. */
const RANGE_OVERHEAD_BYTES = 144;
/** A longer key stands for all keys that begin with this many of its bytes. */
const MAX_BOUND_BYTES = 1_024;
/** A widened range keeps this many bytes of its bounds, after the prefix by which ranges were joined. */
const MIN_BOUND_BYTES = 48;

/** A range of store keys within one map. `to` is exclusive. */
export interface KeyRange {
  readonly from: string;
  readonly to: string;
}

/** Records the reads of one run. It changes nothing else, because the watchdog may terminate the run. */
export class ReadSet implements ReadRecorder {
  #ranges: KeyRange[] = [];
  #bytes = 0;
  /** Caches the merged ranges until the next read, because each query that shares the run needs them. */
  #merged: readonly KeyRange[] | null = null;

  addKey(key: string): void {
    this.#add(shorten(key, `${key}\0`, MAX_BOUND_BYTES));
  }

  addRange(from: string, to: string): void {
    if (from >= to) return;
    const range = shorten(from, to, MAX_BOUND_BYTES);
    const last = this.#ranges.at(-1);
    // Each step of a scan extends the range of the step before.
    if (last !== undefined && range.from <= last.from && range.to >= last.to) {
      this.#bytes += rangeBytes(range) - rangeBytes(last);
      this.#ranges[this.#ranges.length - 1] = range;
      this.#merged = null;
    } else this.#add(range);
  }

  /**
   * Returns sorted, disjoint ranges that cover all reads. They exceed `maxBytes` only if one short range for
   * each map does.
   */
  fit(maxBytes: number): readonly KeyRange[] {
    const ranges = this.#mergedRanges;
    const limit = Math.min(maxBytes, MAX_READ_SET_BYTES);
    return totalBytes(ranges) <= limit ? ranges : widen(ranges, limit);
  }

  /** Returns true if each range that was read lies within one of these, which must be sorted. */
  isCoveredBy(ranges: readonly KeyRange[]): boolean {
    let at = 0;
    return this.#mergedRanges.every(({ from, to }) => {
      while (at < ranges.length && (ranges[at] as KeyRange).to < to) at++;
      return at < ranges.length && (ranges[at] as KeyRange).from <= from;
    });
  }

  get #mergedRanges(): readonly KeyRange[] {
    this.#merged ??= mergeOverlapping(this.#ranges);
    return this.#merged;
  }

  #add(range: KeyRange): void {
    this.#ranges.push(range);
    this.#merged = null;
    this.#bytes += rangeBytes(range);
    if (this.#bytes <= 3 * MAX_READ_SET_BYTES) return;
    this.#ranges = [...this.fit(MAX_READ_SET_BYTES)];
    this.#merged = null;
    this.#bytes = totalBytes(this.#ranges);
  }
}

/** Estimates the memory that the ranges take in the index. */
export function totalBytes(ranges: readonly KeyRange[]): number {
  return ranges.reduce((sum, range) => sum + rangeBytes(range), 0);
}

/** Returns a copy of a bound, because a slice would keep the whole of a long key or of a chunk in memory. */
export function copyBound(bound: string): string {
  return fromCharCodes(borrowBytes(bound));
}

function rangeBytes({ from, to }: KeyRange): number {
  return RANGE_OVERHEAD_BYTES + from.length + to.length;
}

function mergeOverlapping(ranges: readonly KeyRange[]): KeyRange[] {
  const merged: KeyRange[] = [];
  for (const range of [...ranges].sort((a, b) => (a.from < b.from ? -1 : a.from === b.from ? 0 : 1))) {
    const last = merged.at(-1);
    if (last === undefined || range.from > last.to) merged.push(range);
    else if (range.to > last.to) merged[merged.length - 1] = { from: last.from, to: range.to };
  }
  return merged;
}

/**
 * Joins the neighbours whose keys share a prefix, and chooses the longest prefix with which the result fits.
 * So the reads of `a/1`, `a/2` and `c/1` become two ranges that leave out `b/`, before they become one.
 */
function widen(ranges: readonly KeyRange[], maxBytes: number): KeyRange[] {
  const sharedWithNext = ranges.map(({ to }, at) => sharedKeyBytes(to, ranges[at + 1]?.from ?? ''));
  /** Returns null as soon as the result exceeds `limit`. */
  const join = (prefixBytes: number, limit: number): KeyRange[] | null => {
    const joined: KeyRange[] = [];
    for (let first = 0, last = 0, bytes = 0; last < ranges.length; last++) {
      if ((sharedWithNext[last] as number) >= prefixBytes) continue;
      const { from } = ranges[first] as KeyRange;
      const range = shorten(from, (ranges[last] as KeyRange).to, prefixBytes + MIN_BOUND_BYTES);
      bytes += rangeBytes(range);
      if (bytes > limit) return null;
      joined.push(range);
      first = last + 1;
    }
    return joined;
  };
  let best = join(0, Number.POSITIVE_INFINITY) as KeyRange[];
  let high = 1 + sharedWithNext.reduce((a, b) => Math.max(a, b), 0);
  for (let low = 1; low <= high;) {
    const middle = (low + high) >>> 1;
    const joined = join(middle, maxBytes);
    if (joined === null) high = middle - 1;
    else [best, low] = [joined, middle + 1];
  }
  return best;
}

/**
 * Returns a range that covers the given one, and whose bounds keep at most `keyBytes` bytes of their keys.
 */
function shorten(from: string, to: string, keyBytes: number): KeyRange {
  if (from.length <= keyBytes && to.length <= keyBytes) return { from, to };
  const length = keyOffset(from) + keyBytes;
  return {
    from: from.length > length ? copyBound(from.slice(0, length)) : from,
    to: to.length > length + 1 ? copyBound(to.slice(0, length)) + PREFIX_END : to,
  };
}

/**
 * Returns the length of the common prefix of two keys, or a negative number if they belong to different maps.
 */
function sharedKeyBytes(a: string, b: string): number {
  const end = Math.min(a.length, b.length);
  let length = 0;
  while (length < end && a.charCodeAt(length) === b.charCodeAt(length)) length++;
  return length - keyOffset(a);
}

/** A store key is the name of its map, a zero byte, and the key. */
function keyOffset(storeKey: string): number {
  return storeKey.indexOf('\0') + 1;
}
