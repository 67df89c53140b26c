import type { ChunkName, Clock, Hasher, SnapshotStore } from '@smalti/core';

/**
 * A lease that retains checkpoint chunks: for a local or remote sync session, a backup being read, or a
 * checkpoint being written.
 */
export interface KvLease {
  /**
   * The chunks reachable from this root are retained. If it is null, the chunks stored during the lease are
   * retained.
   */
  readonly root: ChunkName | null;
  /** The time until the lease ends, unless it is renewed. */
  readonly leftMs: number;
}

/** The checkpoints of a node, limited to the operations that its servers need. */
export interface KvCheckpoints {
  readonly store: SnapshotStore;
  readonly clock: Clock;
  readonly hasher: Hasher;
  /** The current leases on the store's contents. */
  readonly leases: readonly KvLease[];
  /**
   * Makes the group take a checkpoint now. Resolves when the store has an agreed checkpoint that includes
   * every write that any node acknowledged before this call.
   * @throws SmaltiError `TIMEOUT`, or any error of a group command.
   */
  take(options: {
    /** How long the checkpoint may make no progress. */
    readonly timeoutMs: number;
    /** How long a majority may be unreachable. Default: `timeoutMs`. */
    readonly quorumTimeoutMs?: number;
    readonly signal?: AbortSignal;
  }): Promise<void>;
}
