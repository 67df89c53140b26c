/*
 * The *guard* is one thread that times all runs of the main thread, and terminates a run at its limit of time
 * or memory. A run then costs two atomic operations, where a timeout of `node:vm` starts and joins a thread.
 * The inspector's own timeout is no alternative: it waits for one of V8's worker threads, which the compiler
 * or the garbage collector can occupy for seconds.
 */
import { setImmediate } from '../real-timers.ts';
import { startThread } from '../threads/start-thread.ts';
import { clearTermination, enableTrigger, evaluate } from './evaluate.ts';
import {
  GUARD_PROGRAM,
  type GuardData,
  GuardState,
  HEAP_CHECK_MS,
  IS_CONNECTED,
  IS_RETAINED,
  LIMIT_MS,
  STATE,
  WORD_COUNT,
} from './guard-program.ts';
import type { HeapLimit } from './heap-limit.ts';
import { threadState } from './thread-state.ts';

/** Jest loads this module again for each test file, so a guard that nothing uses must end. */
const MAX_IDLE_MS = 60_000;
/** The start of a node and the exit of the process wait at most this long for the thread. */
const MAX_WAIT_MS = 1_000;
const MAX_WORD = 2 ** 31 - 1;

export type RunHeap = Pick<HeapLimit, 'safeMs' | 'check'>;

/** Owns one guard thread. Only the main thread of Node.js can have one, and it needs the inspector. */
export class Guard {
  /** Resolves when the thread has ended: with true if it was idle, and with false after a failure. */
  readonly ended: Promise<boolean>;
  readonly #words = new Int32Array(new SharedArrayBuffer(WORD_COUNT * Int32Array.BYTES_PER_ELEMENT));
  #lastRun = 0;

  /** @throws Error if the thread cannot start. */
  constructor(maxIdleMs = MAX_IDLE_MS) {
    const data: GuardData = { words: this.#words, maxIdleMs, hasTriggers: enableTrigger() };
    const thread = startThread(GUARD_PROGRAM, { name: 'smalti watchdog', workerData: data });
    this.ended = new Promise((resolve) => {
      // The exit code reports an error too.
      thread.on('error', () => {});
      thread.on('exit', (code) => {
        Atomics.store(this.#words, STATE, GuardState.absent);
        process.off('exit', this.#end);
        resolve(code === 0);
      });
    });
    thread.unref();
    process.on('exit', this.#end);
  }

  /** While this is true, the thread does not end for being idle. */
  set isRetained(isRetained: boolean) {
    Atomics.store(this.#words, IS_RETAINED, Number(isRetained));
  }

  /** Resolves when the thread is running or has failed. It does not keep the event loop alive. */
  async started(): Promise<void> {
    await Promise.race([
      this.ended,
      Atomics.waitAsync(this.#words, STATE, GuardState.absent, MAX_WAIT_MS).value,
    ]);
  }

  /** True if the thread is running, has no run to time, and can fire. */
  get isReady(): boolean {
    return !threadState.hasShotInTurn && Atomics.load(this.#words, STATE) === GuardState.idle;
  }

  /**
   * Runs `work` for at most `ms`, and returns false if it has reached that limit, or the limit `heap`.
   * Returns null, without running the work, if the guard is not ready or the inspector refuses the work. Runs
   * must not be nested.
   */
  run(ms: number, work: () => void, heap?: RunHeap): boolean | null {
    if (!this.isReady) return null;
    const run = (this.#lastRun % MAX_WORD) + 1;
    this.#lastRun = run;
    let hasStarted = false;
    // The guard may fire as soon as the run is armed, so that happens inside the evaluation.
    const armAndWork = (): void => {
      Atomics.store(this.#words, LIMIT_MS, Math.min(ms, MAX_WORD));
      Atomics.store(this.#words, HEAP_CHECK_MS, Math.min(Math.ceil(heap?.safeMs ?? MAX_WORD), MAX_WORD));
      if (this.#swap(GuardState.idle, run) !== GuardState.idle) return;
      hasStarted = true;
      Atomics.notify(this.#words, STATE);
      threadState.checkHeap = () => {
        if (heap?.check()) Atomics.store(this.#words, LIMIT_MS, 0);
      };
      work();
    };
    try {
      const isInTime = evaluate(ms, armAndWork, () => this.#disarm(run));
      return hasStarted || !isInTime ? isInTime : null;
    } finally {
      // A termination inside the evaluation could corrupt the queue of immediates.
      if (threadState.hasShotInTurn) setImmediate(() => (threadState.hasShotInTurn = false));
    }
  }

  /** Waits for a shot that is on its way, and returns true if the guard may have fired. */
  #disarm(run: number): boolean {
    threadState.checkHeap = null;
    if (this.#swap(run, GuardState.idle) === run) return false;
    while (this.#swap(GuardState.fired, GuardState.idle) === GuardState.firing)
      Atomics.wait(this.#words, STATE, GuardState.firing);
    threadState.hasShotInTurn = !clearTermination();
    return true;
  }

  /**
   * Node.js prints "Waiting for the debugger to disconnect" if the process exits with the guard's session.
   */
  readonly #end = (): void => {
    Atomics.store(this.#words, STATE, GuardState.absent);
    Atomics.notify(this.#words, STATE);
    Atomics.wait(this.#words, IS_CONNECTED, 1, MAX_WAIT_MS);
  };

  /** Returns the previous state. */
  #swap(from: number, to: number): number {
    return Atomics.compareExchange(this.#words, STATE, from, to);
  }
}
