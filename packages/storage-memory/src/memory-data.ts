import type { GroupId, StoreIdentity } from '@smalti/core';
import type { LogState } from '@smalti/core/storage';

/**
 * The contents of a memory store. This object takes the place of a data directory. To test a restart, pass it to the node's next store.
 * A store created without it behaves like a node that has lost its disk.
 */
export interface MemoryData {
  /** The node and the incarnation that own the stored data. */
  readonly identity: StoreIdentity;
  /** Each group's log state after all completed changes. */
  readonly groups: Map<GroupId, LogState>;
  /** The node's own metadata. */
  record?: Uint8Array;
  /** True while a store is using this data. */
  inUse: boolean;
}
