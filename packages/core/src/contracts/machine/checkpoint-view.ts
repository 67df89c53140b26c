import type { ChunkName } from '../storage/snapshot-store.ts';
import type { SnapshotItem, SnapshotSpan } from './state-machine.ts';

/** The place of a key among the items of a view. */
export interface KeyPosition {
  /** The number of items whose keys sort before the key. */
  readonly rank: number;
  /** The key's value, or undefined if the view does not have the key. */
  readonly value: Uint8Array | undefined;
}

/** A key whose value differs between two checkpoints. */
export interface ItemChange {
  readonly key: Uint8Array;
  /** The new value, or undefined if the key was deleted. */
  readonly value: Uint8Array | undefined;
}

/**
 * The state machine's items in a checkpoint on disk. A view never changes. It reads and verifies chunks on
 * demand, synchronously, through a bounded cache. The bytes that it returns belong to the caller.
 *
 * A method throws if a chunk is damaged or missing. The runtime then discards the result of the state
 * machine's current call, even if the machine catches the error, and repairs the state.
 */
export interface CheckpointView {
  /**
   * The checkpoint's root hash, or null for an empty initial state. If the view shows an initial state that
   * has items, its root differs from the root of every checkpoint.
   */
  readonly root: ChunkName | null;
  /** The number of items. */
  readonly length: number;
  /**
   * Looks up a key, and returns its `rank` (the number of items that sort before it) and its `value`, which
   * is undefined for a missing key.
   */
  seek(key: Uint8Array): KeyPosition;
  /**
   * Returns the items `from`, inclusive, to `to`, exclusive. The leaf chunks that hold them are not added to
   * the cache, so a scan evicts nothing.
   */
  items(from: number, to: number): readonly SnapshotItem[];
  /**
   * Returns a span for `Snapshot.spans`, which declares that the snapshot has this view's items `from` to
   * `to` unchanged. A checkpoint reuses their chunks without reading them. Within one snapshot, all such
   * spans must be in ascending order, and must come from the same view. That view must not have been released
   * yet.
   */
  span(from: number, to: number): SnapshotSpan;
  /**
   * Returns the changes that turn the checkpoint `root` into this one, in key order. The cost grows with the
   * number of changes, not with the size of the state. A `root` of null stands for the empty state. The
   * result can be iterated once, until this view is released.
   *
   * Returns null if this node no longer has the checkpoint `root`. It also returns null during a repair, when
   * the machine's own data cannot be trusted.
   */
  changesSince(root: ChunkName | null): Iterable<ItemChange> | null;
  /**
   * Lets the store delete the checkpoint's chunks. The view cannot be read afterwards. Further calls do
   * nothing.
   */
  release(): void;
}
