import type { Codec } from '../../codec/codec.ts';
import type { PluginDescriptor } from '../descriptor.ts';
import type { ApplyContext } from './apply-context.ts';
import type { BatchingMachine } from './batching-machine.ts';
import type { CheckpointView } from './checkpoint-view.ts';
import type { ItemCursor } from './item-cursor.ts';
import type { CalendarMachine, TimedMachine } from './timed-machine.ts';

/**
 * A replicated state machine. One instance serves one group on one node. The group's runtime owns it and
 * makes all calls, one at a time. The optional methods of {@link BatchingMachine}, {@link TimedMachine} and
 * {@link CalendarMachine} add batches, deadlines and dates.
 *
 * Every method but `close` must be synchronous, and so must all methods of the codecs and the snapshots. A
 * method that returns a promise, or a result of the wrong shape, causes
 * [an error that names the method](docs/reference/plugins.md#mistakes-in-a-state-machine). `apply` and
 * `query` must also be deterministic. They may use only the state, their argument and the context: no clock,
 * randomness, environment or unspecified iteration order.
 *
 * To change the meaning of commands or the encoding of snapshot items in a rolling upgrade:
 * 1. Raise `version` from `n` to `n + 1`. While `context.version` is at most `n`, the new code must produce
 *    exactly the same results and items as the old code. The new behaviour applies only at `n + 1`.
 * 2. Restart the nodes with the new code, one at a time, in any order. Version `n` stays in effect until all
 *    are upgraded.
 * 3. Once every member has reported that it supports `n + 1`, the leader commits an entry that activates it.
 *    The switch happens at the same log index on every replica, and is permanent.
 *
 * Commands before that entry keep their old meaning, and the codecs must still decode them. Raise
 * `oldestVersion` to drop an old version once no log, checkpoint or backup needs it.
 *
 * @example
 * ```ts
 * import { jsonCodec, RejectCommand, type StateMachine } from 'smalti';
 *
 * export function counter(): StateMachine<number, null, number> {
 *   let total = 0;
 *   return {
 *     descriptor: { name: 'counter', version: '1.0.0', contract: 'state-machine', contractVersion: 1 },
 *     signature: 'example.com/counter/1',
 *     commands: jsonCodec(),
 *     queries: jsonCodec(),
 *     results: jsonCodec(),
 *     apply(amount) {
 *       if (total + amount < 0) throw new RejectCommand('NEGATIVE', 'the counter cannot go below zero');
 *       total += amount;
 *       return total;
 *     },
 *     query: () => total,
 *   };
 * }
 * ```
 */
export interface StateMachine<Command, Query, Result>
  extends BatchingMachine<Command, Result>,
    TimedMachine,
    CalendarMachine {
  /** Names the plugin, its version, and the version of the contract that it implements. */
  readonly descriptor: PluginDescriptor;
  /**
   * Identifies the state machine and the meaning of its commands, e.g. `example.com/counter/1`. It is part of
   * the GroupId, so nodes with different signatures never connect as peers. Do not include options or limits.
   */
  readonly signature: string;
  /**
   * The newest version of command semantics and item encoding that this code supports: an integer of at
   * least 1. Default: 1.
   *
   * Send a new kind of command only when `status().machineVersion.inForce` shows that its version is active,
   * because old code stops its node on a command that it cannot decode. A node can return to the old code
   * until the new version is activated. After the activation, a node with old code applies nothing until it
   * is upgraded.
   */
  readonly version?: number;
  /**
   * The oldest supported version. The code must support every version from this one to `version`. Default: 1.
   *
   * A running group stops needing a version once every node has a checkpoint that was taken after a newer
   * version was activated. Older backups still need the old version.
   */
  readonly oldestVersion?: number;
  /** Encodes commands for the log. Encoding runs on the caller's node, before anything is sent. */
  readonly commands: Codec<Command>;
  /**
   * Encodes the results of `apply` and `query`. If it throws on a result of `apply`, the command still counts
   * as applied, and its caller gets the error `ENCODING`.
   *
   * The results of one `executeMany` are encoded after its last command, so its commands must not reuse a
   * result object.
   */
  readonly results: Codec<Result>;
  /**
   * Set this to true to hand the results of `apply` and `query` to callers without copying them, which raises
   * throughput. A result must then share no mutable object with the state, and must survive a round trip
   * through the codec unchanged. By default callers get a copy made by the codec, except for primitives and
   * frozen objects of primitives.
   */
  readonly freshResults?: boolean;
  /** Encodes queries, so that clients can send them to a node. */
  readonly queries: Codec<Query>;

  /**
   * Applies one committed command. The runtime calls it exactly once per command, in log order, on every
   * replica. After a restart it replays the log on top of the initial state or an installed snapshot. The
   * command is already durable on a quorum, so the machine's state need not be durable. Calls are never
   * cancelled.
   *
   * @throws RejectCommand to reject the command, which is an ordinary result. Throw it before changing any
   *   state. Any other error stops applying on this node, because its state could diverge. Reads and commands
   *   then fail with `MACHINE_FAILED`, and the node transfers leadership.
   */
  apply(command: Command, context: ApplyContext): Result;

  /**
   * Answers a query without changing the state. The runtime calls it between commands, on the node that
   * received the query. An error goes to the caller of the query and has no other effect.
   */
  query(query: Query): Result;

  /**
   * Frees the state machine's resources when its group closes. The runtime calls it once, after it has
   * released all snapshots, and awaits the result. Only the codecs may still be called afterwards. If `join`
   * fails, the caller of `join` must close the state machine.
   */
  close?(): unknown;
}

