// This file starts the worker threads of Smalti itself, which run a small program and share memory with their
// owner.
import type { Worker, WorkerOptions } from 'node:worker_threads';
import { inModuleScope } from '../module-scope.ts';
import { readUnusedBytes } from '../process-settings.ts';

/** V8 would otherwise reserve up to 512 MiB of address space for the thread's code. */
const CODE_RANGE_MIB = 16;
/** The most that a thread maps under each limit. It takes about 400 MiB of addresses and 75 MiB of data. */
const THREAD_MIB_BY_LIMIT = [
  ['address space', 512],
  ['data size', 128],
] as const;

/**
 * Starts a thread that runs `program`. The caller must listen for its `error` event.
 * @param startingCount the number of threads that may not have mapped their memory yet, including this one.
 * @throws Error if the thread cannot start.
 */
export function startThread(
  program: string,
  options: Pick<WorkerOptions, 'name' | 'workerData' | 'transferList'>,
  startingCount = 1,
): Worker {
  checkMemoryLimits(startingCount);
  // Bundlers treat the first argument of an imported `Worker` as a file name.
  const threads = process.getBuiltinModule('node:worker_threads');
  return inModuleScope(
    () =>
      new threads.Worker(program, {
        ...options,
        eval: true,
        // The application's preloaded modules must not run again, and its output streams get no further
        // listeners.
        execArgv: [],
        env: {},
        stdout: true,
        stderr: true,
        trackUnmanagedFds: false,
        resourceLimits: { maxYoungGenerationSizeMb: 2, codeRangeSizeMb: CODE_RANGE_MIB },
      }),
  );
}

/**
 * V8 aborts the process if a thread cannot map its memory. The amount of one more thread is left to the
 * application.
 */
function checkMemoryLimits(startingCount: number): void {
  for (const [limit, threadMiB] of THREAD_MIB_BY_LIMIT) {
    const unusedMiB = Math.floor(readUnusedBytes(limit) / 2 ** 20);
    if (unusedMiB < (startingCount + 1) * threadMiB)
      throw new Error(`the limit on the ${limit} leaves only ${unusedMiB} MiB`);
  }
}
