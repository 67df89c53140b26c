import type {
  Cursor,
  Incarnation,
  Index,
  Member,
  PeerId,
  Refusal,
  SmaltiError,
  SyncProgress,
  Term,
} from '@smalti/core';
import type { CheckpointEvent } from './checkpoints.ts';
import type { Role } from './options.ts';
import type { SkippedCommand } from './skips.ts';

/** The stages of catching up on this node, as reported in events. */
export type CatchUpEvent =
  /**
   * A strategy has started, because this node lacks committed entries that the leader does not have in
   * memory.
   */
  | {
      readonly stage: 'opened';
      readonly strategy: string;
      readonly position: Cursor;
      readonly ceiling: Index;
    }
  /**
   * The strategy's latest progress, at most once per second. `remainingMs` is the strategy's estimate of the
   * time left.
   */
  | { readonly stage: 'progress'; readonly strategy: string; readonly progress: SyncProgress }
  /** The node has caught up. `strategy` is null if catch-up finished before the strategy was observed. */
  | { readonly stage: 'done'; readonly strategy: string | null }
  /**
   * The strategy failed. The next strategy is tried, or, after the last one, all are retried after a pause.
   * `reason` is set once all have failed.
   */
  | { readonly stage: 'failed'; readonly strategy: string | null; readonly reason: string | null }
  /**
   * The strategy was stopped: the leader is sending the missing entries, this node was elected, or its disk
   * is full.
   */
  | { readonly stage: 'ended'; readonly strategy: string };

/** An event of a group on this node that may interest an operator. */
export type GroupEventBody =
  /** This node's role or term changed. */
  | { readonly type: 'role'; readonly role: Role; readonly term: Term }
  /** The leader known to this node changed, possibly to none. */
  | { readonly type: 'leader'; readonly leader: PeerId | null; readonly term: Term }
  /** This node became available for reads and writes, or stopped being available. */
  | { readonly type: 'online'; readonly online: boolean }
  /** A peer connected and authenticated. */
  | {
      readonly type: 'bonded';
      readonly peer: PeerId;
      readonly incarnation: Incarnation;
      readonly address: string;
    }
  /** The connection to a peer ended. */
  | {
      readonly type: 'unbonded';
      readonly peer: PeerId;
      readonly incarnation: Incarnation;
      readonly code: Refusal['code'];
      readonly reason: string;
    }
  /** This node or its peer refused a connection. */
  | { readonly type: 'refused'; readonly refusal: Refusal }
  /** The membership changed. The change is in effect, but may not be committed yet. */
  | {
      readonly type: 'configuration';
      readonly voters: readonly Member[];
      readonly learners: readonly Member[];
      readonly outgoing: readonly Member[];
    }
  /** This node is fetching missing entries or a checkpoint; see `stage`. */
  | ({ readonly type: 'catch-up' } & CatchUpEvent)
  /** A checkpoint was agreed or failed, or this node's state diverged or was repaired; see `stage`. */
  | ({ readonly type: 'checkpoint' } & CheckpointEvent)
  /** The state machine failed, so this node applies no more entries. */
  | { readonly type: 'machine-failed'; readonly error: SmaltiError }
  /** A command is skipped permanently. Each node emits this once, and again after a restart. */
  | ({ readonly type: 'skip' } & SkippedCommand)
  /**
   * This node or a connected peer has stalled, or its stall has ended. A peer's stall also ends with its
   * connection.
   */
  | { readonly type: 'stall'; readonly member: PeerId; readonly stalled: boolean }
  /** The disk became full, or has free space again. */
  | { readonly type: 'disk'; readonly full: boolean }
  /**
   * The node may have lost acknowledged entries, or has recovered them. While in doubt, the node's vote
   * counts only in a unanimous election.
   */
  | { readonly type: 'doubt'; readonly doubt: boolean }
  /** A message that also goes to the process's log. */
  | { readonly type: 'note'; readonly level: 'info' | 'warn'; readonly text: string }
  /** This node was removed from the group. No events follow. */
  | { readonly type: 'removed'; readonly error: SmaltiError }
  /** The node stopped because of a fatal error. No events follow. */
  | { readonly type: 'stopped'; readonly error: SmaltiError };

/** An event from `group.events()`. */
export type GroupEvent =
  | (GroupEventBody & {
      /** The time on the node's wall clock, in milliseconds since 1970. */
      readonly time: number;
    })
  /** The consumer was too slow, so the oldest `count` events were dropped. */
  | { readonly type: 'missed'; readonly count: number; readonly time: number };

/** Options for `group.events()`. */
export interface EventOptions {
  /** Ends the stream of events when it is aborted. */
  readonly signal?: AbortSignal;
  /**
   * The number of events buffered for a slow consumer before the oldest are dropped. At least 2. Default
   * 1,024.
   */
  readonly buffer?: number;
}
