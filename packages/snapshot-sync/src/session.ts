import {
  type Anchor,
  type AnyStateMachine,
  type PeerId,
  type SessionPoll,
  SmaltiError,
  type SyncCloseContext,
  type SyncCost,
  type SyncSession,
} from '@smalti/core';
import type { ArchiveFetcher } from './archive-fetcher.ts';
import { CheckpointSwitches } from './checkpoint-switches.ts';
import { ChunkFetcher } from './chunk-fetcher.ts';
import type { SessionContext } from './context.ts';
import { LeaseKeeper } from './lease-keeper.ts';
import type { SnapshotSyncMessage } from './messages.ts';
import { MissingChunks } from './missing-chunks.ts';
import type { Settings } from './options.ts';
import { type Phase, Reports } from './reports.ts';
import { Tail } from './tail.ts';

/** The estimated checkpoint bytes that one entry changes: a leaf and its ancestors. */
const BYTES_OF_CHANGE = 8 * 1024;
/** The session fails after this many install rejections that name no missing chunk. */
const MAX_REFUSALS = 3;

/**
 * Fetches the missing chunks of the checkpoint that the leader announced, installs it, and fetches the
 * entries after it. If entries can fill the gap and no newer checkpoint is known, it fetches only entries.
 */
export class SnapshotSyncSession implements SyncSession<AnyStateMachine, SnapshotSyncMessage> {
  readonly #settings: Settings;
  readonly #fetcher: ChunkFetcher;
  readonly #archiveFetcher: ArchiveFetcher | null;
  readonly #leaseKeeper: LeaseKeeper;
  readonly #switchTracker: CheckpointSwitches;
  readonly #reporter = new Reports();
  readonly #startedAt: number;
  #phase: Phase = 'asking';
  #missingChunks: MissingChunks | null = null;
  #tailFetcher: Tail | null = null;
  #installRefusals = 0;
  /** The earliest time at which an install is retried. */
  #retryAt = 0;
  #progress = 0;
  #failure: SmaltiError | null = null;

  constructor(settings: Settings, cx: SessionContext, archive: ArchiveFetcher | null) {
    const nonce = 1 + Math.floor(cx.random.next() * (Number.MAX_SAFE_INTEGER - 1));
    this.#settings = settings;
    this.#startedAt = cx.clock.now();
    this.#fetcher = new ChunkFetcher(settings, nonce, cx);
    this.#archiveFetcher = archive;
    this.#leaseKeeper = new LeaseKeeper(nonce, settings.leaseMs);
    this.#switchTracker = new CheckpointSwitches(this.#startedAt);
  }

  receive(message: SnapshotSyncMessage, sender: PeerId, cx: SessionContext): void {
    if (message.type === 'entries') this.#tailFetcher?.receive(message.message, sender, cx);
    const missingChunks = this.#missingChunks;
    if (missingChunks === null) return;
    if (message.type === 'offer') this.#fetcher.handleOffer(message, sender, missingChunks, cx);
    if (message.type === 'parts') this.#fetcher.handleChunks(message, sender, missingChunks, cx);
  }

