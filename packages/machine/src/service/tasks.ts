// The keys and values of these two hidden maps are stored in logs and checkpoints, so released nodes must be able to read them.
import type { ServiceStats } from '@smalti/core/internal';
import { encodeText } from '../binary-string.ts';
import { type HandlerScope, MapWriter, PREFIX_END } from '../machine-map.ts';
import { inputCodec } from '../value-codec.ts';
import { OTHER_NAME } from './call-counts.ts';
import type { ScheduledTask, TaskListOptions } from './types.ts';
import type { Writes } from './write-set.ts';

/** Holds a {@link Row} under the key of each task. */
const TASKS_MAP = '@tasks';
/** Indexes the pending tasks by name and time, and the failed tasks both by key and by name. */
const DUE_MAP = '@due';
const TIME_DIGITS = 14;

export interface Task extends Omit<ScheduledTask, 'input' | 'state'> {
  readonly input: Uint8Array;
  /** The group time of the next attempt, or null if the task has failed. */
  readonly nextAt: number | null;
}

/** Identifies a pending task between two claims. */
export type TaskRef = Pick<Task, 'key' | 'id' | 'name' | 'attempts'>;
export interface PendingTask extends TaskRef {
  readonly nextAt: number;
  /** Counts the latest attempts that have no result. Once the task is due again, they were lost with their leaders. */
  readonly openClaims: number;
}

/** The index has this value for a pending task. Release 0.6.0 ignores the third element, and does not write it. */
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

  get(key: string): Task | undefined {
    const row = this.#rows.get(key) as Row | undefined;
    if (row === undefined) return undefined;
    const [id, name, input, dueAt, nextAt, attempts, error] = row;
    return { key, id, name, input, dueAt, nextAt, attempts, error };
  }

  /** Returns undefined if the task has ended, or was replaced or claimed since the reference was read. */
  find({ key, id, attempts }: TaskRef): (Task & { readonly nextAt: number }) | undefined {
    const task = this.get(key);
    if (task === undefined || task.nextAt === null) return undefined;
    return task.id === id && task.attempts === attempts ? { ...task, nextAt: task.nextAt } : undefined;
  }

  /** Counts an attempt of a pending task, which is due again when its lease ends. */
  claim(task: Task, leaseEnd: number | null): void {
    const [, , openClaims = 0] = this.#index.get(indexKeys(task)[0] as string) as DueValue;
    this.set({ ...task, attempts: task.attempts + 1, nextAt: leaseEnd }, openClaims + 1);
  }

  set(task: Task, openClaims = 0): void {
    const { key, id, name, input, dueAt, nextAt, attempts, error } = task;
    this.delete(key);
    this.#rows.set(key, [id, name, input, dueAt, nextAt, attempts, error] satisfies Row);
    const due: DueValue = openClaims === 0 ? [id, attempts] : [id, attempts, openClaims];
    for (const each of indexKeys(task)) this.#index.set(each, nextAt === null ? null : due);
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
    const count = (prefix: string): number => {
      const from = encodeText(`${DUE_MAP}\0${prefix}`);
      return this.#scope.store.count(from, from + PREFIX_END);
    };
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

  list({ state, after, limit = 100 }: TaskListOptions): ScheduledTask[] {
    const [map, prefix] = state === 'failed' ? [this.#index, 'f'] : [this.#rows, ''];
    const from = after === undefined ? prefix : `${prefix}${after}\0`;
    return Array.from(map.scan({ prefix, from, limit }), ([key]) => {
      const { nextAt, input, ...task } = this.get(key.slice(prefix.length)) as Task;
      return { ...task, input: inputCodec.decode(input), state: nextAt === null ? 'failed' : 'pending' };
    });
  }
}

export function changesTasks({ keys }: Writes): boolean {
  return keys.some(([key]) => key.startsWith(DUE_MAP));
}

/** A stored error has at most this many characters. */
export const MAX_ERROR_LENGTH = 1000;

/** Returns an upper bound on the size of any entry that updates the task. The largest records a failure, and writes four keys. */
export function maxUpdateBytes({ key, name, input }: Task): number {
  const framingBytes = 256;
  return input.length + 4 * encodeText(key + name).length + 3 * MAX_ERROR_LENGTH + framingBytes;
}

function indexKeys({ key, name, nextAt }: Task): string[] {
  if (nextAt === null) return [`f${key}`, `g${name}\0${key}`];
  return [`p${name}\0${nextAt.toString(16).padStart(TIME_DIGITS, '0')}${key}`];
}
