/*
 * This file runs blocking calls, such as the writes and syncs of a log, on a worker thread, so that they do
 * not wait behind the application's work in the thread pool of Node.js. Calls travel as messages. One synced
 * write at a time can use the *slot* instead, which is a buffer in shared memory. `thread-program.ts` has the
 * code that the thread runs.
 */
import * as fs from 'node:fs';
import { devNull } from 'node:os';
import type { MessagePort, Worker } from 'node:worker_threads';
import { AsyncScope, inModuleScope } from '../module-scope.ts';
import { clearInterval, setImmediate, setInterval, type Timeout } from '../real-timers.ts';
import { startThread } from './start-thread.ts';
import { type CallArguments, type CallName, type CallResult, callInPool, type Done } from './system-calls.ts';
import {
  CALL_COUNT,
  createSharedMemory,
  IS_SLOT_FILLED,
  type Reply,
  THREAD_PROGRAM,
} from './thread-program.ts';

const START_SAMPLE_MS = 1_000;
/** Samples are counted instead of time, so that a pause of the process does not look like a failed start. */
const MAX_START_SAMPLES = 10;

/** Counts the threads that may not have mapped their memory yet. */
let startingCount = 0;

/** A descriptor that the thread has opened, and the identity of its file. */
interface Probe {
  readonly descriptor: number;
  readonly dev: number;
  readonly ino: number;
}

/**
 * A worker thread that makes blocking calls, one at a time. It keeps the process alive only while a call is
 * pending.
 *
 * If the thread cannot start, or its descriptors do not work on this thread, all calls go to the thread pool.
 * If it dies later, all calls fail, because the effect of the pending ones is unknown.
 */
export class DiskThread {
  #state: 'starting' | 'started' | 'unavailable' = 'starting';
  #worker: Worker | null = null;
  #startError: Error | null = null;
  #exitError: Error | null = null;
  readonly #memory = createSharedMemory();
  /** Unlike the port of a `Worker`, this one can be read before the event loop polls it. */
  #replies: MessagePort | null = null;
  readonly #callsBeforeStart: (() => void)[] = [];
  /**
   * A completed call's callback is cleared. The outgrown tables of a `Map` would otherwise keep it, and the
   * buffers that it has received, until a full garbage collection.
   */
  readonly #pendingCalls = new Map<number, { done: Done<never> | null }>();
  #nextId = 1;
  /** The call that occupies the slot of the shared memory. */
  #slotId: number | null = null;
  /**
   * The replies from this id on are deferred. It is null until the first reply in a turn of the event loop.
   */
  #firstDeferredId: number | null = null;
  #deferredCount = 0;
  #startTimer: Timeout | undefined;

