import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants, existsSync } from 'node:fs';
import { type FileHandle, open, unlink } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import { text } from 'node:stream/consumers';
import { isResourceError } from './disk-errors.ts';
import { PRIVATE_FILE } from './private-modes.ts';
import { isListening, lockAddress, type SocketLock } from './socket-lock.ts';

/*
 * A process loses a POSIX lock when it closes any descriptor of the file, as it does when it copies its own
 * directory. A process in another container, which cannot see the abstract socket either, could then take the
 * directory. Only Linux has such containers, and there this lock closes the gap.
 *
 * A lock of flock(2) belongs to one open file, so no other descriptor affects it. Node.js lacks that call, so
 * the program `flock` locks a descriptor that it inherits, and exits. The lock lasts until this process
 * closes the file or ends. A host without that program listens on a socket file instead. That is the second
 * choice, because it does not reach other hosts, and `fs.cp` refuses a directory that contains a socket.
 */

const NO_LOCK: SocketLock = { release: async () => {} };

/** Keeps this thread's locks alive: an unreferenced file handle would be garbage-collected and closed. */
const heldFiles = new Set<FileHandle>();

/**
 * Takes the lock that accompanies the POSIX lock on `path`, and returns null if another process holds it. The
 * caller must hold the POSIX lock, which keeps two new holders apart. The lock's files are removed with it.
 *
 * @throws the system's error if the lock's file cannot be opened, or `flock` fails for a passing reason.
 */
export async function lockAgainstReads(path: string): Promise<SocketLock | null> {
  if (process.platform !== 'linux') return NO_LOCK;
  const socketPath = `${path}.sock`;
  if (existsSync(socketPath)) {
    const folder = await open(dirname(path));
    if (await isListening(shortAddress(folder, socketPath)).finally(() => folder.close())) return null;
    await unlink(socketPath).catch(() => {});
  }
  const lock = await lockWithFlock(`${path}.flock`);
  return lock === 'unavailable' ? await lockWithSocket(socketPath) : lock;
}

async function lockWithFlock(path: string): Promise<SocketLock | null | 'unavailable'> {
  let file: FileHandle;
  try {
    // NFS locks a file exclusively only if it is open for writing.
    file = await open(path, constants.O_RDWR | constants.O_CREAT, PRIVATE_FILE);
  } catch (error) {
    // A full disk must open, so that it can be pruned. No process holds a file that cannot be created.
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOSPC' || code === 'EDQUOT') return NO_LOCK;
    throw error;
  }
  const result = await runFlock(file).catch(async (error: Error) => {
    if (!isResourceError(error)) return 'unavailable' as const;
    // This host has `flock`, so another process may hold the file, and a socket would not reveal that.
    await file.close();
    throw error;
  });
  // A holder that released the lock meanwhile has removed the file, which no later process would open.
  if (result === 'held' && (await file.stat()).nlink > 0) {
    heldFiles.add(file);
    return {
      release: async () => {
        await unlink(path).catch(() => {});
        heldFiles.delete(file);
        await file.close().catch(() => {});
      },
    };
  }
  await file.close();
  if (result !== 'unavailable') return null;
  await unlink(path).catch(() => {});
  return result;
}

async function runFlock(file: FileHandle): Promise<'held' | 'taken' | 'unavailable'> {
  const child = spawn('flock', ['-n', '0'], { stdio: [file.fd, 'ignore', 'pipe'] });
  const [[code], complaint] = await Promise.all([once(child, 'close'), child.stderr && text(child.stderr)]);
  if (code === null)
    throw Object.assign(new Error('a signal has ended the program flock'), { code: 'EINTR' });
  // BusyBox also exits with 1 after an error, but then prints it.
  return code === 0 ? 'held' : code === 1 && complaint === '' ? 'taken' : 'unavailable';
}

async function lockWithSocket(path: string): Promise<SocketLock | null> {
  const folder = await open(dirname(path));
  heldFiles.add(folder);
  // A file system without socket files leaves the POSIX lock alone in force.
  const socket = await lockAddress(shortAddress(folder, path)).catch(() => NO_LOCK);
  const release = async (): Promise<void> => {
    // Closing the socket removes its file, through the folder's descriptor.
    await socket?.release();
    heldFiles.delete(folder);
    await folder.close();
  };
  if (socket !== null) return { release };
  await release();
  return null;
}

/**
 * Returns an address of a socket file that fits the limit of 107 bytes, however long the folder's path is.
 */
function shortAddress(folder: FileHandle, path: string): string {
  return `/proc/self/fd/${folder.fd}/${basename(path)}`;
}