/**
 * A point-in-time view of a state machine's state. Items are sorted by key as unsigned bytes and encoded
 * canonically: replicas at the same index must produce byte-identical items.
 *
 * All methods must be synchronous. The reference lists
 * [the effects of a wrong result](docs/reference/plugins.md#mistakes-in-a-state-machine).
 */
export interface Snapshot {
  /** The number of items. */
  readonly length: number;
  /** Items `from`, inclusive, to `to`, exclusive, in canonical order. */
  items(from: number, to: number): readonly SnapshotItem[];
  /**
   * Appends items, whose keys must be greater than all existing keys. The runtime uses this to build a
   * snapshot for installation.
   */
  append(items: readonly SnapshotItem[]): void;
  /**
   * Like `append`, and faster for millions of small items, because they are read in place. The cursor's items
   * are sorted. The method must read all of them, and copy the bytes that it keeps. The runtime may use both
   * methods in one load.
   */
  appendFrom?(items: ItemCursor): void;
  /**
   * Does about a millisecond of the work that appending has deferred, such as sorting an index, and returns
   * true once none is left. After the last item, the runtime calls this in time slices until it returns true.
   * `installSnapshot` must do any work that is left.
   */
  finishAppending?(): boolean;
  /** Frees the snapshot's resources. The runtime calls it once. */
  release(): void;
  /**
   * Divides all items into consecutive spans, in order. Spans make checkpoints incremental: if the previous
   * checkpoint's snapshot returned the same span object, that span's items are not read again. Return the
   * same object only for the same keys and values. A new object is always correct. The runtime calls this
   * only on the result of `createSnapshot`, and iterates in time slices.
   */
  spans?(): Iterable<SnapshotSpan>;
  /**
   * With paging, the runtime calls this at most once, when the snapshot's items are on disk. `view` has the
   * same items, and the state machine must release it. The machine can now drop the changes up to this
   * snapshot from memory, but must keep later ones.
   *
   * The runtime may release a snapshot without calling `stored`. It never calls `stored` once it has
   * installed another state, or has called `stored` on a later snapshot. An error in `stored` stops applying
   * on this node.
   *
   * `openSnapshot` can decline a checkpoint by returning null. The runtime then loads the items into an empty
   * snapshot, installs that snapshot, and calls its `stored` at once.
   *
   * @param isPrivate true if the checkpoint was written only to free memory. Such a checkpoint does not
   *   survive a restart, so a machine with its own database should keep the checkpoint root hash that it
   *   recorded earlier, and not record `view.root`.
   */
  stored?(view: CheckpointView, isPrivate?: boolean): void;
  /**
   * True if the state consists only of a checkpoint view and the later changes in memory, as it does if a
   * `PagedStore` holds all of it. The periodic checkpoint that reads the whole state is then replaced by a
   * check of the stored chunks. An incremental checkpoint reads the items of the view's spans from the view,
   * without a call of `items`.
   *
   * For a machine with its own database, the periodic checkpoint still reads the whole state, while writes
   * continue. That checkpoint keeps one more snapshot open, together with the snapshot's changes in memory.
   * If the database is SQLite, its write-ahead log grows meanwhile.
   */
  readonly isPaged?: boolean;
}

