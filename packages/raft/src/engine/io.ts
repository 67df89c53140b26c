import type {
  Anchor,
  Configuration,
  Cursor,
  Entry,
  HardState,
  Index,
  LogExtent,
  MemberKey,
  Term,
} from '@smalti/core';
import type { EntryDraft } from '@smalti/core/internal';
import type { ConfigurationAt } from './log/log.ts';
import type { ChangeRefusal, ConfigurationChange } from './membership/membership.ts';
import type { Message } from './messages.ts';

/**
 * The metadata that a store can provide about a log without reading entries. The first configuration is the
 * one that is active at the log's base.
 */
export type LogMetadata = LogExtent<ConfigurationAt>;

/** An input to the engine. The engine's behaviour depends only on its options and the sequence of inputs. */
export type Input =
  /** Time has passed. */
  | { readonly type: 'tick' }
  /** The inputs of this event loop turn have been handled, so batched messages are sent now. */
  | { readonly type: 'turn-end' }
  | { readonly type: 'message'; readonly from: MemberKey; readonly message: Message }
  /** `writers` are the other members that wait for the results of these drafts. */
  | {
      readonly type: 'propose';
      readonly drafts: readonly EntryDraft[];
      readonly writers?: readonly MemberKey[];
      readonly position?: ProposalPosition | undefined;
    }
  /** Asks for the timestamp of a {@link ProposalPosition}. The answer is null if proposals are refused. */
  | { readonly type: 'stamp' }
  /** A strong read, with an id chosen by the caller. */
  | { readonly type: 'read'; readonly id: number }
  /** The write `seq` and all earlier writes are on disk. */
  | { readonly type: 'persisted'; readonly seq: number }
  /**
   * The write `seq` and all later writes failed because the disk is full. `shape` describes the remaining
   * log.
   */
  | { readonly type: 'disk-full'; readonly seq: number; readonly shape: LogMetadata }
  | { readonly type: 'space-back' }
  /**
   * `hasKeepalives` is true if the peer connection's keepalives can replace heartbeats while the group is
   * idle.
   */
  | {
      readonly type: 'bonded';
      readonly peer: MemberKey;
      readonly boot: string;
      readonly hasKeepalives?: boolean;
    }
  /** `departed` is true if the peer announced a clean stop. */
  | { readonly type: 'unbonded'; readonly peer: MemberKey; readonly departed?: boolean }
  /** A keepalive arrived at time `at`, from our leader or from a quiescent follower. */
  | { readonly type: 'keepalive'; readonly peer: MemberKey; readonly at: number }
  /** A peer rejected our keepalive: the peer is not quiescent under this leader. */
  | { readonly type: 'objected'; readonly peer: MemberKey }
  /**
   * More bytes have arrived of a slow message from this peer, which holds up the peer's heartbeats or
   * replies.
   */
  | { readonly type: 'arriving'; readonly peer: MemberKey }
  /** Requests from the sync session with this number. `session-answer` replies in the same step. */
  | { readonly type: 'session-append'; readonly sessionNumber: number; readonly entries: readonly Entry[] }
  | { readonly type: 'session-commit'; readonly sessionNumber: number; readonly at: Cursor }
  | { readonly type: 'session-finish'; readonly sessionNumber: number; readonly at: Cursor }
  /**
   * A sole voter's repair has made progress. With `isInstalling`, it counts as doing so until the next such
   * input, for ten minutes at most.
   */
  | { readonly type: 'session-progress'; readonly sessionNumber: number; readonly isInstalling: boolean }
  /**
   * A sync session asks to reset the log to a checkpoint that is complete in the store. `configuration` is
   * the active configuration entry at the checkpoint, and `stamp` is the group time.
   */
  | {
      readonly type: 'session-install';
      readonly sessionNumber: number;
      readonly anchor: Anchor;
      readonly configuration: Entry;
      readonly stamp: number;
    }
  /**
   * The state is damaged or has diverged, so a repair session must install a checkpoint. `session-answer`
   * replies in the same step.
   */
  | { readonly type: 'repair'; readonly anchor: Anchor }
  /**
   * The session need not install a checkpoint any more. With `cancels` it ends, unless it also fetches
   * missing entries.
   */
  | { readonly type: 'end-repair'; readonly cancels: boolean }
  /** The newest agreed checkpoint that is completely stored on this node. */
  | { readonly type: 'anchor'; readonly anchor: Anchor }
  /** Allows compaction up to `through`, but never beyond the commit index or the newest agreed checkpoint. */
  | { readonly type: 'prune'; readonly through: Index }
  /** The result of a `read-log` effect; null if the entries cannot be read. */
  | { readonly type: 'log-read'; readonly ticket: number; readonly entries: readonly Entry[] | null }
  /**
   * A membership change. `change-answer` replies in the same step. `force` skips the risk checks. `asOf` is
   * set if a node asks for its own addition. `asOf` is the configuration index at which the node learned that
   * it is not a member, or 0.
   */
  | {
      readonly type: 'change';
      readonly changes: readonly ConfigurationChange[];
      readonly force: boolean;
      readonly asOf?: Index;
    }
  /**
   * Transfers leadership to the voter with this id or key, or to the best one if null. `transfer-answer`
   * replies in the same step.
   */
  | { readonly type: 'transfer'; readonly to: string | null }
  /**
   * This node must step down. With `lasting`, as after a state machine failure, the node also becomes
   * reluctant to campaign.
   */
  | { readonly type: 'step-down'; readonly reason: string; readonly lasting: boolean }
  /**
   * This node's data directory was rolled back. `reporter` is the peer that reported it, or null if that peer
   * is not in this group. `term` is the peer's term in this group, or 0.
   */
  | { readonly type: 'rolled-back'; readonly reporter: MemberKey | null; readonly term: Term }
  /** This node or a connected peer has stalled, or its stall has ended. */
  | { readonly type: 'stall'; readonly member: MemberKey; readonly stalled: boolean }
  /** The cause of a `lasting` step-down has ended. */
  | { readonly type: 'recovered' }
  /** This node must neither lead nor campaign, for the given reason. Null ends the suspension. */
  | { readonly type: 'suspend'; readonly reason: string | null };

