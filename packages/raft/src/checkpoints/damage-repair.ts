import { type Anchor, backoffMs } from '@smalti/core';
import type { SyncStatus } from '../api/sync.ts';

/** The installer and the sync sessions, as the repair of a damaged state sees them. */
export interface RepairPort {
  /**
   * Tries a repair from this node's disk. `done` receives true if the disk has no usable state at the moment.
   */
  repairLocally(done: (isImpossible: boolean) => void): void;
  /** Returns true while the state, the checkpoints or the start of the log are being changed. */
  isBusy(): boolean;
  hasPeers(): boolean;
  sync(): Pick<SyncStatus, 'session' | 'failure'> | null;
}

/** A local repair starts once the sync session has made no progress for this many milliseconds. */
const PEER_TIMEOUT_MS = 5_000;
/** The first and the longest pause before a repair is tried again, in milliseconds. */
const FIRST_PAUSE_MS = 100;
const MAX_PAUSE_MS = 30_000;

/**
 * Schedules the attempts to replace one unreadable state. The peers come first, because a local repair may
 * have to replay much of the log. Local attempts never end, because an I/O error may pass.
 */
export class DamageRepair {
  readonly #port: RepairPort;
  readonly #onAttempted: (isImpossible: boolean) => void;
  /** Nothing is tried before this time. */
  readonly startsAt: number;
  #localRepairState: 'waiting' | 'running' | 'ended' = 'waiting';
  #nextLocalAttemptAt: number;
  #localAttempts = 0;
  #progress: { readonly bytes: number; readonly at: number };
  #failedAnchorCount = 0;
  #hasSessionFailed = false;

  /**
   * @param relapses how many repairs in a row have not got the node any further.
   * @param attempted is called after each local attempt.
   */
  constructor(port: RepairPort, now: number, relapses: number, attempted: (isImpossible: boolean) => void) {
    this.#port = port;
    this.#onAttempted = attempted;
    this.startsAt = now + (relapses === 0 ? 0 : backoffMs(FIRST_PAUSE_MS, relapses, MAX_PAUSE_MS));
    this.#nextLocalAttemptAt = this.startsAt;
    this.#progress = { bytes: 0, at: this.startsAt };
  }

  /** True during the first local attempt. */
  get isFirstAttempt(): boolean {
    return this.#localRepairState === 'running' && this.#localAttempts === 0;
  }

  /**
   * True once a local attempt has failed, except during the first sync session, or one that fetches more than
   * all before it.
   */
  get isFailing(): boolean {
    return this.#localAttempts > 0 && (this.#hasSessionFailed || this.#port.sync()?.session == null);
  }

  /**
   * Starts a local attempt if one is due.
   * @returns the milliseconds until the next check is needed, unless an event comes first.
   */
  poll(now: number): number {
    const sync = this.#port.sync();
    const bytes = sync?.session?.progress?.bytesDone ?? 0;
    if (bytes > this.#progress.bytes) {
      this.#progress = { bytes, at: now };
      this.#hasSessionFailed = false;
    } else if (sync?.session === null && sync.failure !== null) this.#hasSessionFailed = true;
    if (this.#localRepairState === 'running') return Number.POSITIVE_INFINITY;
    if (this.#localRepairState === 'ended')
      this.#nextLocalAttemptAt = now + backoffMs(FIRST_PAUSE_MS, ++this.#localAttempts, MAX_PAUSE_MS);
    this.#localRepairState = 'waiting';
    const dueAt = Math.max(this.#nextLocalAttemptAt, this.#peersTimeOutAt(now));
    if (now < dueAt) return dueAt - now;
    if (this.#port.isBusy()) return FIRST_PAUSE_MS;
    this.#localRepairState = 'running';
    this.#port.repairLocally((isImpossible) => {
      this.#localRepairState = 'ended';
      this.#onAttempted(isImpossible);
    });
    return Number.POSITIVE_INFINITY;
  }

  #peersTimeOutAt(now: number): number {
    const sync = this.#port.sync();
    if (sync?.failure !== null || !this.#port.hasPeers()) return now;
    return this.#progress.at + PEER_TIMEOUT_MS;
  }

  /**
   * Returns the checkpoint to fetch, and whether it replaces one that has failed. A chunk of the newest may
   * be lost on all members, so this node's earlier checkpoints take turns with it.
   */
  chooseCheckpoint(
    newest: Anchor,
    own: readonly Anchor[],
  ): { readonly anchor: Anchor; readonly isNext: boolean } {
    const anchors = [newest, ...own.filter(({ at }) => at.index < newest.at.index).reverse()];
    const sync = this.#port.sync();
    const isNext = anchors.length > 1 && sync?.session === null && sync.failure !== null;
    if (isNext) this.#failedAnchorCount += 1;
    return { anchor: anchors[this.#failedAnchorCount % anchors.length] as Anchor, isNext };
  }
}
