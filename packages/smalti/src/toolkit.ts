/** `composeNode` and the built-in plugins, for programs that install only the package `smalti`. */
export { autoSync } from '@smalti/auto-sync';
export { logReplay } from '@smalti/log-replay';
export {
  type ArchiveBackup,
  type ArchiveBackupOptions,
  type ArchiveStatus,
  archiveBackup,
} from '@smalti/node';
export { nodePlatform } from '@smalti/platform-node';
export {
  type ComposedJoinOptions,
  type ComposedNode,
  type ComposeOptions,
  composeNode,
  type Group,
} from '@smalti/raft';
export { snapshotSync } from '@smalti/snapshot-sync';
export { openChunks } from '@smalti/storage-chunks';
export { openWal } from '@smalti/storage-wal';
export { wsTransport } from '@smalti/transport-ws';
export type {} from './index.ts';
