import {
  type Anchor,
  type ChunkName,
  type Cursor,
  type Entry,
  EntryKind,
  type GroupLog,
  type Index,
  type Manifest,
  type MemberKey,
  ORIGIN,
  payloadOf,
  SmaltiError,
  sameCursor,
  type Timer,
} from '@smalti/core';
import type { CheckpointFormat } from '@smalti/core/checkpoint';
import { type EntryDraft, memberId, memberIncarnation } from '@smalti/core/internal';
import { run } from '@smalti/core/steps';
import { type CheckpointOutcome, checkStoreSupports, decodeOutcome } from '@smalti/core-internal';
import type { CheckpointReport } from '@smalti/wire/internal';
import type { ResolvedCheckpointOptions } from '../api/checkpoint-options.ts';
import type { CheckpointEvent, CheckpointStatus } from '../api/checkpoints.ts';
import type { QuarantineReason } from '../api/errors.ts';
import type { GroupContext } from '../context/context.ts';
import { decodeMarker, type Marker } from '../cutting/marker.ts';
import type { Driver } from '../driver/driver.ts';
import { hasQuorum, isVoter } from '../engine/state/quorum.ts';
import type { SkipsInLog } from '../machine/skips-in-log.ts';
import type { MemberReports } from '../members/member-reports.ts';
import { CompactionWatch } from '../status/compaction-watch.ts';
import { Agreement } from './agreement.ts';
import type { CapturedState } from './capture.ts';
import { CheckpointWaiters } from './checkpoint-waiters.ts';
import { type CheckpointStart, CheckpointsInLog, type OpenMarker } from './checkpoints-in-log.ts';
import { findLostChunks } from './chunk-check.ts';
import type { RepairPort } from './damage-repair.ts';
import { DamageWatch } from './damage-watch.ts';
import { FormatChoice } from './format-choice.ts';
import { KEPT_CHECKPOINTS, KeptCheckpoints } from './kept-checkpoints.ts';
import { isContinuedByLog } from './local-repair.ts';
import { Pager, type PagerDeps } from './pager.ts';
import { Pruner } from './pruner.ts';
import { Quarantine } from './quarantine.ts';
import { ReplayRepair } from './replay-repair.ts';
import { UnsavedStates } from './unsaved-states.ts';
import { CheckpointWriter } from './writer/checkpoint-writer.ts';

/** The dependencies of the checkpointer. */
export interface CheckpointerDeps {
  readonly context: Pick<
    GroupContext,
    'self' | 'platform' | 'consensus' | 'applied' | 'propose' | 'note' | 'fail' | 'wake'
  >;
  readonly options: ResolvedCheckpointOptions;
  readonly log: Pick<GroupLog, 'base' | 'last' | 'bytes'>;
  readonly driver: Pick<Driver, 'announceCheckpoint' | 'prune' | 'repair' | 'step'>;
  readonly skipsInLog: Pick<SkipsInLog, 'skipsAcross' | 'newestAgreed'>;
  readonly reports: MemberReports;
  /** The checkpoint from which applying starts, or null if it starts with the first entry. */
  readonly start: CheckpointStart | null;
  /** Returns the table of epochs that precedes an outcome, if the group needs one. */
  readonly draftTable: () => readonly EntryDraft[];
  /** Returns the fields of this node's checkpoint report that describe the state machine. */
  readonly machineReport: () => Pick<CheckpointReport, 'machine' | 'failed'>;
  /**
   * Takes a snapshot of the state right after the checkpoint marker entry was applied.
   * @throws if no snapshot can be taken in the form that the marker requires.
   */
  capture(marker: Marker, entry: Entry): CapturedState;
  /**
   * Returns the index up to which the sync strategies allow log compaction, or null if none has an opinion.
   */
  safeToPrune(): Index | null;
  /**
   * Describes the last result of `safeToPrune`. Returns null if the strategies are meant to keep the whole
   * log.
   */
  describeSyncLimit(): string | null;
  /** Quarantines the state, so that this node neither answers calls nor leads. Null ends the quarantine. */
  quarantine(why: QuarantineReason | null): void;
  emit(event: CheckpointEvent): void;
  /** Returns true if this node is online and has no sync session. */
  isCaughtUp(): boolean;
  /** Returns true while writes wait for the memory that a checkpoint's snapshot keeps. */
  readonly isMemoryShort?: () => boolean;
  /** Required if `options.paging` is set. */
  readonly paged?: Pick<PagerDeps, 'machine' | 'applier' | 'capture' | 'isOnline' | 'boundsReplay'>;
  /** Connects the repair of a damaged state to the installer and the sync sessions. */
  readonly repair: RepairPort;
}

