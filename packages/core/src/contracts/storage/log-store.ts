import type { SmaltiError } from '../../errors/smalti-error.ts';
import type { Entry } from '../../formats/entry.ts';
import type { Cursor, Index, Term } from '../../vocabulary/cursor.ts';
import type { GroupId, Incarnation, MemberKey, PeerId } from '../../vocabulary/ids.ts';
import type { PluginDescriptor } from '../descriptor.ts';

/**
 * The type of `done`, the callback by which a store's method reports its result. The method must call it
 * exactly once, and never synchronously. The first argument is the error, or null on success.
 *
 * The method may be `async`, but must not throw or reject. The reference describes what happens
 * [if `done` is not called](docs/reference/plugins.md#a-store-that-does-not-call-done).
 */
export type StoreCallback<T = void> = (error: SmaltiError | null, value: T) => void;

/** Raft's persistent state apart from the log (Raft figure 2), plus the commit index and a recovery flag. */
export interface HardState {
  /** The highest term that this node has seen: Raft's `currentTerm`. */
  readonly term: Term;
  /** The member that this node voted for in `term`, or null. */
  readonly vote: MemberKey | null;
  /**
   * A lower bound on the commit index. It is saved along with other writes: a change of this field alone
   * causes no write.
   */
  readonly commit: Index;
  /**
   * True if the log may have lost entries, because recovery had to discard the last batch of writes, which
   * may have been acknowledged. It stays true until the engine knows that nothing is missing. Meanwhile this
   * node's votes are marked as doubtful, and do not count towards an ordinary quorum.
   */
  readonly doubt: boolean;
}

/** The hard state of a group that has never written one. */
export const NO_HARD_STATE: HardState = Object.freeze({
  term: 0 as Term,
  vote: null,
  commit: 0 as Index,
  doubt: false,
});

/**
 * One atomic write. If the write succeeds, all its changes are on disk. If it fails, the log has none of
 * them.
 */
export interface LogWrite {
  /**
   * Entries from this index on are removed first. The caller has established that the removal is safe. This
   * field must be set whenever `entries` start at or below the end of the log: a store rejects overlapping
   * entries otherwise.
   */
  readonly truncateFrom?: Index;
  /** Consecutive entries that continue the log. */
  readonly entries?: readonly Entry[];
  /**
   * Replaces the hard state. When the term or the vote changes, a durable store writes two copies of the hard
   * state.
   */
  readonly hardState?: HardState;
}

/** Where a run of entries of one term begins. */
export interface TermStart {
  /** The index at which this term's entries start in the log. */
  readonly first: Index;
  /** The term of the entries from `first` on. */
  readonly term: Term;
}

/**
 * The metadata of a log, without its entries. The type parameter `Brought` is the type that represents a
 * `genesis` or `configuration` entry.
 */
export interface LogExtent<Brought> {
  /**
   * The position just before the log's first entry: {@link ORIGIN} for a log that was never pruned or reset.
   * Its term is known.
   */
  readonly base: Cursor;
  /** The last entry, or `base` if there is none. */
  readonly last: Cursor;
  /** The first index of each term among the entries after `base`, in ascending order. */
  readonly terms: readonly TermStart[];
  /**
   * The configurations in ascending order: the one in effect at `base`, if any, then all those after `base`.
   * `prunePrefix` keeps the configuration in effect at the new base, and `resetTo` receives that
   * configuration as an argument.
   */
  readonly configurations: readonly Brought[];
}

/**
 * The log of one group in a {@link LogStore}. Only the group's runtime calls it.
 *
 * Writes take effect in submission order, and are visible to reads and getters as soon as they are submitted.
 * A write is durable once its callback reports success. Write callbacks are called in submission order.
 *
 * Errors:
 * - `STORAGE_FULL` is retryable. The write that did not fit and all later pending writes fail, as if they had
 *   never been submitted. The getters roll back to the last write that succeeded or is still in flight. New
 *   writes are attempted normally.
 * - `STORAGE_FAILED` and `STORAGE_CORRUPT` are fatal. Every later call fails too, and the node must stop,
 *   because the contents of the disk are unknown.
 * - `STORAGE_CLOSED` is reported after `close`.
 */
export interface GroupLog extends LogExtent<Entry> {
  /** The group whose entries this log holds. */
  readonly group: GroupId;
  /** The last submitted hard state, or the recovered one if none was submitted. */
  readonly hardState: HardState;
  /** Bytes on disk (or in memory) that this log accounts for. */
  readonly bytes: number;

  /**
   * Returns the term of the entry at `index`, which may also be the index of `base`. Returns 0 for index 0,
   * and undefined outside the log.
   */
  termAt(index: Index): Term | undefined;

