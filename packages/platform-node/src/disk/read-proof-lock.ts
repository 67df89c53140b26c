import { randomBytes } from 'node:crypto';
import { constants, existsSync, lstatSync } from 'node:fs';
import { type FileHandle, open, stat, unlink } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import { isResourceError } from './disk-errors.ts';
import { tryFlock } from './lock-calls.ts';
import { PRIVATE_FILE } from './private-modes.ts';
import { lockAddress, MAX_SOCKET_PATH_BYTES, probeSocket, type SocketLock } from './socket-lock.ts';

/*
 * A process loses a POSIX lock when it closes any descriptor of the file, as it does when it copies its own
 * directory. A process in another container, which cannot see the abstract socket either, could then take the
 * directory. Only Linux has such containers, and there the holder keeps one of two markers:
 * - a file with a lock of flock(2), which no other descriptor affects;
 * - on a host that cannot take that lock, a listening socket file. That is the second choice, because it does
 *   not reach other hosts, and `fs.cp` refuses a directory that contains a socket.
 *
 * A marker outlasts a crash. The rule for both is that a marker stands for a running holder until a test
 * proves the opposite. A process that cannot run the test neither takes the directory nor removes the marker.
 */

/** A marker stands for another holder. */
export interface Occupied {
  /** The marker's path, and the reason why it could not be tested. Null if its holder is running. */
  readonly untested: { readonly marker: string; readonly failure: string } | null;
}

const TAKEN: Occupied = { untested: null };
const NO_LOCK: SocketLock = { release: async () => {} };

/** Keeps this thread's locks alive: an unreferenced file handle would be garbage-collected and closed. */
const heldFiles = new Set<FileHandle>();

/**
 * Takes the lock that accompanies the POSIX lock on `path`. The caller must hold the POSIX lock, which keeps
 * two new holders apart. The marker is removed with the lock.
 *
 * @throws the system's error if no marker can be created, or this process lacks descriptors or memory.
 */
export async function lockAgainstReads(path: string): Promise<SocketLock | Occupied> {
  if (process.platform !== 'linux') return NO_LOCK;
  const [socketPath, flockPath] = [`${path}.sock`, `${path}.flock`];
  const occupied = exists(socketPath) ? await removeDeadSocket(socketPath) : null;
  if (occupied !== null) return occupied;
  try {
    // A host must not create a marker that it could not test after its own crash.
    if (exists(flockPath) || (await canFlock(flockPath))) return await lockWithFlock(flockPath);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (isResourceError(error as Error)) throw error;
    if (exists(flockPath)) return { untested: { marker: flockPath, failure: message } };
    // A full disk must open, so that it can be pruned. No process holds a file that cannot be created.
    if (code === 'ENOSPC' || code === 'EDQUOT') return NO_LOCK;
    throw error;
  }
  return await lockWithSocket(socketPath);
}

/** Unlike `existsSync`, this throws if the answer is unknown. */
function exists(path: string): boolean {
  return lstatSync(path, { throwIfNoEntry: false }) !== undefined;
}

/** Returns null once the socket file is gone. */
async function removeDeadSocket(marker: string): Promise<Occupied | null> {
  const folder = await open(dirname(marker));
  const answer = await probeSocket(addressOf(folder, marker)).finally(() => folder.close());
  if (answer === 'listening') return TAKEN;
  if (answer !== 'ECONNREFUSED')
    return exists(marker) ? { untested: { marker, failure: `connecting fails with ${answer}` } } : null;
  await unlink(marker).catch(() => {});
  return null;
}

/** Tries the lock on a new file beside `marker`, which no other process knows. */
async function canFlock(marker: string): Promise<boolean> {
  const path = `${marker}-${randomBytes(8).toString('hex')}`;
  const file = await open(path, 'wx', PRIVATE_FILE);
  try {
    return (await tryFlock(file.fd)) === 'held';
  } finally {
    await file.close();
    await unlink(path).catch(() => {});
  }
}

async function lockWithFlock(marker: string): Promise<SocketLock | Occupied> {
  // NFS locks a file exclusively only if it is open for writing.
  const file = await open(marker, constants.O_RDWR | constants.O_CREAT, PRIVATE_FILE);
  try {
    const answer = await tryFlock(file.fd);
    if (typeof answer !== 'string') return { untested: { marker, ...answer } };
    // A holder that released the lock meanwhile has removed the file, which no later process would open.
    if (answer === 'taken' || !(await isAt(file, marker))) return TAKEN;
    heldFiles.add(file);
  } finally {
    if (!heldFiles.has(file)) await file.close();
  }
  return {
    release: async () => {
      // The directory may have been moved, and the marker at the old path may be another holder's.
      if (await isAt(file, marker)) await unlink(marker).catch(() => {});
      heldFiles.delete(file);
      await file.close().catch(() => {});
    },
  };
}

async function isAt(file: FileHandle, path: string): Promise<boolean> {
  const stats = Promise.all([file.stat({ bigint: true }), stat(path, { bigint: true })]);
  return await stats.then(
    ([opened, named]) => opened.ino === named.ino,
    () => false,
  );
}

async function lockWithSocket(marker: string): Promise<SocketLock | Occupied> {
  const folder = await open(dirname(marker));
  const socket = await lockAddress(addressOf(folder, marker)).catch(async (error: Error) => {
    // A file system without socket files leaves the POSIX lock alone in force.
    if (!isResourceError(error)) return NO_LOCK;
    await folder.close();
    throw error;
  });
  heldFiles.add(folder);
  const release = async (): Promise<void> => {
    // Closing the socket removes its file, through the folder's descriptor.
    await socket?.release();
    heldFiles.delete(folder);
    await folder.close();
  };
  if (socket !== null) return { release };
  await release();
  return TAKEN;
}

/**
 * Returns an address of a socket file. One through `/proc` is short enough however long the folder's path is,
 * and follows the folder if that is moved.
 */
function addressOf(folder: FileHandle, path: string): string {
  const opened = `/proc/self/fd/${folder.fd}`;
  const isPlain = !existsSync(opened) && Buffer.byteLength(path) <= MAX_SOCKET_PATH_BYTES;
  return isPlain ? path : `${opened}/${basename(path)}`;
}
