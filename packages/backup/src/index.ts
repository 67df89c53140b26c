export type { ClusterOrigin } from './ancestry/epoch-objects.ts';
export { ArchiveClient, type ArchivePorts } from './archive/archive-client.ts';
export { type ArchivedCheckpoint, type LogPoint, listCheckpoints } from './archive/layout.ts';
export type { NewCheckpoint, Target } from './checkpoint/fill-target.ts';
export type {
  BackupContent,
  /** @deprecated Use `BackupContent`. */
  BackupContent as ArchiveContent,
  ChunkSource,
  /** @deprecated Use `ChunkSource`. */
  ChunkSource as PartSource,
} from './checkpoint/reachable-chunks.ts';
export {
  chunkSourceOf,
  /** @deprecated Use `chunkSourceOf`. */
  chunkSourceOf as partsOf,
} from './checkpoint/reachable-chunks.ts';
export { CheckpointDownload } from './download/checkpoint-download.ts';
export {
  chunkArchive,
  /** @deprecated Use `chunkArchive`. */
  chunkArchive as partArchive,
} from './download/chunk-archive.ts';
export type { RestorableRange } from './download/history-part.ts';
export type { RestorePoint } from './download/restore-point.ts';
export {
  type BackupChunk,
  /** @deprecated Use `BackupChunk`. */
  type BackupChunk as ArchivedPart,
  BackupReader,
  /** @deprecated Use `BackupReader`. */
  BackupReader as ArchiveReader,
} from './file/backup-reader.ts';
export type { ByteSource, ReadOptions } from './file/byte-source.ts';
export {
  type RestoreBackupOptions,
  /** @deprecated Use `RestoreBackupOptions`. */
  type RestoreBackupOptions as Restoring,
  restoreBackup,
  /** @deprecated Use `restoreBackup`. */
  restoreBackup as restoreArchive,
} from './file/restore-backup.ts';
export {
  type VerifiedBackup,
  /** @deprecated Use `VerifiedBackup`. */
  type VerifiedBackup as VerifiedArchive,
  verifyBackup,
  /** @deprecated Use `verifyBackup`. */
  verifyBackup as verifyArchive,
} from './file/verify-backup.ts';
export {
  writeBackup,
  /** @deprecated Use `writeBackup`. */
  writeBackup as writeArchive,
} from './file/write-backup.ts';
export {
  type ArchivedCluster,
  ArchivedHistory,
  type DatedEntries,
  listClusters,
  type RestoreTarget,
} from './layouts/archived-history.ts';
export { ArchiveUploader } from './legacy/archive-uploader.ts';
export { LogUploader } from './legacy/log-uploader.ts';
export type { Upload, UploaderOptions } from './upload/checkpoint-uploader.ts';
export type { HistoryEvidence } from './upload/history-keeper.ts';
export { DEFAULT_RETENTION, type Retention } from './upload/retention.ts';
export type { LogSource } from './upload/segment-upload.ts';
