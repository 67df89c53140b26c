import type { Cursor, PeerId } from '@smalti/core';
import type { CallOptions, Role } from './options.ts';

/** A position on this node: the end of its log, its commit index or its applied index. */
export type Position = 'log' | 'committed' | 'applied';

/**
 * An index, or a range of which only the last index is used. The results of `executeMany` and `feedMany` are
 * such ranges.
 */
export type Reached = number | { readonly first: number; readonly last: number };

/**
 * Promises for conditions, and streams of changes. A promise rejects with `GROUP_CLOSED` or `STOPPED` when
 * the group ends on this node, with `ABORTED` when its signal is aborted, and with `TIMEOUT` if `timeoutMs`
 * is given and passes.
 *
 * A stream covers the time since the call, and buffers only the newest value, so a slow consumer skips
 * values. It ends when its signal is aborted, or when this node closes or leaves the group. It throws
 * `STOPPED` or `REMOVED` if the group ends otherwise, and a stream of `applied` also throws `MACHINE_FAILED`.
 * `timeoutMs` applies to each `next`, which then rejects with `TIMEOUT`.
 *
 * Invalid options cause `BAD_OPTION`: promises reject with it, and stream methods throw it.
 */
export interface When {
  /** Resolves with the leader's id as soon as this node knows a leader. */
  leaderElected(options?: CallOptions): Promise<PeerId>;
  /** Resolves at the next change of leader, with the new leader's id, or with null if there is then none. */
  leaderChanged(options?: CallOptions): Promise<PeerId | null>;
  /** Resolves when this node knows `id` as the leader. */
  leaderIs(id: PeerId, options?: CallOptions): Promise<void>;
  /** Resolves when this node is the leader, or at once if it already is. */
  isLeader(options?: CallOptions): Promise<void>;
  /** Resolves when this node knows a leader other than itself. */
  isFollower(options?: CallOptions): Promise<void>;
  /**
   * Resolves when this node knows a leader and has caught up. It has then applied everything committed before
   * that leader's term, and everything up to the leader's last announced commit index. The node stays online
   * until it loses its leader, even if it falls behind.
   */
  online(options?: CallOptions): Promise<void>;
  /** Resolves when this node is not online, as {@link When.online} defines it. */
  offline(options?: CallOptions): Promise<void>;
  /**
   * Resolves when this node is online and it is safe to stop another node. For a member with a disk, that is
   * the same as `online`. A node that is ephemeral or has lost its disk must first become a voter, or be a
   * caught-up learner while every voter responds.
   */
  safe(options?: CallOptions): Promise<void>;
  /**
   * Resolves with the `{ index, term }` of `position` once that position is at or beyond `index`. If `index`
   * is a range, its last index counts.
   */
  reaches(position: Position, index: Reached, options?: CallOptions): Promise<Cursor>;
  /** Resolves with the new `{ index, term }` at the next change of a position. Only `log` can move back. */
  changed(position: Position, options?: CallOptions): Promise<Cursor>;
  /** Resolves with the new `{ index, term }` the next time that a position advances. */
  advanced(position: Position, options?: CallOptions): Promise<Cursor>;
  /**
   * Resolves with the new end of this node's log the next time that entries are removed from its end, for
   * example because they conflict with a new leader's entries. Compaction does not count.
   */
  reverted(options?: CallOptions): Promise<Cursor>;

  /** Yields the current leader and then each change; null while none is known. */
  leaders(options?: CallOptions): AsyncIterable<PeerId | null>;
  /** Yields this node's current role and then each change. */
  roles(options?: CallOptions): AsyncIterable<Role>;
  /** Yields whether this node is online, as {@link When.online} defines it, and then each change. */
  onlineChanges(options?: CallOptions): AsyncIterable<boolean>;
  /** Yields each change of a position. Only `log` can move back. */
  changes(position: Position, options?: CallOptions): AsyncIterable<Cursor>;
  /** Yields each advance of a position. */
  advances(position: Position, options?: CallOptions): AsyncIterable<Cursor>;
  /** Yields the new end of the log after each truncation. */
  reverts(options?: CallOptions): AsyncIterable<Cursor>;
}