/**
 * Represents consecutive items of a snapshot. Spans are compared by object identity. With a copy-on-write
 * tree, keep one span per leaf in a `WeakMap`. The runtime keeps spans after the snapshot is released, so a
 * span must not refer to the items.
 */
export interface SnapshotSpan {
  /** The number of items. */
  readonly length: number;
}

/** One item of a snapshot. */
export interface SnapshotItem {
  /** The sort key, compared as unsigned bytes. It must be unique within a snapshot. */
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** A state machine whose state can be captured and replaced. Checkpoints and log compaction require one. */
export interface SnapshotStateMachine<Command, Query, Result> extends StateMachine<Command, Query, Result> {
  /**
   * Captures the current state in O(1). The snapshot's items must be encoded for `version`, the active state
   * machine version. The runtime calls it right after applying the log up to a checkpoint's position. Several
   * snapshots may be alive at once, and the runtime releases each.
   *
   * **Later commands must not change the snapshot.** The runtime cannot detect such a change: the checkpoint
   * would include those commands, and a restart would apply them twice.
   *
   * If the node uses [paging](docs/reference/words.md#paging) and the machine does not set `needsPaging`, the
   * runtime also takes a snapshot of the initial state. If that snapshot needs more than 16 MiB, the runtime
   * reads it on demand until the group closes. `installSnapshot` must therefore leave that initial snapshot
   * unchanged too.
   */
  createSnapshot(version: number): Snapshot;
  /**
   * Returns an empty snapshot, to which the runtime appends items encoded for `version`. `version` is the
   * state machine version that was active when the original snapshot was taken. The runtime passes only
   * versions that this state machine supports.
   *
   * @param bytes the stored size of the checkpoint, if the items come from one. It is a hint for managing
   * memory, and must not affect the state.
   */
  emptySnapshot(version: number, bytes?: number): Snapshot;
  /**
   * Replaces the whole state with the snapshot's, atomically. The runtime calls it between commands, with a
   * snapshot that is verified and on disk, and releases the snapshot afterwards. An error stops applying on
   * this node, as in `apply`. Applying also stops if a new snapshot of the installed state has more or fewer
   * items than the snapshot that was installed.
   */
  installSnapshot(snapshot: Snapshot): void;
  /**
   * With paging, the runtime calls this in place of `emptySnapshot` and `append`, at every start and install.
   * It returns a snapshot that reads its items from `view`, and must not change the state. The state machine
   * must release the view when nothing reads it any more. No command is applied between this call and
   * `installSnapshot`.
   *
   * If the method returns null, the runtime loads the items with `emptySnapshot` and `append`. The runtime
   * then still owns the view, so do not release it.
   */
  openSnapshot?(view: CheckpointView, version: number): Snapshot | null;
  /**
   * With paging, this is the memory in bytes that the overlay uses. The overlay holds the changes that are
   * not yet in a stored checkpoint. The runtime reads this value before each entry, and writes a checkpoint
   * when the value exceeds the node's option `paging.overlayBytes`. The value is also read during a command,
   * to protect the heap, so it must be cheap.
   */
  readonly overlayBytes?: number;
  /**
   * Set this to true if the machine keeps its state across restarts, as in a database of its own. Without
   * paging, replaying the log onto that state would apply commands twice. A node without paging refuses to
   * start with such a machine. If the machine's snapshot throws when its items are read, or returns invalid
   * items, the runtime rebuilds the state from a checkpoint.
   *
   * The initial state of such a machine is empty, because the runtime cannot tell initial items from items
   * that an earlier process has left. Write any initial items with a command. A machine without `needsPaging`
   * keeps the items that it was created with.
   */
  readonly needsPaging?: boolean;
}

/** Returns true if the state machine supports snapshots. */
export function isSnapshotStateMachine<C, Q, R>(
  machine: StateMachine<C, Q, R>,
): machine is SnapshotStateMachine<C, Q, R> {
  return 'createSnapshot' in machine && 'installSnapshot' in machine;
}
