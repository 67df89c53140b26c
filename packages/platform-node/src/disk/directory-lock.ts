import type { BigIntStats } from 'node:fs';
import { readFile, stat, unlink, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { type DiskCallback, DiskError, type DiskLock } from '@smalti/core';
import { nextTick } from '../real-timers.ts';
import { isResourceError, toDiskError } from './disk-errors.ts';
import { type FileLock, lockFile, pinFileLock } from './file-lock.ts';
import { PRIVATE_FILE } from './private-modes.ts';
import { lockAgainstReads, type Occupied } from './read-proof-lock.ts';
import { retryFileCall, retryTakenLock } from './retry.ts';
import { isSocketHeld, lockSocket } from './socket-lock.ts';

/*
 * A directory lock consists of three locks, acquired in this order and released in reverse:
 * - a POSIX lock on a file in the directory, which is visible to every process that can see the directory;
 * - a socket, which can be inspected, and is the only lock on file systems without locks;
 * - a marker, which survives the holder's own reads of the directory. Those release the first lock, unless
 *   the holder could pin it.
 *
 * A separate file names the holder. It is used only for messages, and is trusted only while the lock is held.
 */

/** The name prefix of lock files. These files belong to the disk implementation and stay empty. */
export const LOCK_FILE_PREFIX = '.smalti-';
const UNKNOWN_HOLDER = 'an unidentified process';
/**
 * A node takes a lock with this suffix beside the lock without it, whose holder file serves both.
 */
const COMPANION_SUFFIX = '-smalti-node';

const HELD_LOCKS_KEY = Symbol.for('@smalti/held-directory-locks');
// Unlike an assignment, this does not throw if the global object is frozen, or if another copy was first.
Reflect.defineProperty(globalThis, HELD_LOCKS_KEY, { value: new Set() });
/** The locks that this thread holds, through any copy of this package. */
const heldLocks: Set<string> = Reflect.get(globalThis, HELD_LOCKS_KEY) ?? new Set();

/** Returns true if the file exists only to be locked. */
export function isLockFile(name: string): boolean {
  return name.startsWith(LOCK_FILE_PREFIX);
}

export function isCompanionLock(name: string): boolean {
  return name.endsWith(COMPANION_SUFFIX);
}

/** Acquires the lock `name` in a directory. Fails with `locked`, naming the process that holds it. */
export function lockDirectory(folder: string, name: string, done: DiskCallback<DiskLock>): void {
  // Call `done` outside the promise chain, so that an exception from it does not become a rejection.
  acquire(folder, name).then(
    (lock) => nextTick(() => done(null, lock)),
    (error: Error) => {
      nextTick(() => done(error instanceof DiskError ? error : toDiskError(error, name), undefined as never));
    },
  );
}

/** The holder of a lock, as far as it can be determined. */
export interface LockHolder {
  /** A description of the holder, such as `process 12 on alpha`. */
  readonly name: string;
  /**
   * False if the holder is on another machine or in another container. Such a holder may have exited, or this
   * directory may be a copy of the one that it locked.
   */
  readonly isSeen: boolean;
}

/**
 * Returns the holder of the lock `name` in a directory, or null if the lock is free. The call does not try to
 * acquire the lock, so it never makes a concurrent attempt to acquire it fail.
 *
 * @throws the system's error if the directory does not exist, or this process lacks file descriptors or
 * memory.
 */
export async function findHolder(folder: string, name: string): Promise<LockHolder | null> {
  const found = await stat(folder, { bigint: true });
  const note = await readHolder(folder, name);
  const holder = note || UNKNOWN_HOLDER;
  try {
    if (await isSocketHeld(found, name)) return { name: holder, isSeen: true };
  } catch (error) {
    if (isResourceError(error as Error)) throw error;
    // A lock that can never be checked counts as held.
    return { name: `${holder} (assumed, because ${(error as Error).message})`, isSeen: true };
  }
  const [, host] = /^process \d+ on (.+)$/.exec(note) ?? [];
  return host === undefined || host === hostname() ? null : { name: note, isSeen: false };
}

interface LiveHolder {
  readonly name: string;
  readonly isThisThread: boolean;
}

/**
 * Returns the holder of the lock `name` only if its socket proves that it is running. Null means that the
 * lock is free, that its holder is in another container, or that the check has failed. Like
 * {@link findHolder}, the call does not try to acquire the lock.
 */
export async function findLiveHolder(folder: string, name: string): Promise<LiveHolder | null> {
  const found = await stat(folder, { bigint: true }).catch(() => null);
  if (found === null || !(await isSocketHeld(found, name).catch(() => false))) return null;
  return await identifyHolder(folder, name, heldLocks.has(keyOf(found, name)));
}

async function acquire(folder: string, name: string): Promise<DiskLock> {
  const found = await stat(folder, { bigint: true });
  const path = join(folder, LOCK_FILE_PREFIX + name);
  let file: FileLock;
  try {
    file = lockFile(path);
  } catch (error) {
    // A node may run without a lock that it cannot write, unless the socket reveals a holder.
    const isHeld = await isSocketHeld(found, name).catch(() => false);
    throw isHeld ? await lockedError(found, folder, name) : error;
  }
  if (file.state === 'taken') throw await lockedError(found, folder, name);
  const parts: Part[] = file.state === 'held' ? [file] : [];
  const hold = async (part: Part | Occupied | null): Promise<void> => {
    if (part === null || 'untested' in part) throw await lockedError(found, folder, name, part?.untested);
    parts.unshift(part);
  };
  try {
    // A child that another thread is starting keeps the socket of the previous holder open for a moment.
    const takeSocket = () => lockSocket(found, name);
    await hold(await (file.state === 'held' ? retryTakenLock(takeSocket) : takeSocket()));
    if (!isCompanionLock(name)) {
      if (file.state === 'held') await hold(await pinFileLock(path));
      await hold(await lockAgainstReads(path));
      const note = join(folder, name);
      await writeHolder(note, name);
      // The holder file goes first. Once the lock is released, the file may belong to the next holder.
      await hold({ release: () => unlink(note).catch(() => {}) });
      if (file.state === 'unsupported') warnOfWeakLock(folder, file.why);
    }
  } catch (error) {
    await releaseAll(parts);
    throw error;
  }
  const lock = createDiskLock(keyOf(found, name), parts);
  return file.state === 'unsupported' ? { ...lock, weakness: file.why } : lock;
}

/** One of the things that a lock's holder must release. */
interface Part {
  release(): Promise<void> | void;
}

async function releaseAll(parts: readonly Part[]): Promise<void> {
  for (const part of parts) await part.release();
}

async function writeHolder(note: string, name: string): Promise<void> {
  try {
    const holder = `${describeThisProcess()}\n`;
    await retryFileCall(() => writeFile(note, holder, { mode: PRIVATE_FILE }));
  } catch (error) {
    // Opening a store must succeed on a full disk too, because pruning the store's data may be the way to
    // free space.
    if (toDiskError(error as Error, name).code !== 'full') throw error;
  }
}

function createDiskLock(key: string, parts: readonly Part[]): DiskLock {
  heldLocks.add(key);
  let released: Promise<void> | null = null;
  const release = (): Promise<void> => {
    heldLocks.delete(key);
    return releaseAll(parts);
  };
  return {
    release: (done) => {
      released ??= release();
      void released.then(() => nextTick(() => done(null)));
    },
  };
}

/** The cause tells a node whether its own store can be the holder. */
async function lockedError(
  found: BigIntStats,
  folder: string,
  name: string,
  untested?: Occupied['untested'],
): Promise<DiskError> {
  const cause = { isHeldHere: heldLocks.has(keyOf(found, name)) };
  const noted = isCompanionLock(name) ? name.slice(0, -COMPANION_SUFFIX.length) : name;
  const holder = await identifyHolder(folder, noted, cause.isHeldHere);
  const text = untested
    ? `${holder.name} may hold it, and this host cannot test that (${untested.failure}). If that process has ` +
      `ended, or this directory is a copy, delete ${untested.marker}`
    : `${holder.name} holds it`;
  return new DiskError('locked', name, text, cause);
}

async function identifyHolder(folder: string, name: string, isHeldHere: boolean): Promise<LiveHolder> {
  const holder = (await readHolder(folder, name)) || UNKNOWN_HOLDER;
  if (holder !== describeThisProcess()) return { name: holder, isThisThread: false };
  // Two containers can have one host name and one process id.
  const hint = isHeldHere
    ? 'this same process; in a module that is hot-reloaded, use sharedSmalti'
    : 'another thread of this process, or another container';
  return { name: `${holder} (${hint})`, isThisThread: isHeldHere };
}

function keyOf({ dev, ino }: BigIntStats, name: string): string {
  return `${dev}:${ino}:${name}`;
}

function describeThisProcess(): string {
  return `process ${process.pid} on ${hostname()}`;
}

/** Reads the holder file. Returns an empty string if there is none, as after a clean release. */
async function readHolder(folder: string, name: string): Promise<string> {
  return (await readFile(join(folder, name), 'utf8').catch(() => '')).trim();
}

function warnOfWeakLock(folder: string, why: string): void {
  const text =
    `${folder} cannot be locked on its disk (${why}), so only processes on this machine and in the same ` +
    'container are detected: make sure that no other process opens it, or its data will be corrupted';
  process.emitWarning(text, { type: 'SmaltiWarning', code: 'LOCKED_HERE_ONLY' });
}
