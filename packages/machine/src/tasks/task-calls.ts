// This file implements the operations on scheduled tasks: `schedule` and `cancel` for handlers, the
// `scheduled` methods for members, and the built-in calls that those methods and the task runner send. Every
// change runs on the leader as part of a command, and is logged like the writes of a handler.
import { type ApplyContext, RejectCommand, SmaltiError } from '@smalti/core';
import { checkOptions, ServiceReason, type TaskFilter } from '@smalti/core-internal';
import { OUTCOMES, outcomeOf } from '../calls/call-counts.ts';
import type { Failure } from '../calls/failures.ts';
import type { WriteSet } from '../calls/write-set.ts';
import { parseInput } from '../declaration/call-input.ts';
import { type HandlerTable, HIDDEN_PREFIX } from '../declaration/handler-table.ts';
import type {
  ScheduledTask,
  ServiceContext,
  ServiceDefinition,
  TaskListOptions,
} from '../declaration/service-types.ts';
import { type ServiceCall, serviceCall } from '../formats/service-codecs.ts';
import { describeExtraArgument } from '../maps/extra-arguments.ts';
import { encodeText } from '../values/binary-string.ts';
import { inputCodec } from '../values/value-codec.ts';
import { findHook, reserveHook, scheduleHook } from './failure-hooks.ts';
import type { RateLimiter, Slot } from './rate-limits.ts';
import { type Repetitions, repetitionName, type ServiceTable } from './repetitions.ts';
import { endOfDelay } from './task-delays.ts';
import { MAX_ERROR_LENGTH, maxUpdateBytes, newTask, type Task, type TaskRef, Tasks } from './tasks.ts';

/** A command fails once this many leaders have stopped during its claim. */
export const COMMAND_LIMITS = { maxAttempts: 5, timeoutMs: 0 };
const MAX_KEY_BYTES = 1024;
const MAX_LISTED_TASKS = 1000;
export const DEFERRAL_MS = 1000;
/**
 * The time limit treats all firings as one caller's, so that many endless tasks cannot hold up other calls.
 * No handler sees this text.
 */
export const FIRING_CALLER = '@scheduler';

/** The caller of `runNow` or `cancel` gets these reasons and messages. */
const CONTROL_REFUSALS = {
  held: 'the tasks are on hold: release them first, with smalti release-tasks or scheduled.release()',
  running: 'the leader is running an attempt: wait for its result, or for its timeoutMs',
  declared:
    'its repetition is still declared: cancel the listed key of one occurrence, hold the tasks, or remove the declaration first',
  'piled-up': 'too many occurrences of its repetition are pending: run or cancel those first',
};
/** A leader that does not know a call takes its first input for a task, finds none, and returns false. */
export const NO_TASK = { key: '', id: '' };

type ControlVerb = 'hold' | 'release' | 'cancel' | 'run';
type ControlResult = 'done' | 'missing' | keyof typeof CONTROL_REFUSALS;

/**
 * Each built-in call has this input. Those that name one task return false, and write nothing, if that
 * task is not in the expected state.
 */
export interface TaskInputs {
  /** Deletes the task and runs its command, in one write set. */
  '@fire': [task: TaskRef];
  /**
   * Counts an attempt, and keeps the next one from starting during the lease. For an action with a rate, it
   * returns a slot whose deadline is `graceMs` away. If the hook of an earlier failure has not taken effect,
   * it postpones or fails the task instead, and returns false.
   */
  '@claim': [task: TaskRef, leaseMs: number, graceMs?: number | undefined];
  /**
   * Ends an attempt. A failure without a backoff is final. The call returns the name of the failure hook if
   * it has scheduled that hook, which then takes the place of an unrecoverable task.
   */
  '@done': [task: TaskRef, failure: Failure | null, backoffMs: number | null, isUnrecoverable?: boolean];
  /** Postpones a task that could not run, and refunds its claim. */
  '@defer': [task: TaskRef, delayMs?: number];
  /** Ends an attempt that has called `giveBack`, and refunds it. */
  '@give-back': [task: TaskRef, delayMs: number];
  '@retry': [key: string];
  /** Plans a repetition, and returns warnings. */
  '@plan': [name: string];
  '@control': [task: typeof NO_TASK, verb: ControlVerb, key: string];
  '@list': [options: TaskListOptions];
  '@page': [filter: TaskFilter, after: string | null, limit: number];
  '@bulk': [task: typeof NO_TASK, verb: 'retry' | 'cancel', filter: TaskFilter, after: string | null];
}

