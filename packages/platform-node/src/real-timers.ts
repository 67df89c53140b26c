/*
 * Timers that keep running while a test of the application fakes the global ones. Code on Node.js imports
 * these in place of the globals with the same names.
 */
import { performance as nodePerformance } from 'node:perf_hooks';
import nodeTimers from 'node:timers';
import { scheduler } from 'node:timers/promises';

export interface Immediate {
  unref(): this;
}

export interface Timeout extends Immediate {
  refresh(): this;
}

/** The functions that set timers. Each `clear` function takes the handles of its own source. */
interface TimerFunctions {
  setTimeout(fire: () => void, ms: number): Timeout;
  setInterval(fire: () => void, ms: number): Timeout;
  setImmediate(fire: () => void): Immediate;
  clearTimeout(timeout: unknown): void;
  clearInterval(timeout: unknown): void;
  clearImmediate(immediate: unknown): void;
}

/** The members of `globalThis` that fake timers replace, apart from `Date`. */
export interface TimerSource extends TimerFunctions {
  queueMicrotask(run: () => void): void;
  readonly process: { nextTick(run: () => void): void };
  readonly performance: { now(): number };
}

/** Recognizes the fakes of Sinon, Jest and Vitest, Jest's legacy ones, and those of `node:test`. */
function isFake(timerFunction: { readonly name: string }): boolean {
  return (
    'clock' in timerFunction || '_isMockFunction' in timerFunction || /^bound #/.test(timerFunction.name)
  );
}

/** A timer on top of `scheduler.wait`. A fake hides that method, but leaves it on the prototype. */
class SchedulerTimeout implements Timeout {
  readonly #fire: () => void;
  readonly #ms: number;
  readonly #repeats: boolean;
  #hasRef = true;
  #wait = new AbortController();

  constructor(fire: () => void, ms: number, repeats: boolean) {
    this.#fire = fire;
    this.#ms = ms;
    this.#repeats = repeats;
    this.refresh();
  }

  refresh(): this {
    this.cancel();
    this.#wait = new AbortController();
    const { signal } = this.#wait;
    const ring = (): void => {
      if (signal.aborted) return;
      if (this.#repeats) this.refresh();
      this.#fire();
    };
    const { wait } = Object.getPrototypeOf(scheduler);
    wait.call(scheduler, this.#ms, { signal, ref: this.#hasRef }).then(ring, () => {});
    return this;
  }

  /** Restarts the delay, so it must directly follow the creation. */
  unref(): this {
    this.#hasRef = false;
    return this.refresh();
  }

  cancel(): void {
    this.#wait.abort();
  }
}

/** An immediate on top of `scheduler.yield`, which no library fakes. */
class SchedulerImmediate implements Immediate {
  #isCancelled = false;

  constructor(fire: () => void) {
    void scheduler.yield().then(() => this.#isCancelled || fire());
  }

  unref(): this {
    return this;
  }

  cancel(): void {
    this.#isCancelled = true;
  }
}

function findTimerFunctions(): TimerFunctions {
  const { setTimeout, setInterval, setImmediate, clearTimeout, clearInterval, clearImmediate } = nodeTimers;
  const found = { setTimeout, setInterval, setImmediate, clearTimeout, clearInterval, clearImmediate };
  if (!Object.values(found).some(isFake)) return found as TimerFunctions;
  // The fakes were installed before this module was loaded, so the originals are out of reach.
  const cancel = (handle: unknown) => (handle as { cancel(): void } | undefined)?.cancel();
  return {
    setTimeout: (fire, ms) => new SchedulerTimeout(fire, ms, false),
    setInterval: (fire, ms) => new SchedulerTimeout(fire, ms, true),
    setImmediate: (fire) => new SchedulerImmediate(fire),
    clearTimeout: cancel,
    clearInterval: cancel,
    clearImmediate: cancel,
  };
}

function findRealTimers(): TimerSource {
  const timers = findTimerFunctions();
  const microtask = globalThis.queueMicrotask;
  return {
    ...timers,
    queueMicrotask: isFake(microtask) ? (run) => void Promise.resolve().then(run) : (run) => microtask(run),
    process: { nextTick: isFake(process.nextTick) ? timers.setImmediate : process.nextTick },
    // A fake replaces the global, and leaves this object unchanged.
    performance: nodePerformance,
  };
}

const REAL_TIMERS = findRealTimers();
let source = REAL_TIMERS;

/**
 * Takes all timers from `timers`, until the returned function is called. With `globalThis`, Smalti's own
 * tests and simulations can control the time of code that has no injected clock.
 */
export function replaceTimers(timers: TimerSource): () => void {
  source = timers;
  return () => {
    source = REAL_TIMERS;
  };
}

export const setTimeout = (fire: () => void, ms: number): Timeout => source.setTimeout(fire, ms);
export const setInterval = (fire: () => void, ms: number): Timeout => source.setInterval(fire, ms);
export const setImmediate = (fire: () => void): Immediate => source.setImmediate(fire);
export const clearTimeout = (timeout: Timeout | undefined): void => source.clearTimeout(timeout);
export const clearInterval = (timeout: Timeout | undefined): void => source.clearInterval(timeout);
export const clearImmediate = (immediate: Immediate): void => source.clearImmediate(immediate);
export const queueMicrotask = (run: () => void): void => source.queueMicrotask(run);
export const nextTick = (run: () => void): void => source.process.nextTick(run);
export const performance = { now: (): number => source.performance.now() };

/** Resolves in the next turn of the event loop. */
export const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
export const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
