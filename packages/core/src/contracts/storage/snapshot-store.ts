import type { SmaltiError } from '../../errors/smalti-error.ts';
import type { Cursor } from '../../vocabulary/cursor.ts';
import type { PluginDescriptor } from '../descriptor.ts';
import type { StoreCallback } from './log-store.ts';

/** The name of a chunk of a checkpoint: the SHA-256 of its bytes, in hex. */
export type ChunkName = string & { readonly __brand: 'PartName' };

/** Describes a complete checkpoint by its log position and the name of its root. */
export interface Manifest {
  /** The log position at which the state was captured. */
  readonly anchor: Cursor;
  /** The hash of the root chunk, which identifies the whole state. */
  readonly root: ChunkName;
  /** The format version of the chunks, taken from the checkpoint marker entry. */
  readonly format: number;
  /** The total size of all chunks reachable from the root. */
  readonly bytes: number;
  /** True once a majority has reported this checkpoint's root hash. */
  readonly agreed: boolean;
}

/**
 * Protects checkpoint chunks from garbage collection while they are in use. A lease expires unless it is
 * renewed.
 */
export interface SnapshotLease {
  /** The root that the lease protects: see `SnapshotStore.lease`. */
  readonly root: ChunkName | null;
  /**
   * Extends the lease to `untilMs`. Called when the sync session has made progress. Does nothing after
   * release or expiry.
   */
  renew(untilMs: number): void;
  /** Ends the lease. Called once, however the sync session ends. */
  release(): void;
}

/**
 * Content-addressed storage for the chunks and manifests of checkpoints. It must be crash-safe: a manifest is
 * written only after all its chunks are on disk, so every checkpoint found after a restart is complete. A
 * corrupt chunk is detected by its hash when it is read. The chunk then counts as missing, and can be put
 * again.
 *
 * Only the group's runtime calls the store. Any number of calls may be in flight. They complete in any order
 * and cannot be cancelled. Errors are those of a `GroupLog`: `STORAGE_FULL` is retryable, `STORAGE_FAILED` is
 * fatal, and `STORAGE_CLOSED` is reported after `close`. The synchronous methods never throw.
 */
