/**
 * Used by the tests that run commands against the servers of `@smalti/server`, and by the simulation. These
 * exports are not a public API.
 */

export { runAdmin } from './admin/run-admin.ts';
export { runBackup, runVerify } from './backup/run-backup.ts';
export { runDump } from './backup/run-dump.ts';
export { runRestore } from './backup/run-restore.ts';
export { runBench } from './bench/run-bench.ts';
export { runCopy } from './copy/run-copy.ts';
export { type CopiedCluster, indexStampFor } from './dump/index-stamp.ts';
export { type CommandDescription, commandDescriptions } from './program/command-descriptions.ts';
export { type Actions, runProgram } from './program/program.ts';
export { runRecover } from './recover/run-recover.ts';
export type { AdminCommand, AdminSettings } from './settings/admin-settings.ts';
export type { BackupSettings } from './settings/backup-settings.ts';
export type { BenchSettings } from './settings/bench-settings.ts';
export { copySettings } from './settings/copy-settings.ts';
