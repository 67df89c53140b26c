// This file fills one page with the rows of a range that pass a filter, and finds the place where the page
// stops. The work is bounded, because a filter may reject every row of a large map.
import { decodeText } from '../values/binary-string.ts';
import { decodeStored } from '../values/value-codec.ts';
import type { Layout } from './catalog.ts';
import {
  type Entry,
  type IndexAccess,
  type PositionRange,
  readEntries,
  readStoredRow,
} from './entry-reads.ts';

/** A page stops once its filter has rejected this many rows, or rows of this stored size. */
const MAX_REJECTED_ROWS = 1_000;
const MAX_REJECTED_BYTES = 4 * 1024 * 1024;
/** A page with a fixed end has at most this many times its limit, because a client chooses that end. */
const MAX_PAGE_GROWTH = 10;
/**
 * A page with a fixed end may reject this many times as much. If its end is where a bound once stopped it,
 * one more rejected row would otherwise make it overflow.
 */
const MAX_REJECTED_GROWTH = 2;

export type Row = [key: string, value: unknown];

export interface PageScan {
  readonly range: PositionRange;
  readonly isDescending: boolean;
  readonly limit: number;
  /** True if the range ends at the cursor `until`. */
  readonly hasFixedEnd: boolean;
  /** The page ends with the row that brings its stored size to this number. */
  readonly maxBytes: number;
  readonly accepts: ((row: Row) => boolean) | undefined;
}

/**
 * The entries between which a page stops, in the order of its scan. Only rejected rows lie between them. A
 * plain cursor reveals one of the two, so both have passed the filter, unless a bound has stopped the scan.
 */
export type PageStop = readonly [last: Entry, following: Entry];

export interface ScannedPage {
  /** The rows are in the order of the scan. */
  readonly rows: Row[];
  /** It is null if the page has reached the end of its range. */
  readonly stop: PageStop | null;
}

/** A full page looks ahead for one more accepted row, so that it is rarely followed by an empty one. */
export function scanPage(access: IndexAccess, layout: Layout, scan: PageScan): ScannedPage {
  const { range, isDescending, limit, hasFixedEnd, maxBytes, accepts } = scan;
  const maxRows = hasFixedEnd ? MAX_PAGE_GROWTH * limit : limit;
  const slack = hasFixedEnd ? MAX_REJECTED_GROWTH : 1;
  let requested = maxRows + 1;
  let entries = readEntries(access, layout, range, isDescending, requested);
  const rows: Row[] = [];
  const stopAfter = (last: number, following = last + 1): ScannedPage => ({
    rows,
    stop: [entries[last] as Entry, entries[following] as Entry],
  });
  let [bytes, rejectedBytes, lastAccepted] = [0, 0, -1];
  for (let at = 0; ; at++) {
    if (at === requested) {
      const rest = rangeAfter(range, entries[at - 1] as Entry, isDescending);
      entries = entries.concat(readEntries(access, layout, rest, isDescending, requested));
      requested *= 2;
    }
    const entry = entries[at];
    if (entry === undefined) return { rows, stop: null };
    const isFull = rows.length === maxRows || bytes >= maxBytes;
    if (isFull && accepts === undefined) return stopAfter(lastAccepted);
    if (at - rows.length >= slack * MAX_REJECTED_ROWS || rejectedBytes >= slack * MAX_REJECTED_BYTES)
      return /* mark: stop-at-bound */ stopAfter(isFull ? lastAccepted : at - 1);
    const stored = /* mark: reads-candidate */ readStoredRow(access, layout, entry);
    const row: Row = [decodeText(entry.rowKey), decodeStored(stored)];
    if (accepts?.(row) === false) rejectedBytes += entry.rowKey.length + stored.length;
    else if (isFull) return stopAfter(lastAccepted, at);
    else {
      rows.push(row);
      bytes += entry.rowKey.length + stored.length;
      lastAccepted = at;
    }
  }
}

/** Returns the edge just after a position, in the direction of a read. */
export function edgeAfter(position: string, isDescending: boolean): string {
  return isDescending ? position : `${position}\0`;
}

function rangeAfter({ low, high }: PositionRange, { position }: Entry, isDescending: boolean): PositionRange {
  const edge = edgeAfter(position, isDescending);
  return isDescending ? { low, high: edge } : { low: edge, high };
}
