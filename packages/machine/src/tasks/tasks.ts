// This file stores the scheduled tasks of a service. A task is a command or an action that must run at a
// later time. Tasks are rows of maps that handlers cannot see, so they are replicated with the rest of the
// state. Logs and checkpoints hold these rows, so released nodes must be able to read them.
import type { ApplyContext } from '@smalti/core';
import type { ServiceStats, TaskFilter } from '@smalti/core-internal';
import { OTHER_NAME } from '../calls/call-counts.ts';
import type { HandlerTable } from '../declaration/handler-table.ts';
import type { ScheduledTask, TaskListOptions } from '../declaration/service-types.ts';
import { type HandlerScope, MapWriter, PREFIX_END } from '../maps/machine-map.ts';
import type { Writes } from '../store/writes.ts';
import { encodeText } from '../values/binary-string.ts';
import { orderedInputCodec } from '../values/value-codec.ts';

/** Holds a {@link Row} under the key of each task. */
export const TASKS_MAP = '@tasks';
/** Indexes the pending tasks by name and time, and the failed tasks both by key and by name. */
export const DUE_MAP = '@due';
/** Has the value `[sinceGroupTime]` under the empty key while no task may start. */
export const HOLD_MAP = '@hold';
/** Has a row for each repetition, under the name of its command or action. */
export const REPEAT_MAP = '@repeat';
export const DEFAULT_LISTED_TASKS = 100;
const TIME_DIGITS = 14;
const MAX_UNHANDLED_NAMES = 20;

export interface Task extends Omit<ScheduledTask, 'input' | 'state' | 'hasOpenAttempt'> {
  readonly input: Uint8Array;
  /** The group time of the next attempt, or null if the task has failed. */
  readonly nextAt: number | null;
}

/** Identifies a pending task between two claims. */
export type TaskRef = Pick<Task, 'key' | 'id' | 'name' | 'attempts'>;
export interface PendingTask extends TaskRef {
  readonly nextAt: number;
  /**
   * Counts the latest attempts that have no result. Once the task is due again, they were lost with their
   * leaders.
   */
  readonly openClaims: number;
}

/**
 * The index has this value for a pending task. The values that release 0.6.0 has stored lack the third
 * element.
 */
type DueValue = [id: string, attempts: number, openClaims?: number];

type Row = [
  id: string,
  name: string,
  input: Uint8Array,
  dueAt: number,
  nextAt: number | null,
  attempts: number,
  error: string | null,
];

/** Reads and writes the scheduled tasks in the state of a service. */
export class Tasks {
  readonly #scope: HandlerScope;
  readonly #rows: MapWriter;
  readonly #index: MapWriter;

  constructor(scope: HandlerScope) {
    this.#scope = scope;
    this.#rows = new MapWriter(scope, TASKS_MAP);
    this.#index = new MapWriter(scope, DUE_MAP);
  }

