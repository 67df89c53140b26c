/*
 * This file runs a function as an evaluation of the inspector. No `catch` block sees a termination, but an
 * evaluation ends with it, and the code after the evaluation goes on. A session within the process opens no
 * port and no descriptor, and answers synchronously.
 */
import type { Session } from 'node:inspector';
import { performance } from '../real-timers.ts';
import { THREAD_STATE_NAME, threadState } from './thread-state.ts';

const EXPRESSION = `${THREAD_STATE_NAME}.evaluated()`;
/** This exception is no object, which the session would keep. */
const DISCARDED = 'the termination is discarded';

let session: Session | undefined;

/**
 * Runs `work`, and returns false if it was terminated, or has taken longer than `ms` because a termination
 * was late or swallowed. No termination reaches the code after this call.
 *
 * @param disarm is called after the work, and again if it is terminated itself. When it returns, no further
 * termination may be requested. It returns true if one may have been requested before.
 * @param timeoutMs the inspector's own timeout.
 */
export function evaluate(ms: number, work: () => void, disarm: () => boolean, timeoutMs?: number): boolean {
  let isInTime = false;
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
      const dueAt = performance.now() + ms;
      work();
      isInTime = performance.now() < dueAt;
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
  return isInTime;
}

/**
 * Runs `work` under the inspector's own timeout. That can be late, because it shares V8's worker threads with
 * the compiler and the garbage collector.
 */
export function evaluateWithTimeout(ms: number, work: () => void): boolean {
  // The timer of the inspector counts whole milliseconds.
  const dueAt = performance.now() + ms - 1;
  return evaluate(ms, work, () => performance.now() >= dueAt, ms);
}

/** Returns the error of an evaluation that was terminated or refused. An exception of `run` is ignored. */
function post(run: () => void, timeout?: number): Error | null {
  session ??= connectInspector();
  const reply: { failure: Error | null } = { failure: null };
  threadState.evaluated = run;
  // By default, an evaluation would override `--disallow-code-generation-from-strings`.
  const request = { expression: EXPRESSION, timeout, allowUnsafeEvalBlockedByCSP: false };
  session.post('Runtime.evaluate', request, (error) => {
    reply.failure = error;
  });
  threadState.evaluated = null;
  return reply.failure;
}

function connectInspector(): Session {
  const created = new (process.getBuiltinModule('node:inspector').Session)();
  created.connect();
  return created;
}
