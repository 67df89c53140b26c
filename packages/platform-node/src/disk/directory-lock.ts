import type { BigIntStats } from 'node:fs';
import { readFile, stat, unlink, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { type DiskCallback, DiskError, type DiskLock } from '@smalti/core';
import { toDiskError } from './disk-errors.ts';
import { lockFile } from './file-lock.ts';
import { PRIVATE_FILE } from './private-modes.ts';
import { isSocketHeld, lockSocket, type SocketLock } from './socket-lock.ts';
import { retryFileCall } from './until-granted.ts';

/*
 * A lock is two, taken in this order and given back in the other:
 * - that of a file in the folder, which everybody sees who sees the folder;
 * - a socket, which is all that releases before this one take, and all there is where a file system has no locks.
 * Another file says who holds them. It is for messages only: it is believed when the lock is held.
 */

/** What the names of the files begin with that are locked. They are the disk's own, and stay empty. */
const PREFIX = '.smalti-';
const NAMELESS = 'a process that does not say who it is';

/** True for a file that is in a folder for its lock alone. */
export function isLockFile(name: string): boolean {
  return name.startsWith(PREFIX);
}

/** Takes the lock of that name in a folder. Fails with `locked`, naming the process that holds it. */
export function lockDirectory(folder: string, name: string, done: DiskCallback<DiskLock>): void {
  // What a callback throws is no matter of a promise.
  take(folder, name).then(
    (lock) => process.nextTick(done, null, lock),
    (error: Error) => {
      process.nextTick(done, error instanceof DiskError ? error : toDiskError(error, name), undefined);
    },
  );
}

/** Who has a lock, as far as that can be seen. */
export interface LockHolder {
  /** Such as `process 12 on alpha`. */
  readonly name: string;
  /** False if that is on another machine or in another container: it may have ended since, or the folder is a copy. */
  readonly isSeen: boolean;
}

/**
 * Who has the lock of that name in a folder; null if nobody does. It looks only: the lock is not asked for, and whoever asks for
 * it meanwhile gets it.
 *
 * @throws the system's error if the folder is not there.
 */
export async function findHolder(folder: string, name: string): Promise<LockHolder | null> {
  const found = await stat(folder, { bigint: true });
  const note = await noteOf(folder, name);
  if (await isSocketHeld(found, name)) return { name: note || NAMELESS, isSeen: true };
  const [, host] = /^process \d+ on (.+)$/.exec(note) ?? [];
  return host === undefined || host === hostname() ? null : { name: note, isSeen: false };
}

async function take(folder: string, name: string): Promise<DiskLock> {
  const found = await stat(folder, { bigint: true });
  const file = lockFile(join(folder, PREFIX + name));
  if (file.state === 'taken') throw await locked(folder, name);
  const releaseFile = file.state === 'held' ? file.release : () => {};
  try {
    const socket = await takeSocket(found, folder, name);
    if (file.state === 'unsupported') warn(folder, file.why);
    return heldLock(join(folder, name), socket, releaseFile);
  } catch (error) {
    releaseFile();
    throw error;
  }
}

/** Takes the socket, and says who holds both. */
async function takeSocket(found: BigIntStats, folder: string, name: string): Promise<SocketLock> {
  const socket = await lockSocket(found, name);
  if (socket === null) throw await locked(folder, name);
  try {
    const holder = `process ${process.pid} on ${hostname()}\n`;
    await retryFileCall(() => writeFile(join(folder, name), holder, { mode: PRIVATE_FILE }));
  } catch (error) {
    // A full disk is opened all the same: what is on it may be what makes room.
    if (toDiskError(error as Error, name).code !== 'full') {
      await socket.release();
      throw error;
    }
  }
  return socket;
}

function heldLock(note: string, socket: SocketLock, releaseFile: () => void): DiskLock {
  let released: Promise<void> | null = null;
  const release = async (): Promise<void> => {
    // First: afterwards it may be that of the next holder.
    await unlink(note).catch(() => {});
    await socket.release();
    releaseFile();
  };
  return {
    release: (done) => {
      released ??= release();
      void released.then(() => process.nextTick(done, null));
    },
  };
}

async function locked(folder: string, name: string): Promise<DiskError> {
  return new DiskError('locked', name, `${(await noteOf(folder, name)) || NAMELESS} holds it`);
}

/** What the last holder said of itself; empty if there is none, or it has given the lock back. */
async function noteOf(folder: string, name: string): Promise<string> {
  return (await readFile(join(folder, name), 'utf8').catch(() => '')).trim();
}

function warn(folder: string, why: string): void {
  const text =
    `${folder} has no lock on its disk (${why}), so only processes of this machine, and of the same container, notice ` +
    'each other: see to it that no other opens it, or what is in it is destroyed';
  process.emitWarning(text, { type: 'SmaltiWarning', code: 'LOCKED_HERE_ONLY' });
}
