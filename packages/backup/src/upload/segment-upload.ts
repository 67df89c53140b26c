/*
 * This file uploads one *segment*, which is an archive object with consecutive log entries. All entries of a
 * segment have the same calendar offset. An upload succeeds only if the store returns the object's last byte
 * afterwards.
 */
import { type ClusterId, type CommittedLog, type Entry, type Manifest, SmaltiError } from '@smalti/core';
import type { ArchiveClient } from '../archive/archive-client.ts';
import { type Segment, segmentKey } from '../archive/log-layout.ts';
import { encodeSegment, endsSegment, type SegmentPlace } from '../archive/segment.ts';

/** The replica whose log is archived. */
export interface LogSource {
  /** The id of the cluster whose log is archived. */
  readonly cluster: ClusterId;
  /** The committed entries of this node's log. */
  readonly log: CommittedLog;
  /** Returns the agreed checkpoints on this node, oldest first. */
  checkpoints(): readonly Manifest[];
  /**
   * Provides the calendar time of consecutive entries. It returns the *calendar offset* at the first entry,
   * which is how far group time was ahead of calendar time, in milliseconds. It also returns as `count` how
   * many entries, from the first on, have that same offset. `count` is at least 1.
   * @param previousMs the offset at the previous entry, if that is archived.
   */
  date(
    entries: readonly Entry[],
    previousMs: number | undefined,
  ): Promise<{ readonly leadMs: number; readonly count: number }>;
  /** Called when a gap opens in the archived log, or the archive has lost entries. */
  warn(message: string): void;
}

/**
 * Uploads as many of the consecutive entries as fit into one segment, and checks that the store returns it.
 */
export async function uploadSegment(
  client: ArchiveClient,
  source: LogSource,
  read: readonly Entry[],
  {
    previousLeadMs,
    ...place
  }: Omit<SegmentPlace, 'cluster' | 'leadMs'> & { readonly previousLeadMs: number | undefined },
  signal: AbortSignal,
): Promise<{ readonly segment: Segment; readonly entryBytes: number }> {
  const candidates = read.slice(0, read.findIndex(endsSegment) + 1 || read.length);
  const { leadMs, count } = await source.date(candidates, previousLeadMs);
  const entries = candidates.slice(0, count);
  const { segment, object } = await encodeSegment(
    entries,
    { ...place, cluster: source.cluster, leadMs },
    client.ports,
  );
  const key = segmentKey(segment);
  await client.put(key, object, signal);
  const end = await client.get(key, { offset: object.length - 1, length: 1 }, signal);
  if (end?.[0] !== object.at(-1)) {
    const message = `${client.location} did not return ${key} after it was written; check that no other program changes or deletes its objects`;
    throw new SmaltiError('ARCHIVE_FAILED', message, { retryable: true });
  }
  return { segment, entryBytes: entries.reduce((sum, { frame }) => sum + frame.length, 0) };
}

export function describeGap(cause: 'compacted' | 'lost', first: number, last: number): string {
  return cause === 'compacted'
    ? `the archived log has a gap: the entries ${first} to ${last} were compacted before they were uploaded, so a restore cannot reach the states between them`
    : `the archived log has a gap: the entries ${first} to ${last} are lost or in cold storage, so a restore cannot reach the states between them and the next archived checkpoint; check that no lifecycle rule or other program changes the archive`;
}
