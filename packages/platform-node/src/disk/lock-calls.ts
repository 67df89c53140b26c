/*
 * The locks of Linux that belong to one open file, so that closing another descriptor does not release them.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';
import { text } from 'node:stream/consumers';
import { runInThisContext } from 'node:vm';
import { isResourceError } from './disk-errors.ts';

/**
 * The result of an attempt to lock. After a `failure`, it is unknown whether another process has the lock.
 */
export type LockAnswer = 'held' | 'taken' | { readonly failure: string };

const LOCK_EX = 2;
const LOCK_NB = 4;
const F_OFD_SETLK = 37;
const F_WRLCK = 1n;
const F_UNLCK = 2n;

type Libc = ReturnType<typeof openLibc>;

/** Undefined until the first use, and null if this runtime cannot call the C library. */
let libc: Libc | null | undefined;

/**
 * Takes the exclusive lock of flock(2) without waiting. It lasts until the file is closed.
 *
 * @throws an error that `isResourceError` accepts, if a later attempt may succeed.
 */
export async function tryFlock(descriptor: number): Promise<LockAnswer> {
  const answer = callLibc(({ flock }) => flock(descriptor, LOCK_EX | LOCK_NB));
  return typeof answer === 'string' ? answer : await runFlock(descriptor);
}

/**
 * Takes or releases an open file description lock on one byte, without waiting. It conflicts with POSIX
 * locks.
 */
export function setByteLock(descriptor: number, offset: number, isLocked: boolean): LockAnswer {
  // Other architectures differ in the layout of `struct flock`, or in how `fcntl` receives it.
  if (process.arch !== 'x64' && process.arch !== 'arm64') return { failure: 'unsupported architecture' };
  // The words are the type with the origin, the start, the length and the process id.
  const range = Buffer.from(BigInt64Array.of(isLocked ? F_WRLCK : F_UNLCK, BigInt(offset), 1n, 0n).buffer);
  return callLibc(({ fcntl }) => fcntl(descriptor, F_OFD_SETLK, range));
}

/** Returns true if this runtime can call the C library of Linux. */
export function hasLibc(): boolean {
  if (libc !== undefined) return libc !== null;
  try {
    libc = process.platform === 'linux' ? openLibc() : null;
  } catch {
    // The runtime lacks `node:ffi`, or the permission model denies it.
    libc = null;
  }
  return libc !== null;
}

function callLibc(call: (functions: Libc['functions']) => number): LockAnswer {
  if (!hasLibc() || !libc) return { failure: 'node:ffi is not available' };
  if (call(libc.functions) === 0) return 'held';
  const errno = libc.readErrno();
  // SMB reports a conflict as `EACCES`.
  return errno === constants.errno.EAGAIN || errno === constants.errno.EACCES
    ? 'taken'
    : { failure: `errno ${errno}` };
}

function openLibc() {
  const ffi = loadFfi();
  const { functions } = ffi.dlopen(null, {
    flock: { arguments: ['int32', 'int32'], return: 'int32' },
    fcntl: { arguments: ['int32', 'int32', 'pointer'], return: 'int32' },
    __errno_location: { arguments: [], return: 'pointer' },
  });
  const errnoAddress = functions.__errno_location();
  const readErrno = (): number => ffi.getInt32(errnoAddress);
  // The module is experimental, so a call with a known result checks that it still works in this way.
  if (functions.flock(-1, LOCK_EX) !== -1 || readErrno() !== constants.errno.EBADF)
    throw new Error('node:ffi has changed');
  return { functions, readErrno };
}

/**
 * Loads the module without its warning, which would tell the application about an API that it does not use.
 */
function loadFfi(): typeof import('node:ffi') {
  // Jest gives its tests a copy of `process`.
  const host: NodeJS.Process = runInThisContext('process');
  const { emitWarning } = host;
  Reflect.set(host, 'emitWarning', () => {});
  try {
    return process.getBuiltinModule('node:ffi');
  } finally {
    Reflect.set(host, 'emitWarning', emitWarning);
  }
}

/** The program `flock` locks the descriptor that it inherits, and exits. */
async function runFlock(descriptor: number): Promise<LockAnswer> {
  try {
    const child = spawn('flock', ['-n', '0'], { stdio: [descriptor, 'ignore', 'pipe'] });
    const [[code, signal], output] = await Promise.all([
      once(child, 'close'),
      child.stderr && text(child.stderr),
    ]);
    if (code === null)
      throw Object.assign(new Error(`${signal} has ended the program flock`), { code: 'EINTR' });
    if (code === 0) return 'held';
    // BusyBox also exits with 1 after an error, but then prints it.
    if (code === 1 && output === '') return 'taken';
    return { failure: `flock exits with ${code}${output ? `: ${output.trim().slice(0, 200)}` : ''}` };
  } catch (error) {
    if (isResourceError(error as Error)) throw error;
    return { failure: `flock cannot be run: ${(error as Error).message}` };
  }
}
