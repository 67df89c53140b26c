import type { ArchiveClient } from '../archive/archive-client.ts';
import {
  type ArchivedCheckpoint,
  byIndex,
  listGenerations,
  manifestKey,
  warmCheckpoints,
} from '../archive/layout.ts';
import { listSegments, type Segment } from '../archive/log-layout.ts';
import { SEGMENT_BYTES } from '../archive/segment.ts';
import { describeGap, type LogSource, uploadSegment } from '../upload/segment-upload.ts';
import type { EpochKeeper } from './epoch-keeper.ts';
import { continuesFrom, joinSegments, type Line } from './lines.ts';

/**
 * Uploads a leader's applied log entries to an archive in layout 2, as segments. It continues where the
 * archived log of its own history ends, and uploads lost entries again while the local log still has them. If
 * it cannot, it reports a `gap`.
 *
 * A segment never spans two epochs, and its epoch is stored first. The caller runs one upload at a time.
 */
export class EpochLogUploader {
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
  readonly #keeper: EpochKeeper;
  readonly #isReady: () => boolean;
  /**
   * The archived checkpoints and segments of the own line that are not in cold storage. The checkpoints are
   * in ascending order.
   */
  #checkpoints: readonly ArchivedCheckpoint[] = [];
  #segments: Segment[] = [];
  /** The archive has every entry after `from` up to `last`, where the next upload continues. */
  #archivedRange: { readonly from: number; last: number } | null = null;
  /** The request for a listing, with the checkpoints that serve its first attempt. */
  #refresh: { listed: readonly ArchivedCheckpoint[] | null } | null = { listed: null };
  /**
   * Set if the last listing came before this leader had applied the earlier terms. It then cannot recognize
   * the segments that lie ahead, and must not upload their entries again.
   */
  #earlyListing: { readonly isArchiveAhead: boolean } | null = null;

  /** @param isReady the uploader does nothing until this returns true. */
  constructor(client: ArchiveClient, source: LogSource, keeper: EpochKeeper, isReady: () => boolean) {
    this.#client = client;
    this.#source = source;
    this.#keeper = keeper;
    this.#isReady = isReady;
  }

  /**
   * The index of the last entry that a restore can reach, or null if no archived checkpoint is known to lead
   * to the uploaded entries.
   */
  get restorableIndex(): number | null {
    return this.#newestUsableCheckpoint() === undefined ? null : (this.#archivedRange?.last ?? null);
  }

  /**
   * Makes the next upload check that the archive still has the log. Call it after the upload of a checkpoint.
   * @param listed the `listedCheckpoints` of that upload, which save a listing of all packs.
   */
  refresh(listed: readonly ArchivedCheckpoint[] | null = null): void {
    this.#refresh = { listed };
  }

