import type { Cursor } from '../../vocabulary/cursor.ts';
import type { PeerId } from '../../vocabulary/ids.ts';
import type { SyncSessionContext } from './contexts.ts';
import type { Settled } from './provider.ts';
import type { AnyStateMachine, CannotSync } from './state-sync.ts';

/**
 * The result of a session's `poll`. `done` ends the session and resumes normal replication. Its value is the
 * durable end of the local log, which must be at or beyond `context.position`. `failed` ends the session with
 * an error.
 */
export type SessionPoll = 'pending' | 'again' | { readonly done: Cursor } | { readonly failed: CannotSync };

/** The estimated cost of catching up with one strategy. */
export interface SyncCost {
  /** The approximate number of bytes to transfer. */
  readonly bytes: number;
  /** A human-readable reason why the strategy cannot be used now, or null if it can. */
  readonly impossible: string | null;
}

/**
 * The context passed to a session's `close`. It lets the session notify peers that they can release the
 * resources that they hold for this session.
 */
export interface SyncCloseContext<Message> {
  /**
   * Like the context's `sendTo`. It is valid only during `close`, and throws `CONTEXT_REVOKED` afterwards.
   */
  sendTo(peer: PeerId, message: Message): boolean;
}

/**
 * One catch-up attempt on a lagging follower. The runtime calls it under the same rules as a provider. A node
 * runs at most one session per group.
 *
 * The session ends when `poll` returns `done` or `failed`, its no-progress deadline passes, the leader turns
 * out to be able to send the missing entries itself, the disk is full, or this node is elected. If another
 * node becomes leader, the session continues, because committed entries stay committed. When the session
 * ends, its context is revoked and the signals of its tasks are aborted.
 *
 * A session fails if one of its methods throws, or if it makes no progress for 30 seconds. The next strategy
 * then continues from the entries already appended. The reference lists
 * [all failures and their time limits](docs/reference/state-sync.md#failures-of-a-session).
 */
export interface SyncSession<Machine extends AnyStateMachine, Message> {
  /**
   * A session that delegates to another strategy, as that of `autoSync` does, names that strategy here for
   * the node's status. The runtime reads the name after each `poll`.
   */
  readonly chosenStrategy?: string | undefined;
  /**
   * Advances the session. The runtime calls it before any other method. It calls it again after any other
   * method or context callback, when `context.wakeAfter` expires, and when the leader, peer connections, send
   * capacity, `position` or `ceiling` change. As for a provider's `poll`, each event loop turn allows a fixed
   * number of `again` results and a fixed amount of time. If the result is `{ done }`, the log must be
   * durable up to that cursor: the runtime checks the cursor against the log.
   */
  poll(context: SyncSessionContext<Machine, Message>): SessionPoll;

  /**
   * Returns the cost of catching up with this strategy, or null while that is unknown. A composite strategy
   * calls this method instead of `poll` until it has chosen one of its child strategies. The method may query
   * peers, but must not start any other work.
   */
  estimate?(context: SyncSessionContext<Machine, Message>): SyncCost | null;

  /**
   * Handles a message for which the `receive` of this node's provider returned false. Called once per
   * message, in the order each peer sent them.
   */
  receive(message: Message, sender: PeerId, context: SyncSessionContext<Machine, Message>): void;

  /**
   * Notifies the session of entries that the leader has sent during the session: `count` entries totalling
   * `bytes`, right after `position`. The runtime buffers them up to a limit, and appends them with the normal
   * consistency check when the session is done.
   */
  buffer?(
    position: Cursor,
    count: number,
    bytes: number,
    context: SyncSessionContext<Machine, Message>,
  ): void;

  /** Called when a peer's message could not be decoded and was dropped. */
  unreadable?(sender: PeerId, context: SyncSessionContext<Machine, Message>): void;

  /**
   * Called once for each task passed to `context.start`, in the order in which they settle, and never after
   * `close`.
   */
  completed?(tag: string, outcome: Settled, context: SyncSessionContext<Machine, Message>): void;

  /**
   * Called once, as the last call, however the session ends. The context is already revoked: use
   * `closeContext` to release resources that peers hold for the session.
   */
  close?(closeContext: SyncCloseContext<Message>): void;
}
