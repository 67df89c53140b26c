import { type Entry, joinFrames, type Manifest } from '@smalti/core';
import type { ArchiveClient } from '../archive/archive-client.ts';
import {
  type ArchivedCheckpoint,
  byIndex,
  listGenerations,
  manifestKey,
  warmCheckpoints,
} from '../archive/layout.ts';
import { listSegments, type Segment, shortName } from '../archive/log-layout.ts';
import { computeSegmentId, SEGMENT_BYTES } from '../archive/segment.ts';
import { describeGap, type LogSource, uploadSegment } from '../upload/segment-upload.ts';
import { buildPaths, checkpointsOn, endsOf, type SegmentPath } from './paths.ts';

/** The end of the path that an uploader extends. */
type Tip = Pick<Segment, 'last' | 'id'>;

/**
 * Uploads committed entries to an archive. Like the upload of a checkpoint, this needs no proof of
 * leadership. The caller runs one upload at a time. It writes layout 1.
 */
export class LogUploader {
  /** The number of segments (objects that hold log entries) that this uploader has sent. */
  uploadedSegments = 0;
  /** The size in bytes of the entries that this uploader has sent, before compression. */
  uploadedEntryBytes = 0;
  /**
   * A message about entries that the archive lacks and will not get. It is null if there are none, and again
   * once the archive has a checkpoint after those entries.
   */
  gap: string | null = null;
  readonly #client: ArchiveClient;
  readonly #source: LogSource;
  #tip: Tip | null = null;
  #path: Segment[] = [];
  /** The archive's checkpoints at the last listing; null if the next upload must list the archive. */
  #checkpoints: readonly ArchivedCheckpoint[] | null = null;
  /**
   * The argument of the last `refresh`. It serves one attempt, because it may be outdated after a failure.
   */
  #givenCheckpoints: readonly ArchivedCheckpoint[] | null = null;
  /** Counts the calls of `refresh`, which may come during a listing. */
  #refreshCount = 0;
  #isRestorable = false;

  constructor(client: ArchiveClient, source: LogSource) {
    this.#client = client;
    this.#source = source;
  }

  /**
   * The index of the last entry that a restore can reach, or null if no archived checkpoint is known to lead
   * to the uploaded entries.
   */
  get restorableIndex(): number | null {
    return this.#isRestorable ? (this.#tip?.last ?? null) : null;
  }

  /**
   * Makes the next upload check that the archive still has the log. Call it after the upload of a checkpoint.
   * @param listed that upload's {@link ArchiveUploader.listedCheckpoints}, which save a listing of all packs.
   */
  refresh(listed: readonly ArchivedCheckpoint[] | null = null): void {
    this.#givenCheckpoints = listed;
    this.#checkpoints = null;
    this.#refreshCount += 1;
  }

  /**
   * Uploads the entries that are committed now. It does nothing while the node has no agreed checkpoint to
   * begin with.
   * @throws SmaltiError `ARCHIVE_FAILED`, or the errors of the log.
   */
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

