/**
 * What the node and the command line need beyond the public API. These names are not promised to other
 * programs.
 */
export { chunksOfDownload } from './download/checkpoint-download.ts';
export { isBackup } from './file/backup-reader.ts';
export { openBackup } from './file/verify-backup.ts';
export { newerStatesOf } from './layouts/archived-history.ts';
export { type ForgetPlan, planForget } from './layouts/forget.ts';
export type { NewerState } from './layouts/newer-states.ts';
export { ArchiveWriter, type ArchiveWriterOptions } from './layouts/writer.ts';
export type { ExpiryMemory, PendingExpiry } from './upload/deferred-expiry.ts';
