import { join } from 'node:path';
import { Worker } from '../systems/child.ts';
import type { LoadFigures, LoadTask } from './load-task.ts';

/** Far longer than any load takes: who gets no answer does not wait for ever. */
const PATIENCE_MS = 600_000;

/** Makes a load in a process of its own. @throws Error if anything is answered otherwise than it should be. */
export async function runLoad(task: LoadTask): Promise<LoadFigures> {
  const load = new Worker(process.execPath, [
    join(import.meta.dirname, 'load-process.ts'),
    JSON.stringify(task),
  ]);
  const timer = setTimeout(() => load.signal('SIGKILL'), PATIENCE_MS + (task.time?.ms ?? 0));
  try {
    return await load.next<LoadFigures>();
  } finally {
    clearTimeout(timer);
    await load.kill();
  }
}

/** Writes each of so many keys once, as fast as it goes, for what is measured afterwards. */
export async function fill(
  endpoint: LoadTask['endpoint'],
  keys: number,
  bytes: number,
  { together = false }: { readonly together?: boolean } = {},
): Promise<LoadFigures> {
  // A transaction fits into one frame of etcd's, and what is under way into the window of a connection.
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
