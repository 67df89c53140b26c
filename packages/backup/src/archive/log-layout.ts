/*
 * The keys of the archived log. They lie outside `v1/`, where release 0.3.0 ignores them.
 *
 *   log/<cluster>/segments-1/<first>-<last>-<first time>-<last time>-<lead>-<parent>-<id>-<checksum>[-c<index>_<root>][-skip]
 *                /histories-1/<index>-<hash>
 */
import type { ChunkName, ClusterId } from '@smalti/core';
import type { ArchiveClient } from './archive-client.ts';
import type { ArchivedCheckpoint } from './layout.ts';

const SEGMENT_NAME_PATTERN =
  /^(\d{16})-(\d{16})-(\d{1,16})-(\d{1,16})-(\d{1,16})-([0-9a-f]{16})-([0-9a-f]{16})-([0-9a-f]{8})(?:-c(\d{1,16})_([0-9a-f]{16}))?(-skip)?$/;
const CLUSTER_FOLDER_PATTERN = /^log\/([0-9a-f]{32})\//;
const RECORD_NAME_PATTERN = /^\d{16}-[0-9a-f]{16}$/;

/** Consecutive committed entries in an archive, as the key of their object describes them. */
export interface Segment {
  readonly cluster: ClusterId;
  /** The indexes of the first and the last entry. */
  readonly first: number;
  readonly last: number;
  /** The group times of those entries. */
  readonly firstTime: number;
  readonly lastTime: number;
  /** How far group time was ahead of calendar time, in milliseconds. */
  readonly leadMs: number;
  /** The id of the previous segment, or the short name of the checkpoint at `first - 1`. */
  readonly parent: string;
  /** A hash of `parent` and the entries. */
  readonly id: string;
  /** The CRC-32 of the object. Two runtimes can compress the same entries differently, and a key must never get other bytes. */
  readonly checksum: string;
  /** The checkpoint on which the last entry agrees, or null. */
  readonly agreed: { readonly index: number; readonly name: string } | null;
  /** True if the segment contains a skip entry. */
  readonly hasSkip: boolean;
  /** The size of the object. */
  readonly bytes: number;
  readonly isCold: boolean;
}

/** Consecutive segments, each the parent of the next. A path is never empty. */
export type SegmentPath = readonly Segment[];

/** Returns the 16 hex digits that stand for a checkpoint in keys and records. */
export function shortName({ root }: { readonly root: ChunkName }): string {
  return root.slice(0, 16);
}

export function segmentKey(segment: Segment): string {
  const { cluster, first, last, firstTime, lastTime, leadMs, parent, id, checksum, agreed } = segment;
  const words = [padIndex(first), padIndex(last), firstTime, lastTime, leadMs, parent, id, checksum];
  if (agreed !== null) words.push(`c${agreed.index}_${agreed.name}`);
  if (segment.hasSkip) words.push('skip');
  return segmentFolder(cluster) + words.join('-');
}

export function recordKey(cluster: ClusterId, index: number, hash: string): string {
  return `${recordFolder(cluster)}${padIndex(index)}-${hash}`;
}

/**
 * Lists the segments of a cluster, in ascending order of their first index.
 * @param firsts limits the listing to the segments that begin between these two indexes, and those whose keys have the same prefix.
 */
export async function listSegments(
  client: ArchiveClient,
  cluster: ClusterId,
  signal: AbortSignal,
  firsts?: readonly [number, number],
): Promise<readonly Segment[]> {
  const folder = segmentFolder(cluster);
  const [low = '', high = ''] = firsts?.map(padIndex) ?? [];
  let digits = 0;
  while (digits < low.length && low[digits] === high[digits]) digits++;
  const segments: Segment[] = [];
  for (const { key, bytes, isCold = false } of await client.list(folder + low.slice(0, digits), signal)) {
    const match = SEGMENT_NAME_PATTERN.exec(key.slice(folder.length));
    if (match === null) continue;
    const [first = 0, last = 0, firstTime = 0, lastTime = 0, leadMs = 0] = match.slice(1, 6).map(Number);
    const [parent = '', id = '', checksum = '', index, name = '', skip] = match.slice(6);
    const agreed = index === undefined ? null : { index: Number(index), name };
    const place = { cluster, first, last, firstTime, lastTime, leadMs, parent, id, checksum };
    if (first <= last) segments.push({ ...place, agreed, hasSkip: skip !== undefined, bytes, isCold });
  }
  return segments.sort((a, b) => a.first - b.first);
}

/** Lists the clusters that have objects under `log/`. */
export async function listLoggedClusters(client: ArchiveClient, signal: AbortSignal): Promise<ClusterId[]> {
  const objects = await client.list('log/', signal);
  return [
    ...new Set(objects.flatMap(({ key }) => CLUSTER_FOLDER_PATTERN.exec(key)?.[1] ?? [])),
  ] as ClusterId[];
}

/** Lists the keys of a cluster's history records, in ascending order. */
export async function listRecordKeys(
  client: ArchiveClient,
  cluster: ClusterId,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const folder = recordFolder(cluster);
  const keys = (await client.list(folder, signal)).map(({ key }) => key);
  return keys.filter((key) => RECORD_NAME_PATTERN.test(key.slice(folder.length))).sort();
}

/** Returns the longest path to each segment without children, in descending order of the last index. */
export function buildPaths(segments: readonly Segment[]): readonly SegmentPath[] {
  const byEnd = new Map(segments.map((each) => [`${each.last} ${each.id}`, each]));
  const parentOf = ({ first, parent }: Segment) => byEnd.get(`${first - 1} ${parent}`);
  const parents = new Set(segments.map(parentOf));
  const leaves = [...byEnd.values()].filter((each) => !parents.has(each)).sort((a, b) => b.last - a.last);
  return leaves.map((leaf) => {
    const path: Segment[] = [];
    for (let next: Segment | undefined = leaf; next !== undefined; next = parentOf(next)) path.push(next);
    return path.reverse();
  });
}

export function endsOf(path: SegmentPath): { readonly head: Segment; readonly tip: Segment } {
  return { head: path[0] as Segment, tip: path.at(-1) as Segment };
}

/** Returns the short names of the checkpoints that a path shows, whether or not the archive has them. */
export function checkpointNamesOn(path: SegmentPath): string[] {
  return [endsOf(path).head.parent, ...path.flatMap(({ agreed }) => agreed?.name ?? [])];
}

/** Returns the checkpoints from which a restore can follow the path to its end. */
export function checkpointsOn(
  path: SegmentPath,
  checkpoints: readonly ArchivedCheckpoint[],
): ArchivedCheckpoint[] {
  const { head } = endsOf(path);
  const named = new Set(path.map(({ agreed }) => agreed && `${agreed.index} ${agreed.name}`));
  named.add(`${head.first - 1} ${head.parent}`);
  return checkpoints.filter(
    (each) => each.index >= head.first - 1 && named.has(`${each.index} ${shortName(each)}`),
  );
}

function segmentFolder(cluster: ClusterId): string {
  return `log/${cluster}/segments-1/`;
}

function recordFolder(cluster: ClusterId): string {
  return `log/${cluster}/histories-1/`;
}

function padIndex(index: number): string {
  return String(index).padStart(16, '0');
}