  constructor() {
    startingCount += 1;
    try {
      inModuleScope(() => this.#start());
    } catch (error) {
      this.#failStart(error as Error);
    }
  }

  /** True once calls go to the thread. It never changes after the first call has completed. */
  get hasStarted(): boolean {
    return this.#state === 'started';
  }

  /**
   * The error of all calls once the thread has died, or null. Its descriptors may have been closed, and their
   * numbers reused.
   */
  get exitError(): Error | null {
    return this.#exitError;
  }

  /** True if a call is pending whose reply {@link takeReply} may deliver. Replies must keep their order. */
  get expectsReply(): boolean {
    return this.hasStarted && this.#pendingCalls.size > 0 && this.#deferredCount === 0;
  }

  /** Completes the next call if its reply has arrived, without waiting for the event loop. */
  takeReply(): boolean {
    if (!this.expectsReply) return false;
    const reply = this.#receiveReply();
    if (reply !== undefined) this.#settle(reply)?.();
    return reply !== undefined;
  }

  call<Name extends CallName>(name: Name, args: CallArguments<Name>, done: Done<CallResult<Name>>): void {
    if (this.#state === 'started') this.#post(name, args, done);
    else if (this.#state === 'starting')
      this.#callsBeforeStart.push(inCurrentContext(() => this.call(name, args, done)));
    else {
      // A thread that was started early may never be needed, so only a call warns of the failure.
      if (this.#startError !== null) warnOfPool(this.#startError);
      callInPool(name, args, done);
    }
  }

  /**
   * Writes all bytes and syncs in one round trip. The thread must have started. An error of the sync has the
   * `syscall` `fdatasync`.
   */
  writeAndSync(descriptor: number, bytes: Uint8Array, offset: number, done: Done<void>): void {
    const { signals, slotHeader, slotBytes } = this.#memory;
    if (this.#slotId !== null || bytes.length > slotBytes.length || this.#exitError !== null) {
      this.#post('writeAndSync', [descriptor, bytes, offset], done);
      return;
    }
    this.#slotId = this.#nextId;
    slotHeader.set([this.#slotId, descriptor, bytes.length, offset]);
    slotBytes.set(bytes);
    Atomics.store(signals, IS_SLOT_FILLED, 1);
    this.#awaitReply(done);
  }

  /** Ends the thread, which must have no open files. */
  stop(): void {
    void this.#worker?.terminate();
    // `terminate` refs the thread again, and Jest would report it as an open handle.
    if (this.#pendingCalls.size === 0) this.#worker?.unref();
  }

  #start(): void {
    const { port1, port2: replies } = new (process.getBuiltinModule('node:worker_threads').MessageChannel)();
    const options = {
      name: 'smalti disk',
      workerData: { ...this.#memory, replies },
      transferList: [replies],
    };
    const worker = startThread(THREAD_PROGRAM, options, startingCount);
    this.#worker = worker;
    let cause: Error | undefined;
    const onError = (error: Error): void => {
      cause ??= error;
      this.stop();
    };
    this.#replies = port1;
    port1.on('message', (reply: Reply) => this.#onReply(reply)).on('messageerror', onError);
    port1.unref();
    worker.on('error', onError);
    // Calls fail only after the exit, so that no write can follow the release of a directory's lock.
    worker.on('exit', (code) => this.#onExit(cause ?? new Error(`exit code ${code}`)));
    let samples = 0;
    this.#startTimer = setInterval(() => {
      if (++samples === MAX_START_SAMPLES) this.#failStart(new Error('the start timed out'));
    }, START_SAMPLE_MS);
    this.#post<Probe>('probe', [devNull], (error, probe) => {
      if (error) return this.#failStart(error);
      const state = worksHere(probe) ? 'started' : 'unavailable';
      this.#post('close', [probe.descriptor], () => this.#endStart(state));
    });
  }

  #failStart(cause: Error): void {
    if (this.#state === 'starting') this.#startError = cause;
    this.#endStart('unavailable');
  }

  #endStart(state: 'started' | 'unavailable'): void {
    if (this.#state !== 'starting') return;
    this.#state = state;
    startingCount -= 1;
    clearInterval(this.#startTimer);
    if (state === 'unavailable') this.stop();
    for (const call of this.#callsBeforeStart.splice(0)) call();
  }

  #post<T>(name: CallName | 'probe' | 'writeAndSync', args: readonly unknown[], done: Done<T>): void {
    if (this.#exitError !== null) {
      setImmediate(() => done(this.#exitError, undefined as T));
      return;
    }
    // A message would clone the whole buffer behind a view, so the viewed bytes are copied, and the copy is
    // transferred.
    const sent = args.map((each) => (isBytes(each) ? new Uint8Array(each) : each));
    const buffers = sent.filter(isBytes).map(({ buffer }) => buffer);
    this.#worker?.postMessage([this.#nextId, name, sent], buffers);
    this.#awaitReply(done);
  }

  /** Wakes the thread for the call that was just submitted with `#nextId`. */
  #awaitReply(done: Done<never>): void {
    Atomics.add(this.#memory.signals, CALL_COUNT, 1);
    Atomics.notify(this.#memory.signals, CALL_COUNT);
    if (this.#pendingCalls.size === 0) this.#worker?.ref();
    this.#pendingCalls.set(this.#nextId++, { done: inCurrentContext(done) });
  }

  /**
   * A port also delivers the messages that arrive while its listener runs, so a chain of calls could keep
   * timers and sockets waiting. The reply to a call from the same turn is therefore deferred. Deferring every
   * reply would cost each write a turn of a busy event loop.
   */
  #onReply(reply: Reply): void {
    const complete = this.#settle(reply);
    if (complete === null) return;
    if (this.#firstDeferredId === null) {
      this.#firstDeferredId = this.#nextId;
      setImmediate(this.#endTurn);
    }
    if ((typeof reply === 'number' ? reply : reply[0]) < this.#firstDeferredId) complete();
    else {
      // Replies keep their order, so that a successful sync cannot overtake a failed one.
      this.#firstDeferredId = 0;
      this.#deferredCount += 1;
      setImmediate(() => {
        this.#deferredCount -= 1;
        complete();
      });
    }
  }

  #receiveReply(): Reply | undefined {
    const { receiveMessageOnPort } = process.getBuiltinModule('node:worker_threads');
    return receiveMessageOnPort(this.#replies as MessagePort)?.message;
  }

  /** Removes a pending call, and returns the function that runs its callback. */
  #settle(reply: Reply): (() => void) | null {
    const [id, failure, value] = typeof reply === 'number' ? [reply, null, undefined] : reply;
    const call = this.#pendingCalls.get(id);
    if (call === undefined) return null;
    const done = call.done as Done<unknown>;
    call.done = null;
    this.#pendingCalls.delete(id);
    if (id === this.#slotId) this.#slotId = null;
    if (this.#pendingCalls.size === 0) this.#worker?.unref();
    // Under Jest, the arrays in a message belong to another realm.
    const own = isBytes(value) ? new Uint8Array(value.buffer, value.byteOffset, value.length) : value;
    return () => done(failure && Object.assign(new Error(failure.message), failure), own);
  }

  readonly #endTurn = (): void => {
    this.#firstDeferredId = null;
  };

  #onExit(cause: Error): void {
    if (this.#state !== 'started') {
      this.#replies?.close();
      this.#failStart(cause);
      return;
    }
    // The error has no code, so it counts as a failure of the device, and is never retried.
    const error = new Error(`the disk thread has exited (${cause.message})`, { cause });
    this.#exitError = error;
    // The exit can overtake the thread's last replies, which closing the port would discard.
    for (let reply = this.#receiveReply(); reply !== undefined; reply = this.#receiveReply()) {
      const complete = this.#settle(reply);
      if (complete !== null) setImmediate(complete);
    }
    this.#replies?.close();
    for (const { done } of this.#pendingCalls.values()) setImmediate(() => done?.(error, undefined as never));
    this.#pendingCalls.clear();
  }
}

/**
 * A thread would escape the restrictions of Node's permission model, and Deno cannot read a thread's port
 * without an event loop.
 */
export function canUseThreads(): boolean {
  return (
    process.permission === undefined &&
    process.versions.deno === undefined &&
    'SharedArrayBuffer' in globalThis
  );
}

/**
 * Binds a callback to its caller's async context, as the pool does. `AsyncResource.bind` is too slow for
 * every write.
 */
function inCurrentContext<Args extends unknown[]>(run: (...args: Args) => void): (...args: Args) => void {
  const scope = new AsyncScope('SmaltiDiskCall');
  return (...args) => scope.runInAsyncScope(run, undefined, ...args);
}

function isBytes(value: unknown): value is Uint8Array<ArrayBuffer> {
  return ArrayBuffer.isView(value);
}

/**
 * Returns false where each thread has its own descriptors, or where `node:fs` is replaced by a file system in
 * memory.
 */
function worksHere({ descriptor, dev, ino }: Probe): boolean {
  try {
    const stats = fs.fstatSync(descriptor);
    return stats.dev === dev && stats.ino === ino;
  } catch {
    return false;
  }
}

let hasWarned = false;

function warnOfPool(cause: Error): void {
  if (hasWarned) return;
  hasWarned = true;
  const text =
    `a disk thread could not start (${cause.message}), so disk calls share the thread pool with the application: ` +
    "check the process's limits on threads, memory and open files";
  process.emitWarning(text, { type: 'SmaltiWarning', code: 'DISK_USES_POOL' });
}