  unreadable(sender: PeerId, cx: SessionContext): void {
    this.#tailFetcher?.unreadable(sender, cx);
    if (this.#missingChunks !== null) this.#fetcher.unreadable(sender, this.#missingChunks, cx);
  }

  /**
   * Estimates the cost from two things: the sizes that peers offered for the checkpoint and the entries after
   * it, and how much can have changed since the newest local checkpoint.
   */
  estimate(cx: SessionContext): SyncCost | null {
    const { anchor, snapshots } = cx;
    if (snapshots === null) return { bytes: 0, impossible: 'this node keeps no checkpoints' };
    if (anchor === null) return { bytes: 0, impossible: 'no leader has announced a checkpoint' };
    if (!cx.mustInstall && anchor.at.index <= cx.verified.index) {
      return { bytes: 0, impossible: 'this node already has everything in the checkpoint' };
    }
    this.#missingChunks ??= new MissingChunks(this.#settings, anchor, snapshots, cx);
    this.#fetcher.poll(this.#missingChunks, cx);
    const offered = this.#fetcher.offerOf(anchor.root);
    if (offered === null) return null;
    const own = snapshots.manifests().findLast(({ agreed }) => agreed);
    const entries = Math.max(0, anchor.at.index - (own?.anchor.index ?? 0));
    const changed = own === undefined ? Number.POSITIVE_INFINITY : entries * BYTES_OF_CHANGE;
    return { bytes: Math.min(offered.bytes, changed) + (offered.tailBytes ?? 0), impossible: null };
  }

  /**
   * Releases the leases on peers however the session ends. Usually the engine ends the session right after
   * the install.
   */
  close(closeContext: SyncCloseContext<SnapshotSyncMessage>): void {
    this.#archiveFetcher?.close();
    this.#leaseKeeper.release(closeContext);
  }

  poll(cx: SessionContext): SessionPoll {
    if (this.#tailFetcher === null && this.#missingChunks === null) this.#begin(cx);
    const end = this.#tailFetcher === null ? this.#fetch(cx) : this.#pollTail(this.#tailFetcher, cx);
    if (this.#missingChunks !== null && end === 'pending') {
      this.#renewLeases(this.#missingChunks, cx);
      this.#reporter.send(this.#phase, this.#missingChunks, this.#fetcher, this.#tailFetcher, cx);
    }
    return end;
  }

  /** Decides whether to start with a checkpoint or with entries. */
  #begin(cx: SessionContext): void {
    const { anchor, mustInstall, snapshots } = cx;
    if (!mustInstall && (anchor === null || snapshots === null || anchor.at.index <= cx.verified.index)) {
      this.#beginTail(cx);
    } else if (snapshots === null) {
      this.#fail(
        'a checkpoint must be installed, but this node keeps none, or has a durable log and a checkpoint store that is not durable',
      );
    } else if (anchor !== null) {
      this.#missingChunks = new MissingChunks(this.#settings, anchor, snapshots, cx);
    } else if (cx.clock.now() - this.#startedAt >= this.#settings.fetchTimeoutMs) {
      this.#fail('a checkpoint must be installed, but no leader has announced one');
    } else {
      cx.wakeAfter(cx.timing.electionMs);
    }
  }

