// This file implements the option `onFailure` of an action. The entry that records a task's final failure
// also schedules the hook's command, so that command takes effect exactly once for each such failure.
import type { ApplyContext } from '@smalti/core';
import type { WriteSet } from '../calls/write-set.ts';
import type { TaskFailure } from '../declaration/service-types.ts';
import { orderedInputCodec } from '../values/value-codec.ts';
import { MAX_ERROR_LENGTH, maxInsertBytes, maxUpdateBytes, newTask, type Task, Tasks } from './tasks.ts';

/** The UTF-8 of this character is as long as that of any other. */
const LONGEST_ERROR = '\uffff'.repeat(MAX_ERROR_LENGTH);

/**
 * Rejects the call unless the final failure of a new task will fit in one entry with its hook.
 * @throws TypeError if the input is nested too deeply to be a part of the hook's input.
 */
export function reserveHook(scope: WriteSet, task: Task, command: string, context: ApplyContext): void {
  scope.checkSize(
    maxFailureBytes(task, hookTaskOf(scope, { ...task, error: LONGEST_ERROR }, command, context)),
  );
}

/**
 * Schedules the hook of a task that has just failed for good. If the hook does not fit, it warns and returns
 * false.
 */
export function scheduleHook(scope: WriteSet, failed: Task, command: string, context: ApplyContext): boolean {
  let hook: Task | null = null;
  try {
    hook = hookTaskOf(scope, failed, command, context);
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
  name: string,
  context: ApplyContext,
): Task {
  const failure: TaskFailure = { key, id, input: orderedInputCodec.decode(input), error: error ?? '' };
  const dueAt = Math.floor(context.time);
  const hookKey = `@failure/${/* mark: hook-key */ context.at.index}.${dueAt}`;
  return newTask({ key: hookKey, name, input: scope.encodeInput(failure), dueAt }, context, 0);
}

function maxFailureBytes(failed: Task, hook: Task): number {
  return Math.max(maxUpdateBytes(failed) + maxInsertBytes(hook), maxUpdateBytes(hook));
}
