export type { ClusterOrigin } from './ancestry/epoch-objects.ts';
export { ArchiveClient, type ArchivePorts } from './archive/archive-client.ts';
export { type ArchivedCheckpoint, type LogPoint, listCheckpoints } from './archive/layout.ts';
export type { NewCheckpoint, Target } from './checkpoint/fill-target.ts';
export type { BackupContent, ChunkSource } from './checkpoint/reachable-chunks.ts';
export { chunkSourceOf } from './checkpoint/reachable-chunks.ts';
export { CheckpointDownload } from './download/checkpoint-download.ts';
export { chunkArchive } from './download/chunk-archive.ts';
export type { RestorableRange } from './download/history-part.ts';
export type { RestorePoint } from './download/restore-point.ts';
export { type BackupChunk, BackupReader } from './file/backup-reader.ts';
export type { ByteSource, ReadOptions } from './file/byte-source.ts';
export { type RestoreBackupOptions, restoreBackup } from './file/restore-backup.ts';
export { type VerifiedBackup, verifyBackup } from './file/verify-backup.ts';
export { writeBackup } from './file/write-backup.ts';
export {
  type ArchivedCluster,
  ArchivedHistory,
  type DatedEntries,
  listClusters,
  type RestoreTarget,
} from './histories/archived-history.ts';
