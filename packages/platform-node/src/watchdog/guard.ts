/*
 * The *guard* is one thread that times all runs of the main thread, and terminates a run at its limit. A run
 * then costs two atomic operations, where a timeout of `node:vm` starts and joins a thread. The inspector's
 * own timeout is no alternative: it waits for one of V8's worker threads, which the compiler or the garbage
 * collector can occupy for seconds.
 */
import { setImmediate } from '../real-timers.ts';
import { startThread } from '../threads/start-thread.ts';
import { evaluate } from './evaluate.ts';
import { GUARD_PROGRAM, type GuardData, GuardState, LIMIT_MS, STATE } from './guard-program.ts';
import { threadState } from './thread-state.ts';

/** Jest loads this module again for each test file, so a guard that nothing uses must end. */
const MAX_IDLE_MS = 60_000;
const MAX_WORD = 2 ** 31 - 1;

/** Owns one guard thread. Only the main thread of Node.js can have one, and it needs the inspector. */
export class Guard {
  /** Resolves when the thread has ended: with true if it was idle, and with false after a failure. */
  readonly ended: Promise<boolean>;
  readonly #words = new Int32Array(new SharedArrayBuffer(3 * Int32Array.BYTES_PER_ELEMENT));
  #lastRun = 0;

  /** @throws Error if the thread cannot start. */
  constructor(maxIdleMs = MAX_IDLE_MS) {
    const data: GuardData = { words: this.#words, maxIdleMs };
    const thread = startThread(GUARD_PROGRAM, { name: 'smalti watchdog', workerData: data });
    this.ended = new Promise((resolve) => {
      // The exit code reports an error too.
      thread.on('error', () => {});
      thread.on('exit', (code) => {
        Atomics.store(this.#words, STATE, GuardState.absent);
        resolve(code === 0);
      });
    });
    thread.unref();
  }

  /** True if the thread is running, has no run to time, and can fire. */
  get isReady(): boolean {
    return !threadState.hasShotInTurn && Atomics.load(this.#words, STATE) === GuardState.idle;
  }

  /**
   * Runs `work` for at most `ms`, and returns false if it has reached that limit. Returns null, without
   * running the work, if the guard is not ready. Runs must not be nested.
   */
  run(ms: number, work: () => void): boolean | null {
    if (!this.isReady) return null;
    const run = (this.#lastRun % MAX_WORD) + 1;
    this.#lastRun = run;
    let hasStarted = false;
    // The guard may fire as soon as the run is armed, so that happens inside the evaluation.
    const armAndWork = (): void => {
      Atomics.store(this.#words, LIMIT_MS, Math.min(ms, MAX_WORD));
      if (this.#swap(GuardState.idle, run) !== GuardState.idle) return;
      hasStarted = true;
      Atomics.notify(this.#words, STATE);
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
    if (this.#swap(run, GuardState.idle) === run) return false;
    while (this.#swap(GuardState.fired, GuardState.idle) === GuardState.firing)
      Atomics.wait(this.#words, STATE, GuardState.firing);
    threadState.hasShotInTurn = true;
    return true;
  }

  /** Returns the previous state. */
  #swap(from: number, to: number): number {
    return Atomics.compareExchange(this.#words, STATE, from, to);
  }
}
