import type { Entry } from '../../formats/entry.ts';
import type { Clock } from '../../ports/clock.ts';
import type { Hasher } from '../../ports/hasher.ts';
import type { Logger } from '../../ports/logger.ts';
import type { Random } from '../../ports/random.ts';
import type { Cursor, Index, Term } from '../../vocabulary/cursor.ts';
import type { GroupId, NetworkId, PeerId } from '../../vocabulary/ids.ts';
import type { StoreCallback } from '../storage/log-store.ts';
import type { PeerIdentity } from '../transport/transport.ts';
import type { Anchor, SnapshotView, SnapshotWriter } from './snapshots.ts';
import type { AnyStateMachine } from './state-sync.ts';

/** A read-only view of the log. */
export interface LogView {
  /** The position just before the log's first entry. */
  readonly base: Cursor;
  /** The position of the last entry, or `base` if there is none. */
  readonly last: Cursor;
  /** The inclusive range of entries that can be read now, or null if there are none. */
  readonly available: { readonly first: Index; readonly last: Index } | null;
  /** Returns the term of the entry at `index`, or undefined if the index is outside the log. */
  termAt(index: Index): Term | undefined;
  /** Reads entries like `GroupLog.read`. The returned frames can be sent to peers unchanged. */
  read(first: Index, last: Index, maxBytes: number, done: StoreCallback<readonly Entry[]>): void;
}

/** The group's timing in milliseconds, from which a strategy derives its timeouts. */
export interface SyncTiming {
  /**
   * The leader's heartbeat interval. A request unanswered after two intervals is worth sending to another
   * peer as well.
   */
  readonly heartbeatMs: number;
  /** The minimum election timeout. Stop sending requests to a peer that has been silent for this long. */
  readonly electionMs: number;
}

/**
 * The parts of the runtime that sync providers and sync sessions can use. A context is revoked when its
 * provider or session ends, and any later use throws `CONTEXT_REVOKED`. The values that a context returns
 * belong to the group and must not be modified.
 *
 * Unlike in mosaik, where this contract comes from, the log is read-only and the runtime validates a
 * session's writes. This is deliberate: a bug in a strategy must never lose a write.
 */
export interface SyncContext<Machine extends AnyStateMachine, Message> {
  /**
   * The state machine, for queries and snapshots. It is a read-only proxy: the contract's
   * [mutating methods](docs/reference/state-sync.md#the-read-only-machine), such as `apply` and
   * `installSnapshot`, throw `SYNC_REFUSED`.
   *
   * With paging, the machine can be [temporarily unavailable](docs/reference/state-sync.md#a-paged-machine),
   * and then throws a retryable `OFFLINE`.
   */
  readonly machine: Readonly<Machine>;
  /** A read-only view of this node's log. */
  readonly log: LogView;
  /** The position of the newest entry that this node holds and knows to be committed. */
  readonly committed: Cursor;
  /**
   * The position of the last entry that `machine` has applied. It can be far behind `committed`, for example
   * after a restart.
   */
  readonly applied?: Cursor;
  /** The checkpoints on this node, or null if this node keeps none. */
  readonly snapshots: SnapshotView | null;
  /** This node's id. */
  readonly localId: PeerId;
  /** The group's id. */
  readonly groupId: GroupId;
  /** The network's id. */
  readonly networkId: NetworkId;
  /**
   * The peers that currently have a bond (an authenticated channel) with this node, ordered by id.
   *
   * A session's context omits the peers that are known to lack the strategy.
   */
  readonly bonds: readonly PeerIdentity[];
  /** Provides the monotonic time. */
  readonly clock: Pick<Clock, 'now'>;
  /** Provides randomness, which is reproducible in a simulation. */
  readonly random: Pick<Random, 'next'>;
  /** The hasher for verifying checkpoint chunks. */
  readonly hasher: Hasher;
  /**
   * The strategy's logger. It logs warnings with the same text and the same `peer` field at most once in ten
   * seconds.
   */
  readonly logger: Logger;
  /** The group's timing, from which a strategy derives its timeouts. */
  readonly timing: SyncTiming;
  /** The maximum encoded size of a message for `sendTo`, in bytes. */
  readonly maxMessageBytes: number;
  /**
   * Returns the last known leader, or null if none is known. In a provider's context, the result is this
   * node's own id only while this node leads.
   */
  leader(): PeerId | null;
  /**
   * Sends a message to a peer on the bulk lane, which is separate from consensus traffic. Returns false, and
   * sends nothing, if there is no bond (peer connection), the peer has not yet announced its wire versions of
   * this strategy, there is no common version, or the send queue is full. The runtime calls `poll` when any
   * of these conditions changes.
   *
   * @throws RangeError if the message is longer than `maxMessageBytes`.
   */
  sendTo(peer: PeerId, message: Message): boolean;
  /** Sends a message to every connected peer, and returns the peers to which it was sent. */
  broadcast(message: Message): readonly PeerId[];
  /**
   * Starts asynchronous work. When the work settles, the runtime calls `completed(tag, …)` and then `poll`,
   * unless the provider or session has ended.
   */
  start(work: (signal: AbortSignal) => Promise<unknown>, tag: string): void;
  /** Requests a poll after `ms` milliseconds. Only the earliest pending request counts. */
  wakeAfter(ms: number): void;
}