/** The checkpoint with which damage was last repaired. */
interface LastRepair {
  readonly index: Index;
  /** True once all its chunks have been read. */
  isVerified: boolean;
  /** True if the checkpoint before it is known to lack a chunk. Undefined until that check has begun. */
  isOlderDamaged?: boolean;
}

/** The limit on the agreed checkpoints that are kept until a repair is verified. */
const MAX_KEPT_CHECKPOINTS = 8;

const NO_AGREEMENT_REASONS = {
  disputed: 'the replicas did not agree on it',
  abandoned:
    'too few voters completed it, or a command before it was skipped. Check that the voters are running, and read their logs',
  abandonedAlone:
    'this node did not complete it, or a command before it was skipped. Read its earlier warnings',
};

/**
 * Manages a group's checkpoints on one node. It records entries as they are applied, and acts at the end of
 * the event loop turn.
 */
export class Checkpointer {
  /** Null without paging. */
  readonly pager: Pager | null;
  readonly formatChoice: FormatChoice;
  readonly compactionWatch: CompactionWatch;
  readonly #deps: CheckpointerDeps;
  readonly #agreement: Agreement;
  readonly #writer: CheckpointWriter;
  readonly #damageWatch: DamageWatch;
  readonly #keptCheckpoints: KeptCheckpoints;
  readonly #pruner: Pruner;
  readonly #quarantine: Quarantine;
  readonly #unsavedStates: UnsavedStates;
  readonly #waiters = new CheckpointWaiters(() => this.#deps.context.wake());
  #checkpointsInLog: CheckpointsInLog;
  /** The last checkpoint that this node computed and stored. */
  #lastOwnCheckpoint: Anchor | null = null;
  /** The manifest of the last checkpoint that this process computed. */
  #lastOwnManifest: Manifest | null = null;
  /** The open checkpoint marker at the time when this node's checkpoint for it failed. */
  #failedMarker: OpenMarker | null = null;
  #lastRepair: LastRepair | null = null;
  /** Null unless a replay has changed the state. */
  #replayRepair: ReplayRepair | null = null;
  /** A checkpoint at or after this index must replace a damaged one. It is 0 if none was damaged. */
  #rewriteFromIndex = 0;
  #timer: Timer | null = null;
  #timerAt = Number.POSITIVE_INFINITY;
  #closed = false;

