/** This module runs before the program loads, so it must import little. */
import { startThreadsEarly } from '@smalti/platform-node/internal/early-threads';
import { enableCompileCache } from './compile-cache.ts';

/** The log and the checkpoint store each have a thread. */
const DISK_THREADS = 2;

/**
 * Speeds up the start of the command `node`, and does nothing for other commands. It starts the node's disk
 * threads, and turns on the compile cache of Node.js, where the host allows each. Call it before the rest of
 * the program is imported.
 */
export function speedUpStartup(): void {
  if (process.argv[2] !== 'node') return;
  startThreadsEarly(DISK_THREADS);
  enableCompileCache();
}
