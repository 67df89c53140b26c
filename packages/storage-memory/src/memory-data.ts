import type { GroupId, LogState, StoreIdentity } from '@smalti/core';

/**
 * The contents of a memory store, which take the place of a directory. To test a restart, pass them to the node's next store. A
 * store created without them behaves like a node that has lost its disk.
 */
export interface MemoryData {
  readonly identity: StoreIdentity;
  /** The completed changes of each group. */
  readonly groups: Map<GroupId, LogState>;
  /** The node's own metadata. */
  record?: Uint8Array;
  /** True while a store is using this data. */
  inUse: boolean;
}
