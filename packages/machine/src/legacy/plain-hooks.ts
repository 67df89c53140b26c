// Release 0.9.0 has stored the task of an `onFailure` command under the *plain* key `@failure/INDEX.TIME`,
// which names neither the failed task nor the kind of its failure. This file reads both from the input.
import { orderedInputCodec } from '../values/value-codec.ts';

const PLAIN_KEY_PATTERN = /^@failure\/(\d+)\.\d+$/;
/** The search must end well within the time limit. */
const MAX_SEARCHED_HOOKS = 1_000;
const MAX_SEARCHED_BYTES = 1024 * 1024;

interface StoredTask {
  readonly key: string;
  readonly id: string;
  readonly input: Uint8Array;
}

interface StoredTasks<Task> {
  get(key: string): Task | undefined;
  keysBetween(from: string, to: string): Iterable<string>;
}

/** Returns a hook with a plain key whose failed task has this id. */
export function findPlainHook<Task extends StoredTask>(
  tasks: StoredTasks<Task>,
  id: string,
): Task | undefined {
  let [count, bytes] = [0, 0];
  for (const key of tasks.keysBetween('@failure/0', '@failure/:')) {
    if (++count > MAX_SEARCHED_HOOKS || bytes > MAX_SEARCHED_BYTES) break;
    // An id starts with the index of the entry that scheduled the task, which precedes that of its hook.
    if (!(Number(PLAIN_KEY_PATTERN.exec(key)?.[1]) > Number.parseInt(id, 10))) continue;
    const task = tasks.get(key) as Task;
    if (readFailedTask(task)?.id === id) return task;
    bytes += task.input.length;
  }
  return undefined;
}

/** An unrecoverable failure has deleted its task. Returns null unless `task` is a hook with a plain key. */
export function isPlainHookUnrecoverable(tasks: StoredTasks<StoredTask>, task: StoredTask): boolean | null {
  const failed = PLAIN_KEY_PATTERN.test(task.key) ? readFailedTask(task) : null;
  return failed && tasks.get(failed.key)?.id !== failed.id;
}

/** Returns null for another task, to which a handler may have given the key of a hook. */
function readFailedTask({ input }: StoredTask): Pick<StoredTask, 'key' | 'id'> | null {
  const failed = orderedInputCodec.decode(input) as Pick<StoredTask, 'key' | 'id'> | null | undefined;
  return typeof failed?.key === 'string' && typeof failed.id === 'string' ? failed : null;
}
