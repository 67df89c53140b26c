import type { GroupId, StoreIdentity } from '@smalti/core';
import type { LogState } from '@smalti/core/storage';

/**
 * The contents of an in-memory log store. This object takes the place of a data directory. To test a restart,
 * pass it to the node's next store. A store created without it behaves like a node that has lost its disk.
 */
export interface MemoryData {
  /** The node and the incarnation that own the stored data. */
  readonly identity: StoreIdentity;
  /** Each group's log state after all completed changes. */
  readonly groups: Map<GroupId, LogState>;
  /** The bytes of the node's rollback-detection record (`LogStore.record`). */
  record?: Uint8Array;
  /** True while a store is using this data. */
  inUse: boolean;
}
