/**
 * Logs the same calls before and after each activation. Every replica of the defined machine runs the handlers again when it replays the log,
 * and must get each entry's original result. It is also a module for `--config`.
 */
/// <reference lib="esnext.temporal" />
import { defineMachine, defineService, type MachineMap, mapOf, openSmalti, type ReadonlyMachineMap, type SmaltiOptions } from 'smalti';

const NAMES = ['rows', 'seen'] as const;
type State = Readonly<Record<(typeof NAMES)[number], MachineMap<unknown>>>;

/** Calls a method as a program without a type check does. */
function call(map: MachineMap<unknown>, method: keyof MachineMap<unknown>, ...args: unknown[]): unknown {
  return Reflect.apply(map[method] as () => unknown, map, args);
}

class Money {
  toJSON() {
    return '5 cents';
  }
}

/** Each of these calls gets a log entry of its own, so that a refusal of one hides no other. */
const CALLS = {
  'an object with unsorted keys': (rows, key) => rows.set(key, { b: 1, a: { d: 2, c: 3 } }),
  'set with a TTL': (rows, key) => call(rows, 'set', key, 1, { ttlMs: 1 }),
  'get with a default': (rows, key) => rows.set(key, call(rows, 'get', 'missing', 2) ?? 'no default'),
  'update without a return': (rows, key) => [rows.set(key, 3), call(rows, 'update', key, () => {})],
  'a long key': (rows, key) => [rows.set(key, 4), rows.set(key.padEnd(5_000, '.'), 4), rows.delete(key.padEnd(5_000, '.'))],
  'a date': (rows, key) => rows.set(key, new Date(5)),
  'an instant': (rows, key) => rows.set(key, Temporal.Instant.fromEpochMilliseconds(6)),
  'a URL': (rows, key) => rows.set(key, new URL('https://example.com/')),
  'a regular expression': (rows, key) => rows.set(key, /seven/),
  'an error': (rows, key) => rows.set(key, new Error('eight')),
  'an array of floats': (rows, key) => rows.set(key, Float64Array.of(9)),
  'a class with toJSON': (rows, key) => rows.set(key, new Money()),
} satisfies Record<string, (rows: MachineMap<unknown>, key: string) => unknown>;

type Name = keyof typeof CALLS;

/** Shows a value with its class, and with its keys in their order. */
const show = (value: unknown): string => `${Object.prototype.toString.call(value)} ${JSON.stringify(value)}`;

const declaration = {
  name: 'example.com/ledger',
  state: { rows: mapOf<unknown>(), seen: mapOf<unknown>() },
  commands: {
    run({ rows, seen }: State, [era, name]: [string, Name]) {
      const key = `${era}/${name}`;
      try {
        CALLS[name](rows, key);
        seen.set(key, show(rows.get(key)));
      } catch (error) {
        // A value that cannot be stored throws. The handler sees that, so it is a part of the entry's result.
        if (!(error instanceof TypeError)) throw error;
        seen.set(key, 'not stored');
      }
    },
  },
  queries: {
    all: (state: Readonly<Record<keyof State, ReadonlyMachineMap<unknown>>>): Record<string, string> =>
      Object.fromEntries(NAMES.flatMap((map) => [...state[map].entries()].map(([key, value]) => [`${key} in ${map}`, show(value)]))),
  },
};

const machine = defineMachine(declaration);
export const service = defineService(declaration);

export default { machine };

export type Definition = 'machine' | 'service';
type Options = Partial<Omit<SmaltiOptions, 'machine'>>;
const open = (definition: Definition, options: Options) =>
  definition === 'machine' ? openSmalti({ ...options, machine }) : openSmalti({ ...options, machine: service });
let member: Awaited<ReturnType<typeof open>>;

export const ledgerApi = {
  async openLedger(definition: Definition, options: Options) {
    member = await open(definition, { checkpoints: { keepBytes: 0 }, ...options });
  },
  /** Makes every call under keys that start with `era`, and returns the names of those that were rejected. */
  async writeLedger(era: string): Promise<string[]> {
    const rejected: string[] = [];
    for (const name of Object.keys(CALLS) as Name[])
      await member.commands.run([era, name]).catch((error) => (error.code === 'REJECTED' ? rejected.push(name) : Promise.reject(error)));
    return rejected;
  },
  readLedger: () => member.queries.all(),
  removeMember: async (id: string) => void (await member.group.members.remove(id)),
  ledgerStatus() {
    const { applied, activation, checkpoints } = member.group.status();
    return { applied: applied.index, activation, checkpoint: checkpoints?.kept.at(-1)?.anchor.index };
  },
};
