/**
 * This program runs a node or a client of a ledger that switches from `defineMachine` to `defineService`. It
 * runs on release 0.5.0 and on today's code, as a `LibraryProcess`.
 */
// Release 0.5.0 has no `defineService`, so a named import would fail there.
import * as smalti from 'smalti';

interface Entry {
  readonly call: number;
  readonly caller: string | null;
}

type State = { readonly entries: smalti.MachineMap<Entry> };
type Context = smalti.CommandContext & { readonly caller?: string | null };

const CALLS_IN_FLIGHT = 8;
const PAGE_ENTRIES = 500;
const TIMEOUT_MS = 60_000;

const schema = {
  '~standard': {
    version: 1,
    validate: (value: unknown) =>
      typeof value === 'number' ? { value } : { issues: [{ message: 'not a number' }] },
  },
} as const;

function append({ entries }: State, call: number, { caller = null }: Context): Entry {
  entries.set(String(entries.size), { call, caller });
  return { call, caller };
}

const ledger = {
  name: 'example.com/ledger',
  state: { entries: smalti.mapOf<Entry>() },
  commands: { append: { schema, run: append } },
  queries: {
    page: ({ entries }: { entries: smalti.ReadonlyMachineMap<Entry> }, from: number) =>
      Array.from({ length: Math.min(PAGE_ENTRIES, entries.size - from) }, (_, i) =>
        entries.get(String(from + i)),
      ),
    caller: (_state: unknown, _input: undefined, context?: smalti.QueryContext) => context?.caller ?? null,
  },
};

const definitions = {
  machine: () => smalti.defineMachine(ledger),
  service: () => smalti.defineService({ ...ledger, version: 2, logWritesSince: 2 }),
  serviceOnly: () => smalti.defineService({ ...ledger, version: 2, logWritesSince: 2, oldestVersion: 2 }),
  /** This handler would change every entry for which it ran again. */
  edited: () => {
    const run: typeof append = (state, call, context) => append(state, -1 - call, context);
    const commands = { append: { schema, run } };
    return smalti.defineService({ ...ledger, commands, version: 2, logWritesSince: 2, oldestVersion: 2 });
  },
};
export type Definition = keyof typeof definitions;

let member: smalti.DefinedMember<typeof ledger.commands, typeof ledger.queries>;
let client: smalti.DefinedClient<typeof ledger.commands, typeof ledger.queries>;
let writers: Promise<void>[] = [];
let isWriting = true;
let nextCall = 0;
const replies: Entry[] = [];

/** A failed call is an unhandled rejection, which ends the process and so fails the test. */
async function keepWriting(): Promise<void> {
  while (isWriting) {
    const call = nextCall++;
    replies[call] = await client.commands.append(call, { timeoutMs: TIMEOUT_MS });
  }
}

const api = {
  async open(definition: Definition, options: Omit<smalti.SmaltiOptions, 'machine'>) {
    member = await smalti.openSmalti({ ...options, machine: definitions[definition]() });
  },
  close: () => member.close(),
  version: () => member.group.status().machineVersion.inForce,
  async lead() {
    await member.group.members.transfer(member.group.status().id);
    return member.group.status().role === 'leader';
  },
  async checkpoint() {
    await member.group.checkpoints.take();
  },
  async entries() {
    const all: unknown[] = [];
    for (;;) {
      const page = await member.queries.page(all.length, { timeoutMs: TIMEOUT_MS });
      if (page.length === 0) return all;
      all.push(...page);
    }
  },

  async startWriting(addresses: string[], key: string, subject: string) {
    const ticket = await smalti.issueTicket({ key, subject, grants: { commands: true, queries: true } });
    client = await smalti.connectSmalti(addresses, { machine: definitions.machine(), ticket });
    writers = Array.from({ length: CALLS_IN_FLIGHT }, keepWriting);
  },
  sentCalls: () => nextCall,
  async stopWriting() {
    isWriting = false;
    await Promise.all(writers);
    return replies;
  },
  append: (call: number) => client.commands.append(call, { timeoutMs: TIMEOUT_MS }),
  callerOfQuery: () => client.queries.caller(undefined),
};

export type Api = typeof api;

process.on('message', async ({ id, name, args }: { id: number; name: keyof Api; args: never[] }) => {
  try {
    process.send?.({ id, result: await Reflect.apply(api[name], undefined, args) });
  } catch (error) {
    process.send?.({ id, error: error instanceof Error ? error.stack : String(error) });
  }
});
process.on('disconnect', () => process.exit());
