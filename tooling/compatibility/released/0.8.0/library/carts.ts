/**
 * Logs commands whose handlers make calls that 0.8.0 accepted, and later releases refuse. Every replica runs these handlers again when it
 * replays the log, and must get the results of 0.8.0. It is also a module for `--config`.
 */
import { defineMachine, defineService, type MachineMap, mapOf, openSmalti, type ReadonlyMachineMap, type SmaltiOptions } from 'smalti';

interface Row {
  count: number;
}

const NAMES = ['cleared', 'rows', 'results'] as const;
type State = Readonly<Record<(typeof NAMES)[number], MachineMap<unknown>>>;

/** Calls a method as a program without a type check does. */
function call(map: MachineMap<unknown>, method: keyof MachineMap<unknown>, ...args: unknown[]): unknown {
  return Reflect.apply(map[method] as () => unknown, map, args);
}

/** Each of these calls gets a log entry of its own, so that a refusal of one hides no other. */
const CALLS = {
  'clear with a prefix': ({ cleared }) => call(cleared, 'clear', { prefix: 'ada/' }),
  'set if absent': ({ rows }) => call(rows, 'set', 'taken', { count: 2 }, { if: 'absent' }),
  'set with a TTL': ({ rows }) => call(rows, 'set', 'lasting', { count: 3 }, { ttlMs: 1 }),
  'set with a number': ({ rows }) => call(rows, 'set', 'numbered', { count: 4 }, 1),
  'update with a TTL': ({ rows }) => call(rows, 'update', 'updated', () => ({ count: 5 }), { ttlMs: 1 }),
  'delete with a condition': ({ rows }) => call(rows, 'delete', 'deleted', { if: 'absent' }),
  'get with a default': ({ rows }) => call(rows, 'get', 'missing', { default: 6 }),
  'scan with options in the second argument': ({ rows }) => [...(call(rows, 'scan', {}, { limit: 1 }) as Iterable<unknown>)].length,
  'update without a return': ({ rows }) => call(rows, 'update', 'mutated', (row: Row) => void row.count++),
} satisfies Record<string, (state: State) => unknown>;

const declaration = {
  name: 'example.com/carts',
  state: { cleared: mapOf<unknown>(), rows: mapOf<unknown>(), results: mapOf<unknown>() },
  commands: {
    fill({ cleared, rows }: State) {
      for (const key of ['ada/tea', 'bob/tea']) cleared.set(key, 1);
      for (const key of ['taken', 'updated', 'deleted', 'mutated']) rows.set(key, { count: 1 });
    },
    run(state: State, name: keyof typeof CALLS) {
      state.results.set(name, CALLS[name](state) ?? null);
    },
  },
  queries: {
    all: (state: Readonly<Record<keyof State, ReadonlyMachineMap<unknown>>>) =>
      Object.fromEntries(NAMES.map((name) => [name, Object.fromEntries(state[name].entries())])),
  },
};

const machine = defineMachine(declaration);
const service = defineService({ ...declaration, version: 2, logWritesSince: 2 });

export default { machine };

type Options = Partial<Omit<SmaltiOptions, 'machine'>>;
const open = (definition: 'machine' | 'service', options: Options) =>
  definition === 'machine' ? openSmalti({ ...options, machine }) : openSmalti({ ...options, machine: service });
let member: Awaited<ReturnType<typeof open>>;

export const cartsApi = {
  async openCarts(definition: 'machine' | 'service', options: Options) {
    member = await open(definition, { checkpoints: { keepBytes: 0 }, ...options });
  },
  /** Takes a checkpoint, and then logs the calls. Only 0.8.0 can run this function. */
  async storeCarts() {
    await member.commands.fill();
    await member.group.checkpoints.take();
    for (const name of Object.keys(CALLS) as (keyof typeof CALLS)[]) await member.commands.run(name);
  },
  readCarts: () => member.queries.all(),
  cartsStatus() {
    const { applied, machineVersion, checkpoints } = member.group.status();
    return { applied: applied.index, version: machineVersion.inForce, checkpoint: checkpoints?.kept.at(-1)?.anchor.index };
  },
};
