import { dirname, resolve } from 'node:path';
import { clearTimeout, performance, setTimeout, type Timeout } from '../real-timers.ts';
import { canUseThreads, DiskThread } from './disk-thread.ts';
import { takeEarlyThread } from './early-threads.ts';
import { type CallArguments, type CallName, type CallResult, callInPool, type Done } from './system-calls.ts';

/**
 * Bounds the memory of a process with many stores. Further stores use the pool, because on a shared thread
 * they could delay a log.
 */
export const MAX_THREADS = 8;
/** How long a thread without a claim waits for the next one before it ends. */
export const MAX_IDLE_MS = 2_000;
/** {@link completeDiskCall} looks for replies at this interval. */
const REPLY_POLL_MS = 0.1;

const claimsWithThread = new Set<ThreadClaim>();
const idleThreads = new Map<DiskThread, Timeout>();

/**
 * A *claim* gives its owner, such as a disk, a worker thread for blocking calls. The owner keeps the thread
 * while a call is pending or a file is open, because a `Disk` has no `close` that could end the thread. If
 * {@link MAX_THREADS} threads are taken, the calls go to the thread pool of Node.js instead.
 */
export class ThreadClaim {
  /** The directory in which the owner works, if any. */
  readonly directory: string | null;
  readonly #wantsThread: boolean;
  #thread: DiskThread | null = null;
  #holdCount = 0;

  /** @param wantsThread is false to make all calls in the thread pool. */
  constructor(directory: string | null, wantsThread: boolean) {
    this.directory = directory;
    this.#wantsThread = wantsThread && canUseThreads();
  }

  /**
   * The thread that makes the calls, or null if the pool does. It stays the same from a completed call until
   * the last `release`.
   */
  get thread(): DiskThread | null {
    return this.#thread?.hasStarted ? this.#thread : null;
  }

  /**
   * Makes a call. The thread is held until `done` returns, so a further call from there may use a descriptor
   * that this one opened.
   */
  call<Name extends CallName>(name: Name, args: CallArguments<Name>, done: Done<CallResult<Name>>): void {
    this.hold();
    const finished: typeof done = (error, value) => {
      try {
        done(error, value);
      } finally {
        this.release();
      }
    };
    if (this.#thread === null) callInPool(name, args, finished);
    else this.#thread.call(name, args, finished);
  }

  /** Keeps the thread until the matching `release`. */
  hold(): void {
    if (this.#holdCount++ > 0) return;
    if (!this.#wantsThread || claimsWithThread.size >= MAX_THREADS) return;
    this.#thread = takeIdleThread() ?? takeEarlyThread() ?? new DiskThread();
    claimsWithThread.add(this);
  }

  release(): void {
    const thread = this.#thread;
    if (--this.#holdCount > 0 || thread === null) return;
    claimsWithThread.delete(this);
    this.#thread = null;
    const timer = setTimeout(() => {
      if (idleThreads.delete(thread)) thread.stop();
    }, MAX_IDLE_MS).unref();
    idleThreads.set(thread, timer);
  }
}

/**
 * Blocks until a call on any disk thread has ended, and runs its callback. Returns false after `maxMs`, and
 * at once if no call is pending. Only the event loop may be on the caller's stack.
 */
export function completeDiskCall(maxMs: number): boolean {
  const threads = [...claimsWithThread].flatMap(({ thread }) => (thread?.expectsReply ? [thread] : []));
  if (threads.length === 0) return false;
  const neverSignalled = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  for (const deadline = performance.now() + maxMs; performance.now() < deadline;) {
    // Each thread gets its turn, so that a busy log cannot starve a checkpoint.
    if (threads.filter((thread) => thread.takeReply()).length > 0) return true;
    Atomics.wait(neverSignalled, 0, 0, REPLY_POLL_MS);
  }
  return false;
}

function takeIdleThread(): DiskThread | null {
  // The most recently used thread comes first, so that the others can end.
  for (const [thread, timer] of [...idleThreads].reverse()) {
    clearTimeout(timer);
    idleThreads.delete(thread);
    if (thread.exitError === null) return thread;
  }
  return null;
}

/**
 * Examines a directory or a file in it, on the thread of the store that has files open there. Without such a
 * store it uses the pool, because a periodic check does not justify a thread. It rejects with the system's
 * error.
 */
export function examinePath<Name extends 'stat' | 'lstat' | 'readdir'>(
  name: Name,
  path: string,
): Promise<CallResult<Name>> {
  const directory = resolve(name === 'readdir' ? path : dirname(path));
  const claim = [...claimsWithThread].find((each) => each.directory === directory);
  return new Promise((fulfil, reject) =>
    (claim ?? new ThreadClaim(null, false)).call(name, [path] as CallArguments<Name>, (error, value) =>
      error ? reject(error) : fulfil(value),
    ),
  );
}
