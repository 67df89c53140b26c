import { join } from 'node:path';
import { Worker } from '../systems/child.ts';
import type { LoadFigures, LoadTask } from './load-task.ts';

/** This timeout is far longer than any load run takes. It prevents an endless wait for a response. */
const WAIT_TIMEOUT_MS = 600_000;

/**
 * Runs a load in a child process.
 * @throws Error if any response is unexpected.
 */
export async function runLoad(task: LoadTask): Promise<LoadFigures> {
  const load = new Worker(process.execPath, [
    join(import.meta.dirname, 'load-process.ts'),
    JSON.stringify(task),
  ]);
  const timer = setTimeout(() => load.signal('SIGKILL'), WAIT_TIMEOUT_MS + (task.time?.ms ?? 0));
  try {
    return await load.next<LoadFigures>();
  } finally {
    clearTimeout(timer);
    await load.kill();
  }
}

/** Writes each key once, as fast as possible, to prepare a later measurement. */
export async function fillKeys(
  endpoint: LoadTask['endpoint'],
  keys: number,
  bytes: number,
  { together = false }: { readonly together?: boolean } = {},
): Promise<LoadFigures> {
  // A transaction must fit in one HTTP/2 frame to etcd, and the data in flight must fit in a connection's
  // flow-control window.
  const fits = (depth: number): boolean => depth * (bytes + 24) <= 14_000 && keys % depth === 0;
  const depth = [100, 50, 20, 10, 5, 2].find(fits) ?? 1;
  return runLoad({
    endpoint,
    operation: 'set',
    connections: 16,
    depth,
    together,
    bytes,
    keys,
    time: null,
    pids: [],
  });
}
