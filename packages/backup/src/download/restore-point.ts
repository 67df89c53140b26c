import { type Entry, EntryKind, SmaltiError } from '@smalti/core';
import type { ArchiveClient } from '../archive/archive-client.ts';
import { type ArchivedCheckpoint, byIndex, type LogPoint, totalBytes } from '../archive/layout.ts';
import type { Segment } from '../archive/log-layout.ts';
import { readSegment } from '../archive/segment.ts';

/** How many segments are fetched at once. */
const SEGMENTS_PER_BATCH = 8;

/**
 * Describes one state that can be restored from an archive, and downloads the log entries that it needs. The
 * state consists of a checkpoint and the entries after it, up to and including `index`.
 */
export class RestorePoint {
  /** The checkpoint from which the restore starts. */
  readonly checkpoint: ArchivedCheckpoint;
  /** The log index of the last entry that the restored state includes. */
  readonly index: number;
  /**
   * The calendar time of the last entry that `entries` has yielded so far. Before the first entry, it is the
   * calendar time of the checkpoint.
   */
  time: number;
  /**
   * If this point was selected by a target time, the list has each log position after which the cluster's
   * clock jumped over the target time. If the clock never showed the target time, this point is itself in the
   * list.
   */
  skipped: readonly LogPoint[] = [];
  readonly #client: ArchiveClient;
  readonly #segments: readonly Segment[];
  readonly #skipSegments: readonly Segment[];

  /** Use {@link ArchivedHistory.find}. */
  constructor(
    client: ArchiveClient,
    checkpoint: ArchivedCheckpoint,
    start: LogPoint,
    index: number,
    segments: readonly Segment[],
    skipSegments: readonly Segment[],
  ) {
    this.#client = client;
    this.checkpoint = checkpoint;
    this.time = start.time;
    this.index = index;
    this.#segments = segments;
    this.#skipSegments = skipSegments;
  }

  /** The size in bytes of the log segments that the restore must read. */
  get logBytes(): number {
    return totalBytes(this.#segments);
  }

  /**
   * Returns the entries that `smalti skip` has logged after the checkpoint, including those after `index`.
   * @throws SmaltiError `ARCHIVE_FAILED`; `STORAGE_CORRUPT`, whose `details.segment` is the first index that
   * cannot be read.
   */
  async skips(signal: AbortSignal): Promise<readonly Entry[]> {
    const skips = new Map<number, Entry>();
    for (const segment of this.index > this.checkpoint.index ? this.#skipSegments : []) {
      const entries = await readSegment(this.#client, segment, signal).catch((error) => {
        // Damage after the point must not prevent its restore. The new node then stops at the command, and
        // the operator skips it again.
        if (segment.first > this.index && error instanceof SmaltiError && !error.retryable) return [];
        throw error;
      });
      for (const entry of entries) if (entry.kind === EntryKind.skip) skips.set(entry.index, entry);
    }
    return [...skips.values()].sort(byIndex);
  }

  /** Yields the verified entries after the checkpoint, in order. It throws as `skips` does. */
  async *entries(
    signal: AbortSignal,
    progress = (_bytes: number): void => {},
  ): AsyncGenerator<readonly Entry[], void> {
    let [bytes, last] = [0, this.checkpoint.index];
    for await (const { segment, result } of readInOrder(this.#client, this.#segments, signal)) {
      if (result.status === 'rejected') throw result.reason;
      const entries = result.value.filter(({ index }) => index > last && index <= this.index);
      this.time = (entries.at(-1) as Entry).stamp - segment.leadMs;
      ({ last } = segment);
      yield entries;
      bytes += segment.bytes;
      progress(bytes);
    }
  }
}

/** Reads segments a few at a time, and yields the result for each in their order. */
export async function* readInOrder(client: ArchiveClient, segments: readonly Segment[], signal: AbortSignal) {
  for (let at = 0; at < segments.length; at += SEGMENTS_PER_BATCH) {
    const batch = segments.slice(at, at + SEGMENTS_PER_BATCH);
    const results = await Promise.allSettled(batch.map((each) => readSegment(client, each, signal)));
    for (const [i, result] of results.entries()) yield { segment: batch[i] as Segment, result };
  }
}
