import { execFileSync } from 'node:child_process';
import { closeSync, mkdtempSync, openSync, read, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/**
 * Runs `work` while every thread of the libuv pool waits for a pipe, so that no other job of the pool can
 * start. It needs Linux.
 */
export async function withFullPool<T>(work: () => Promise<T>): Promise<T> {
  const folder = mkdtempSync(join(tmpdir(), 'smalti-full-pool-'));
  execFileSync('mkfifo', [join(folder, 'pipe')]);
  const pipe = openSync(join(folder, 'pipe'), 'r+');
  rmSync(folder, { recursive: true });
  const jobs = Array.from(
    { length: Number(process.env.UV_THREADPOOL_SIZE ?? 4) },
    () => new Promise((resolve) => read(pipe, new Uint8Array(1), 0, 1, null, resolve)),
  );
  try {
    return await work();
  } finally {
    writeSync(pipe, new Uint8Array(jobs.length));
    await Promise.all(jobs);
    closeSync(pipe);
  }
}
