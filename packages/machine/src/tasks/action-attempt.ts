// This file runs one attempt of an action, within its time limits.
import { type Duration, isUnrecoverableError, millisecondsOf } from '@smalti/collections/internal';
import { onAbort, SmaltiError, type Timer } from '@smalti/core';
import { runDetached, ServiceReason, type TaskRunnerHost, wasTerminated } from '@smalti/core-internal';
import { type Failure, toFailure } from '../calls/failures.ts';
import type { Action } from '../declaration/action-options.ts';
import type { HandlerTable } from '../declaration/handler-table.ts';
import { type ServiceCall, serviceCall } from '../formats/service-codecs.ts';
import type { LimitedRuns } from '../time-limits/limited-runs.ts';
import { inputCodec, orderedInputCodec } from '../values/value-codec.ts';
import { ActionCalls } from './action-calls.ts';
import { scheduledAtOf } from './repetitions.ts';
import { endOfDelay } from './task-delays.ts';
import type { Task } from './tasks.ts';

/**
 * The synchronous start of an action may load a large library, which a termination would leave half loaded
 * for good.
 */
const ACTION_START_MS = 5000;
/**
 * A start is long if it takes this many time limits of a command. Together they equal the election timeout.
 */
const LONG_START_LIMITS = 4;
/** The long starts of an action are forgotten after this time without another one. */
const LONG_START_MEMORY_MS = 600_000;
/** Without a minimum, an action that always gives its task back would fill the log, and stop virtual time. */
const MIN_GIVE_BACK_MS = 100;

interface AttemptDeps {
  readonly table: HandlerTable;
  readonly runs: LimitedRuns;
  readonly leadership: TaskRunnerHost;
}

interface AttemptFailure extends Failure {
  /** True if the action has asked for no further attempt. */
  readonly isUnrecoverable?: boolean;
}

interface AttemptOutcome {
  /** Null if the action has returned. */
  readonly failure: AttemptFailure | null;
  /** The delay of the action's last call of `giveBack`, or null if it has made none. */
  readonly giveBackMs: number | null;
}

interface LongStarts {
  readonly totalMs: number;
  readonly lastAt: number;
}

/** Sums the recent long starts of each action. The key is the watchdog, of which a process has one. */
const longStarts = new WeakMap<object, Map<string, LongStarts>>();

/** Resolves once the attempt and its calls have ended, and rejects when the leadership ends. */
export async function runAttempt(
  { table, runs, leadership }: AttemptDeps,
  task: Task,
  { run, timeoutMs }: Action,
): Promise<AttemptOutcome> {
  const { key, id, name, input, attempts: attempt } = task;
  const { clock } = runs.host;
  const controller = new AbortController();
  const { signal } = controller;
  const calls = new ActionCalls(table, leadership, signal, (called, error) => {
    const failure = toFailure(`the action ${name} did not await its call of ${called}, which`, error);
    runs.faults.report(name, { frames: '', ...failure }, key);
  });
  let giveBackMs: number | null = null;
  let hasEnded = false;
  const giveBack = (delayMs: Duration): void => {
    // A late call may come from a callback, in which an exception would end the process.
    if (hasEnded || signal.aborted) {
      const text = `the action ${name} has called giveBack after its attempt had ended, which has no effect: call it before the action returns or its signal aborts`;
      runs.warn(`giveBack of ${name}`, text);
      return;
    }
    endOfDelay(`give back a task of ${name}`, leadership.time(), delayMs);
    giveBackMs = Math.max(MIN_GIVE_BACK_MS, millisecondsOf(delayMs) as number);
  };
  let timer: Timer;
  let unlisten: () => void;
  const failure = await new Promise<AttemptFailure | null>((resolve, reject) => {
    const timeOut = (detail: string): void => {
      const message = `the action ${name} timed out after ${detail}`;
      resolve({ reason: ServiceReason.timeLimit, message });
      controller.abort(new SmaltiError('TIMEOUT', message));
    };
    timer = clock.setTimer(timeoutMs, () =>
      timeOut(`${timeoutMs} ms: raise its timeoutMs if it needs longer`),
    );
    unlisten = onAbort([leadership.signal], () => {
      runDetached(() => controller.abort());
      reject(signal.reason);
    });
    const start = async (): Promise<void> => {
      try {
        await run(orderedInputCodec.decode(input), {
          id,
          attempt,
          scheduledAt: scheduledAtOf(task),
          signal,
          giveBack,
          ...calls.functions,
        });
        resolve(null);
      } catch (thrown) {
        resolve({
          ...toFailure(`the action ${name}`, thrown),
          isUnrecoverable: isUnrecoverableError(thrown),
        });
      }
    };
    const call = serviceCall(name, inputCodec.encode([id, attempt]), 0, '');
    runStart(runs, call, start, timeOut);
  }).finally(() => {
    hasEnded = true;
    timer.cancel();
    unlisten();
    return calls.end();
  });
  return { failure, giveBackMs };
}

/**
 * Runs an action up to its first `await`. Each long start can move the leadership, so an action gets only
 * the time limit of a command once it has been terminated, or its long starts add up to
 * {@link ACTION_START_MS}.
 */
function runStart(
  runs: LimitedRuns,
  call: ServiceCall,
  start: () => Promise<void>,
  timeOut: (detail: string) => void,
): void {
  const { clock, maxMs, watchdog } = runs.host;
  const sums = (watchdog && longStarts.get(watchdog)) ?? new Map<string, LongStarts>();
  const [earlier, startedAt] = [sums.get(call.name), clock.now()];
  const usedMs =
    earlier !== undefined && startedAt - earlier.lastAt < LONG_START_MEMORY_MS ? earlier.totalMs : 0;
  const isUsedUp = usedMs >= ACTION_START_MS || wasTerminated(watchdog, `the action ${call.name}`);
  const limitMs = isUsedUp ? maxMs : Math.max(maxMs, ACTION_START_MS);
  const isTerminated = 'reason' in runs.runOnce('action', call, start, limitMs);
  const ms = clock.now() - startedAt;
  if (watchdog !== undefined && ms >= LONG_START_LIMITS * maxMs)
    longStarts.set(watchdog, sums.set(call.name, { totalMs: usedMs + ms, lastAt: startedAt }));
  if (isTerminated)
    timeOut(
      `running for ${limitMs} ms without an await: look for an endless loop, or move long work to a worker thread`,
    );
}