/** An action that the engine requests. The effects of one step must be executed in order. */
export type Effect =
  /**
   * Write this atomically, then report `persisted`. Writes are submitted in order and may overlap in time.
   */
  | {
      readonly type: 'persist';
      readonly seq: number;
      readonly truncateFrom: Index | null;
      readonly entries: readonly Entry[];
      readonly hardState: HardState | null;
    }
  /**
   * A write that makes `cursor` the log's base. Later entries stay if the log holds exactly that entry;
   * otherwise the log becomes empty.
   */
  | {
      readonly type: 'reset';
      readonly seq: number;
      readonly cursor: Cursor;
      readonly hardState: HardState;
      readonly configuration: Entry;
    }
  /** Send a message, which may be lost. The message never depends on a write that is not on disk. */
  | { readonly type: 'send'; readonly to: MemberKey; readonly message: Message }
  /** Entries up to here are committed and on this node's disk. */
  | { readonly type: 'commit'; readonly index: Index }
  /** The drafts of a `propose` have been appended. */
  | { readonly type: 'proposed'; readonly entries: readonly Entry[] }
  | { readonly type: 'stamp'; readonly stamp: number | null }
  /** The `propose` was refused, because this node is not the leader or is transferring leadership. */
  | { readonly type: 'refused' }
  | { readonly type: 'read-ready'; readonly id: number; readonly index: Index; readonly stamp: number }
  /** The read was not confirmed, and can be retried. */
  | { readonly type: 'read-failed'; readonly id: number }
  | {
      readonly type: 'read-log';
      readonly ticket: number;
      readonly first: Index;
      readonly last: Index;
      readonly maxBytes: number;
    }
  /**
   * This node lacks committed entries that the leader does not have in memory. `entries` follow `position`.
   */
  | {
      readonly type: 'session-opened';
      readonly sessionNumber: number;
      readonly position: Cursor;
      readonly ceiling: Index;
      readonly entries: readonly Entry[];
    }
  /**
   * The session's target position or its ceiling (the highest index that it may append) has risen, or another
   * checkpoint may be installed.
   */
  | { readonly type: 'session-moved'; readonly sessionNumber: number }
  /**
   * Entries from the leader, starting right after `position`, have been buffered until the sync session ends.
   */
  | {
      readonly type: 'session-buffered';
      readonly sessionNumber: number;
      readonly position: Cursor;
      readonly count: number;
      readonly bytes: number;
    }
  | { readonly type: 'session-over'; readonly sessionNumber: number; readonly why: SessionEnd }
  /** The reason for a refusal, or null. */
  | { readonly type: 'session-answer'; readonly refusal: string | null }
  /**
   * A refusal, or the index of the configuration entry. The change is complete when that entry is committed.
   * For a joint configuration, it is complete when the next configuration entry is committed.
   */
  | { readonly type: 'change-answer'; readonly answer: ChangeRefusal | Index }
  /**
   * The reason for a refusal, or null if the transfer has begun. The transfer has succeeded when this node no
   * longer leads.
   */
  | { readonly type: 'transfer-answer'; readonly refusal: string | null }
  /** The newest configuration in the log has changed, or has been committed. */
  | {
      readonly type: 'configuration';
      readonly configuration: Configuration;
      readonly index: Index;
      readonly committed: boolean;
    }
  /** The configuration at index `at` removed this node. */
  | { readonly type: 'removed'; readonly at: Index }
  | {
      readonly type: 'role';
      readonly role: EngineRole;
      readonly term: Term;
      readonly leader: MemberKey | null;
    }
  /** Leader only: replace heartbeats to this follower with keepalives for the next `forMs` milliseconds. */
  | { readonly type: 'send-keepalives'; readonly to: MemberKey; readonly forMs: number }
  /**
   * Follower only: accept this leader's keepalives as heartbeats until the role, the term or the leader
   * changes.
   */
  | { readonly type: 'quiesce'; readonly under: MemberKey }
  /** This node is no longer in doubt: it has recovered every entry that it may have lost. */
  | { readonly type: 'sure' }
  /** A message for the operator. */
  | { readonly type: 'note'; readonly level: 'info' | 'warn'; readonly text: string };

/** The reason why the engine ended a sync session. */
export type SessionEnd =
  /** This node was elected, so it has every committed entry. */
  | 'elected'
  /** The leader can replicate the missing entries. */
  | 'replication'
  /** The state was repaired without the session, or another checkpoint is tried. */
  | 'cancelled'
  /** The disk is full. */
  | 'disk-full';

export type EngineRole = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

/**
 * The last index and the group time that were assumed when a proposal was computed. The proposal is refused
 * if the log has moved past either.
 */
export interface ProposalPosition {
  readonly after: Index;
  readonly stamp: number;
}
