export { nodeClock } from './clock.ts';
export { inlineCompressor, nodeCompressor } from './compressor.ts';
export { directoryArchive } from './directory-archive.ts';
export { findHolder, LOCK_FILE_PREFIX, type LockHolder } from './disk/directory-lock.ts';
export { type NodeDiskOptions, openDisk } from './disk/node-disk.ts';
export type { SyncMode } from './disk/node-file.ts';
export { retryFileCall } from './disk/retry.ts';
export { syncFolder } from './disk/sync-folder.ts';
export { dnsDiscovery } from './dns-discovery.ts';
export { nodeHasher } from './hasher.ts';
export {
  adaptLogger,
  type FieldsFirstLogger,
  type LoggerLike,
  type MessageFirstLogger,
  stderrLogger,
  toLogger,
} from './logger.ts';
export { type NodePlatformOptions, nodePlatform } from './platform.ts';
export { nodeRandom } from './random.ts';
export { NodeScheduler } from './scheduler.ts';
