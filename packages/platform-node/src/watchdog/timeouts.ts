/*
 * This file runs synchronous work, and terminates the work at a time limit. The main thread of Node.js has a
 * guard for that, while a node retains it, or once it has had enough runs to repay its start. Every other run
 * uses a timeout of `node:vm`. That timeout needs file descriptors, so the inspector's timeout takes over
 * while descriptors are scarce. Each `run` function returns false if the work has reached its limit.
 */
import { createContext, Script } from 'node:vm';
import { isMainThread } from 'node:worker_threads';
import { nextTick } from '../real-timers.ts';
import { areDescriptorsScarce, withSpareDescriptors } from './descriptors.ts';
import { evaluateWithTimeout } from './evaluate.ts';
import { Guard, type RunHeap } from './guard.ts';
import { threadState } from './thread-state.ts';

/** The timeouts of this many runs cost about as much as starting a guard, so a short program starts none. */
const MIN_RUNS_FOR_GUARD = 100;

/**
 * A guard reaches a `Worker` only through the main thread, which a native call may block. Bun and Deno lack
 * that route.
 */
const MAY_HAVE_GUARD =
  isMainThread && process.versions.bun === undefined && process.versions.deno === undefined;

const script = new Script('work()');

let context: { work?: (() => void) | null } | undefined;
let guard: Guard | null = null;
let unguardedRunCount = 0;
/** Each failure of a guard doubles the number of runs before the next attempt. */
let failedGuardCount = 0;
let retainerCount = 0;

/**
 * Runs `work` for at most `ms`, a whole number. It also works at the limit of open files. Only a guard
 * enforces the limit `heap`.
 */
export function runWithTimeout(ms: number, work: () => void, heap?: RunHeap): boolean {
  // Spare descriptors are the last resort, because another thread can take them as soon as they are closed.
  if (!mayUseInspector()) return withSpareDescriptors(() => runInVm(ms, work));
  // The termination of the outer run would leave a guard timing the inner one.
  if (threadState.isRunning || !MAY_HAVE_GUARD) return runUnguarded(ms, work);
  if (guard === null && ++unguardedRunCount === MIN_RUNS_FOR_GUARD * 2 ** failedGuardCount)
    nextTick(() => void keepGuard());
  threadState.isRunning = true;
  try {
    return guard?.run(ms, work, heap) ?? runUnguarded(ms, work);
  } finally {
    threadState.isRunning = false;
  }
}

/**
 * Keeps a guard running until `release` is called, so that even the first run has one. `started` resolves
 * when it runs, or cannot.
 */
export function retainGuard(): { readonly started: Promise<void>; release(): void } {
  const count = (change: number): void => {
    retainerCount += change;
    if (guard !== null) guard.isRetained = retainerCount > 0;
  };
  count(1);
  if (MAY_HAVE_GUARD && mayUseInspector()) void keepGuard();
  return { started: guard?.started() ?? Promise.resolve(), release: () => count(-1) };
}

function mayUseInspector(): boolean {
  return Boolean(process.features?.inspector) && process.permission?.has('inspector') !== false;
}

/** Starts a guard unless there is one, and forgets it when it has ended. */
async function keepGuard(): Promise<void> {
  if (guard !== null) return;
  try {
    if (!areDescriptorsScarce()) guard = new Guard();
  } catch {
    // A limit or the permission model forbids another thread.
  }
  if (guard !== null) guard.isRetained = retainerCount > 0;
  const wasIdle = guard !== null && (await guard.ended);
  if (!wasIdle) failedGuardCount += 1;
  guard = null;
  unguardedRunCount = 0;
  // The guard was already ending when it was retained.
  if (wasIdle && retainerCount > 0) void keepGuard();
}

function runUnguarded(ms: number, work: () => void): boolean {
  if (!areDescriptorsScarce()) return runInVm(ms, work);
  return evaluateWithTimeout(ms, work) ?? withSpareDescriptors(() => runInVm(ms, work));
}

/** Node.js starts a thread with an event loop for each timeout, and aborts the process if it cannot. */
function runInVm(ms: number, work: () => void): boolean {
  context ??= createContext({});
  context.work = work;
  try {
    script.runInContext(context, { timeout: ms, displayErrors: false });
    return true;
  } catch (error) {
    if ((error as { code?: unknown } | null)?.code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
    return false;
  } finally {
    context.work = null;
  }
}
