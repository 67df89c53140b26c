export { forNodeUser } from './directory-owner.ts';
export { called, NewNode } from './new-node.ts';
export { runBackup, runVerify } from './run-backup.ts';
export { runRestore } from './run-restore.ts';
export { startCommands } from './start-commands.ts';
