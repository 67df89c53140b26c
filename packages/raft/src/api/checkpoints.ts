import type { ChunkName, Cursor, Incarnation, Index, Manifest, PeerId } from '@smalti/core';

/** A checkpoint that is agreed and completely stored on this node. */
export interface TakenCheckpoint {
  /** The entry at which the state was captured. */
  readonly marker: Cursor;
  readonly root: ChunkName;
}

/** The checkpoints of a group on this node. */
export interface Checkpoints {
  /**
   * Returns the checkpoints on this node's disk, oldest first. Some may not be agreed yet. Empty if this node
   * keeps none.
   */
  list(): readonly Manifest[];
  /**
   * Asks the group for a checkpoint that includes everything this node has applied. Resolves with its log
   * position and root hash, `{ marker, root }`, when it is agreed and completely stored on this node, or
   * immediately with the last checkpoint if nothing has changed since that one. Concurrent calls on any nodes
   * share one checkpoint. The call waits until the available voters that have checkpoint stores form a
   * majority of all voters.
   *
   * Rejects with `CHECKPOINT_FAILED` if no agreement is reached, `DIVERGED` if this node's state differs from
   * the majority's, `BAD_OPTION` if this node keeps no checkpoints, `ABORTED`, or the error that ended the
   * group.
   */
  take(signal?: AbortSignal): Promise<TakenCheckpoint>;
}

/**
 * Keeps a copy of a replica's state before the majority's state replaces it. A majority can be wrong, for
 * example if a bug strikes only the replicas that have restarted.
 */
export interface DivergedStateSaver {
  /**
   * The root hashes whose `save` an earlier process began and did not finish. Read once, when the group
   * starts.
   */
  readonly interrupted: readonly ChunkName[];
  /**
   * A message for operators about saved states or a failing save; null if there is nothing to report. The
   * status shows it.
   */
  readonly alarm: string | null;
  /**
   * Copies a checkpoint of this node that differs from the agreed one. Its chunks stay in the store
   * meanwhile. Resolves when the copy is durable, which lets the repair begin. The call must also resolve if
   * a chunk is missing, because only the repair can fetch that chunk. After a rejection, the group calls
   * `save` again every five seconds. After a restart, the group may pass a checkpoint that is already saved.
   * `signal` aborts when the group ends.
   */
  save(manifest: Manifest, signal: AbortSignal): Promise<void>;
}

/** The stages of a checkpoint, as reported in events. */
export type CheckpointEvent =
  /** A majority computed the same root hash. */
  | { readonly stage: 'agreed'; readonly marker: Cursor; readonly root: ChunkName }
  /**
   * An alarm: no majority has the same root hash (`disputed`), or too few members completed the checkpoint
   * (`abandoned`).
   */
  | { readonly stage: 'disputed' | 'abandoned'; readonly marker: Cursor }
  /** An alarm: this node's state differs from the majority's. The node rejects calls until it is repaired. */
  | { readonly stage: 'diverged'; readonly marker: Cursor; readonly root: ChunkName; readonly own: ChunkName }
  /** This node's state matches the majority's again. */
  | { readonly stage: 'repaired' };

/** The status of a group's checkpoints on one node. */
export interface CheckpointStatus {
  /** The checkpoints on this node's disk, oldest first. */
  readonly kept: readonly Manifest[];
  /**
   * The marker entry of the checkpoint that awaits agreement, or null if there is none. `own` is this node's
   * root hash, or null until it is computed.
   */
  readonly open: { readonly marker: Cursor; readonly own: ChunkName | null } | null;
  /**
   * The checkpoint that this node is splitting into chunks, and the bytes of state processed so far; null if
   * there is none.
   */
  readonly cutting: { readonly marker: Cursor; readonly bytes: number } | null;
  /**
   * The checkpoint marker entry whose state snapshot is waiting to be split into chunks; null if there is
   * none.
   */
  readonly waiting: Cursor | null;
  /**
   * The root hashes that this leader has received for the checkpoint that awaits agreement. Empty on other
   * nodes.
   */
  readonly reports: readonly RootReport[];
  /**
   * The index of the newest checkpoint that `take` has returned in this process. On a leader, the calls of
   * `take` on the other members count too. Absent if there is none.
   */
  readonly requested?: Index;
  /** The log has been compacted up to and including this index. */
  readonly pruned: Index;
  /**
   * The reason why this node's state is quarantined as diverged from the majority's; null if it is not
   * quarantined.
   */
  readonly diverged: string | null;
  /**
   * An alarm about a diverged state or a disputed checkpoint. The alarm about a diverged state stays after
   * the repair. The alarm about a disputed checkpoint stays until another checkpoint is agreed. Absent if
   * there is none.
   */
  readonly divergenceAlarm?: string;
  /** The memory use and the disk reads of a paged state. Absent if this node does not use paging. */
  readonly paging?: PagingStatus;
}

/** The memory and the reads of a paged state. */
export interface PagingStatus {
  /** The memory that cached chunks use. */
  readonly cacheBytes: number;
  /** The size limit of the chunk cache, in bytes. */
  readonly maxCacheBytes: number;
  /**
   * The memory used by the overlay, which holds the changes that are not yet in a checkpoint on this node's
   * disk.
   */
  readonly overlayBytes: number;
  /** The size of the overlay above which the node requests a checkpoint. */
  readonly maxOverlayBytes: number;
  /**
   * The number of chunks that were not in the cache, and were read from the store, since the group started.
   */
  readonly coldReads: number;
  /** True while applying waits for a checkpoint, because the overlay is too large. */
  readonly waiting: boolean;
}

/** The root hash that a member computed. */
export interface RootReport {
  readonly id: PeerId;
  readonly incarnation: Incarnation;
  readonly root: ChunkName;
}

/** The progress of a starting node that has connected to its peers, but has no state yet. */
export interface LoadProgress {
  /** `disk` while the node loads its own checkpoint, and `peers` while it fetches a newer one. */
  readonly source: 'disk' | 'peers';
  /** The bytes of that checkpoint that the node has so far. The number starts again when `source` changes. */
  readonly bytesDone: number;
  /** The size of that checkpoint. */
  readonly bytesTotal: number;
}
