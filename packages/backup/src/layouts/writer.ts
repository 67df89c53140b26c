import { type CommittedLog, SmaltiError } from '@smalti/core';
import type { Ancestry, AncestryPort } from '@smalti/core-internal';
import { EpochKeeper } from '../ancestry/epoch-keeper.ts';
import { EpochLogUploader } from '../ancestry/epoch-log-uploader.ts';
import { GroupAccess } from '../ancestry/group-access.ts';
import type { ArchiveClient } from '../archive/archive-client.ts';
import type { ArchivedCheckpoint, Layout } from '../archive/layout.ts';
import { ArchiveUploader } from '../legacy/archive-uploader.ts';
import { LogUploader } from '../legacy/log-uploader.ts';
import { CheckpointUploader, type Upload, type UploaderOptions } from '../upload/checkpoint-uploader.ts';
import type { ExpiryMemory } from '../upload/deferred-expiry.ts';
import { DAY_MS, DEFAULT_RETENTION } from '../upload/retention.ts';
import type { LogSource } from '../upload/segment-upload.ts';
import { Handover } from './handover.ts';
import { Location, type LocationState } from './location.ts';

/**
 * A new leader waits this long for the switch to become possible, so that a new cluster writes no object of
 * layout 1.
 */
const SWITCH_WAIT_MS = 10_000;
/** How often a leader inspects a location to which it writes layout 1. */
const INSPECT_EVERY_MS = 3_600_000;

/** The reason why a leader cannot write layout 2. Only a `lasting` one needs an operator. */
interface Obstacle {
  readonly reason: string;
  readonly kind: 'unapplied' | 'brief' | 'lasting';
}

export interface ArchiveWriterOptions extends UploaderOptions {
  /** True if the operator asks for layout 2 although the location may have backups in layout 1. */
  readonly isRequested: boolean;
  /** The term in which this node leads. Without it, every applied entry counts as one of that term. */
  readonly term?: number;
  /** How long a new leader deletes nothing. Default: five minutes. */
  readonly deleteAfterMs?: number;
  /** Lets a later process delete what has expired while this one had to wait. */
  readonly memory?: ExpiryMemory;
  /** The writer of this node's previous term, whose caches and counters are taken over. */
  readonly previous?: ArchiveWriter | undefined;
}

/**
 * Uploads a group's checkpoints and log to the archive, for one term in which this node leads. It chooses the
 * archive's layout, and passes each call on to the uploaders of that layout.
 *
 * It writes layout 2 as soon as all members and the location allow that, and then never returns to layout 1.
 * Until then, `status` gives the reason for layout 1.
 */
export class ArchiveWriter {
  readonly checkpoints: Pick<CheckpointUploader, keyof CheckpointUploader> = this.#routeCheckpoints();
  /** The uploader of the log, which is idle until a layout is chosen. */
  readonly log: Pick<LogUploader, keyof LogUploader> = this.#routeLog();
  readonly #client: ArchiveClient;
  readonly #options: Omit<ArchiveWriterOptions, 'previous'>;
  readonly #group: GroupAccess;
  readonly #keeper: EpochKeeper;
  readonly #uploaders: Readonly<Record<Layout, CheckpointUploader>>;
  readonly #logs: { readonly 1: LogUploader; readonly 2: EpochLogUploader };
  readonly #handover: Handover;
  readonly #location: Location;
  readonly #waitsUntil: number;
  #layout: Layout | null = null;
  #waitsFor: string | null = null;
  #inspection: (LocationState & { readonly at: number }) | null = null;
  /** During a handover, the upload of a checkpoint uploads the log too, so the calls need a queue. */
  #logQueue: Promise<unknown> = Promise.resolve();

