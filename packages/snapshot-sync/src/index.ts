export type {
  Ask,
  ChunksMessage,
  Entries,
  Fetch,
  Lease,
  Offer,
  Offered,
  SnapshotSyncMessage,
} from './messages.ts';
export type { SnapshotSyncOptions } from './options.ts';
export { snapshotSync } from './snapshot-sync.ts';

// Former names, which earlier releases exported.

export type {
  /** @deprecated Use `ChunksMessage`. */
  ChunksMessage as Parts,
} from './messages.ts';
