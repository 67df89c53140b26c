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