export type TaskCall = { [Name in keyof TaskInputs]: [Name, ...TaskInputs[Name]] }[keyof TaskInputs];

export function encodeTaskCall(...[name, ...input]: TaskCall): ServiceCall {
  return serviceCall(name, inputCodec.encode(input), 0, '');
}

/** Returns null for the call of a handler. Every call from a client has flags. */
export function decodeTaskCall({ name, input, flags }: ServiceCall): TaskCall | null {
  if (flags !== 0 || !name.startsWith(HIDDEN_PREFIX)) return null;
  return [name, ...(inputCodec.decode(input) as unknown[])] as TaskCall;
}

/** Implements the first half of `@fire`. Returns the task if its command must run. */
export function takeTask(tasks: Tasks, ref: TaskRef, time: number): Task | undefined {
  const task = tasks.find(ref);
  if (tasks.heldSince !== null) return undefined;
  if (task === undefined || /* mark: fire-time */ time < task.dueAt) return undefined;
  /* mark: fire-deletes-task */ tasks.delete(task.key);
  return task;
}

/** Implements the built-in commands that run none of the user's code. */
export function updateTask(
  { table, rateLimiters }: ControlDeps,
  scope: WriteSet,
  call: TaskCall,
  context: ApplyContext,
): boolean | string | Slot {
  const [tasks, { time }] = [new Tasks(scope), context];
  const after = (ms: number | null) =>
    ms === null ? null : Math.min(Math.ceil(time + ms), Number.MAX_SAFE_INTEGER);
  if (call[0] === '@retry') return retryTask(tasks, call[1], time);
  const task = tasks.find(call[1] as TaskRef);
  if (task === undefined) return false;
  const { attempts } = task;
  switch (call[0]) {
    case '@claim': {
      if (time < task.nextAt || tasks.heldSince !== null) return false;
      const mayBeRetry = attempts === 0 && table.actions.has(task.name);
      const hook = /* mark: retry-awaits-hook */ mayBeRetry ? findHook(tasks, task) : undefined;
      if (hook !== undefined) {
        tasks.set(behindHook(table, scope, task, hook, time));
        return false;
      }
      const slot = rateLimiters.get(task.name)?.take(scope, time, call[3] ?? 0);
      if (slot === null) return false;
      tasks.claim(task, /* mark: claim-lease */ after(call[2]));
      return slot ?? true;
    }
    case '@defer':
      tasks.set(
        { ...task, attempts: Math.max(0, attempts - 1), nextAt: after(call[2] ?? DEFERRAL_MS) },
        Math.max(0, tasks.openClaims(task) - 1),
      );
      return true;
    case '@give-back':
      // The attempt has a result, so the earlier lost attempts no longer make the task a suspect.
      tasks.set({
        ...task,
        attempts: /* mark: given-back-attempts */ attempts - 1,
        nextAt: after(/* mark: give-back-delay */ call[2]),
      });
      return true;
    case '@done': {
      const [, , failure, backoffMs, isUnrecoverable = false] = call;
      if (/* mark: attempt-failure */ failure === null) return tasks.delete(task.key);
      const { reason, message } = failure;
      const error = (reason === message ? reason : `${reason}: ${message}`).slice(0, MAX_ERROR_LENGTH);
      const updated = { ...task, attempts: Math.max(1, attempts), nextAt: after(backoffMs), error };
      const hook = table.actions.get(task.name)?.onFailure ?? null;
      const hasHook =
        hook !== null &&
        /* mark: hook-is-final */ backoffMs === null &&
        /* mark: schedules-hook */ scheduleHook(scope, updated, isUnrecoverable, hook, context);
      // If the task stayed until its hook had run, an operator could retry both while the hook waits or
      // fails.
      if (hasHook && /* mark: hook-takes-over */ isUnrecoverable) tasks.delete(task.key);
      else tasks.set(updated);
      return hasHook ? hook : true;
    }
    default:
      return false;
  }
}

