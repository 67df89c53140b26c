// This file implements the option `onFailure` of an action. The entry that records a task's final failure
// also schedules the hook's command, so that command takes effect exactly once for each such failure. A
// retry of the task starts only after that command.
import type { ApplyContext } from '@smalti/core';
import type { WriteSet } from '../calls/write-set.ts';
import type { TaskFailure } from '../declaration/service-types.ts';
import { findPlainHook, isPlainHookUnrecoverable } from '../legacy/plain-hooks.ts';
import { orderedInputCodec } from '../values/value-codec.ts';
import { MAX_ERROR_LENGTH, maxInsertBytes, maxUpdateBytes, newTask, type Task, Tasks } from './tasks.ts';

/** The UTF-8 of this character is as long as that of any other. */
const LONGEST_ERROR = '\uffff'.repeat(MAX_ERROR_LENGTH);
/** The key of a hook whose task stays continues with that task's id. */
const RETRYABLE_PREFIX = '@failure/of/';
const UNRECOVERABLE_PREFIX = '@failure/unrecoverable/';

/** The flag is not stored in the input, because a strict schema of the hook would refuse it. */
type StoredFailure = Omit<TaskFailure, 'isUnrecoverable'>;

/**
 * Rejects the call unless the final failure of a new task will fit in one entry with its hook.
 * @throws TypeError if the input is nested too deeply to be a part of the hook's input.
 */
export function reserveHook(scope: WriteSet, task: Task, command: string, context: ApplyContext): void {
  scope.checkSize(
    maxFailureBytes(task, hookTaskOf(scope, { ...task, error: LONGEST_ERROR }, false, command, context)),
  );
}

/**
 * Schedules the hook of a task that has just failed for good. If the hook does not fit, it warns and returns
 * false.
 */
export function scheduleHook(
  scope: WriteSet,
  failed: Task,
  isUnrecoverable: boolean,
  command: string,
  context: ApplyContext,
): boolean {
  let hook: Task | null = null;
  try {
    hook = hookTaskOf(scope, failed, isUnrecoverable, command, context);
  } catch {
    // The task is an occurrence, or was scheduled before its action had a hook.
  }
  if (hook === null || maxFailureBytes(failed, hook) > scope.maxBytes) {
    const text = `the task ${JSON.stringify(failed.key)} of ${failed.name} has failed without a call of ${command}, because its input is too large or too deeply nested for onFailure: smalti tasks --state failed lists it`;
    scope.warn(`onFailure of ${failed.name}`, text);
    return false;
  }
  new Tasks(scope).set(hook);
  return true;
}

/** Returns the pending or failed hook of an earlier failure of this task, if it has one. */
export function findHook(tasks: Tasks, { id, dueAt, nextAt }: Task): Task | undefined {
  const [hook] = tasks.withPrefix(`${RETRYABLE_PREFIX}${id}/`);
  // A new task has had no failure, and must not pay for the search.
  return hook ?? (nextAt === dueAt ? undefined : findPlainHook(tasks, id));
}

/**
 * Adds `isUnrecoverable` to the input of a hook, and returns the input of any other task as it is.
 * @param input has passed the command's schema, which may have turned it into anything.
 */
export function completeInput(tasks: Tasks, task: Task, input: unknown): unknown {
  const isUnrecoverable = readIsUnrecoverable(tasks, task);
  const isPlain =
    typeof input === 'object' && input !== null && Object.getPrototypeOf(input) === Object.prototype;
  return isUnrecoverable === null || !isPlain ? input : { ...input, isUnrecoverable };
}

/** Returns null if the task is no hook. */
function readIsUnrecoverable(tasks: Tasks, task: Task): boolean | null {
  if (task.key.startsWith(RETRYABLE_PREFIX)) return false;
  if (task.key.startsWith(UNRECOVERABLE_PREFIX)) return true;
  return isPlainHookUnrecoverable(tasks, task);
}

/**
 * Returns what an operator should do about a task of `name` that has failed for good.
 * @param hook the command that was scheduled for this failure, or null.
 */
export function adviseOnFailure(name: string, hook: string | null, isUnrecoverable: boolean): string {
  const retry = `fix the cause, and then use smalti retry-tasks --name ${name} or scheduled.retry(key)`;
  if (hook === null) return retry;
  return isUnrecoverable
    ? `its onFailure command ${hook} takes over, and the task is deleted`
    : `its onFailure command ${hook} runs now, and a retry does not undo that command. If the work is still wanted afterwards, ${retry}`;
}

/** The key has the entry's index and time, so it is unique to this failure. */
function hookTaskOf(
  scope: WriteSet,
  { key, id, input, error }: Task,
  isUnrecoverable: boolean,
  name: string,
  context: ApplyContext,
): Task {
  const failure: StoredFailure = { key, id, input: orderedInputCodec.decode(input), error: error ?? '' };
  const dueAt = Math.floor(context.time);
  const [prefix, place] = isUnrecoverable
    ? [UNRECOVERABLE_PREFIX, context.at.index]
    : [RETRYABLE_PREFIX, `${id}/${context.at.index}`];
  const hookKey = `${prefix}${/* mark: hook-key */ place}.${dueAt}`;
  return newTask({ key: hookKey, name, input: scope.encodeInput(failure), dueAt }, context, 0);
}

function maxFailureBytes(failed: Task, hook: Task): number {
  return Math.max(maxUpdateBytes(failed) + maxInsertBytes(hook), maxUpdateBytes(hook));
}