  /** The group time since which the tasks are on hold, or null. */
  get heldSince(): number | null {
    return (new MapWriter(this.#scope, HOLD_MAP).get('') as [number] | undefined)?.[0] ?? null;
  }

  set heldSince(time: number | null) {
    const hold = new MapWriter(this.#scope, HOLD_MAP);
    if (time === null) hold.delete('');
    else hold.set('', [time]);
  }

  get(key: string): Task | undefined {
    const row = this.#rows.get(key);
    return row === undefined ? undefined : toTask(key, row);
  }

  withPrefix(prefix: string): Task[] {
    return Array.from(this.#rows.scan({ prefix }), ([key, row]) => toTask(key, row));
  }

  /** @param to is exclusive. */
  *keysBetween(from: string, to: string): Generator<string, undefined> {
    for (const key of this.#rows.keys({ from })) {
      if (key >= to) return;
      yield key;
    }
  }

  /** Returns {@link PendingTask.openClaims} for a pending task. */
  openClaims(task: Task): number {
    return (this.#index.get(indexKeys(task)[0] as string) as DueValue)[2] ?? 0;
  }

  /** Returns undefined if the task has ended, or was replaced or claimed since the reference was read. */
  find({ key, id, attempts }: TaskRef): (Task & { readonly nextAt: number }) | undefined {
    const task = this.get(key);
    if (task === undefined || task.nextAt === null) return undefined;
    return task.id === id && task.attempts === attempts ? { ...task, nextAt: task.nextAt } : undefined;
  }

  /** Counts an attempt of a pending task, which is due again when its lease ends. */
  claim(task: Task, leaseEnd: number | null): void {
    this.set({ ...task, attempts: task.attempts + 1, nextAt: leaseEnd }, this.openClaims(task) + 1);
  }

  set(task: Task, openClaims = 0): void {
    const { key, id, name, input, dueAt, nextAt, attempts, error } = task;
    this.delete(key);
    this.#rows.set(key, [id, name, input, dueAt, nextAt, attempts, error] satisfies Row);
    for (const [each, due] of indexRows(task, openClaims)) this.#index.set(each, due);
  }

  delete(key: string): boolean {
    const task = this.get(key);
    if (task === undefined) return false;
    for (const each of indexKeys(task)) this.#index.delete(each);
    return this.#rows.delete(key);
  }

  /** Iterates over the pending tasks of one command or action, in the order of their next attempts. */
  *pending(name: string): Generator<PendingTask, undefined> {
    const prefix = `p${name}\0`;
    const keyStart = prefix.length + TIME_DIGITS;
    for (const [indexKey, value] of this.#index.scan({ prefix })) {
      const [id, attempts, openClaims = 0] = value as DueValue;
      const nextAt = Number.parseInt(indexKey.slice(prefix.length, keyStart), 16);
      yield { key: indexKey.slice(keyStart), id, name, attempts, nextAt, openClaims };
    }
  }

  /** Counts the tasks of each of these names, and those of all others together, without a scan. */
  summarize(names: readonly string[]): ServiceStats['scheduled'] {
    const count = (prefix: string): number => this.#countIndexRows(prefix);
    const others = { name: OTHER_NAME, pending: count('p'), failed: count('g'), nextAt: null };
    const named = names.map((name) => {
      const [pending, failed] = [count(`p${name}\0`), count(`g${name}\0`)];
      const [next] = this.pending(name);
      others.pending -= pending;
      others.failed -= failed;
      return { name, pending, failed, nextAt: next?.nextAt ?? null };
    });
    return [...named, others];
  }

  /** Counts the pending tasks whose names have no handler. It reads one row for each name. */
  findUnhandled({ commands, actions }: HandlerTable): ServiceStats['unhandledTasks'] {
    const found: { name: string; pending: number }[] = [];
    for (let from = 'p'; found.length < MAX_UNHANDLED_NAMES;) {
      const [key] = this.#index.keys({ prefix: 'p', from });
      if (key === undefined) break;
      const name = key.slice(1, key.indexOf('\0'));
      if (!commands.has(name) && !actions.has(name))
        found.push({ name, pending: this.#countIndexRows(`p${name}\0`) });
      from = `p${name}\x01`;
    }
    return found;
  }

  #countIndexRows(prefix: string): number {
    const from = encodeText(`${DUE_MAP}\0${prefix}`);
    return this.#scope.store.count(from, from + PREFIX_END);
  }

  list({ state, after, limit = DEFAULT_LISTED_TASKS }: TaskListOptions): ScheduledTask[] {
    const listed: ScheduledTask[] = [];
    for (const task of limit === 0 ? [] : this.candidates({ state }, after ?? null))
      if (listed.push(this.describe(task)) === limit) break;
    return listed;
  }

  /**
   * Iterates over the tasks after a key, in the order of their keys. It yields at least those that match the
   * filter. The index has no pending tasks in that order.
   */
  *candidates({ name, state, prefix = '' }: TaskFilter, after: string | null): Generator<Task, undefined> {
    const failedPrefix = name === undefined ? 'f' : `g${name}\0`;
    const [map, start] = state === 'failed' ? [this.#index, failedPrefix] : [this.#rows, ''];
    const from = after === null ? start : `${start}${after}\0`;
    for (const key of map.keys({ prefix: start + prefix, from }))
      yield this.get(key.slice(start.length)) as Task;
  }

  describe(task: Task): ScheduledTask {
    const isPending = task.nextAt !== null;
    return {
      ...task,
      input: orderedInputCodec.decode(task.input),
      state: isPending ? 'pending' : 'failed',
      hasOpenAttempt: isPending && this.openClaims(task) > 0,
    };
  }
}

/** @param count tells apart the tasks that one entry creates. */
export function newTask(
  given: Pick<Task, 'key' | 'name' | 'input' | 'dueAt'>,
  { at, time }: ApplyContext,
  count: number,
): Task {
  return { ...given, id: `${at.index}.${count}.${time}`, nextAt: given.dueAt, attempts: 0, error: null };
}

export function toTask(key: string, row: unknown): Task {
  const [id, name, input, dueAt, nextAt, attempts, error] = row as Row;
  return { key, id, name, input, dueAt, nextAt, attempts, error };
}

export function changesTasks({ keys }: Writes): boolean {
  return keys.some(
    ([key]) => key.startsWith(DUE_MAP) || key.startsWith(HOLD_MAP) || key.startsWith(REPEAT_MAP),
  );
}

/** A stored error has at most this many characters. */
export const MAX_ERROR_LENGTH = 1000;

/**
 * Returns an upper bound on the size of any entry that updates the task. The largest records a failure, and
 * writes four keys.
 */
export function maxUpdateBytes({ key, name, input }: Task): number {
  const framingBytes = 256;
  return input.length + 4 * encodeText(key + name).length + 3 * MAX_ERROR_LENGTH + framingBytes;
}

/** Returns an upper bound on the bytes that a new task adds to an entry. */
export function maxInsertBytes({ key, name, input }: Task): number {
  const framingBytes = 256;
  return input.length + 2 * encodeText(key + name).length + framingBytes;
}

export function indexRows(task: Task, openClaims = 0): [key: string, value: DueValue | null][] {
  const { id, attempts, nextAt } = task;
  const due: DueValue = openClaims === 0 ? [id, attempts] : [id, attempts, openClaims];
  return indexKeys(task).map((key) => [key, nextAt === null ? null : due]);
}

function indexKeys({ key, name, nextAt }: Task): string[] {
  if (nextAt === null) return [`f${key}`, `g${name}\0${key}`];
  return [`p${name}\0${nextAt.toString(16).padStart(TIME_DIGITS, '0')}${key}`];
}
