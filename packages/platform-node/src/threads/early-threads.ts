/*
 * A disk thread takes longer to start than a small log takes to read. A process that will open stores can
 * therefore start their threads first, so that they boot while its modules load. This module is an entry
 * point of its own, and must import little.
 */
import { access } from 'node:fs';
import { readSoftLimit } from '../process-settings.ts';
import { setTimeout } from '../real-timers.ts';
import { canUseThreads, DiskThread } from './disk-thread.ts';
import { THREAD_PROGRAM } from './thread-program.ts';

/** How long an early thread waits for a store. It covers a slow host, and the reading of a long log. */
export const MAX_UNCLAIMED_MS = 10_000;

/**
 * The key of the unclaimed threads. A bundled command has its own copy of this module, so the symbol is
 * registered. It includes the threads' program, so that a release with other calls does not take them.
 */
const EARLY_THREADS = Symbol.for(`smalti.earlyThreads${THREAD_PROGRAM}`);
const registry = process as { [EARLY_THREADS]?: DiskThread[] };

/** Starts threads for the next stores that open. A thread that no store takes ends by itself. */
export function startThreadsEarly(count: number): void {
  if (!canUseThreads()) return;
  // Whether a thread fits under a limit is known only once the program has loaded.
  if (Math.min(readSoftLimit('address space'), readSoftLimit('data size')) < Infinity) return;
  // This call starts Node's thread pool. At a limit on threads, the pool aborts the process if it cannot
  // start, whereas a disk thread only falls back to the pool.
  access('.', () => {});
  const threads = Array.from({ length: count }, () => new DiskThread());
  registry[EARLY_THREADS] = threads;
  setTimeout(() => {
    for (const thread of threads.splice(0)) thread.stop();
  }, MAX_UNCLAIMED_MS).unref();
}

/** Returns a thread of {@link startThreadsEarly}, which the caller then owns, or null if none is left. */
export function takeEarlyThread(): DiskThread | null {
  return registry[EARLY_THREADS]?.shift() ?? null;
}
