import { type Entry, joinFrames, type Manifest } from '@smalti/core';
import type { ArchiveClient } from '../../src/archive/archive-client.ts';
import { type ArchivedCheckpoint, listGenerations, warmCheckpoints } from '../../src/archive/layout.ts';
import { listSegments, type Segment, shortName } from '../../src/archive/log-layout.ts';
import { computeSegmentId, SEGMENT_BYTES } from '../../src/archive/segment.ts';
import { buildPaths, checkpointsOn, endsOf, type SegmentPath } from '../../src/legacy/paths.ts';
import { describeGap, type LogSource, uploadSegment } from '../../src/upload/segment-upload.ts';

/** The end of the path that an uploader extends. */
type Tip = Pick<Segment, 'last' | 'id'>;

/**
 * Uploads the log in layout 1 as releases up to 0.9.0 did, for the tests of its readers. The caller runs one
 * upload at a time. `EpochLogUploader` documents the public members.
 */
export class LogUploader {
  uploadedSegments = 0;
  uploadedEntryBytes = 0;
  gap: string | null = null;
  readonly #client: ArchiveClient;
  readonly #source: LogSource;
  #tip: Tip | null = null;
  #path: Segment[] = [];
  /** The archive's checkpoints in layout 1; null until the first upload has listed them. */
  #checkpoints: readonly ArchivedCheckpoint[] | null = null;
  #isRestorable = false;

  constructor(client: ArchiveClient, source: LogSource) {
    this.#client = client;
    this.#source = source;
  }

  get restorableIndex(): number | null {
    return this.#isRestorable ? (this.#tip?.last ?? null) : null;
  }

