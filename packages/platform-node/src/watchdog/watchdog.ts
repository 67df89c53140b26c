/*
 * This file implements the *watchdog*, which runs synchronous code and terminates that code at a time limit.
 * Handlers run under the watchdog, so that an endless loop cannot block the node. A termination skips every
 * `catch` and `finally` block of the terminated code, so all cleanup happens outside that code, in `watch`.
 */
import { isDebugged } from './debugger.ts';
import type { RunHeap } from './guard.ts';
import { HeapLimit } from './heap-limit.ts';
import { HeldOutput } from './held-output.ts';
import { type OnPromise, PromiseTracker } from './promise-tracker.ts';
import { retainGuard, runWithTimeout } from './timeouts.ts';

const promises = new PromiseTracker();

/**
 * The watchdog of this process is {@link watch} with further methods. It measures real time, and cannot
 * interrupt a native call.
 */
export const vmWatchdog: typeof watch & {
  isInspectorOpen(): boolean;
  catchRejection: PromiseTracker['catchRejection'];
  createHeapLimit(): HeapLimit | undefined;
  retain: typeof retainGuard;
} = Object.assign(watch, {
  isInspectorOpen: isDebugged,
  catchRejection: promises.catchRejection.bind(promises),
  // Bun has no heap limit.
  createHeapLimit: () => (process.versions.bun === undefined ? new HeapLimit() : undefined),
  retain: retainGuard,
});

/**
 * Runs `work`, and returns false if `work` was terminated after `ms`, or at the limit `heap`. An infinite
 * `ms` sets no limit.
 *
 * `onPromise` receives each promise that `work` creates. A service passes `onPromise` for commands and
 * queries, which must not end the process, so `process.exit` then throws too. An action runs without
 * `onPromise`, and may exit.
 */
function watch(ms: number, work: () => void, onPromise?: OnPromise, heap?: RunHeap): boolean {
  const restoreExit = onPromise && replaceExit();
  const endRun = promises.beginRun(onPromise);
  let output: HeldOutput | undefined;
  try {
    if (ms === Number.POSITIVE_INFINITY) {
      work();
      return true;
    }
    // A stream never recovers from a terminated write, so output is held back until `work` has ended.
    output = new HeldOutput([process.stdout, process.stderr]);
    const isFinished = runWithTimeout(Math.ceil(ms), work, heap);
    // The console adds an error listener during each write, and a termination can leave that listener behind.
    if (!isFinished) output.removeNewErrorListeners();
    return isFinished;
  } finally {
    restoreExit?.();
    endRun();
    output?.release();
  }
}

/** Makes `process.exit` throw until the returned function is called. */
function replaceExit(): () => void {
  const { exit } = process;
  // An assignment would throw if the application has frozen `process`.
  Reflect.set(process, 'exit', refuseExit);
  return () => void Reflect.set(process, 'exit', exit);
}

function refuseExit(): never {
  throw new Error('a handler must not call process.exit: throw an error or call reject instead');
}