/** Returns a retried task that waits for its hook, or that has failed again because its hook cannot run. */
function behindHook({ commands }: HandlerTable, scope: WriteSet, task: Task, hook: Task, time: number): Task {
  if (hook.nextAt !== null && commands.has(hook.name))
    return { ...task, nextAt: Math.ceil(time) + DEFERRAL_MS };
  const problem = hook.nextAt === null ? 'has failed: retry' : 'is no longer declared: declare it';
  const text = `a retry of ${task.name} has not run, because the onFailure command ${hook.name} of its last failure ${problem} or cancel the task ${hook.key}, and then retry again`;
  scope.warn(`retry of ${task.name}`, text);
  return { ...task, nextAt: null, error: `${ServiceReason.notRun}: ${text}`.slice(0, MAX_ERROR_LENGTH) };
}

/** Makes a failed task pending, with a new count of attempts. Returns false for any other key. */
export function retryTask(tasks: Tasks, key: string, time: number): boolean {
  const failed = tasks.get(key);
  if (failed?.nextAt !== null) return false;
  tasks.set({ ...failed, nextAt: Math.ceil(time), attempts: 0, error: null });
  return true;
}

export interface ControlDeps {
  readonly table: ServiceTable;
  readonly rateLimiters: ReadonlyMap<string, RateLimiter>;
  /** Returns the tasks whose actions this leader has in flight. */
  runningActions(): readonly TaskRef[];
}

/** Implements `@control`. It returns false for the verb of a later release. */
export function controlTasks(
  { table, runningActions }: ControlDeps,
  tasks: Tasks,
  repetitions: Repetitions,
  verb: ControlVerb,
  key: string,
  context: ApplyContext,
): ControlResult | false {
  const now = Math.floor(context.time);
  switch (verb) {
    case 'hold':
      tasks.heldSince ??= now;
      return 'done';
    case 'release':
      tasks.heldSince = null;
      return 'done';
    case 'cancel':
      return tasks.delete(key) ? 'done' : repetitions.control(verb, key, context);
    case 'run': {
      if (tasks.heldSince !== null) return 'held';
      const task = tasks.get(key);
      if (task === undefined) return repetitions.control(verb, key, context);
      if (task.nextAt === null) return retryTask(tasks, key, now) && 'done';
      if (tasks.openClaims(task) > 0 && runningActions().some(({ id }) => id === task.id)) return 'running';
      // A lost last attempt is refunded, because the task would otherwise fail without running.
      const { maxAttempts } = table.actions.get(task.name) ?? COMMAND_LIMITS;
      if (task.nextAt <= now && task.attempts < maxAttempts) return 'done';
      const attempts = Math.min(task.attempts, maxAttempts - 1);
      tasks.set({ ...task, attempts, dueAt: Math.min(task.dueAt, now), nextAt: now });
      return 'done';
    }
    default:
      return false;
  }
}

/**
 * Returns the name and the outcome of an update's entry. The metrics count the attempts of an action by them.
 */
export function labelUpdate(table: HandlerTable, call: TaskCall): [name: string, outcome: number] {
  if (call[0] !== '@done' || !table.actions.has(call[1].name)) return [call[0], 0];
  const [, { name }, failure] = call;
  return [name, failure === null ? 0 : OUTCOMES.indexOf(outcomeOf(failure))];
}

