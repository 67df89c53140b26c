import type { Cursor } from '../../vocabulary/cursor.ts';
import type { StoreCallback } from '../storage/log-store.ts';
import type { ChunkName, Manifest, SnapshotLease, SnapshotStore } from '../storage/snapshot-store.ts';

/** A checkpoint whose root hash a majority has agreed on. Only such a checkpoint may be installed. */
export interface Anchor {
  readonly at: Cursor;
  readonly root: ChunkName;
}

/**
 * Lets a provider or session read and lease the group's local checkpoints. The methods are those of a
 * {@link SnapshotStore}. That provider or session is the view's *owner*. The view's callbacks never run
 * during another call to the owner, and never come after the owner has ended.
 *
 * An owner may have at most 256 reads in flight and 16 live leases. A further read or lease fails with
 * `SYNC_REFUSED`. A lease lasts at most two minutes unless it is renewed. When the owner ends, its leases are
 * left to expire, so that the next session finds the chunks that were already fetched. A session's leases end
 * earlier if the catch-up ends, or if the disk stays full.
 */
export interface SnapshotView {
  /** Returns the complete checkpoints on this node, like {@link SnapshotStore.manifests}. */
  manifests(): readonly Manifest[];
  /** Returns true if this node stores the chunk. */
  has(name: ChunkName): boolean;
  /**
   * Reads a chunk, like {@link SnapshotStore.get}. `done` receives null if the chunk is missing or corrupt.
   */
  get(name: ChunkName, done: StoreCallback<Uint8Array | null>): void;
  /**
   * Reads chunks for a peer, like {@link SnapshotStore.getMany}. Each name counts as a read. Only a
   * provider's view has the method, and only if the store supports it.
   */
  getMany?(
    names: readonly ChunkName[],
    allocate: (length: number) => Uint8Array,
    done: StoreCallback<readonly (Uint8Array | null)[]>,
  ): void;
  /**
   * Protects chunks from garbage collection until `untilMs` on the monotonic clock, like
   * {@link SnapshotStore.lease}, and returns the lease.
   */
  lease(root: ChunkName | null, untilMs: number): SnapshotLease;
}

/**
 * A sync session's access to checkpoints. Besides reading, the session can store the chunks that it has
 * fetched.
 */
export interface SnapshotWriter extends SnapshotView {
  /** Like {@link SnapshotStore.hasTree}. It is absent if the store lacks the method. */
  hasTree?(name: ChunkName): boolean;
  /**
   * Like {@link SnapshotStore.put}. At most 64 puts and 16 MiB may be in flight, though a single put may be
   * larger. A put beyond these limits is rejected.
   */
  put(chunks: ReadonlyMap<ChunkName, Uint8Array>, done: StoreCallback): void;
}
