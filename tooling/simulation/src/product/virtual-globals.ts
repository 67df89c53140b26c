import { getEventListeners } from 'node:events';
import { InvariantError } from '@smalti/core';
import { replaceTimers } from '@smalti/platform-node/internal';
import type { Scheduled } from '@smalti/simulator';
import type { World } from './world.ts';

type Callback = (...args: unknown[]) => void;

/**
 * Runs `work` with the global timers and clocks on virtual time. The Redis server has no port for them,
 * because an injected clock would slow its hottest path. Timers that are still pending at the end run for
 * real: the server's state for the whole process depends on them.
 */
export async function withVirtualGlobals<T>({ sim }: World, work: () => Promise<T>): Promise<T> {
  const real = { setTimeout, clearTimeout, setImmediate, clearImmediate };
  const [dateNow, performanceNow, nextTick] = [Date.now, performance.now, process.nextTick];
  const immediates = new Set<() => void>();
  const timer = (ms: number, fire: () => void) => {
    const handle = { ...sim.schedule(ms, 'global timer', fire), unref: () => handle };
    return handle;
  };
  const cancel = (handle?: Scheduled) => handle?.cancel();
  Object.assign(globalThis, {
    setTimeout: (fire: Callback, ms = 1, ...args: unknown[]) => timer(Math.max(1, ms), () => fire(...args)),
    setImmediate(fire: Callback, ...args: unknown[]) {
      const run = () => {
        immediates.delete(run);
        fire(...args);
      };
      immediates.add(run);
      return timer(0, run);
    },
    clearTimeout: cancel,
    clearImmediate: cancel,
  });
  Date.now = () => Math.floor(sim.wallStart + sim.now);
  performance.now = () => sim.now;
  process.nextTick = (fire: Callback, ...args: unknown[]) => void Promise.resolve().then(() => fire(...args));
  // Node.js keeps a combined signal alive while it has listeners. Those of a killed process would keep the
  // whole run in memory.
  const [any, signals] = [AbortSignal.any, [] as AbortSignal[]];
  AbortSignal.any = (sources) => signals[signals.push(any(sources)) - 1] as AbortSignal;
  const { prepareStackTrace } = Error;
  Error.prepareStackTrace = formatStack;
  const restoreTimers = replaceTimers(globalThis);
  try {
    return await work();
  } finally {
    restoreTimers();
    Object.assign(globalThis, real);
    Error.prepareStackTrace = prepareStackTrace;
    AbortSignal.any = any;
    for (const signal of signals)
      for (const each of getEventListeners(signal, 'abort'))
        signal.removeEventListener('abort', each as Callback);
    [Date.now, performance.now, process.nextTick] = [dateNow, performanceNow, nextTick];
    for (const run of immediates) setImmediate(run);
  }
}

/**
 * A failed job stores its error's stack in the log, so a run would depend on the paths and line numbers of
 * the sources. Only errors that indicate a bug keep their frames.
 */
function formatStack(error: Error, frames: readonly NodeJS.CallSite[]): string {
  const isBug = [TypeError, ReferenceError, InvariantError].some((kind) => error instanceof kind);
  return [String(error), ...(isBug ? frames : [])].join('\n    at ');
}

/**
 * Loads a module that a package imports on demand. A run must not wait for real I/O, or it would not replay.
 */
export async function preload(name: string, path: string): Promise<void> {
  const main = import.meta.resolve(name);
  // A package with a planted bug is loaded from its TypeScript source.
  await import(new URL(path + main.slice(main.lastIndexOf('.')), main).href);
}
