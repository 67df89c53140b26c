import { defineService, mapOf, type ReadonlyMachineMap } from '@smalti/machine';

/** The number of rows that `recurse` reads in turn. They fill many more chunks than a small cache holds. */
export const RECURSION_ROWS = 64;

function descend(rows: ReadonlyMachineMap<string>, depth: number): number {
  return (rows.get(String(depth % RECURSION_ROWS))?.length ?? 0) + descend(rows, depth + 1);
}

/**
 * Uses up the stack without reading, and then reads with each amount of free stack, so that one read
 * overflows inside the store.
 */
function readWhileUnwinding(rows: ReadonlyMachineMap<string>, depth: number): string | undefined {
  try {
    return readWhileUnwinding(rows, depth + 1);
  } catch {
    return rows.get(String(depth % RECURSION_ROWS));
  }
}

function loop(): void {
  for (;;);
}

function leaveRejection(): void {
  void ['a'].map(async (key) => {
    await key;
    throw new TypeError('a late mistake');
  });
}

/** This service has the mistakes that would stop a group whose replicas all ran the handlers. */
export const faultyService = defineService({
  name: 'example.com/faulty',
  state: { rows: mapOf<string>() },
  commands: {
    scheduleMistake: (_, key: string, { schedule }) => schedule(key, 10, 'mistake', key),
    /** Stores a random text, and returns its start. */
    fill({ rows }, { key, length }: { key: string; length: number }) {
      const id = crypto.randomUUID();
      rows.set(key, id.padEnd(length, id));
      return id;
    },
    clear: ({ rows }) => rows.clear(),
    mistake({ rows }, key: string) {
      rows.delete(key);
      throw new TypeError('a mistake');
    },
    loop({ rows }, key: string) {
      rows.set(key, 'unfinished');
      loop();
    },
    exit({ rows }) {
      rows.clear();
      process.exit(1);
    },
    leaveRejection,
    /** Ends the process at once, as an exhausted heap does. */
    crash: () => process.kill(process.pid, 'SIGKILL'),
    recurse: ({ rows }) => descend(rows, 0),
    readWhileUnwinding: ({ rows }) => readWhileUnwinding(rows, 0),
  },
  queries: {
    size: ({ rows }) => rows.size,
    id: ({ rows }, key: string) => rows.get(key)?.slice(0, 36),
    loop,
    /** Ends the process while the row exists. */
    crashOn: ({ rows }, key: string) => rows.has(key) && process.kill(process.pid, 'SIGKILL'),
    /** The log would count the same fault under the name of the command as a repeat. */
    readAndLeaveRejection: leaveRejection,
  },
});