/** The context of a sync provider. */
export interface SyncProviderContext<Machine extends AnyStateMachine, Message>
  extends SyncContext<Machine, Message> {
  /** True if this node leads now. */
  isLeader(): boolean;
  /**
   * Returns the milliseconds that the provider should wait before its next response, or 0. The runtime
   * measures how long providers work, and limits their share of the time while this node is busy with its
   * clients. Call this only once per response, because other background work can start a new pause.
   *
   * `ResponsePacing` of `@smalti/sync-kit` does the waiting, so that a provider follows the node's
   * [pacing](docs/reference/checkpoints.md#pacing).
   */
  pauseMs?(): number;
  /**
   * Returns the approximate size of the applied entries after `index`, in bytes, or null if it is unknown.
   */
  logBytesAfter?(index: Index): number | null;
  /**
   * Proposes a command, or an entry with the strategy's own bytes. This is best effort: the entry may never
   * commit. Returns false, and does nothing, if this node is not the leader.
   *
   * @throws SmaltiError for a `command` of a service, whose handlers run before their writes are logged. Feed
   * `bytes` instead.
   */
  feedCommand(entry: { readonly command: unknown } | { readonly bytes: Uint8Array }): boolean;
  /**
   * Requests a checkpoint that includes everything this node has applied. This node need not be the leader.
   * The promise resolves once a majority has agreed on the checkpoint and `snapshots` holds it. The leader
   * announces the checkpoint to sync sessions, which find it in `context.anchor`. Concurrent requests share
   * one checkpoint, and no new checkpoint is taken if the state has not changed since the last one.
   *
   * Call this method in a task that you pass to `context.start`. While the group has no quorum, the promise
   * stays pending, unless `signal` aborts or the group closes. It rejects as a group's `checkpoints.take`
   * does, or with `SYNC_REFUSED` if this node keeps no checkpoints or 64 requests are pending.
   */
  requestCheckpoint?(signal?: AbortSignal): Promise<Anchor>;
}

/** The progress of a sync session. */
export interface SyncProgress {
  /** A human-readable phase, such as `asking`, `fetching` or `installing`. */
  readonly phase: string;
  readonly bytesDone: number;
  /** The value that `bytesDone` is expected to reach, or null while that is unknown. */
  readonly bytesTotal: number | null;
  /**
   * The bytes that the session has fetched. Set it if `bytesDone` includes data that this node already had.
   * Default: `bytesDone`.
   */
  readonly bytesFetched?: number;
  /** The number of chunks that this node already had. A subtree that is skipped as a whole counts as one. */
  readonly partsReused: number;
  /** The peers that the session is currently fetching from. */
  readonly peers: readonly PeerId[];
  /**
   * The number of entries or checkpoint chunks that this session has verified and stored, by the peer that
   * sent them.
   */
  readonly sources: ReadonlyMap<PeerId, number>;
  /** The estimated milliseconds until the session is done, or null if there is no estimate. */
  readonly remainingMs: number | null;
  /**
   * The session's peak memory use for data that was fetched but not yet durable, in bytes. Omit it if it is
   * unknown.
   */
  readonly mostHeldBytes?: number | null;
}

/**
 * The context of a sync session. The runtime validates every write, and rejects an invalid one with
 * `SYNC_REFUSED`, naming the strategy and the reason. A rejected write changes nothing, and the session may
 * continue.
 */
