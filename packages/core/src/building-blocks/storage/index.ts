/** Building blocks for authors of log stores and checkpoint stores. */
export type { CheckpointMedium } from './checkpoint-medium/checkpoint-medium.ts';
export { type SnapshotStoreOver, snapshotStoreOver } from './checkpoint-medium/snapshot-store-over.ts';
export { bringsConfiguration, LogIndex } from './log-index.ts';
export { logOver, type SaveLog } from './log-over.ts';
export { LogState } from './log-state.ts';
export {
  type KeptLogs,
  type LogChange,
  type LogHead,
  type LogMedium,
  type LogOutline,
  outlineOf,
} from './medium/log-medium.ts';
export { storageErrorOf } from './medium/medium-errors.ts';
export { type StoreOver, storeOver } from './medium/store-over.ts';