  async upload(signal: AbortSignal): Promise<void> {
    const { log } = this.#source;
    const checkpoints = this.#checkpoints ?? (await this.#resume(signal));
    const { commit } = log;
    try {
      for (;;) {
        if (this.#tip === null || this.#tip.last < log.base) this.#beginPath(checkpoints);
        const tip = this.#tip;
        if (tip === null || tip.last >= commit) return;
        const entries = await log.read(tip.last + 1, SEGMENT_BYTES);
        if (entries.length === 0 && tip.last >= log.base) return;
        if (entries.length > 0) await this.#append(tip, entries, signal);
      }
    } finally {
      this.#isRestorable ||= this.#isRestorableFrom(checkpoints);
      if (this.#isRestorable) this.gap = null;
    }
  }

  async #append(tip: Tip, read: readonly Entry[], signal: AbortSignal): Promise<void> {
    const place = {
      layout: 1,
      parent: tip.id,
      isStart: false,
      previousLeadMs: this.#path.at(-1)?.leadMs,
    } as const;
    const { segment, entryBytes } = await uploadSegment(this.#client, this.#source, read, place, signal);
    this.uploadedSegments += 1;
    this.uploadedEntryBytes += entryBytes;
    this.#path.push(segment);
    this.#tip = segment;
  }

  /** Finds the path to extend, and returns the archive's checkpoints. */
  async #resume(signal: AbortSignal): Promise<readonly ArchivedCheckpoint[]> {
    const { cluster, log } = this.#source;
    const checkpoints = warmCheckpoints(await listGenerations(this.#client, 1, cluster, signal));
    const segments = await listSegments(this.#client, 1, cluster, signal);
    const paths = buildPaths(segments)
      .flatMap((path) => [path, this.#findKnownPrefix(path)])
      .filter((path) => path.length > 0 && endsOf(path).tip.last <= log.commit)
      .sort((a, b) => endsOf(b).tip.last - endsOf(a).tip.last);
    const start = this.#chooseStart(checkpoints)?.anchor.index ?? 0;
    // The archive may have skipped the checkpoint at `start`, so a path from an archived checkpoint is better
    // than a longer one.
    const restorable = paths.filter((path) => isRestorable(path, checkpoints));
    // A path that has lost a segment since the checkpoint is of no use. The log still has those entries.
    const whole = paths.filter(
      (path) => endsOf(path).head.first <= start + 1 && !path.some((s) => s.last > start && s.isCold),
    );
    let own: SegmentPath | undefined;
    for (const path of new Set([...restorable, ...whole])) {
      if (endsOf(path).tip.last < log.base || !(await this.#isOwnPath(path))) continue;
      own = path;
      break;
    }
    if (own === undefined && paths[0] !== undefined) this.#noteGap(endsOf(paths[0]).tip, start);
    this.#path = [...(own ?? [])];
    this.#tip = this.#path.at(-1) ?? null;
    this.#isRestorable = this.#isRestorableFrom(checkpoints);
    this.#checkpoints = checkpoints;
    return checkpoints;
  }

  /**
   * Returns the path up to the last segment that this node recognizes. A copy of the cluster may have
   * continued it from there.
   */
  #findKnownPrefix(path: SegmentPath): SegmentPath {
    const known = new Set(this.#source.checkpoints().map(shortName));
    return path.slice(0, path.findLastIndex(({ agreed }) => known.has(agreed?.name ?? '')) + 1);
  }

  /**
   * Compares a path with this node's log. A copy of the cluster can write an identical segment, such as a
   * single tick. So the comparison goes back to a checkpoint that the path names, whose root covers all
   * earlier entries.
   */
  async #isOwnPath(path: SegmentPath): Promise<boolean> {
    const { log } = this.#source;
    const since = path.findLast(({ agreed }) => agreed !== null)?.agreed?.index ?? 0;
    const roots = new Set(this.#source.checkpoints().map(shortName));
    for (const segment of path.toReversed()) {
      const entries: Entry[] = [];
      while (entries.length <= segment.last - segment.first) {
        const read = await log.read(segment.first + entries.length, SEGMENT_BYTES);
        if (read.length === 0) return false;
        for (const entry of read) if (entry.index <= segment.last) entries.push(entry);
      }
      if (computeSegmentId(segment.parent, joinFrames(entries), this.#client.ports.hasher) !== segment.id)
        return false;
      if (segment.first <= since + 1 && since > 0) return true;
    }
    return roots.has(endsOf(path).head.parent);
  }

  /** Begins a new path at a checkpoint of this node. */
  #beginPath(checkpoints: readonly ArchivedCheckpoint[]): void {
    const start = this.#chooseStart(checkpoints);
    if (start !== undefined && this.#tip !== null) this.#noteGap(this.#tip, start.anchor.index);
    this.#path = [];
    this.#tip = start === undefined ? null : { last: start.anchor.index, id: shortName(start) };
    this.#isRestorable = false;
  }

  /**
   * Prefers a checkpoint that the archive has, because the entries after it can be restored at once.
   * Otherwise the oldest one gives the longest overlap with a foreign path, by which readers see the fork.
   */
  #chooseStart(checkpoints: readonly ArchivedCheckpoint[]): Manifest | undefined {
    const usable = this.#source.checkpoints().filter(({ anchor }) => anchor.index >= this.#source.log.base);
    return usable.findLast(({ root }) => checkpoints.some((each) => each.root === root)) ?? usable[0];
  }

  #noteGap({ last }: Tip, start: number): void {
    if (last >= start || this.gap !== null) return;
    this.gap = describeGap('compacted', last + 1, start);
    this.#source.warn(this.gap);
  }

  #isRestorableFrom(checkpoints: readonly ArchivedCheckpoint[]): boolean {
    return this.#path.length === 0
      ? checkpoints.some((each) => shortName(each) === this.#tip?.id)
      : isRestorable(this.#path, checkpoints);
  }
}

/**
 * Returns true if a restore can follow the path to its end from one of the checkpoints, without a segment in
 * cold storage.
 */
function isRestorable(path: SegmentPath, checkpoints: readonly ArchivedCheckpoint[]): boolean {
  const lastCold = path.findLast(({ isCold }) => isCold)?.last ?? 0;
  return checkpointsOn(path, checkpoints).some(({ index }) => index >= lastCold);
}
