import { join } from 'node:path';
import { Worker } from './child.ts';
import type { Server } from './server.ts';

/** Returns the path of a program in this folder. */
export function programPath(name: string): string {
  return join(import.meta.dirname, name);
}

/** Runs a program from this folder against a server that is starting, and stops both after `measure`. */
export async function withProgram<S extends Server, T>(
  starting: Promise<S>,
  name: string,
  argsOf: (server: S) => readonly unknown[],
  measure: (worker: Worker, server: S) => Promise<T>,
): Promise<T> {
  const server = await starting;
  const worker = new Worker(process.execPath, [programPath(name), ...argsOf(server).map(String)]);
  try {
    return await measure(worker, server);
  } finally {
    await worker.kill();
    await server.close();
  }
}