  /**
   * Uploads the entries that are applied now.
   * @throws SmaltiError `ARCHIVE_FAILED`, or the errors of the log.
   */
  async upload(signal: AbortSignal): Promise<void> {
    if (!this.#isReady()) return;
    const { log } = this.#source;
    try {
      const { group } = this.#keeper;
      const isInTerm = await group.isInTerm({ index: group.ancestry.current()?.index ?? 0 });
      if (isInTerm && this.#earlyListing !== null) this.refresh();
      await this.#listIfRequested(isInTerm, signal);
      if (this.#earlyListing?.isArchiveAhead) return;
      const { commit } = log;
      for (;;) {
        const line = await this.#keeper.storeEpochs(signal);
        if (line === null) return;
        if (this.#archivedRange === null || this.#archivedRange.last < this.#lastUnavailableIndex(line))
          this.#chooseRange(line, this.#segments);
        const run = this.#archivedRange;
        const epoch = run && run.last < commit ? line.epochAt(run.last + 1) : undefined;
        if (run === null || epoch === undefined) return;
        const read = await log.read(run.last + 1, SEGMENT_BYTES);
        if (read.length === 0 && run.last >= log.base) return;
        if (read.length === 0) continue;
        const next = this.#segments.find(({ first }) => first > run.last);
        const lastIndex = Math.min(line.lastIndexIn(epoch.id), (next?.first ?? Infinity) - 1);
        const previous = this.#segments.findLast(({ last }) => last === run.last);
        const place = {
          layout: 2,
          parent: epoch.id,
          isStart: !previous,
          previousLeadMs: previous?.leadMs,
        } as const;
        const entries = read.slice(0, lastIndex - run.last);
        const { segment, entryBytes } = await uploadSegment(
          this.#client,
          this.#source,
          entries,
          place,
          signal,
        );
        this.uploadedSegments += 1;
        this.uploadedEntryBytes += entryBytes;
        this.#segments.splice(next === undefined ? Infinity : this.#segments.indexOf(next), 0, segment);
        run.last = next === undefined ? segment.last : reachFrom(segment.last, this.#segments);
      }
    } finally {
      if (this.restorableIndex !== null) this.gap = null;
    }
  }

  /**
   * Lists the end of the archived log, and repairs it if objects are missing. It also calls
   * `EpochKeeper.answerOthers`. Returns the ids of the listed segments that belong to another history.
   */
  async check(signal: AbortSignal): Promise<readonly string[]> {
    if (!this.#isReady()) return [];
    await this.#keeper.answerOthers(signal);
    await this.upload(signal);
    if (this.#archivedRange === null) return [];
    const start = this.#newestUsableCheckpoint();
    const [from, last] = [start?.index ?? this.#archivedRange.from, this.#archivedRange.last];
    const listed = await listSegments(this.#client, 2, this.#source.cluster, signal, [from + 1, last + 1]);
    const line = this.#keeper.ownLine();
    if (line === null) return [];
    const isWhole =
      reachFrom(
        from,
        listed.filter((each) => line.contains(each) && !each.isCold),
      ) >= last &&
      (start === undefined || (await this.#client.has(manifestKey(start), signal)));
    if (!isWhole) {
      this.refresh();
      await this.upload(signal);
    }
    // A segment beyond the applied entry may be a successor's.
    return listed
      .filter(
        (each) => each.first <= line.tip.index && each.parent !== line.tip.epoch && !line.contains(each),
      )
      .map(({ id }) => id);
  }

  async #listIfRequested(isInTerm: boolean, signal: AbortSignal): Promise<void> {
    const [client, { cluster }, request] = [this.#client, this.#source, this.#refresh];
    if (request === null) return;
    const { listed } = request;
    request.listed = null;
    const checkpoints = listed ?? warmCheckpoints(await listGenerations(client, 2, cluster, signal));
    const segments = await listSegments(client, 2, cluster, signal);
    const line = this.#keeper.ownLine();
    if (line === null) return;
    const own = segments.filter((each) => line.contains(each));
    const earlier = this.#segments;
    this.#checkpoints = checkpoints.filter((each) => line.contains(each)).sort(byIndex);
    this.#segments = own.filter(({ isCold }) => !isCold);
    const next = line.tip.index + 1;
    const isArchiveAhead = segments.some(
      ({ first, last, parent }) => first === next || (parent === line.tip.epoch && last >= next),
    );
    this.#earlyListing = isInTerm ? null : { isArchiveAhead };
    this.#chooseRange(line, [...earlier, ...own]);
    if (this.#refresh === request) this.#refresh = null;
  }

  /**
   * Continues from an archived checkpoint if the log allows it, because those entries can be restored at
   * once. Otherwise it continues from a local one.
   * @param known the segments that the archive has or once had.
   */
  #chooseRange(line: Line, known: readonly Segment[]): void {
    const base = this.#lastUnavailableIndex(line);
    const runs = joinSegments(this.#segments);
    const runFrom = (from: number) => ({
      from,
      last: runs.find((run) => continuesFrom(run, from))?.at(-1)?.last ?? from,
    });
    const end = known.reduce((max, { last }) => Math.max(max, last), this.#archivedRange?.last ?? 0);
    // Retention may have deleted the log before the last checkpoint that the uploads have passed.
    const passed = this.#checkpoints.findLastIndex(({ index }) => index <= end);
    const archived = this.#checkpoints.slice(Math.max(0, passed)).map(({ index }) => runFrom(index));
    const local = this.#source
      .checkpoints()
      .filter(({ anchor }) => anchor.index >= base && line.epochAt(anchor.index) !== undefined)
      .map(({ anchor }) => runFrom(anchor.index));
    const run =
      archived.find(({ last }) => last >= base) ?? local.findLast(({ from }) => from <= end) ?? local[0];
    if (run === undefined) {
      this.#archivedRange = null;
      return;
    }
    const reached = archived[0]?.last ?? runs.at(-1)?.at(-1)?.last ?? run.from;
    // Without an archived checkpoint, the log goes on from its end, because the upload of an earlier one may
    // be running.
    this.#archivedRange =
      reached >= base && reached < run.from
        ? { from: (runs.at(-1)?.[0]?.first ?? 1) - 1, last: reached }
        : run;
    const lostAfter = (index: number) => known.find(({ first, last }) => first <= index + 1 && index < last);
    if (this.#archivedRange.from > reached && this.gap === null && end > 0) {
      const lost = lostAfter(reached);
      this.gap = lost
        ? describeGap('lost', reached + 1, lost.last)
        : describeGap('compacted', reached + 1, run.from);
      this.#source.warn(this.gap);
    } else if (archived.includes(run) && lostAfter(run.last) !== undefined)
      this.#source.warn(`the archive has lost log entries after ${run.last}: uploading them again`);
  }

  /**
   * Returns the last index that cannot be uploaded, because its entry is compacted or its epoch is unknown.
   */
  #lastUnavailableIndex(line: Line): number {
    return Math.max(this.#source.log.base, line.firstIndex - 1);
  }

  /** Returns the newest archived checkpoint from which a restore reaches the end of `#archivedRange`. */
  #newestUsableCheckpoint(): ArchivedCheckpoint | undefined {
    const run = this.#archivedRange;
    return this.#checkpoints.findLast(({ index }) => run !== null && run.from <= index && index <= run.last);
  }
}

/**
 * Returns the last entry to which the segments lead from `index` without a gap. They must be in ascending
 * order of their first index.
 */
function reachFrom(index: number, segments: readonly Segment[]): number {
  return segments.reduce(
    (reach, { first, last }) => (first <= reach + 1 ? Math.max(reach, last) : reach),
    index,
  );
}