export interface SnapshotStore {
  /** Names the plugin, its version, and the version of the contract that it implements. */
  readonly descriptor: PluginDescriptor;
  /**
   * True if committed checkpoints survive a crash of the process or the host. A node with a durable log store
   * compacts its log only if its checkpoint store is durable too. If this field is omitted, a store that
   * already has manifests when its group starts is assumed to be durable.
   */
  readonly durable?: boolean;
  /**
   * The newest checkpoint format in which the store can find the children of a chunk, as it must to commit
   * and to collect garbage. The default is 1. A store that uses `reach` can declare 2. A group switches to a
   * format only when the stores of all members declare that format or a newer one.
   */
  readonly checkpointVersion?: number;
  /**
   * Returns the manifests of all committed checkpoints that were not dropped, oldest first. May be called at
   * any time.
   */
  manifests(): readonly Manifest[];
  /**
   * Returns true if the chunk is stored. The chunk may still be corrupt, which only reading detects. Called
   * once for each chunk while a lagging node works out which chunks it must fetch.
   */
  has(name: ChunkName): boolean;
  /**
   * Returns true only if the chunk and all chunks below it are known to be stored. False means that the store
   * does not know. The result must be false for every ancestor of a lost chunk. The method does no I/O, and
   * protects nothing from garbage collection. A lagging node skips the subtrees for which the result is true.
   * Without this method, the node reads every inner node of the checkpoint that it fetches.
   */
  hasTree?(name: ChunkName): boolean;
  /**
   * Reads a chunk, or gives null if it is missing or corrupt. After an I/O error a store should give null but
   * keep the chunk, because the runtime reads it again. The bytes may be a view into a shared buffer. Called
   * for each chunk that is installed, or served without `getMany`. A caller that needs many chunks requests
   * them in one event loop turn.
   */
  get(name: ChunkName, done: StoreCallback<Uint8Array | null>): void;
  /**
   * Reads the chunks that the node will send to a peer in one response, and gives for each name what `get`
   * would. The peer verifies their hashes, so a cheaper check for corruption is enough. The store may read
   * into arrays from `allocate`, which it must not use after it has called `done`.
   *
   * The runtime calls `getMany` only if both `getMany` and `get` were passed to `declareBorrower` before the
   * group started. A wrapper that replaces `get` therefore still sees every read.
   */
  getMany?(
    names: readonly ChunkName[],
    allocate: (length: number) => Uint8Array,
    done: StoreCallback<readonly (Uint8Array | null)[]>,
  ): void;
  /**
   * Reads a chunk synchronously, and verifies it against its name. Returns null if the chunk is missing or
   * corrupt. As after `get`, a corrupt chunk then counts as missing, and can be put again. The method never
   * throws: a store that has failed or is closed returns null. If a working store returns null although `has`
   * still returns true, the failure is temporary, such as an I/O error. A store that cannot read
   * synchronously omits the method.
   *
   * It may be called at any time, and must find a chunk that garbage collection is moving. The store never
   * changes the returned bytes afterwards, so the caller may keep them. The caller must not change them
   * either.
   */
  getNow?(name: ChunkName): Uint8Array | null;
  /**
   * Stores a batch of chunks. All are on disk when `done` reports success. After an error, any subset of them
   * may be on disk. Putting an existing chunk writes nothing, unless the stored copy is unreadable: the put
   * must then replace it.
   *
   * Fails with `STORAGE_CORRUPT`, storing nothing, if a name is not the hash of its bytes. Bytes that
   * `isNameOf` has verified need not be hashed again.
   *
   * The caller does not modify the bytes until `done` is called, but may overwrite them afterwards. A store
   * that keeps chunks in memory must copy them.
   *
   * `onProgress` has the same rules as in {@link SnapshotStore.commit}.
   */
  put(chunks: ReadonlyMap<ChunkName, Uint8Array>, done: StoreCallback, onProgress?: () => void): void;
  /**
   * Records a checkpoint, durably when `done` reports success. Every chunk that is reachable from the root
   * must already be stored, and protected by a manifest or a lease. Otherwise the call changes nothing and
   * fails with `STORAGE_RANGE`, naming a missing chunk in `details.part`. The error may list more missing
   * chunks in `details.parts`, which a repair then fetches together.
   *
   * Called once when a checkpoint is complete, and again when a majority has agreed on its root hash. The
   * second call replaces the manifest at the same index.
   *
   * While the commit is pending, a store should call `onProgress` after each disk call, and after each part
   * of a long check. Otherwise a node with a slow disk is reported as stalled. Never call `onProgress` after
   * `done`. The runtime passes `onProgress` only if the method declares that parameter without a default
   * value.
   */
  commit(manifest: Manifest, done: StoreCallback, onProgress?: () => void): void;
  /**
   * Removes a checkpoint, durably when `done` reports success. Chunks that no manifest or lease reaches are
   * garbage-collected later. Does nothing if there is no checkpoint at the log position `anchor`.
   */
  drop(anchor: Cursor, done: StoreCallback): void;
  /**
   * Protects the stored chunks reachable from `root` until `untilMs` on the monotonic clock. If `root` is
   * null, protects every chunk put during the lease. A null root is needed while building a checkpoint,
   * because the root is written last. Called once for each sync session, and once for each checkpoint that is
   * built.
   */
  lease(root: ChunkName | null, untilMs: number): SnapshotLease;
  /**
   * Asks a store that postpones garbage collection to start it soon. Called repeatedly while this store or
   * any other store of the node finds its disk full.
   */
  collectNow?(): void;
  /**
   * Calls `done` with the number of bytes by which the store can still grow. The conversion to checkpoint
   * format 2 waits for enough space, so the runtime calls this method every few seconds until the group has
   * that format. If the store lacks the method or reports an error, the conversion does not wait. Such an
   * error is not fatal.
   */
  measureFreeSpace?(done: StoreCallback<number>): void;
  /**
   * Registers a listener for the store's fatal error, whether or not a call has also reported it. If the
   * store has already failed, the listener is called in a later event loop turn. There is at most one
   * listener. It is called at most once, and never after `close`. Without this method, an idle group notices
   * the failure only when it next uses the store.
   */
  onFault?(listener: (error: SmaltiError) => void): void;
  /**
   * Registers a listener that is called whenever a read has found a corrupt chunk, which now counts as
   * missing. An I/O error is not reported. The listener replaces any earlier one, and may be called during
   * the read. Without this method, a corrupt chunk that is found while reading for a backup or a peer is not
   * repaired before the next checkpoint.
   */
  onDamage?(listener: () => void): void;
  /** Completes pending work and releases the directory. Called once, as the last call. */
  close(done: StoreCallback): void;
}
