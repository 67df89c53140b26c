/*
 * A command or a query is synchronous, but may still create a promise, whose unhandled rejection would end
 * the process. This file catches such a rejection, and reports it only if the promise has no *continuation*:
 * a `then`, `catch`, `finally` or `await`. V8's promise hooks count the continuations. The *late hooks* count
 * those that are added after the handler has returned, and track the promises that its continuations create.
 */
import v8 from 'node:v8';
import { clearTimeout, nextTick, setTimeout, type Timeout } from '../real-timers.ts';

/**
 * The hooks slow every promise of the process down, so they wait no longer than this for the last promises of
 * a handler.
 */
const MAX_WAIT_MS = 10_000;
/** Tracking costs about 10 µs for each promise. Every rejection of a further promise is reported. */
const MAX_TRACKED_PER_RUN = 10_000;

/** A library may have replaced the global `Promise`. */
const PROMISE_PROTOTYPE: unknown = Object.getPrototypeOf((async () => {})());

export type OnPromise = (promise: Promise<unknown>) => void;

interface Rejection {
  readonly thrown: unknown;
  readonly tracked: Tracked;
}

interface Tracked {
  /** The promise that this one continues, if that is tracked. */
  readonly parent: Tracked | undefined;
  /**
   * Counts the uses of `then`, `catch`, `finally` and `await`. Each handles a rejection, or passes it on to
   * another promise.
   */
  continuations: number;
  isSettled: boolean;
  /** All promises that stem from one run share this count. */
  readonly run: { count: number };
  /** Set by `catchRejection`. It also takes the promises that are created when this one continues another. */
  catchOffspring?: (promise: Promise<unknown>) => void;
}

/**
 * Finds the unhandled rejections among the promises that handlers create. A listener for `unhandledRejection`
 * would also hide the unhandled rejections of the application.
 */
export class PromiseTracker {
  readonly #tracked = new WeakMap<Promise<unknown>, Tracked>();
  /** Maps each continuation that was created after its handler's run to its parent. */
  readonly #lateParents = new WeakMap<Promise<unknown>, Tracked>();
  /** Counts the promises that may still get a continuation, as after an `await`. */
  #waiting: { count: number; readonly timer: Timeout } | null = null;
  #stopLateHooks: (() => void) | null = null;
  #isCatching = false;
  /** The continuation that is running, if it is tracked, and the promises that it has created. */
  #running: { readonly tracked: Tracked; readonly created: Promise<unknown>[] } | null = null;

  /**
   * Must enclose each use of the watchdog. Reports and tracks each new promise, until the returned function
   * is called.
   */
  beginRun(onPromise: OnPromise | undefined): () => void {
    const run = { count: 0 };
    const init = (promise: Promise<unknown>, parent: Promise<unknown> | undefined): void => {
      onPromise?.(promise);
      if (run.count < MAX_TRACKED_PER_RUN) this.#track(promise, parent, run);
      else this.#countContinuation(parent);
    };
    // V8 crashes if it terminates the `settled` hook of a rejection.
    this.#setLateHooks(false);
    const stopHook = onPromise && startHooks({ init });
    return () => {
      stopHook?.();
      if (run.count > 0) this.#waiting?.timer.refresh();
      this.#setLateHooks(this.#waiting !== null);
    };
  }

  /** Implements `Watchdog.catchRejection`. */
  catchRejection(promise: Promise<unknown>, onUnhandled: (thrown: unknown) => void): () => Rejection | null {
    const rejections: Rejection[] = [];
    this.#catch(promise, onUnhandled, rejections);
    return () => rejections.find(({ tracked }) => tracked.continuations === 0) ?? null;
  }

