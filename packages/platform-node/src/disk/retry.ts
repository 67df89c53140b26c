import { setTimeout } from '../real-timers.ts';
import { isResourceError, mayBeBusy } from './disk-errors.ts';

const RETRY_MS = 100;
/** A lack of resources is reported after this many attempts, and again after every `WARN_EVERY_ATTEMPTS`. */
const WARN_AFTER_ATTEMPTS = 10;
const WARN_EVERY_ATTEMPTS = 600;
/** How long a busy file is retried on Windows. */
const MAX_BUSY_WINDOWS_MS = 10_000;
/**
 * How long a call on a busy file is retried on systems other than Windows. On those systems a "busy" error
 * usually means wrong permissions, but the directory may be shared from a Windows host.
 */
const MAX_BUSY_MS = 1_000;

/**
 * A call of `node:fs`, without its callback. On success, Node.js passes null as the error and Deno may pass
 * undefined.
 */
export type SystemCall<T> = (done: (error: Error | null | undefined, value: T) => void) => void;

/**
 * Retries a file system call after temporary errors, which would otherwise stop a store whose data is intact.
 * A lack of descriptors or memory is retried without limit. If another program holds the file open, the call
 * is retried for a bounded time.
 */
export function retryTemporaryErrors<T>(
  call: SystemCall<T>,
  done: (error: Error | null, value: T) => void,
): void {
  let lackingAttempts = 0;
  let busyMs = 0;
  const attempt = (): void => {
    call((error, value) => {
      if (error && isResourceError(error)) {
        lackingAttempts += 1;
        if (lackingAttempts % WARN_EVERY_ATTEMPTS === WARN_AFTER_ATTEMPTS) warnOfResourceWait(error);
        setTimeout(attempt, RETRY_MS);
      } else if (error && mayBeBusy(error) && busyMs < maxBusyMs()) {
        busyMs += RETRY_MS;
        setTimeout(attempt, RETRY_MS);
      } else done(error ?? null, value);
    });
  };
  attempt();
}

/**
 * Runs `call`, which should call a function of `node:fs/promises`, with the same retries as a `Disk`. If
 * another program, such as a virus scanner, holds the file open, it retries for a bounded time. If file
 * descriptors are exhausted, it retries without limit. The call must be safe to repeat after it failed.
 */
export function retryFileCall(call: () => Promise<unknown>): Promise<void> {
  return new Promise((resolve, reject) => {
    retryTemporaryErrors<void>(
      (done) => void call().then(() => done(null), done as (error: Error) => void),
      (error) => (error === null ? resolve() : reject(error)),
    );
  });
}

function maxBusyMs(): number {
  return process.platform === 'win32' ? MAX_BUSY_WINDOWS_MS : MAX_BUSY_MS;
}

function warnOfResourceWait(error: Error): void {
  const text =
    `disk I/O is waiting for a system resource (${error.message}): raise the process's limits, such as open ` +
    'files (ulimit -n), or reduce its connections';
  process.emitWarning(text, { type: 'SmaltiWarning', code: 'DISK_WAITS' });
}

/** The pauses before each further attempt to take a lock, in milliseconds. */
const LOCK_PAUSES_MS = [1, 10, 50, 200, 500];

/**
 * Repeats an attempt that returns null, for a lock that a process other than a holder can have for a moment.
 * Returns null if the lock stays taken.
 */
export async function retryTakenLock<Lock>(attempt: () => Promise<Lock | null>): Promise<Lock | null> {
  for (const pauseMs of LOCK_PAUSES_MS) {
    const lock = await attempt();
    if (lock !== null) return lock;
    await new Promise<void>((resolve) => setTimeout(resolve, pauseMs));
  }
  return await attempt();
}