  /**
   * Submits a write. `done` is called exactly once, in submission order. An empty write is allowed, and
   * completes after all earlier writes.
   *
   * @throws InvariantError if the entries do not continue the log, which is a bug in the caller.
   */
  write(write: LogWrite, done: StoreCallback): void;

  /**
   * Reads entries `first` to `last`, inclusive and clamped to the log. Returns as many entries, from `first`
   * on, as have frames that total at most `maxBytes`, but at least one if any exists. The frames are exactly
   * those that were written. Fails with `STORAGE_CORRUPT` if they are damaged.
   */
  read(first: Index, last: Index, maxBytes: number, done: StoreCallback<readonly Entry[]>): void;

  /**
   * Compacts the log by removing the entries up to and including `through`. Does nothing if they are already
   * gone, and never changes indices. Fails with `STORAGE_RANGE`, changing nothing, if `through` is beyond the
   * end of the log.
   */
  prunePrefix(through: Index, done: StoreCallback): void;

  /**
   * Makes `cursor` the log's `base`, the position just before its first entry. If the log has an entry with
   * exactly that index and term, the entries after it are kept. Otherwise the log becomes empty. The same
   * atomic, durable step stores the hard state and the configuration entry in effect at the cursor.
   */
  resetTo(cursor: Cursor, hardState: HardState, configuration: Entry | null, done: StoreCallback): void;

  /**
   * Checks whether a write of `bytes` would fit, freeing space if possible, and fails with `STORAGE_FULL` if
   * not. The runtime calls it while the disk is full, to find out when writing can resume.
   */
  probe(bytes: number, done: StoreCallback): void;

  /**
   * Closes the log. This is the last call. Writes in flight complete first, because a submitted write cannot
   * be cancelled.
   */
  close(done: StoreCallback): void;
}

/** The owner of a store. The identity is created with the store and never changes. */
export interface StoreIdentity {
  /** The id of the node that owns the store. */
  readonly node: PeerId;
  /** The random id of the node's data directory. A node gets a new incarnation only if it loses that data. */
  readonly incarnation: Incarnation;
}

/**
 * A few kilobytes that a node stores beside its logs for rollback detection. The record holds the generation
 * numbers of the node's own data directory, and the generation numbers that peers have reported for their
 * directories. Only the node uses the record, one call at a time.
 */
export interface NodeRecord {
  /**
   * The bytes of the last completed `replace`, or the bytes that were recovered at startup. Empty if the
   * record was never written or is corrupt.
   */
  readonly bytes: Uint8Array;
  /**
   * Replaces the record atomically. It is durable when `done` reports success. If the node crashes before
   * that, either the old or the new bytes are intact. The node calls it again only after `done`, and never
   * modifies the bytes it has passed.
   *
   * After `STORAGE_FULL` the old bytes remain and the call can be retried. `STORAGE_FAILED` is fatal, as for
   * a log.
   */
  replace(bytes: Uint8Array, done: StoreCallback): void;
}

/**
 * A node's log storage, with one log per group. Many groups share one write-ahead log and one fsync.
 *
 * Each plugin defines how its store is opened. Opening must verify the store before changing anything, and
 * fail with `STORAGE_FOREIGN`, `STORAGE_LOCKED`, `STORAGE_VERSION` or `STORAGE_CORRUPT` if it is unusable.
 */
export interface LogStore {
  /** Names the plugin, its version, and the version of the contract that it implements. */
  readonly descriptor: PluginDescriptor;
  /** The node and the incarnation that own the stored data. */
  readonly identity: StoreIdentity;
  /** Groups that have a log here. */
  readonly groups: readonly GroupId[];
  /** True if what is written survives a crash of the process and of the host. */
  readonly durable: boolean;
  /**
   * Lets a node detect that its data was replaced by an older copy, so that the node does not count towards a
   * quorum for entries that it has lost. If a store omits this field, such a rollback goes unnoticed.
   */
  readonly record?: NodeRecord;
  /**
   * Opens a group's log, creating it durably if it does not exist. The runtime calls it once when a group is
   * joined. Several groups may be opened concurrently, but each log is open at most once at a time.
   *
   * Fails with `STORAGE_RANGE` if the store cannot hold more logs, or with `STORAGE_FULL`, `STORAGE_FAILED`
   * or `STORAGE_CLOSED`.
   */
  openGroup(group: GroupId, done: StoreCallback<GroupLog>): void;
  /**
   * Registers a listener for a fatal error that no pending call could report. There is at most one listener,
   * and it is called at most once.
   */
  onFault(listener: (error: SmaltiError) => void): void;
  /** Completes pending work and releases the directory. Called once, after all group logs are closed. */
  close(done: StoreCallback): void;
}
