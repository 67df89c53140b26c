/*
 * This file runs a function as an evaluation of the inspector. No `catch` block sees a termination, but an
 * evaluation ends with it, and the code after the evaluation goes on. A session within the process opens no
 * port and no descriptor, and answers synchronously.
 */
import type { Session } from 'node:inspector';
import { runInThisContext } from 'node:vm';
import { performance } from '../real-timers.ts';

/** The inspector finds the work under this symbol, on the global object of the main context. */
const WORK_KEY = 'smalti.watchedWork';
const WORK_SYMBOL = Symbol.for(WORK_KEY);
const EXPRESSION = `globalThis[Symbol.for('${WORK_KEY}')]()`;
/** This exception is no object, which the session would keep. */
const DISCARDED = 'the termination is discarded';

let inspector: { readonly session: Session; readonly mainGlobal: object } | undefined;

/**
 * Runs `work`, and returns false if it was terminated. No termination reaches the code after this call.
 *
 * @param disarm is called after the work, and again if it is terminated itself. When it returns, no further
 * termination may be requested. It returns true if one may have been requested before.
 * @param timeoutMs the inspector's own timeout.
 */
export function evaluate(work: () => void, disarm: () => boolean, timeoutMs?: number): boolean {
  let isFinished = false;
  let isDisarmed = false;
  let thrown: { readonly error: unknown } | undefined;
  const end = (): void => {
    const mayBeTerminating = disarm();
    // The end of an evaluation that has a timeout cancels a termination that is still pending.
    if (mayBeTerminating) post(() => {}, 1);
    isDisarmed = true;
    // Node.js can swallow a termination while it records a rejected promise. The evaluation would then raise
    // it again in its caller, unless an ordinary exception replaces it.
    if (mayBeTerminating) throw DISCARDED;
  };
  const workAndEnd = (): void => {
    try {
      work();
      isFinished = true;
    } catch (error) {
      thrown = { error };
    }
    end();
  };
  let failure = post(workAndEnd, timeoutMs);
  while (!isDisarmed && failure?.message.includes('terminated')) failure = post(end);
  if (!isDisarmed)
    throw new Error('the inspector could not run a handler within its time limit', { cause: failure });
  if (thrown !== undefined) throw thrown.error;
  return isFinished;
}

/**
 * Runs `work` under the inspector's own timeout. That can be late, because it shares V8's worker threads with
 * the compiler and the garbage collector.
 */
export function evaluateWithTimeout(ms: number, work: () => void): boolean {
  // The timer of the inspector counts whole milliseconds.
  const dueAt = performance.now() + ms - 1;
  return evaluate(work, () => performance.now() >= dueAt, ms);
}

/** Returns the error of an evaluation that was terminated or refused. An exception of `run` is ignored. */
function post(run: () => void, timeout?: number): Error | null {
  inspector ??= connectInspector();
  const { session, mainGlobal } = inspector;
  const reply: { failure: Error | null } = { failure: null };
  Reflect.set(mainGlobal, WORK_SYMBOL, run);
  // By default, an evaluation would override `--disallow-code-generation-from-strings`.
  const request = { expression: EXPRESSION, timeout, allowUnsafeEvalBlockedByCSP: false };
  session.post('Runtime.evaluate', request, (error) => {
    reply.failure = error;
  });
  Reflect.set(mainGlobal, WORK_SYMBOL, null);
  return reply.failure;
}

function connectInspector(): NonNullable<typeof inspector> {
  const session = new (process.getBuiltinModule('node:inspector').Session)();
  session.connect();
  // Under Jest, this module has another global object.
  return { session, mainGlobal: runInThisContext('globalThis') };
}
