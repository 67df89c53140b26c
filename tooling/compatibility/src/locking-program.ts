/**
 * Takes the locks of directories for a test, as a process in a container of its own. Each message is a
 * {@link LockOrder}, and gets the answer `done`, or the code and the message of the error.
 *
 * Usage: node locking-program.ts <URL of @smalti/platform-node>
 */
import { readdirSync, readFileSync } from 'node:fs';
import { type ListenOptions, Server } from 'node:net';
import { join } from 'node:path';
import type { DiskError } from '@smalti/core';

export interface LockOrder {
  /** `copy` reads each file of the directory, as a copy of it does. */
  readonly action: 'lock' | 'copy';
  readonly directory: string;
}

// This gives the process abstract sockets of its own, as a network namespace does, but needs no privileges.
const { listen } = Server.prototype;
Server.prototype.listen = function (this: Server, options: ListenOptions, done: () => void) {
  const path = options.path?.replace('\0', `\0${process.pid}`);
  return Reflect.apply(listen, this, [{ ...options, path }, done]);
} as typeof listen;

const { openDisk }: typeof import('@smalti/platform-node') = await import(process.argv[2] ?? '');

function answer(error: DiskError | null): void {
  process.send?.(error === null ? 'done' : `${error.code}: ${error.message}`);
}

process.on('message', async ({ action, directory }: LockOrder) => {
  if (action === 'lock') return (await openDisk(directory)).lock('lock', answer);
  for (const entry of readdirSync(directory, { withFileTypes: true }))
    if (entry.isFile()) readFileSync(join(directory, entry.name));
  answer(null);
});
process.on('disconnect', () => process.exit());
answer(null);