  #beginTail(cx: SessionContext): void {
    this.#phase = 'replaying';
    this.#tailFetcher = new Tail(this.#settings, cx, this.#missingChunks?.bytes.total ?? 0, this.#reporter);
  }

  #fetch(cx: SessionContext): SessionPoll {
    const missingChunks = this.#missingChunks;
    if (missingChunks === null || this.#failure !== null) return this.#pendingOrFailed();
    this.#switchIfStalled(missingChunks, cx);
    if (this.#phase !== 'installing') {
      missingChunks.fill();
      this.#archiveFetcher?.poll(missingChunks, this.#fetcher.unservedMs(cx.clock.now()) === 0, cx);
      this.#fetcher.poll(missingChunks, cx);
      missingChunks.flush();
      if (missingChunks.bytes.added > 0 || this.#fetcher.busy.length > 0) this.#phase = 'fetching';
      if (missingChunks.done && cx.clock.now() >= this.#retryAt) this.#install(missingChunks, cx);
    }
    this.#failure ??= missingChunks.failure;
    return this.#pendingOrFailed();
  }

  #pendingOrFailed(): SessionPoll {
    return this.#failure === null ? 'pending' : { failed: this.#failure };
  }

  /** Switches to a newer checkpoint if no peer serves the current one, or if nothing has been fetched yet. */
  #switchIfStalled(missingChunks: MissingChunks, cx: SessionContext): void {
    if (this.#phase === 'installing') return;
    const { anchor, clock, timing } = cx;
    const now = clock.now();
    const unserved = Math.min(
      this.#fetcher.unservedMs(now),
      this.#archiveFetcher?.idleMs(now) ?? Number.POSITIVE_INFINITY,
    );
    const younger = anchor !== null && anchor.at.index > missingChunks.anchor.at.index;
    if (younger && (missingChunks.bytes.added === 0 || unserved >= 2 * timing.electionMs)) {
      this.#switchCheckpoint(missingChunks, anchor, cx);
    } else if (!younger && unserved >= Math.min(this.#settings.fetchTimeoutMs, 8 * timing.electionMs)) {
      // The local store may have the rest.
      if (missingChunks.needsPeers) this.#fail(this.#describeUnserved(missingChunks));
    }
  }

  #switchCheckpoint(missingChunks: MissingChunks, anchor: Anchor, cx: SessionContext): void {
    const from = missingChunks.anchor.at.index;
    cx.logger.info('switching to a newer checkpoint', { from, to: anchor.at.index });
    if (missingChunks.bytes.added > 0) this.#switchTracker.record(missingChunks.missingBytes);
    this.#failure = this.#switchTracker.convergenceError(missingChunks.fetchedBytes, cx.clock.now());
    missingChunks.moveTo(anchor);
    this.#installRefusals = 0;
    this.#fetcher.switchCheckpoint(missingChunks, cx.clock.now());
    cx.wakeAfter(0);
  }

  #install(missingChunks: MissingChunks, cx: SessionContext): void {
    const { anchor } = missingChunks;
    this.#phase = 'installing';
    cx.install(anchor, (error) => {
      cx.wakeAfter(0);
      this.#phase = 'fetching';
      const chunk = error?.details?.part;
      if (error === null) {
        missingChunks.release();
        this.#beginTail(cx);
      } else if (error.code !== 'SYNC_REFUSED') {
        this.#fail(`the checkpoint could not be installed: ${error.message}`, error);
      } else if (typeof chunk === 'string') {
        cx.logger.warn('fetching a missing or corrupt chunk that is needed to install the checkpoint', {
          part: chunk,
        });
        const { parts } = error.details;
        missingChunks.repair(Array.isArray(parts) ? [chunk, ...parts] : [chunk as never]);
      } else {
        this.#onInstallRefused(missingChunks, error, cx);
      }
    });
  }

  #onInstallRefused(missingChunks: MissingChunks, error: SmaltiError, cx: SessionContext): void {
    const { anchor } = cx;
    this.#installRefusals += 1;
    if (anchor !== null && anchor.root !== missingChunks.anchor.root)
      this.#switchCheckpoint(missingChunks, anchor, cx);
    else if (this.#installRefusals >= MAX_REFUSALS)
      this.#fail(`the install was refused: ${error.message}`, error);
    else {
      this.#retryAt = cx.clock.now() + cx.timing.electionMs;
      cx.wakeAfter(cx.timing.electionMs);
    }
  }

  /** Fetches entries until the session is done, or falls back to a checkpoint if that fails. */
  #pollTail(tail: Tail, cx: SessionContext): SessionPoll {
    const end = tail.poll(cx);
    if (end === 'pending' || end === 'again') return end;
    if ('done' in end) return end;
    const { anchor } = cx;
    const isOfUse = anchor !== null && (cx.mustInstall || anchor.at.index > cx.verified.index);
    if (!isOfUse || cx.snapshots === null) return end;
    cx.logger.info('cannot catch up from log entries alone: switching to a checkpoint', {
      at: anchor.at.index,
    });
    this.#tailFetcher = null;
    this.#phase = 'fetching';
    if (this.#missingChunks === null)
      this.#missingChunks = new MissingChunks(this.#settings, anchor, cx.snapshots, cx);
    else this.#switchCheckpoint(this.#missingChunks, anchor, cx);
    cx.wakeAfter(0);
    return this.#pendingOrFailed();
  }

  /** Renews the local and remote leases while the session makes progress. */
  #renewLeases(missingChunks: MissingChunks, cx: SessionContext): void {
    const progress = missingChunks.fetchedBytes + missingChunks.reused + cx.verified.index;
    const recent = cx.clock.now() - cx.timing.electionMs;
    const isArriving = cx.bonds.some(({ id }) => (cx.arrivingAt?.(id) ?? recent) > recent);
    const isBusy = isArriving || this.#phase === 'installing';
    if (progress > this.#progress || isBusy) missingChunks.renew();
    this.#progress = Math.max(this.#progress, progress);
    const beat = isBusy ? cx.clock.now() : this.#progress;
    this.#leaseKeeper.poll(missingChunks.anchor, this.#fetcher.servers(missingChunks.anchor.root), beat, cx);
  }

  #describeUnserved(missingChunks: MissingChunks): string {
    const { index } = missingChunks.anchor.at;
    const have = [...this.#fetcher.offers].map(([peer, offered]) => {
      const indices = offered.map(({ at }) => at.index).join(' and ');
      return `${peer} has ${indices === '' ? 'none' : indices}`;
    });
    return `no responding peer has the complete checkpoint at ${index} (${have.join(', ')})`;
  }

  #fail(message: string, cause?: unknown): void {
    this.#failure ??= new SmaltiError('CANNOT_SYNC', message, { cause });
  }
}
