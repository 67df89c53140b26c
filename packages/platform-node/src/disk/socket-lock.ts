import { createHash } from 'node:crypto';
import type { BigIntStats } from 'node:fs';
import { unlink } from 'node:fs/promises';
import { connect, createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/*
 * What a process holds exactly as long as it lives, on any file system, is a socket that it listens on. Its name is made
 * of device and inode of the folder, so that every path to the folder gives the same:
 * - Linux: a name in the abstract namespace, which belongs to no file system: to listen is to hold the lock;
 * - Windows: a named pipe, likewise;
 * - elsewhere: a socket file, which outlives its process; one that nobody answers on is removed.
 *
 * Abstract names are those of a network namespace: containers with networks of their own that share a volume do not
 * see each other's.
 */

/** How long the owner of a socket file has to answer. */
const PROBE_MS = 1000;
/** The limit of macOS and the BSDs. A longer path is rejected, or truncated so that different locks collide. */
const MAX_SOCKET_PATH_BYTES = 103;

/** A lock that is held until it is released, or the process ends. */
export interface SocketLock {
  release(): Promise<void>;
}

/**
 * Takes the lock of that name in a folder, or gives null if another process, or another open of this one, has it.
 *
 * @throws the system's error if no socket can be made.
 */
export async function lockSocket(folder: BigIntStats, name: string): Promise<SocketLock | null> {
  const address = addressOf(folder, name);
  const server = (await listen(address)) ?? (await removeDead(address));
  return server && { release: () => new Promise((resolve) => server.close(() => resolve())) };
}

/** True if somebody has the lock of that name in a folder. Whoever has it notices nothing. */
export async function isSocketHeld(folder: BigIntStats, name: string): Promise<boolean> {
  return await answers(addressOf(folder, name));
}

function addressOf(folder: BigIntStats, name: string): string {
  const key = createHash('sha256').update(`${folder.dev}:${folder.ino}:${name}`).digest('hex').slice(0, 32);
  if (process.platform === 'linux') return `\0smalti-${key}`;
  if (process.platform === 'win32') return `\\\\.\\pipe\\smalti-${key}`;
  const file = `smalti-${key}.sock`;
  const path = join(tmpdir(), file);
  return Buffer.byteLength(path) <= MAX_SOCKET_PATH_BYTES ? path : join('/tmp', file);
}

/** Null if the address is in use. */
function listen(address: string): Promise<Server | null> {
  const server = createServer((socket) => socket.destroy());
  return new Promise((resolve, reject) => {
    server.once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EADDRINUSE') resolve(null);
      else reject(error);
    });
    // Exclusive: a worker of node:cluster would otherwise share its siblings' socket.
    server.listen({ path: address, exclusive: true }, () => {
      server.removeAllListeners('error');
      server.on('error', () => {});
      server.unref();
      resolve(server);
    });
  });
}

/** Takes the place of a socket file whose process is gone. Null if there is none, or it lives. */
async function removeDead(address: string): Promise<Server | null> {
  const isFile = !address.startsWith('\0') && process.platform !== 'win32';
  if (!isFile || (await answers(address))) return null;
  await unlink(address).catch(() => {});
  return await listen(address);
}

function answers(address: string): Promise<boolean> {
  const socket = connect(address);
  return new Promise((resolve) => {
    const answer = (alive: boolean): void => {
      socket.removeAllListeners();
      socket.on('error', () => {});
      socket.destroy();
      resolve(alive);
    };
    socket.setTimeout(PROBE_MS, () => answer(true));
    socket.once('connect', () => answer(true));
    socket.once('error', (error: NodeJS.ErrnoException) => {
      answer(error.code !== 'ECONNREFUSED' && error.code !== 'ENOENT');
    });
  });
}