  constructor(
    client: ArchiveClient,
    source: LogSource,
    ancestry: AncestryPort,
    { previous, ...options }: ArchiveWriterOptions,
  ) {
    const { clock } = client.ports;
    const group = new GroupAccess(source, ancestry, options.term ?? 0, clock);
    const isSameCluster = previous !== undefined && previous.#group.source.cluster === source.cluster;
    const keeper = isSameCluster
      ? previous.#keeper
      : new EpochKeeper(client, group, options.deleteAfterMs, options.memory);
    keeper.group = group;
    this.#client = client;
    this.#options = options;
    this.#group = group;
    this.#keeper = keeper;
    this.#uploaders = isSameCluster
      ? previous.#uploaders
      : { 1: new ArchiveUploader(client, options), 2: new CheckpointUploader(client, keeper, options) };
    this.#logs = {
      1: new LogUploader(client, { ...source, log: upToTerm(source.log, options.term ?? Infinity) }),
      2: new EpochLogUploader(client, source, keeper),
    };
    this.#handover = new Handover(client, keeper, group);
    this.#location = new Location(client, source.cluster, options.isRequested);
    this.#waitsUntil = clock.now() + SWITCH_WAIT_MS;
  }

  /** `waitsFor` is the reason why the layout is not 2. */
  get status(): {
    readonly layout: Layout | null;
    readonly waitsFor: string | null;
    readonly mayForgetOld: boolean;
  } {
    return { layout: this.#layout, waitsFor: this.#waitsFor, mayForgetOld: this.#handover.mayForgetOld };
  }

  /** An earlier checkpoint cannot be uploaded, because the log does not record its epoch. */
  get minCheckpointIndex(): number {
    if (this.#layout !== 2) return this.#layout === 1 ? 0 : Infinity;
    return this.#group.ancestry.current()?.epochs[0]?.first ?? Infinity;
  }

  /**
   * Chooses the layout, and logs the switch once that is possible. Call it before the first upload, and
   * regularly between uploads.
   * @param mayWait false if the node is stopping, and must choose a layout now.
   * @returns true if the layout has changed, so that the caller must take and upload a checkpoint.
   * @throws SmaltiError `ARCHIVE_FAILED`.
   */
  async prepare(signal: AbortSignal, mayWait = true): Promise<boolean> {
    if (this.#layout === 2) return false;
    const { clock } = this.#client.ports;
    const applied = this.#group.ancestry.current();
    if (applied === null) return false;
    const obstacle = await this.#trySwitch(applied, signal);
    this.#waitsFor = obstacle?.reason ?? null;
    if (obstacle === null) {
      if (!(await this.#handover.inspect(signal))) return false;
      const hasChanged = this.#layout === 1 || applied.epochs.length === 0;
      this.#layout = 2;
      return hasChanged;
    }
    // The entries that are not applied yet may hold the switch.
    if (obstacle.kind === 'unapplied' && this.#inspection?.hasEpochs) return false;
    if (this.#layout === null && obstacle.kind !== 'lasting' && mayWait && clock.now() < this.#waitsUntil) {
      if (obstacle.kind === 'unapplied') return false;
      if (!(await this.#location.hasOwnOldObjects(signal))) return false;
    }
    if (this.#inspection?.needsMarker) {
      if (obstacle.kind === 'lasting') await this.#location.voidMarkers(signal);
      else await this.#location.mark(this.#options.term ?? 0, signal);
    }
    this.#layout = 1;
    return false;
  }

  /** Resolves with null once the group has switched and may write layout 2 to this location. */
  async #trySwitch(applied: Ancestry, signal: AbortSignal): Promise<Obstacle | null> {
    const hasSwitched = applied.epochs.length > 0;
    const inGroup = hasSwitched ? null : await this.#findObstacleInGroup(applied);
    const at = this.#client.ports.clock.now();
    let inspection = this.#inspection;
    // Another cluster may have begun to write layout 1 while this one awaited a member.
    const mayProceed = inGroup === null && inspection?.obstacle === null && !inspection.hasEpochs;
    if (inspection === null || mayProceed || at - inspection.at >= INSPECT_EVERY_MS) {
      const hasEpochs = async () => (await this.#keeper.listEpochs(signal)).epochs.length > 0;
      inspection = { ...(await this.#location.inspect(hasEpochs, signal)), at };
      this.#inspection = inspection;
    }
    if (inGroup?.kind === 'unapplied') return inGroup;
    if (inspection.obstacle !== null) {
      const reason = inGroup === null ? inspection.obstacle : `${inGroup.reason}, and ${inspection.obstacle}`;
      return { reason, kind: 'lasting' };
    }
    if (inGroup !== null || (hasSwitched && inspection.hasEpochs)) return inGroup;
    // The switch cannot be undone, so it must not stop backups that work in layout 1.
    const usesOldLayout = this.#layout === 1 || (await this.#location.hasOwnOldObjects(signal));
    const refusal = usesOldLayout ? await this.#location.findRefusalOfNewLayout(signal) : null;
    if (refusal !== null) {
      const reason = `the store refuses objects under v2/ (${refusal.message}); give the nodes the same permissions there as under v1/`;
      this.#inspection = { ...inspection, obstacle: reason, needsMarker: false };
      return { reason, kind: 'lasting' };
    }
    const failure = hasSwitched ? null : await this.#group.propose('switchLayout', signal);
    return failure === null ? null : { reason: `the switch was not committed: ${failure}`, kind: 'brief' };
  }

  async #findObstacleInGroup(applied: Ancestry): Promise<Obstacle | null> {
    if (await this.#group.isInTerm(applied)) return null;
    return { reason: 'the leader has not applied its log yet', kind: 'unapplied' };
  }

  async #uploadCheckpoint(upload: Upload): Promise<ArchivedCheckpoint> {
    const [handover, { manifest, signal }] = [this.#handover, upload];
    if (this.#layout === null) {
      const message = `${this.#client.location}: the backup has not begun, because ${this.#waitsFor ?? 'the leader has not applied its log yet'}`;
      throw new SmaltiError('ARCHIVE_FAILED', message, { retryable: true });
    }
    this.#keeper.replacesOldLayout = handover.needsCheckpoint;
    if (!handover.writesOldLog) return await this.#uploaders[this.#layout].upload(upload);
    await this.log.upload(signal);
    await handover.storeBridges(manifest, signal);
    const checkpoint = await this.#uploaders[2].upload({ ...upload, expectsBackups: false });
    handover.needsCheckpoint = false;
    await this.#location.removeMarkers(Infinity, signal);
    this.#logs[2].refresh();
    await this.log.upload(signal);
    return checkpoint;
  }

  async #uploadLog(layout: Layout, signal: AbortSignal): Promise<void> {
    try {
      await this.#logs[layout].upload(signal);
    } finally {
      if (this.#handover.writesOldLog) await this.#logs[1].upload(signal);
    }
    await this.#handover.advance(this.#logs[2].restorableIndex, signal);
  }

  async #checkLog(layout: Layout, signal: AbortSignal): Promise<readonly string[]> {
    const { retention = DEFAULT_RETENTION, maxGapMs = DAY_MS } = this.#options;
    const foreign = await this.#logs[layout].check(signal);
    await this.#handover.checkOldObjects({ retention, maxGapMs }, signal);
    return foreign;
  }

  /** Runs `work` after the earlier calls for the log, unless no layout is chosen yet. */
  #enqueue<T>(work: (layout: Layout) => Promise<T>): Promise<T | undefined> {
    const result = this.#logQueue.then(() => (this.#layout === null ? undefined : work(this.#layout)));
    this.#logQueue = result.catch(() => {});
    return result;
  }

  #routeCheckpoints(): ArchiveWriter['checkpoints'] {
    const both = () => this.#uploaders;
    const active = () => this.#uploaders[this.#layout ?? 2];
    return {
      get uploadedBytes() {
        return both()[1].uploadedBytes + both()[2].uploadedBytes;
      },
      get listed() {
        return active().listed;
      },
      get listedCheckpoints() {
        return active().listedCheckpoints;
      },
      get warnings() {
        return active().warnings;
      },
      get hasSecondWriter() {
        return active().hasSecondWriter;
      },
      hasChanged: (signal, segments) => active().hasChanged(signal, segments),
      isEmptied: (signal) => active().isEmptied(signal),
      hasLostObjects: (signal) => active().hasLostObjects(signal),
      upload: (upload) => this.#uploadCheckpoint(upload),
    };
  }

  #routeLog(): ArchiveWriter['log'] {
    const both = () => this.#logs;
    const active = () => this.#logs[this.#layout ?? 2];
    const restorable = () => (this.#handover.needsCheckpoint ? this.#logs[1] : active());
    return {
      get uploadedSegments() {
        return both()[1].uploadedSegments + both()[2].uploadedSegments;
      },
      get uploadedEntryBytes() {
        return both()[1].uploadedEntryBytes + both()[2].uploadedEntryBytes;
      },
      get gap() {
        return restorable().gap;
      },
      get restorableIndex() {
        return restorable().restorableIndex;
      },
      refresh: (listed) => active().refresh(listed),
      upload: (signal) => this.#enqueue((layout) => this.#uploadLog(layout, signal)),
      check: async (signal) => (await this.#enqueue((layout) => this.#checkLog(layout, signal))) ?? [],
    };
  }
}

/**
 * Hides the entries of later terms. In the last upload of a deposed leader, they could pass the end of layout
 * 1 that its successor records.
 */
function upToTerm(log: CommittedLog, term: number): CommittedLog {
  return {
    get base() {
      return log.base;
    },
    get commit() {
      return log.commit;
    },
    read: async (first, maxBytes) => (await log.read(first, maxBytes)).filter((entry) => entry.term <= term),
  };
}
