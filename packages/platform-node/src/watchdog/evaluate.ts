/*
 * This file runs a function as an evaluation of the inspector. No `catch` block sees a termination, but an
 * evaluation ends with it, and the code after the evaluation goes on. A session within the process opens no
 * port and no descriptor, and answers synchronously.
 *
 * The evaluations of a guard fire a trigger in place of `Runtime.evaluate`, and so leave no script in a
 * debugger.
 */
import type { Runtime, Session } from 'node:inspector';
import { createContext, runInContext } from 'node:vm';
import { performance } from '../real-timers.ts';
import { THREAD_STATE_NAME, threadState, triggerExpression } from './thread-state.ts';

const EXPRESSION = `${THREAD_STATE_NAME}.evaluated()`;
const TERMINATED = { message: 'the evaluation was terminated' };
/** This exception is no object, which the session would keep. */
const DISCARDED = 'the termination is discarded';

/** The inspector's timeout of 1 ms takes longer than this only while V8's worker threads are busy. */
const MAX_CLEARING_MS = 50;

type Failure = Pick<Error, 'message'>;

/** Calls `threadState.evaluated`, and returns the error of a call that was terminated or refused. */
type Trigger = () => Failure | null;

let session: Session | undefined;
/** Null if this runtime has failed the test of a trigger, and undefined before that test. */
let trigger: Trigger | null | undefined;

/**
 * Runs `work`, and returns false if it was terminated, or has taken longer than `ms` because a termination
 * was late or swallowed. No termination reaches the code after this call.
 *
 * Returns null, without running the work, if the inspector refuses it. Node.js removes the main context from
 * the inspector for good when a process sends itself a signal that has no listener, even a harmless one.
 *
 * @param disarm is called after the work, and again if it is terminated itself. When it returns, no further
 * termination may be requested. It returns true if one may have been requested before.
 * @param timeoutMs the inspector's own timeout.
 */
export function evaluate(
  ms: number,
  work: () => void,
  disarm: () => boolean,
  timeoutMs?: number,
): boolean | null {
  let hasStarted = false;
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
    hasStarted = true;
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
  if (!hasStarted && !isTerminated(failure)) return null;
  while (!isDisarmed && isTerminated(failure)) failure = post(end);
  if (!isDisarmed)
    throw new Error('the inspector could not run a handler within its time limit', { cause: failure });
  if (thrown !== undefined) throw thrown.error;
  return isInTime;
}

/**
 * Runs `work` under the inspector's own timeout. That can be late, because it shares V8's worker threads with
 * the compiler and the garbage collector.
 */
export function evaluateWithTimeout(ms: number, work: () => void): boolean | null {
  // The timer of the inspector counts whole milliseconds.
  const dueAt = performance.now() + ms - 1;
  return evaluate(ms, work, () => performance.now() >= dueAt, ms);
}

/**
 * V8 takes a request to terminate for pending, and refuses further ones, until the turn of the event loop
 * ends or `Runtime.evaluate` is terminated. This function has the latter run into its timeout. It returns
 * false if that is late.
 */
export function clearTermination(): boolean {
  return isTerminated(post(awaitTermination, 1));
}

/**
 * Makes further evaluations use a trigger, and returns true, if that works here. A trigger relies on details
 * of V8 and Node.js, so it is first terminated once inside `Runtime.evaluate`, which contains any failure.
 */
export function enableTrigger(): boolean {
  if (trigger !== undefined) return trigger !== null;
  trigger = null;
  const candidate = createTrigger();
  post(() => {
    setEvaluated(() => {
      connected().post('Runtime.terminateExecution');
      awaitTermination();
    });
    if (isTerminated(candidate())) trigger = candidate;
    throw DISCARDED;
  });
  clearTermination();
  return trigger !== null;
}

/**
 * V8 ends a termination in `Runtime.getProperties`, but leaves it in the next native `TryCatch` further out,
 * which would raise it again. So the request is sent from a getter of a `vm` context. Node.js calls that
 * within a `TryCatch` of its own, and drops the ordinary exception that replaces the termination there.
 */
function createTrigger(): Trigger {
  const request: Runtime.GetPropertiesParameterType = { objectId: '', accessorPropertiesOnly: true };
  connected().post('Runtime.evaluate', { expression: triggerExpression('evaluated') }, (error, reply) => {
    if (!error) request.objectId = reply.result.objectId ?? '';
  });
  let failure: Failure | null = null;
  const sandbox = {
    get fired(): null {
      connected().post('Runtime.getProperties', request, (error, reply) => {
        failure = error ?? (reply.exceptionDetails?.exception?.subtype === 'null' ? TERMINATED : null);
      });
      if (failure !== null) throw DISCARDED;
      return null;
    },
  };
  const global: typeof sandbox = runInContext('globalThis', createContext(sandbox));
  return () => {
    failure = null;
    void global.fired;
    return failure;
  };
}

/** Returns the error of an evaluation that was terminated or refused. An exception of `run` is ignored. */
function post(run: () => void, timeout?: number): Failure | null {
  const reply: { failure: Failure | null } = { failure: null };
  setEvaluated(run);
  if (trigger && timeout === undefined) reply.failure = trigger();
  else {
    // By default, an evaluation would override `--disallow-code-generation-from-strings`.
    const request = { expression: EXPRESSION, timeout, allowUnsafeEvalBlockedByCSP: false };
    connected().post('Runtime.evaluate', request, (error) => {
      reply.failure = error;
    });
  }
  threadState.evaluated = null;
  return reply.failure;
}

/** A trigger fires twice, and `run` is called once. */
function setEvaluated(run: () => void): void {
  threadState.evaluated = () => {
    threadState.evaluated = null;
    run();
  };
}

function isTerminated(failure: Failure | null): boolean {
  return failure?.message.includes('terminated') === true;
}

function awaitTermination(): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, MAX_CLEARING_MS);
}

/** The session stays connected, because V8 forgets the ids of heap snapshots when any session ends. */
function connected(): Session {
  if (session === undefined) {
    const created = new (process.getBuiltinModule('node:inspector').Session)();
    created.connect();
    session = created;
  }
  return session;
}
