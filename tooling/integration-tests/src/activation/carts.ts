/** A machine whose commands make the mistakes that activation 6 refuses, and a model of its results. */
import { defineMachine, defineService, type MachineMap, mapOf } from '@smalti/machine';

type State = { readonly rows: MachineMap<{ count: number }> };
/** A program without a type check makes these calls. */
type Untyped = Record<'clear' | 'set' | 'update' | 'keys', (...args: unknown[]) => Iterable<string>>;

export const KEYS = ['a/1', 'a/2', 'b/1', 'b/2'];
export const REJECTED = 'rejected';

/** Each command first writes its key, so a rejection must undo a write. It returns the whole state. */
function command(work: (rows: Untyped, key: string) => void) {
  return ({ rows }: State, key: string): string => {
    rows.set(key, { count: (rows.get(key)?.count ?? 0) + 1 });
    work(rows as unknown as Untyped, key);
    return JSON.stringify([...rows]);
  };
}

const DECLARATION = {
  name: 'test/carts',
  state: { rows: mapOf<{ count: number }>() },
  commands: {
    add: command(() => {}),
    empty: command((rows, key) => rows.clear({ prefix: key.slice(0, 2) })),
    claim: command((rows, key) => rows.set(key, { count: 100 }, { if: 'absent' })),
    visit: command((rows, key) => rows.update(key, (row: { count: number }) => void row.count++)),
    trim: command((rows) => {
      for (const key of rows.keys({ limit: 1 })) rows.set(key, { count: 0 });
    }),
  },
};

export const carts = defineMachine(DECLARATION);
/** While another member runs {@link carts}, this service runs each command on every replica too. */
export const cartsService = defineService({ ...DECLARATION, version: 2, logWritesSince: 2 });

type Rows = ReadonlyMap<string, { count: number } | undefined>;

/** Returns the rows after a command, or null if the command is rejected. */
export function applyToModel(before: Rows, name: string, key: string, activation: number): Rows | null {
  if (activation >= 6 && name !== 'add') return null;
  const rows = new Map(before).set(key, { count: (before.get(key)?.count ?? 0) + 1 });
  if (name === 'empty') rows.clear();
  if (name === 'claim') rows.set(key, { count: 100 });
  if (name === 'visit') rows.set(key, undefined);
  if (name === 'trim') for (const each of rows.keys()) rows.set(each, { count: 0 });
  return new Map([...rows].sort(([a], [b]) => (a < b ? -1 : 1)));
}
