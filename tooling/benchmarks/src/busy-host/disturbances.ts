/**
 * These disturbances wait instead of computing, so that their effect does not depend on the number or speed
 * of the cores.
 */
import { execFileSync } from 'node:child_process';
import { openSync, read, writeSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';

/** An application puts this load on its process. An empty object leaves the process quiet. */
export interface Disturbance {
  /** The time for which each new job waits in Node's thread pool. */
  readonly poolWaitMs?: number;
  /** The mean duration of a turn of the main thread's event loop. */
  readonly turnMs?: number;
}

const POOL_THREADS = Number(process.env.UV_THREADPOOL_SIZE ?? 4);
/** A new job gets a thread when this many others have ended. */
const JOBS_AHEAD = 10;

/**
 * Fills the pool with reads of a new FIFO, and returns a function that ends them.
 * @throws Error if a job does not wait afterwards.
 */
export async function fillThreadPool(waitMs: number, fifoPath: string): Promise<() => void> {
  execFileSync('mkfifo', [fifoPath]);
  const fifo = openSync(fifoPath, 'r+');
  const addJob = (): void => read(fifo, Buffer.alloc(1), 0, 1, null, () => {});
  const endJobs = (count: number): void => void writeSync(fifo, Buffer.alloc(count));
  const jobCount = POOL_THREADS + JOBS_AHEAD - 1;
  for (let i = 0; i < jobCount; i++) addJob();
  const startedAt = performance.now();
  const timer = setInterval(() => {
    addJob();
    endJobs(1);
  }, waitMs / JOBS_AHEAD);
  await stat(fifoPath);
  const waitedMs = Math.round(performance.now() - startedAt);
  if (waitedMs < 0.9 * waitMs)
    throw new Error(
      `a job of the thread pool waited ${waitedMs} ms, not ${waitMs} ms; unset UV_USE_IO_URING`,
    );
  return () => {
    clearInterval(timer);
    endJobs(jobCount);
  };
}

/**
 * Blocks every turn until the returned function is called. Turns vary by a tenth, so that processes do not
 * run in lockstep.
 */
export function blockEveryTurn(turnMs: number): () => void {
  const neverNotified = new Int32Array(new SharedArrayBuffer(4));
  let next = setImmediate(function block() {
    Atomics.wait(neverNotified, 0, 0, turnMs * (0.9 + 0.2 * Math.random()));
    next = setImmediate(block);
  });
  return () => clearImmediate(next);
}

/** Compiles `hung-disk.c` into `directory`, and returns the path of the library. */
export function buildHungDiskLibrary(directory: string): string {
  const library = join(directory, 'hung-disk.so');
  execFileSync('gcc', ['-shared', '-fPIC', '-o', library, join(import.meta.dirname, 'hung-disk.c'), '-ldl']);
  return library;
}
