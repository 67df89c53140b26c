/*
 * This file has the state that all copies of the watchdog in a thread share. It is a top-level constant of
 * the main context, where an evaluation of the inspector finds it. Such a constant is no property of the
 * global object, so the application may freeze that object at any time.
 */
import { runInThisContext } from 'node:vm';

/** The copies may have different versions, so a change of a field's type or meaning needs a new name. */
export const THREAD_STATE_NAME = '__smaltiWatchdog';

export interface ThreadState {
  /** The next evaluation calls this function. */
  evaluated: (() => void) | null;
  /** During a guarded run, the guard calls this function to have the heap checked. */
  checkHeap?: (() => void) | null;
  /** True during a run, so that a nested run uses no guard. */
  isRunning: boolean;
  /**
   * After a shot that could not be cleared, V8 refuses that of any guard until the turn of the event loop
   * ends.
   */
  hasShotInTurn: boolean;
}

const INITIAL: ThreadState = { evaluated: null, isRunning: false, hasShotInTurn: false };

export const threadState: ThreadState = runInThisContext(
  runInThisContext(`typeof ${THREAD_STATE_NAME}`) === 'undefined'
    ? `const ${THREAD_STATE_NAME} = ${JSON.stringify(INITIAL)}; ${THREAD_STATE_NAME}`
    : THREAD_STATE_NAME,
);

/**
 * Returns the expression of a *trigger*: an object that calls a function of the state when the inspector
 * lists its properties. That compiles nothing, whereas each `Runtime.evaluate` compiles a script, which an
 * enabled debugger keeps for ever. V8 lists the keys twice.
 */
export function triggerExpression(field: 'evaluated' | 'checkHeap'): string {
  return `({ __proto__: new Proxy({}, { ownKeys: () => (${THREAD_STATE_NAME}.${field}?.(), []) }) })`;
}