/** Returns the functions with which one run of a handler changes tasks. */
export function taskFunctions(
  { commands, actions, repetitions }: ServiceTable,
  scope: WriteSet,
  context: ApplyContext,
): Pick<ServiceContext, 'schedule' | 'cancel'> {
  let count = 0;
  return {
    schedule(key, delayMs, name, value, extra?: unknown) {
      scope.check(describeExtraArgument('schedule', 'schedule', extra));
      if (repetitions.has(repetitionName(checkKey(key))))
        throw invalid(
          `the task key ${key}`,
          'outside the keys of repeating tasks, which start with @repeat/',
        );
      if (!commands.has(name) && !actions.has(name))
        throw new TypeError(`cannot schedule ${String(name)}: declare a command or an action with this name`);
      const dueAt = endOfDelay(`schedule ${name}`, context.time, delayMs);
      const input = scope.encodeInput(value);
      const schema = commands.get(name)?.schema;
      const parsed = schema && parseInput({ kind: 'command', name, schema }, input, false);
      if (parsed instanceof SmaltiError) throw new TypeError(`cannot schedule ${name}: ${parsed.message}`);
      const task = newTask({ key, name, input, dueAt }, context, count++);
      scope.checkSize(maxUpdateBytes(task));
      const hook = actions.get(name)?.onFailure ?? null;
      if (hook !== null) reserveHook(scope, task, hook, context);
      new Tasks(scope).set(task);
    },
    cancel(key, extra?: unknown, next?: unknown) {
      scope.check(describeExtraArgument('cancel', 'cancel', extra, next));
      return new Tasks(scope).delete(checkKey(key));
    },
  };
}

export const scheduledTasks: ServiceDefinition['scheduled'] = (group) => ({
  async list(options = {}) {
    checkOptions('scheduled.list', options, { state: true, after: true, limit: true });
    const { state, after, limit } = options;
    if (state !== undefined && state !== 'failed') throw invalid(`the state ${state}`, "'failed' or absent");
    if (after !== undefined) checkKey(after);
    if (limit !== undefined && !(Number.isInteger(limit) && limit >= 0 && limit <= MAX_LISTED_TASKS))
      throw invalid(`the limit ${limit}`, `an integer from 0 to ${MAX_LISTED_TASKS}`);
    const { result } = await group.query(encodeTaskCall('@list', { state, after, limit }), 'strong');
    return result as ScheduledTask[];
  },
  retry: async (key) => (await group.execute(encodeTaskCall('@retry', checkKey(key)))).result === true,
  cancel: (key) => sendControl(group, 'cancel', key),
  runNow: (key) => sendControl(group, 'run', key),
  hold: async () => void (await sendControl(group, 'hold', '')),
  release: async () => void (await sendControl(group, 'release', '')),
});

async function sendControl(
  group: Parameters<typeof scheduledTasks>[0],
  verb: ControlVerb,
  key: string,
): Promise<boolean> {
  const call = encodeTaskCall('@control', NO_TASK, verb, checkKey(key));
  const result = (await group.execute(call)).result as ControlResult;
  if (result === 'done' || result === 'missing') return result === 'done';
  const text = `cannot ${verb} the task ${JSON.stringify(key)}, because ${CONTROL_REFUSALS[result]}`;
  throw new SmaltiError('REJECTED', text, { outcome: 'not-applied', cause: new RejectCommand(result, text) });
}

function checkKey(key: string): string {
  if (typeof key !== 'string') throw invalid(`a task key of the type ${typeof key}`, 'a string');
  const { length } = encodeText(key);
  if (length > MAX_KEY_BYTES)
    throw invalid(`a task key of ${length} bytes`, `at most ${MAX_KEY_BYTES} bytes long`);
  return key;
}

function invalid(subject: string, expected: string): SmaltiError {
  return new SmaltiError('BAD_OPTION', `${subject} is invalid: it must be ${expected}`);
}