  /** @param rejections collects those of the promise and of its offspring, however deep they are nested. */
  #catch(promise: Promise<unknown>, onUnhandled: (thrown: unknown) => void, rejections: Rejection[]): void {
    const tracked = this.#tracked.get(promise);
    if (tracked === undefined) {
      void Promise.prototype.then.call(promise, undefined, onUnhandled);
      return;
    }
    tracked.catchOffspring = (created) => this.#catch(created, onUnhandled, rejections);
    const settle = (): void => {
      tracked.isSettled = true;
      discountAwaitedValue(tracked.parent);
    };
    const onFulfilled = (): void => {
      settle();
      endWait();
    };
    const onRejected = (thrown: unknown): void => {
      settle();
      // V8 does not report the continuations of a subclass.
      if (isPlainPromise(promise)) rejections.push({ thrown, tracked });
      // Node.js, too, takes a rejection for unhandled once all microtasks have run.
      nextTick(() => {
        endWait();
        if (tracked.continuations === 0) onUnhandled(thrown);
      });
    };
    this.#isCatching = true;
    try {
      // The `then` of a lazy subclass would start its work.
      void Promise.prototype.then.call(promise, onFulfilled, onRejected);
    } finally {
      this.#isCatching = false;
    }
    const endWait = this.#beginWait();
  }

  #track(promise: Promise<unknown>, parent: Promise<unknown> | undefined, run: Tracked['run']): void {
    run.count += 1;
    this.#tracked.set(promise, {
      parent: this.#countContinuation(parent),
      continuations: 0,
      isSettled: false,
      run,
    });
  }

  #countContinuation(parent: Promise<unknown> | undefined): Tracked | undefined {
    const tracked = parent === undefined || this.#isCatching ? undefined : this.#tracked.get(parent);
    if (tracked !== undefined) tracked.continuations += 1;
    return tracked;
  }

  #beginWait(): () => void {
    this.#waiting ??= { count: 0, timer: setTimeout(() => this.#stopWaiting(), MAX_WAIT_MS).unref() };
    const waiting = this.#waiting;
    waiting.count += 1;
    this.#setLateHooks(true);
    return () => {
      if (--waiting.count === 0 && waiting === this.#waiting) this.#stopWaiting();
    };
  }

  #stopWaiting(): void {
    clearTimeout(this.#waiting?.timer);
    this.#waiting = null;
    this.#setLateHooks(false);
  }

  #setLateHooks(isOn: boolean): void {
    if (!isOn) {
      this.#stopLateHooks?.();
      this.#stopLateHooks = null;
      this.#running = null;
      return;
    }
    this.#stopLateHooks ??= startHooks({
      before: (promise) => {
        const tracked = this.#tracked.get(promise);
        this.#running =
          tracked !== undefined && tracked.run.count < MAX_TRACKED_PER_RUN ? { tracked, created: [] } : null;
      },
      after: () => {
        const running = this.#running;
        this.#running = null;
        // The constructor of a subclass could throw, which ends the process in a hook.
        for (const promise of running?.created ?? [])
          if (isPlainPromise(promise)) running?.tracked.catchOffspring?.(promise);
      },
      init: (promise, parent) => {
        if (this.#running !== null && !this.#isCatching) {
          this.#track(promise, parent, this.#running.tracked.run);
          this.#running.created.push(promise);
          return;
        }
        const tracked = this.#countContinuation(parent);
        if (tracked !== undefined) this.#lateParents.set(promise, tracked);
      },
      settled: (promise) => {
        discountAwaitedValue(this.#lateParents.get(promise));
        this.#lateParents.delete(promise);
      },
    });
  }
}

/**
 * V8 wraps an awaited value in a child of the async function's promise. Unlike a continuation, that child
 * settles before its parent.
 */
function discountAwaitedValue(parentOfSettled: Tracked | undefined): void {
  if (parentOfSettled?.isSettled === false) parentOfSettled.continuations -= 1;
}

function isPlainPromise(promise: Promise<unknown>): boolean {
  return Object.getPrototypeOf(promise) === PROMISE_PROTOTYPE;
}

/** Returns the function that stops the hooks. */
function startHooks(hooks: v8.HookCallbacks): () => void {
  try {
    return v8.promiseHooks.createHook(hooks) as () => void;
  } catch {
    // Other runtimes may lack promise hooks.
    return () => {};
  }
}
