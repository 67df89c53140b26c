/*
 * The keys of the archived log, under `v2/<cluster>/segments/` in layout 2 and under
 * `log/<cluster>/segments-1/` in layout 1.
 *
 *   <first>-<last>-<first time>-<last time>-<offset>-<parent>-<id>-<checksum>[-c<index>_<root>][-skip][-start]
 */
import type { ArchiveObject, ChunkName, ClusterId } from '@smalti/core';
import type { ArchiveClient } from './archive-client.ts';
import { type Layout, type LogPoint, padIndex } from './layout.ts';

const KEY_PATTERN = /^(?:log\/([0-9a-f]{32})\/segments-1|v2\/([0-9a-f]{32})\/segments)\/(.+)$/;
const SEGMENT_NAME_PATTERN =
  /^(\d{16})-(\d{16})-(\d{1,16})-(\d{1,16})-(\d{1,16})-([0-9a-f]{16})-([0-9a-f]{16})-([0-9a-f]{8})(?:-c(\d{1,16})_([0-9a-f]{16}))?(-skip)?(-start)?$/;

/** Consecutive committed entries in an archive, as the key of their object describes them. */
export interface Segment {
  readonly layout: Layout;
  readonly cluster: ClusterId;
  /** The indexes of the first and the last entry. */
  readonly first: number;
  readonly last: number;
  /** The group times of those entries. */
  readonly firstTime: number;
  readonly lastTime: number;
  /** How far group time was ahead of calendar time, in milliseconds. */
  readonly leadMs: number;
  /**
   * In layout 2, the id of the entries' epoch. In layout 1, the id of the previous segment, or the short name
   * of the checkpoint at `first - 1`.
   */
  readonly parent: string;
  /** A hash of `parent` and the entries. */
  readonly id: string;
  /**
   * The CRC-32 of the object. Two runtimes can compress the same entries differently, and a key must never
   * get other bytes.
   */
  readonly checksum: string;
  /** The checkpoint on which the last entry agrees, or null. */
  readonly agreed: { readonly index: number; readonly name: string } | null;
  /** True if the segment contains a skip entry. */
  readonly hasSkip: boolean;
  /**
   * True if the log of layout 2 begins here, or resumes after a gap. Any other segment has had a predecessor.
   */
  readonly isStart: boolean;
  /** The size of the object. */
  readonly bytes: number;
  readonly isCold: boolean;
}

/** Returns the 16 hex digits that stand for a checkpoint in keys and records. */
export function shortName({ root }: { readonly root: ChunkName }): string {
  return root.slice(0, 16);
}

export function segmentKey(segment: Segment): string {
  const { cluster, first, last, firstTime, lastTime, leadMs, parent, id, checksum, agreed } = segment;
  const words = [padIndex(first), padIndex(last), firstTime, lastTime, leadMs, parent, id, checksum];
  if (agreed !== null) words.push(`c${agreed.index}_${agreed.name}`);
  if (segment.hasSkip) words.push('skip');
  if (segment.isStart) words.push('start');
  return segmentFolder(segment.layout, cluster) + words.join('-');
}

/**
 * Lists the segments of a cluster, in ascending order of their first index.
 * @param firsts limits the listing to the segments that begin between these two indexes, and some of their
 * neighbours.
 */
export async function listSegments(
  client: ArchiveClient,
  layout: Layout,
  cluster: ClusterId,
  signal: AbortSignal,
  firsts?: readonly [number, number],
): Promise<readonly Segment[]> {
  const listings: (readonly ArchiveObject[])[] = [];
  for (const prefix of firsts === undefined ? [''] : coveringPrefixes(...firsts))
    listings.push(await client.list(segmentFolder(layout, cluster) + prefix, signal));
  return parseSegments(listings.flat());
}

/** Returns the segments in a listing, in ascending order of their first index. */
export function parseSegments(objects: readonly ArchiveObject[]): Segment[] {
  const segments: Segment[] = [];
  for (const { key, bytes, isCold = false } of objects) {
    const [, inLayout1, inLayout2, words = ''] = KEY_PATTERN.exec(key) ?? [];
    const match = SEGMENT_NAME_PATTERN.exec(words);
    if (match === null) continue;
    const [first = 0, last = 0, firstTime = 0, lastTime = 0, leadMs = 0] = match.slice(1, 6).map(Number);
    const [parent = '', id = '', checksum = '', index, name = '', skip, start] = match.slice(6);
    const agreed = index === undefined ? null : { index: Number(index), name };
    const cluster = (inLayout1 ?? inLayout2) as ClusterId;
    const flags = { hasSkip: skip !== undefined, isStart: start !== undefined, isCold };
    const place = { cluster, first, last, firstTime, lastTime, leadMs, parent, id, checksum };
    if (first <= last)
      segments.push({ ...place, ...flags, layout: inLayout2 === undefined ? 1 : 2, agreed, bytes });
  }
  return segments.sort((a, b) => a.first - b.first);
}

/** Returns the index and the calendar time of a segment's last entry. */
export function endOf({ last, lastTime, leadMs }: Segment): LogPoint {
  return { index: last, time: lastTime - leadMs };
}

function segmentFolder(layout: Layout, cluster: ClusterId): string {
  return layout === 1 ? `log/${cluster}/segments-1/` : `v2/${cluster}/segments/`;
}

/**
 * Returns a few prefixes that cover the padded indexes from `low` to `high`. They reach below `low` by no
 * more than the length of that range. The common prefix of 9,999 and 10,000 would cover the whole log.
 */
function coveringPrefixes(low: number, high: number): string[] {
  const prefixes: string[] = [];
  const lowest = low - (high - low + 1);
  for (let next = low, digits = 1; next <= high;) {
    const startOf = (width: number): number => next - (next % 10 ** width);
    const floor = prefixes.length === 0 ? lowest : next;
    while (startOf(digits) + 10 ** digits <= high && startOf(digits + 1) >= floor) digits++;
    prefixes.push(padIndex(next).slice(0, -digits));
    next = startOf(digits) + 10 ** digits;
  }
  return prefixes;
}
