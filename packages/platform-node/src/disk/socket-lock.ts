import { createHash } from 'node:crypto';
import type { BigIntStats } from 'node:fs';
import { unlink } from 'node:fs/promises';
import { connect, createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isResourceError } from './disk-errors.ts';

/*
 * A listening socket is a lock that lasts exactly as long as its process, on any file system. Its name is
 * derived from the directory's device and inode, so every path to the directory gives the same name. The kind
 * of socket depends on the system:
 * - Linux: a name in the abstract namespace, outside any file system. Listening on it holds the lock.
 * - Windows: a named pipe, which works in the same way.
 * - Elsewhere: a socket file. It outlives its process, so it is removed if nothing accepts connections on it.
 *
 * Abstract names belong to a network namespace, so containers that share a volume but not a network do not
 * see each other's locks.
 */

/** How long the owner of a socket file has to answer. */
const PROBE_TIMEOUT_MS = 1000;
/**
 * The socket path limit of macOS and the BSDs. A longer path is rejected, or truncated so that different
 * locks collide.
 */
export const MAX_SOCKET_PATH_BYTES = 103;

const NO_UNIX_SOCKETS =
  'the lock needs Unix sockets, which this process may not use: allow AF_UNIX, for example in RestrictAddressFamilies of systemd';

/** A lock that is held until it is released, or the process ends. */
export interface SocketLock {
  release(): Promise<void>;
}

/**
 * Acquires the lock `name` for a directory. Returns null if another process, or another caller in this one,
 * holds it.
 *
 * @throws the system's error if no socket can be created.
 */
export async function lockSocket(folder: BigIntStats, name: string): Promise<SocketLock | null> {
  return await lockAddress(addressOf(folder, name));
}

/**
 * Listens on a socket address. Returns null if a live socket has it.
 *
 * @throws the system's error if no socket can be created.
 */
export async function lockAddress(address: string): Promise<SocketLock | null> {
  const server = (await listen(address)) ?? (await replaceStaleSocket(address));
  return server && { release: () => new Promise((resolve) => server.close(() => resolve())) };
}

/**
 * Returns true if the lock `name` for a directory is held. The check does not affect the holder.
 *
 * @throws if this process may not use Unix sockets, or lacks file descriptors or memory.
 */
export async function isSocketHeld(folder: BigIntStats, name: string): Promise<boolean> {
  return await isListening(addressOf(folder, name));
}

function addressOf(folder: BigIntStats, name: string): string {
  const key = createHash('sha256').update(`${folder.dev}:${folder.ino}:${name}`).digest('hex').slice(0, 32);
  if (process.platform === 'linux') return `\0smalti-${key}`;
  if (process.platform === 'win32') return `\\\\.\\pipe\\smalti-${key}`;
  const file = `smalti-${key}.sock`;
  const path = join(tmpdir(), file);
  return Buffer.byteLength(path) <= MAX_SOCKET_PATH_BYTES ? path : join('/tmp', file);
}

/** Listens on `address`. Returns null if it is in use. */
function listen(address: string): Promise<Server | null> {
  const server = createServer((socket) => socket.destroy());
  return new Promise((resolve, reject) => {
    server.once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EADDRINUSE') resolve(null);
      else reject(error.code === 'EAFNOSUPPORT' ? new Error(NO_UNIX_SOCKETS, { cause: error }) : error);
    });
    // Without `exclusive`, a node:cluster worker would share its siblings' socket.
    server.listen({ path: address, exclusive: true }, () => {
      server.removeAllListeners('error');
      server.on('error', () => {});
      server.unref();
      resolve(server);
    });
  });
}

/**
 * Replaces a stale socket file and listens on it. Returns null if the address is not a file, or its owner is
 * alive.
 */
async function replaceStaleSocket(address: string): Promise<Server | null> {
  const isFile = !address.startsWith('\0') && process.platform !== 'win32';
  if (!isFile || (await isListening(address))) return null;
  await unlink(address).catch(() => {});
  return await listen(address);
}

/** Returns false only if no live socket has the address. */
async function isListening(address: string): Promise<boolean> {
  const answer = await probeSocket(address);
  return answer !== 'ECONNREFUSED' && answer !== 'ENOENT';
}

/**
 * Connects to an address, and returns `listening` or the code of the error.
 *
 * @throws if this process may not use Unix sockets, or lacks file descriptors or memory.
 */
export function probeSocket(address: string): Promise<string> {
  const socket = connect(address);
  return new Promise((resolve, reject) => {
    const answer = (result: string): void => {
      socket.removeAllListeners();
      socket.on('error', () => {});
      socket.destroy();
      resolve(result);
    };
    socket.setTimeout(PROBE_TIMEOUT_MS, () => answer('listening'));
    socket.once('connect', () => answer('listening'));
    socket.once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EAFNOSUPPORT') reject(new Error(NO_UNIX_SOCKETS, { cause: error }));
      // The holder's backlog is full.
      else if (error.code === 'EAGAIN') answer('listening');
      else if (isResourceError(error)) reject(error);
      else answer(error.code ?? error.message);
    });
  });
}