  /**
   * Checks that the archive still has the newest checkpoint from which this uploader's log can be restored,
   * and the log segments after that checkpoint. It uploads lost segments again. It lists only the end of the
   * archived log, and returns the ids of the listed segments that another writer has uploaded.
   * @throws as `upload` does.
   */
  async check(signal: AbortSignal): Promise<readonly string[]> {
    const [client, path, tip] = [this.#client, this.#path, this.#tip];
    if (tip === null) return [];
    const checkpoints = (this.#checkpoints ?? []).toSorted(byIndex);
    const start = path.length === 0 ? undefined : checkpointsOn(path, checkpoints).at(-1);
    const first = start === undefined ? (path[0]?.first ?? tip.last + 1) : start.index + 1;
    const listed = await listSegments(client, 1, this.#source.cluster, signal, [first, tip.last + 1]);
    const warm = warmIds(listed);
    const isWhole =
      path.every(({ id, last }) => last < first || warm.has(id)) &&
      (start === undefined || (await client.has(manifestKey(start), signal)));
    if (!isWhole) {
      this.refresh();
      await this.upload(signal);
    }
    const own = new Set([...path, ...this.#path].map(({ id }) => id));
    return listed.map(({ id }) => id).filter((id) => !own.has(id));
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
    const refreshes = this.#refreshCount;
    const given = this.#givenCheckpoints;
    this.#givenCheckpoints = null;
    const checkpoints = given ?? warmCheckpoints(await listGenerations(this.#client, 1, cluster, signal));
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
    const known = this.#tip ?? (paths[0] && endsOf(paths[0]).tip);
    // Retention may have deleted the end of the path, together with its checkpoint. That is no gap.
    const isListed = segments.some(({ id }) => id === known?.id);
    if (own === undefined && known !== undefined && (isListed || known.last < log.base))
      this.#noteGap(known, start);
    const reached = own?.at(-1)?.last;
    if (reached !== undefined && reached < (this.#tip?.last ?? 0))
      this.#source.warn(`the archive has lost log entries after ${reached}: uploading them again`);
    if (own === undefined || !restorable.includes(own)) this.#noteLostSegment(segments, checkpoints, start);
    this.#path = [...(own ?? [])];
    this.#tip = this.#path.at(-1) ?? null;
    this.#isRestorable = this.#isRestorableFrom(checkpoints);
    if (refreshes === this.#refreshCount) this.#checkpoints = checkpoints;
    return checkpoints;
  }

  /**
   * Returns the path up to the last segment that this node recognizes. A copy of the cluster may have
   * continued it from there.
   */
  #findKnownPrefix(path: SegmentPath): SegmentPath {
    const known = new Set([...this.#path.map(({ id }) => id), ...this.#source.checkpoints().map(shortName)]);
    return path.slice(
      0,
      path.findLastIndex(({ id, agreed }) => known.has(id) || known.has(agreed?.name ?? '')) + 1,
    );
  }

  /**
   * Compares a path with this node's log. A copy of the cluster can write an identical segment, such as a
   * single tick. So the comparison goes back to a checkpoint that the path names, whose root covers all
   * earlier entries.
   */
  async #isOwnPath(path: SegmentPath): Promise<boolean> {
    const { log } = this.#source;
    const uploaded = new Set(this.#path.map(({ id }) => id));
    const since = path.findLast(({ agreed }) => agreed !== null)?.agreed?.index ?? 0;
    const roots = new Set(this.#source.checkpoints().map(shortName));
    for (const segment of path.toReversed()) {
      if (uploaded.has(segment.id)) return true;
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

  /** Prefers a checkpoint that the archive has, because the entries after it can be restored at once. */
  #chooseStart(checkpoints: readonly ArchivedCheckpoint[]): Manifest | undefined {
    const usable = this.#source.checkpoints().filter(({ anchor }) => anchor.index >= this.#source.log.base);
    return usable.findLast(({ root }) => checkpoints.some((each) => each.root === root)) ?? usable.at(-1);
  }

  #noteGap({ last }: Tip, start: number): void {
    if (last >= start || this.gap !== null) return;
    this.gap = describeGap('compacted', last + 1, start);
    this.#source.warn(this.gap);
  }

  /**
   * Reports a segment that was lost between the newest archived checkpoint and the later local one at index
   * `start`.
   */
  #noteLostSegment(
    listed: readonly Segment[],
    checkpoints: readonly ArchivedCheckpoint[],
    start: number,
  ): void {
    const { commit } = this.#source.log;
    const from = checkpoints.toSorted(byIndex).findLast(({ index }) => index <= commit)?.index ?? start;
    const warm = warmIds(listed);
    const lost = this.#path.find(({ id, last }) => last > from && last <= start && !warm.has(id));
    if (lost === undefined || this.gap !== null) return;
    this.gap = describeGap('lost', lost.first, lost.last);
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

function warmIds(segments: readonly Segment[]): ReadonlySet<string> {
  return new Set(segments.flatMap(({ id, isCold }) => (isCold ? [] : [id])));
}