  constructor(deps: CheckpointerDeps) {
    const { context, options, start, reports, driver, skipsInLog } = deps;
    const { store, fullEveryMs, cutBytesPerSecond: bytesPerSecond } = options;
    this.#deps = deps;
    this.#checkpointsInLog = new CheckpointsInLog(start);
    this.#lastOwnCheckpoint = start?.anchor ?? null;
    this.formatChoice = new FormatChoice({
      context,
      options,
      reports,
      checkpointsInLog: () => this.#checkpointsInLog,
      isCaughtUp: () => deps.isCaughtUp() && !this.isQuarantined,
      isWriterIdle: () => this.#writer.isIdle,
    });
    this.#agreement = new Agreement(
      options,
      () => this.#checkpointsInLog,
      reports,
      context,
      (index) => skipsInLog.skipsAcross(index),
      () => store.manifests().at(-1)?.bytes ?? 0,
      this.formatChoice,
      deps.draftTable,
    );
    const { paging } = options;
    const { paged } = deps;
    this.pager =
      paging == null || paged === undefined
        ? null
        : new Pager({ ...paged, context, paging, store }, () => this.#writer);
    this.#writer = new CheckpointWriter({
      context,
      store,
      pager: this.pager,
      bytesPerSecond,
      isMemoryShort: deps.isMemoryShort,
      fullEveryMs,
      isAgreed: (at, root) => this.#checkpointsInLog.agreedAt(at) === root,
      onStored: (manifest) => {
        this.#lastOwnCheckpoint = { at: manifest.anchor, root: manifest.root };
        this.#lastOwnManifest = manifest;
        // A store keeps its copy of a chunk that is put again, so this checkpoint inherits any damage that no
        // read has found yet.
        if (this.pager !== null && this.#keptCheckpoints.hasDamaged)
          this.#verifyRepair(this.#lastOwnCheckpoint);
        this.#keptCheckpoints.computed(manifest);
        context.wake();
      },
      onFailed: (at, why) => {
        context.note('warn', `the state at ${at.index} is not kept as a checkpoint: ${why}`);
        this.#onCheckpointFailed(at, why);
      },
    });
    if (start !== null) this.#writer.continueFrom(start);
    this.#unsavedStates = new UnsavedStates(options.saver, store, () => {
      this.#keptCheckpoints.changed();
      context.wake();
    });
    for (const manifest of store.manifests())
      if (!manifest.agreed && options.saver?.interrupted.includes(manifest.root))
        this.#unsavedStates.add(manifest);
    this.#keptCheckpoints = new KeptCheckpoints(
      store,
      context,
      (anchor) => {
        driver.announceCheckpoint(anchor);
        this.#waiters.resolveWith(anchor);
        this.#pruner.onCheckpoint();
      },
      (manifest) => this.#unsavedStates.has(manifest),
      // The state depends only on a checkpoint that was computed from it. The replay writes the chunks of an
      // earlier one again.
      ({ root }, chunk) => root === this.#lastOwnManifest?.root && this.pager?.onChunkLost(chunk),
    );
    this.#keptCheckpoints.loadedAt(start?.anchor.at.index ?? 0);
    this.#damageWatch = new DamageWatch({
      context,
      store,
      // A paged state can be too large to read for damage that may lie in another checkpoint.
      readsLeaves: this.pager === null,
      newest: () => this.#keptCheckpoints.newest,
      onIncomplete: (checkpoint, chunk) => this.#replaceDamaged(checkpoint, chunk),
    });
    this.#pruner = new Pruner(options.keepBytes, {
      context,
      driver,
      log: deps.log,
      kept: this.#keptCheckpoints,
      ...(options.keepsLogByState && { stateBytes: () => store.manifests().at(-1)?.bytes ?? 0 }),
      safeToPrune: () => (options.compactsLog ? deps.safeToPrune() : null),
    });
    this.compactionWatch = new CompactionWatch({
      rules: options,
      pruner: this.#pruner,
      newest: () => {
        const { anchor = ORIGIN, bytes = 0 } = store.manifests().findLast(({ agreed }) => agreed) ?? {};
        return { index: anchor.index, bytes, logBytes: this.logBytesAfter(anchor.index) ?? 0 };
      },
      describeSyncLimit: () => (options.compactsLog ? deps.describeSyncLimit() : null),
      warn: (text) => this.#warn(text),
    });
    this.#quarantine = new Quarantine(options.divergenceSpan, {
      context,
      driver,
      unsaved: this.#unsavedStates,
      repair: {
        ...deps.repair,
        isBusy: () => this.#keptCheckpoints.isBusy || this.#pruner.isBusy || deps.repair.isBusy(),
      },
      ownAnchors: () =>
        store
          .manifests()
          .flatMap(({ agreed, anchor: at, root }) =>
            agreed && isContinuedByLog(context.consensus, at) ? [{ at, root }] : [],
          ),
      enter: (why) => {
        deps.quarantine(why);
        if (why === null) deps.emit({ stage: 'repaired' });
      },
    });
    // The last process may have kept more checkpoints than usual because it had not verified a repair yet.
    if (start !== null && store.manifests().filter(({ agreed }) => agreed).length > KEPT_CHECKPOINTS)
      this.#verifyRepair(start.anchor);
  }

  // Notifications from the applier

  /** Called right after an entry is applied, before the next one. */
  onEntryApplied(entry: Entry): void {
    this.#checkpointsInLog.onEntryApplied(entry);
    this.#pruner.onEntryApplied(entry.index, entry.frame.length);
    if (entry.kind === EntryKind.marker) this.#applyMarker(entry);
    else if (entry.kind === EntryKind.outcome) this.#applyOutcome(entry);
  }

  #applyMarker(entry: Entry): void {
    const at = { index: entry.index, term: entry.term };
    const { fullEveryMs } = this.#deps.options;
    const isNewPeriod =
      Math.floor(entry.stamp / fullEveryMs) !== Math.floor(this.#checkpointsInLog.markerTime / fullEveryMs);
    if (isNewPeriod) this.#writer.requestFullPass();
    this.pager?.onMarkerApplied();
    let marker: Marker | null = null;
    let captured: CapturedState;
    let toCheck: CapturedState | null = null;
    try {
      marker = decodeMarker(payloadOf(entry));
      checkStoreSupports(this.#deps.options.store, marker.format.version);
      captured = this.#deps.capture(marker, entry);
      if (this.#needsCheck(captured)) {
        toCheck = captured;
        captured = this.#deps.capture(marker, entry);
      }
    } catch (error) {
      toCheck?.release();
      const why = `${marker === null ? '' : 'cannot take a snapshot of the state machine: '}${(error as Error).message}`;
      this.#warn(`skipping the checkpoint at entry ${at.index}: ${why}`);
      this.#checkpointsInLog.marker(marker, at);
      this.#onCheckpointFailed(at, why);
      return;
    }
    this.#checkpointsInLog.marker(marker, at);
    this.formatChoice.onCaptured(captured);
    // A stored, agreed checkpoint need not be computed again. A stored checkpoint that is not agreed is
    // recomputed, because an earlier process may have built it from a wrong state that has since been
    // repaired.
    const root = this.#keptCheckpoints.agreedAt(at);
    if (root !== null) this.#lastOwnCheckpoint = { at, root };
    if (root !== null && this.pager !== null && this.#quarantine.reason === null) {
      this.pager.replayed(captured, root);
      // The machine has taken over a view that was not made from its own data.
      this.#writer.requestFullPass();
    }
    if (root !== null || this.#quarantine.reason !== null || this.#closed) captured.release();
    else this.#writer.enqueue(captured, toCheck);
  }

  /**
   * Returns true if this snapshot's checkpoint will be written, and must be compared with all items of a
   * paged machine's own data.
   */
  #needsCheck({ at, machine }: CapturedState): boolean {
    if (this.pager === null || machine?.isPaged === true || !this.#writer.isCheckDue) return false;
    return this.#keptCheckpoints.agreedAt(at) === null && !this.isQuarantined && !this.#closed;
  }

  #onCheckpointFailed(at: Cursor, why: string): void {
    const { openMarker } = this.#checkpointsInLog;
    if (openMarker !== null && sameCursor(openMarker.at, at)) this.#failedMarker = openMarker;
    this.#waiters.failed(at.index, why);
    this.#deps.context.wake();
  }

  #applyOutcome(entry: Entry): void {
    let outcome: CheckpointOutcome;
    try {
      outcome = decodeOutcome(payloadOf(entry));
    } catch (error) {
      this.#warn(`entry ${entry.index} has an invalid checkpoint record: ${(error as Error).message}`);
      return;
    }
    const closed = this.#checkpointsInLog.recordOutcome(outcome, (at) => this.#isStoredOrWriting(at));
    if (closed === null) return;
    const { at } = closed;
    const { verdict } = outcome;
    if (verdict === 'agreed') {
      this.#deps.emit({ stage: verdict, marker: at, root: outcome.root });
      this.#quarantine.countAgreed(at);
      if (this.#saveDiffering({ at, root: outcome.root }))
        this.#keptCheckpoints.scheduleDeletion(at, outcome.root);
      this.#keptCheckpoints.agreed({ at, root: outcome.root });
      if (!this.#isStoredOrWriting(at)) this.#waiters.failed(at.index, 'this node did not write it');
      return;
    }
    this.#deps.emit({ stage: verdict, marker: at });
    const isSoleVoter = hasQuorum(closed.configuration, (key) => key === this.#deps.context.self);
    const why = `was ${verdict}: ${NO_AGREEMENT_REASONS[isSoleVoter && verdict === 'abandoned' ? 'abandonedAlone' : verdict]}`;
    this.#warn(`the checkpoint at ${at.index} ${why}`);
    this.#writer.cancel(at);
    this.#keptCheckpoints.scheduleDeletion(at);
    this.#waiters.failed(at.index, `it ${why}`);
  }

  /**
   * Saves a stored checkpoint that differs from the agreed one. An earlier process may have computed it, from
   * a state that the replay does not reproduce. Returns false if there is none.
   */
  #saveDiffering(agreed: Anchor): boolean {
    const stored = this.#keptCheckpoints.manifests.find(({ anchor }) => sameCursor(anchor, agreed.at));
    if (stored === undefined || stored.agreed || stored.root === agreed.root) return false;
    this.#unsavedStates.add(stored);
    return true;
  }

  /**
   * Returns why the agreed checkpoint may not be installed yet, or null. Every install asks before each of
   * its steps.
   */
  refuseInstall(agreed: Anchor): string | null {
    // Do not delete the differing checkpoint here: the deletion could follow the install's commit, and remove
    // the agreed one instead.
    this.#saveDiffering(agreed);
    if (!this.#unsavedStates.isEmpty) {
      this.#deps.context.wake();
      return 'this node must first save its own state, which diverged from the majority';
    }
    if (this.#replayRepair?.filter(agreed) === null)
      return `this node needs a checkpoint from entry ${this.#replayRepair.fromIndex} on`;
    // Only a quarantine keeps reads from going back in time.
    const isPassed = !this.isQuarantined && agreed.at.index <= this.#deps.context.applied().index;
    return isPassed ? `this node has already applied entry ${agreed.at.index}` : null;
  }

  #warn(text: string): void {
    this.#deps.context.note('warn', text);
  }

  /** Restarts the bookkeeping after a checkpoint, or the initial state (null), has replaced the state. */
  installed(start: CheckpointStart | null): void {
    this.#checkpointsInLog = new CheckpointsInLog(start);
    this.#lastOwnCheckpoint = start?.anchor ?? null;
    this.#lastOwnManifest = null;
    this.#replayRepair = null;
    this.pager?.reset(start?.anchor.root);
    this.#lastRepair = null;
    if (start !== null && this.#quarantine.isUnreadable) this.#verifyRepair(start.anchor);
    this.#writer.reset();
    if (start !== null) this.#writer.continueFrom(start);
    this.#keptCheckpoints.loadedAt(start?.anchor.at.index ?? 0);
    this.#pruner.restart();
    this.#quarantine.onStateReplaced();
    this.#deps.context.wake();
  }

  /** Damage seldom stops at one chunk, and a paged state is installed without reading its leaves. */
  #verifyRepair({ at, root }: Anchor): void {
    this.#lastRepair = { index: at.index, isVerified: false };
    this.pager?.cancelOtherCheck(root);
    this.pager?.checkAll(root);
  }

  /**
   * Returns how many agreed checkpoints to keep. A repair that is not verified yet may have to fall back to
   * an earlier one.
   */
  #countToKeep(): number {
    if (this.#damageWatch.isUnverified && !this.#writer.waitsForSpace) return MAX_KEPT_CHECKPOINTS;
    const repaired = this.#lastRepair;
    if (repaired === null) return KEPT_CHECKPOINTS;
    if (!repaired.isVerified && this.pager?.isChecking === true) return MAX_KEPT_CHECKPOINTS;
    if (!repaired.isVerified) this.#pruner.requestPoll();
    repaired.isVerified = true;
    if (!this.#writer.waitsForSpace || this.#keptCheckpoints.newest?.at.index !== repaired.index)
      return KEPT_CHECKPOINTS;
    // A damaged checkpoint can keep the store from collecting garbage.
    if (repaired.isOlderDamaged === undefined) this.#checkOlderCheckpoint(repaired);
    return repaired.isOlderDamaged === true ? 1 : KEPT_CHECKPOINTS;
  }

  #checkOlderCheckpoint(repaired: LastRepair): void {
    const { context, options } = this.#deps;
    const older = this.#keptCheckpoints.manifests.findLast(
      ({ agreed, anchor }) => agreed && anchor.index < repaired.index,
    );
    repaired.isOlderDamaged = false;
    if (older === undefined) return;
    const check = { mustRead: () => false, isCancelled: () => this.#closed || this.#lastRepair !== repaired };
    // The store reports its own failure to the group.
    run(findLostChunks({ ...context.platform, store: options.store }, older.root, check), (_, lost) => {
      if (check.isCancelled()) return;
      repaired.isOlderDamaged = (lost?.length ?? 0) > 0;
      context.wake();
    });
  }

  /**
   * Records that this node has no state, because the checkpoint `anchor` could not be loaded. The node
   * requests a repair until that checkpoint or a newer one is installed.
   */
  onStateMissing(anchor: Anchor, damage: SmaltiError): void {
    this.#keptCheckpoints.loadedAt(anchor.at.index);
    this.#quarantine.onStateMissing(anchor, damage, this.#deps.context.platform.clock.now());
    this.#deps.context.wake();
  }

  /**
   * Quarantines a state that a replay has changed, and requests a checkpoint from the other members.
   * @param timeoutMs how long the node waits for a leader before it stops.
   */
  onReplayMismatch(at: Cursor, timeoutMs: number): void {
    const { context, log } = this.#deps;
    this.#replayRepair = new ReplayRepair(context, at, log.last.index, timeoutMs);
    this.#writer.reset();
    this.#quarantine.onReplayMismatch(at);
    this.#waiters.failAll(this.#quarantine.reason as SmaltiError);
  }

  /**
   * Releases the state snapshots held for checkpoints, because memory is short. A later checkpoint, or one
   * fetched from a peer, makes up for them. With paging nothing is released, because only a finished
   * checkpoint frees memory.
   */
  freeMemory(): void {
    if (this.pager !== null) return;
    this.#writer.freeMemory('there is not enough memory to hold the snapshot until it is written');
  }

  /** Handles the end of a peer's connection. */
  unbonded(member: MemberKey): void {
    const { openMarker } = this.#checkpointsInLog;
    // A voter's checkpoint report stays valid after the voter disconnects.
    if (openMarker === null || !isVoter(openMarker.configuration, member)) this.#deps.reports.forget(member);
  }

  /** A counter that grows while a checkpoint advances, or a commit behind which its writes may be queued. */
  get progressCount(): number {
    return this.writer.progressCount + this.#keptCheckpoints.progressCount;
  }

  /** The state of the checkpoint that is being written. */
  get writer(): Pick<CheckpointWriter, 'isIdle' | 'isThrottled' | 'waitsForSpace' | 'progressCount'> {
    return this.#writer;
  }

  /** The format of the newest applied marker, or null. */
  get format(): CheckpointFormat | null {
    return this.#checkpointsInLog.format;
  }

  /** The reason why the state is in quarantine, or null. */
  get quarantineMessage(): string | null {
    return this.#quarantine.reason?.message ?? null;
  }

  /** True while the state is in quarantine. */
  get isQuarantined(): boolean {
    return this.#quarantine.reason !== null;
  }

  /** True while a repair repeats attempts that have failed. */
  get isRepairFailing(): boolean {
    return this.#quarantine.isRepairFailing;
  }

  /**
   * Describes a dispute that no later checkpoint has settled, and the saved states that diverged; null if
   * there are neither.
   */
  get divergenceAlarm(): string | null {
    const saved = this.#deps.options.saver?.alarm ?? null;
    const { disputed } = this.#checkpointsInLog;
    if (disputed === null) return saved;
    const text = `the replicas differed at the checkpoint at entry ${disputed}, and no majority agrees, so reads may depend on the node. Look for randomness, a clock or an edited handler in the state machine`;
    return saved === null ? text : `${text}; ${saved}`;
  }

  // Public API

  /**
   * Requests a checkpoint for a user. The status reports it as `requested`, so that an archive uploads it at
   * once.
   */
  take(signal?: AbortSignal): Promise<Anchor> {
    return this.request(signal, (anchor) => this.#waiters.noteTaken(anchor));
  }

  /**
   * Requests a checkpoint. Concurrent requests share one.
   * @param deliver is called as soon as the checkpoint exists.
   */
  request(signal?: AbortSignal, deliver = (anchor: Anchor) => anchor): Promise<Anchor> {
    const { newest } = this.#keptCheckpoints;
    const { markerIndex } = this.#checkpointsInLog;
    const lastChangeIndex = Math.max(this.#checkpointsInLog.lastChangeIndex, this.#rewriteFromIndex);
    if (newest !== null && newest.at.index >= lastChangeIndex) return Promise.resolve(deliver(newest));
    // If the last checkpoint marker entry will yield no checkpoint on this node, a new marker is needed even
    // though nothing has changed.
    const wanted =
      markerIndex < lastChangeIndex || this.#isCheckpointExpected() ? lastChangeIndex : markerIndex + 1;
    const taken = this.#waiters.waitForCheckpoint(wanted as Index, signal, deliver);
    this.#deps.context.wake();
    return taken;
  }

  /** Estimates the bytes of the applied entries after `index`. Returns null if that is unknown. */
  logBytesAfter(index: Index): number | null {
    return this.#pruner.bytesAfter(index);
  }

  status(): CheckpointStatus {
    const { openMarker } = this.#checkpointsInLog;
    const { progress, waiting } = this.#writer;
    const own =
      openMarker !== null && isAnchorAt(this.#lastOwnCheckpoint, openMarker.at)
        ? (this.#lastOwnCheckpoint?.root ?? null)
        : null;
    const { leads } = this.#deps.context.consensus;
    const { divergenceAlarm } = this;
    const requested = Math.max(this.#waiters.takenIndex, this.#deps.reports.requestedIndex) as Index;
    const reports = openMarker !== null && leads ? [...this.#deps.reports.rootsAt(openMarker.at.index)] : [];
    return {
      kept: this.#keptCheckpoints.manifests,
      open: openMarker === null ? null : { marker: openMarker.at, own },
      cutting: progress === null ? null : { marker: progress.at, bytes: progress.bytes },
      waiting,
      reports: reports.map(([key, root]) => ({
        id: memberId(key),
        incarnation: memberIncarnation(key),
        root,
      })),
      ...(requested === 0 ? {} : { requested }),
      pruned: this.#pruner.prunedThrough,
      diverged: this.quarantineMessage,
      ...(divergenceAlarm === null ? {} : { divergenceAlarm }),
      ...(this.pager === null ? {} : { paging: this.pager.status() }),
    };
  }

  /** Does the work that is due. Called at the end of each event loop turn. */
  poll(): void {
    if (this.#closed) return;
    const { context, reports } = this.#deps;
    const now = context.platform.clock.now();
    const pagerMs = this.pager?.poll(now) ?? Number.POSITIVE_INFINITY;
    // The pager may have resumed applying, which can end the group.
    if (this.#closed) return;
    this.#quarantineIfDamaged(now);
    this.#detectDivergence();
    // Start chunking first, so that this node's report includes the new checkpoint's progress.
    this.#writer.startNext();
    const spaceMs = this.formatChoice.pollSpace(now, this.#lastOwnCheckpoint);
    const retryMs = this.formatChoice.msUntilRetry(now);
    const report = this.#buildReport(retryMs === 0);
    let inMs = Math.min(spaceMs, reports.sendIfDue(now, report));
    if (retryMs > 0) inMs = Math.min(inMs, retryMs);
    if (context.consensus.leads) {
      reports.store(context.self, report);
      inMs = Math.min(inMs, this.#agreement.poll(now));
    }
    inMs = Math.min(inMs, pagerMs, this.#unsavedStates.poll(now));
    // The repair of an unreadable state may need any checkpoint and any entry that this node has.
    const { isUnreadable } = this.#quarantine;
    if (isUnreadable) {
      this.#keptCheckpoints.announce();
      this.#damageWatch.cancel();
    } else {
      this.#keptCheckpoints.retain(this.#countToKeep());
      inMs = Math.min(
        inMs,
        this.#keptCheckpoints.poll(now),
        this.#pruner.poll(now),
        this.compactionWatch.poll(now),
      );
      // A checkpoint in progress may be about to replace the damaged one.
      if (!this.isQuarantined && this.#writer.isIdle && this.#checkpointsInLog.openMarker === null)
        inMs = Math.min(inMs, this.#damageWatch.poll(now));
    }
    const repair = this.#replayRepair;
    const agreed = isUnreadable || repair !== null ? this.#newestAgreed() : this.#checkpointsInLog.agreed;
    inMs = Math.min(inMs, this.#quarantine.poll(now, repair === null ? agreed : repair.filter(agreed)));
    if (repair !== null)
      inMs = Math.min(inMs, repair.poll(now, this.#deps.log.last.index, agreed, this.#checkpointsInLog));
    this.#armTimer(now + inMs);
  }

  /** Releases the state snapshots, after which the store can be closed. */
  close(why: SmaltiError): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#timer?.cancel();
    this.#writer.close();
    this.#damageWatch.cancel();
    this.pager?.reset();
    this.#keptCheckpoints.close();
    this.#unsavedStates.close();
    this.#waiters.failAll(why);
  }

  #armTimer(at: number): void {
    const isNothing = at === Number.POSITIVE_INFINITY;
    if (this.#closed || (this.#timer !== null && at >= this.#timerAt && !isNothing)) return;
    this.#timer?.cancel();
    this.#timer = null;
    if (isNothing) return;
    this.#timerAt = at;
    const { clock } = this.#deps.context.platform;
    this.#timer = clock.setTimer(Math.max(0, at - clock.now()), () => {
      this.#timer = null;
      this.#deps.context.wake();
    });
  }

  /**
   * The next checkpoint writes a missing chunk again. If a paged state still needs the chunk, that checkpoint
   * starts a repair instead.
   */
  #replaceDamaged({ at }: Anchor, chunk: ChunkName): void {
    const loss = `the checkpoint at ${at.index} has lost chunk ${chunk}`;
    // A repair without peers may fail, and the node would then refuse to read its intact data.
    if (this.pager !== null && !this.#deps.repair.hasPeers()) {
      this.#warn(
        `${loss}, and no connected member has a copy. This node may stop serving at its next checkpoint or backup: ` +
          'start another member that has the data, or copy out the data that you need, and keep your last backup',
      );
      return;
    }
    this.#warn(
      `${loss}: writing a new checkpoint. Keep this node running until that is done, and check its disk`,
    );
    this.#rewriteFromIndex = Math.max(at.index, this.#checkpointsInLog.markerIndex) + 1;
  }

  /** Quarantines a paged state once one of its chunks could not be read. */
  #quarantineIfDamaged(now: number): void {
    const damage = this.pager?.damage ?? null;
    if (damage === null || this.#quarantine.isUnreadable) return;
    this.#writer.reset();
    const text = `the paged state is damaged: ${damage.message}`;
    const error = new SmaltiError('STORAGE_CORRUPT', text, { details: { part: damage.part }, cause: damage });
    this.#quarantine.unreadable(
      this.#keptCheckpoints.newest?.at ?? ORIGIN,
      error,
      this.#deps.context.applied().index,
      now,
    );
    if (this.#quarantine.reason !== null) this.#waiters.failAll(this.#quarantine.reason);
  }

  /**
   * A node that applies nothing must follow the log, because its peers delete the last checkpoint that it has
   * applied.
   */
  #newestAgreed(): Anchor | null {
    const known = [
      this.#deps.skipsInLog.newestAgreed,
      this.#checkpointsInLog.agreed,
      this.#keptCheckpoints.newest,
    ];
    return known.reduce(
      (newest, each) => ((each?.at.index ?? 0) > (newest?.at.index ?? 0) ? each : newest),
      null,
    );
  }

  /**
   * Detects divergence by comparing this node's root hash with the agreed root hash of the same checkpoint.
   */
  #detectDivergence(): void {
    const own = this.#lastOwnCheckpoint;
    if (own === null) return;
    const { at } = own;
    const root = this.#checkpointsInLog.agreedAt(at);
    if (root === null || root === own.root) return;
    this.#lastOwnCheckpoint = null;
    if (this.#lastOwnManifest?.root === own.root) this.#unsavedStates.add(this.#lastOwnManifest);
    this.#writer.reset();
    this.#keptCheckpoints.scheduleDeletion(at, root);
    this.#deps.emit({ stage: 'diverged', marker: at, root, own: own.root });
    this.#quarantine.diverged({ at, root }, own.root);
    if (this.#quarantine.reason !== null) this.#waiters.failAll(this.#quarantine.reason);
  }

  #buildReport(retriesConversion: boolean): CheckpointReport {
    const { openMarker, markerIndex } = this.#checkpointsInLog;
    const own = this.#lastOwnCheckpoint;
    const hasRoot = openMarker !== null && own !== null && isAnchorAt(own, openMarker.at);
    const wanted = Math.max(
      this.#waiters.wantedIndex,
      this.#rewriteFromIndex,
      this.#replayRepair?.fromIndex ?? 0,
      retriesConversion || this.pager?.wantsMarker(this.#checkpointsInLog) === true ? markerIndex + 1 : 0,
    ) as Index;
    const { progress } = this.#writer;
    const isWriting = openMarker !== null && progress !== null && sameCursor(progress.at, openMarker.at);
    // A quarantined node applies the checkpoint marker entry again after its repair, and may then succeed.
    // After a mismatch of its replay, it needs that very checkpoint for its repair.
    const gaveUp =
      openMarker !== null &&
      (this.#replayRepair !== null ||
        (openMarker === this.#failedMarker && this.#quarantine.reason === null));
    return {
      cut: hasRoot ? { marker: own.at.index, root: own.root } : null,
      ...this.formatChoice.report(),
      wanted: wanted > markerIndex ? wanted : (0 as Index),
      ...(isWriting ? { progress: progress.bytes } : {}),
      ...(this.#waiters.takenIndex === 0 ? {} : { requested: this.#waiters.takenIndex }),
      ...(gaveUp ? { gaveUp: openMarker.at.index } : {}),
      ...this.#deps.machineReport(),
    };
  }

  /**
   * Returns true if the last checkpoint still awaits agreement, or if it is agreed and is (or will be) stored
   * on this node.
   */
  #isCheckpointExpected(): boolean {
    const { openMarker, agreed, markerIndex } = this.#checkpointsInLog;
    return openMarker !== null || (agreed?.at.index === markerIndex && this.#isStoredOrWriting(agreed.at));
  }

  /** Returns true if the checkpoint at log position `at` is stored on this node, or is being computed. */
  #isStoredOrWriting(at: Cursor): boolean {
    return isAnchorAt(this.#lastOwnCheckpoint, at) || this.#writer.has(at);
  }
}

function isAnchorAt(anchor: Anchor | null, at: Cursor): boolean {
  return anchor !== null && sameCursor(anchor.at, at);
}
