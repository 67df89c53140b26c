import type { Cursor, ErrorCode, Index, PeerId, StateSync, SyncProgress } from '@smalti/core';

/** A sync strategy of any type. The host never inspects its state machine or messages. */
// biome-ignore lint/suspicious/noExplicitAny: contexts and messages go through to the strategy's own types
export type AnyStateSync = StateSync<any, any>;

/** The status of catching up on this node. */
export interface SyncStatus {
  /**
   * The active sync session; null if there is none, including during the backoff after all strategies have
   * failed.
   */
  readonly session: {
    readonly strategy: string;
    /**
     * Set when `strategy` has delegated the session, as `auto-sync` does. It names the chosen strategy, such
     * as `snapshot-sync`.
     */
    readonly chosenStrategy?: string;
    /**
     * The number of this sync session since the node started. It is unrelated to the epochs of an archive.
     */
    readonly epoch: number;
    /** The session's start time, in milliseconds on the monotonic clock. */
    readonly since: number;
    readonly position: Cursor;
    readonly ceiling: Index;
    readonly verified: Cursor;
    /**
     * The bytes buffered from the leader, which are appended after the session. At most
     * `limits.maxInflightBytes`.
     */
    readonly keptBytes: number;
    /** The session's latest progress report, or null before the first. */
    readonly progress: SyncProgress | null;
  } | null;
  /**
   * The last catch-up since the group was joined, or undefined before the first. A session that failed does
   * not count. A session that was stopped as no longer needed counts only if it had fetched some data.
   *
   * The entries that `snapshot-sync` replays after its checkpoint count as part of the same catch-up. If the
   * node is still too far behind afterwards, another catch-up follows and replaces this one.
   */
  readonly last?: {
    /** The strategy that fetched the data. With `autoSync`, it is the chosen one. */
    readonly strategy: string;
    /** The bytes that the strategy fetched, uncompressed. Chunks that this node already had do not count. */
    readonly bytes: number;
  };
  /**
   * The error of the strategy that was tried last, once all strategies have failed; otherwise null. It is
   * cleared when the gap in the log is closed or a new gap opens.
   */
  readonly failure: { readonly code: ErrorCode; readonly message: string; readonly strategy: string } | null;
  /** The totals since the group was joined. */
  readonly totals: SyncTotals;
}

export interface SyncTotals {
  /** The number of sessions started. */
  readonly sessions: number;
  readonly done: number;
  readonly failed: number;
  /** The number of entries that sessions have durably appended. */
  readonly entries: number;
  /** The bytes that sessions reported as done, including chunks that this node already had. */
  readonly bytes: number;
  /** The number of entries or chunks that sync sessions reported as received and accepted, by source peer. */
  readonly bySource: Readonly<Record<PeerId, number>>;
  /** The number of entries buffered from the leader during sessions. */
  readonly buffered: number;
  /**
   * The number of peer messages dropped because of an unknown strategy or version, a decoding error or a full
   * queue.
   */
  readonly dropped: number;
}

/** The part of a {@link SyncStatus} from which catch-up events are derived. */
export interface SyncSummary extends Pick<SyncStatus, 'session' | 'failure'> {
  readonly totals: Pick<SyncTotals, 'sessions' | 'done' | 'failed'>;
}
