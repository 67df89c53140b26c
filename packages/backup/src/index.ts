export { ArchiveClient, type ArchivePorts } from './archive/archive-client.ts';
export { type ArchivedCheckpoint, listCheckpoints } from './archive/layout.ts';
export type { ArchiveContent, PartSource } from './checkpoint/reachable-chunks.ts';
export { CheckpointDownload } from './download/checkpoint-download.ts';
export { partArchive } from './download/chunk-archive.ts';
export {
  type ArchivedCluster,
  ArchivedHistory,
  type DatedEntries,
  listClusters,
  type RestorableRange,
  type RestorePoint,
  type RestoreTarget,
} from './download/restore-points.ts';
export { type ArchivedPart, ArchiveReader } from './file/backup-reader.ts';
export { type ByteSource, partsOf, type ReadOptions } from './file/byte-source.ts';
export { type NewCheckpoint, type Restoring, restoreArchive, type Target } from './file/restore-backup.ts';
export { type VerifiedArchive, verifyArchive } from './file/verify-backup.ts';
export { writeArchive } from './file/write-backup.ts';
export type { LogPoint } from './history/claims.ts';
export type { HistoryEvidence } from './history/own-history.ts';
export { DEFAULT_RETENTION, type Retention } from './history/retention.ts';
export { ArchiveUploader, type Upload, type UploaderOptions } from './upload/archive-uploader.ts';
export { type LogSource, LogUploader } from './upload/log-uploader.ts';