export interface SyncSessionContext<Machine extends AnyStateMachine, Message>
  extends SyncContext<Machine, Message> {
  readonly snapshots: SnapshotWriter | null;
  /**
   * The newest checkpoint that a leader has announced during this catch-up, or null if there is none. It
   * advances as newer checkpoints are announced, and `install` accepts any of the last 1,024 announced
   * checkpoints.
   */
  readonly anchor: Anchor | null;
  /**
   * True if this node cannot catch up from log entries alone, because the leader has compacted the missing
   * entries or this node's state is corrupt. The catch-up can then finish only by installing a checkpoint.
   */
  readonly mustInstall: boolean;
  /**
   * Returns the last known leader, which may have failed since. If this node has stepped down as leader to
   * repair its state, the result is its own id until it learns of a successor. Therefore fetch only from
   * peers that are listed in `bonds`.
   */
  leader(): PeerId;
  /**
   * Returns the time at which this node last received a part of a slowly arriving message from `peer`, or
   * minus infinity if there is no such time. Start the timeout of a request to that peer no earlier than this
   * time, because the slow message either is the response or delays the response. The runtime does not call
   * `poll` when the time changes.
   */
  arrivingAt?(peer: PeerId): number;
  /** The committed cursor that the session must at least reach. It never moves back. */
  readonly position: Cursor;
  /**
   * The highest index that may be fetched from peers. It rises as leaders announce commits, and never falls.
   */
  readonly ceiling: Index;
  /**
   * The end of the committed prefix that this node holds. The missing entries start right after it.
   * `log.last` may be higher while the log still holds entries of a deposed leader. The session's first
   * `append` removes the deposed leader's entries, starting at the first index with a conflicting term.
   */
  readonly verified: Cursor;
  /**
   * Decodes consecutive entry frames received from a peer, and validates them, but does not check that they
   * continue this node's log. The frames must be complete, from this cluster, with valid checksums and
   * consecutive indices. Each must have the term that the leader has announced for its index, and no index
   * may be above `ceiling`.
   *
   * `append` accepts the returned entries even after a leader change. The bytes still belong to the caller:
   * `append` copies them, and rejects them if they have changed.
   *
   * @throws SmaltiError `SYNC_REFUSED` with the reason. None of the frames can be trusted then. If
   * `details.untold` is set, the peer is not at fault: no leader has yet announced the terms of the entries
   * from `details.index` on. If `mustInstall` is true, no leader will announce those terms.
   */
  verify(frames: Uint8Array): readonly Entry[];
  /**
   * Appends committed entries. The first entry's index must be at most `verified.index + 1`, and entries
   * already present are skipped. The runtime checks them as `verify` does, and checks that they continue the
   * log.
   *
   * `done` is called once, when the entries are durable or rejected, but never after the session has ended.
   * It reports `SYNC_REFUSED` for invalid entries, or `STORAGE_FULL`, which ends the session.
   *
   * Appends may be pipelined: they become durable in order, and `verified` advances immediately. At most
   * 1,024 appends and 64 MiB of frames may be in flight, though a single append may be larger. Wait for
   * callbacks before appending more.
   *
   * @throws SmaltiError `SYNC_REFUSED` if too many appends are in flight.
   */
  append(entries: readonly Entry[], done: StoreCallback): void;
  /**
   * Replaces this node's replicated state with a checkpoint, in one durable step. A leader must have
   * announced the checkpoint, and all its chunks must be in `snapshots`. Afterwards `verified` is at the
   * checkpoint's log position, or beyond it if the log already held the following entries. Only one install
   * may be in flight. `done` is called once, but never after the session has ended.
   *
   * Errors:
   * - `SYNC_REFUSED`. If `details.part` is set, that chunk is missing or corrupt: fetch it and install again.
   * - `STORAGE_FULL`, which ends the session.
   */
  install(anchor: Anchor, done: StoreCallback): void;
  /**
   * Lets the runtime apply all entries up to and including `at`, which must be verified, durable and not
   * above `ceiling`.
   *
   * @throws SmaltiError `SYNC_REFUSED` with the reason.
   */
  setCommitted(at: Cursor): void;
  /**
   * Reports progress. A growing `bytesDone` extends the session's
   * [deadline for progress](docs/reference/state-sync.md#failures-of-a-session).
   */
  report(progress: SyncProgress): void;
}
