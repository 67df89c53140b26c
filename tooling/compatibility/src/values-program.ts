/**
 * A service that shows the order of keys, with a client, for the last release and today's code. Its parent
 * process calls the functions of `api` over IPC. Values travel as JSON text, so that they keep their order.
 */
import { connectService, defineService, mapOf, openSmalti, type SmaltiOptions } from 'smalti';

const machine = defineService({
  name: 'example.com/values',
  state: { rows: mapOf<object>(), users: mapOf<{ email: string }>().unique('byEmail', ['email']) },
  commands: {
    put({ rows }, { key, value }: { key: string; value: object }) {
      rows.set(key, value);
      return { z: 1, value };
    },
    plan: (_, input: { key: string; value: object }, { schedule }) =>
      schedule(input.key, 3_600_000, 'put', input),
    signUp: ({ users }, id: string) => void users.set(id, { email: 'ada@example.com' }),
  },
  queries: { get: ({ rows }, { key }: { z: number; key: string }) => ({ z: 1, value: rows.get(key) }) },
});

const open = (options: Omit<SmaltiOptions, 'machine'>) => openSmalti({ ...options, machine });
let member: Awaited<ReturnType<typeof open>>;
let client: Awaited<ReturnType<typeof connectService<typeof machine>>>;

type Side = 'member' | 'client';
const sideOf = (side: Side) => (side === 'member' ? member : client);

const api = {
  async open(options: Omit<SmaltiOptions, 'machine'>): Promise<void> {
    member = await open(options);
  },
  async connect(address: string): Promise<void> {
    await client?.close();
    client = await connectService<typeof machine>(address);
  },
  /** Returns the results of a command, and of a query and a live query of its row. */
  async put(side: Side, key: string, json: string): Promise<string[]> {
    const { commands, queries, live } = sideOf(side);
    const results: unknown[] = [
      await commands.put({ value: JSON.parse(json), key }),
      await queries.get({ z: 1, key }),
    ];
    for await (const result of live.get({ z: 1, key })) {
      results.push(result);
      break;
    }
    return results.map((each) => JSON.stringify(each));
  },
  get: async (key: string) => JSON.stringify((await member.queries.get({ z: 1, key })).value),
  plan: (key: string, json: string) => member.commands.plan({ value: JSON.parse(json), key }),
  runNow: (key: string) => member.scheduled.runNow(key),
  signUp: (side: Side, id: string) =>
    sideOf(side)
      .commands.signUp(id)
      .then(
        () => null,
        ({ message, details }) => ({ message, index: details.index }),
      ),
  async lead(): Promise<boolean> {
    const { id, role } = member.group.status();
    if (role !== 'leader') await member.group.members.transfer(id).catch(() => {});
    return role === 'leader';
  },
  /** Resolves once both voters have computed the same root. */
  checkpoint: async () => void (await member.group.checkpoints.take()),
  activation: () => member.group.status().activation.inForce,
};

export type Api = typeof api;

process.on('message', async ({ id, name, args }: { id: number; name: keyof Api; args: unknown[] }) => {
  try {
    process.send?.({ id, result: await Reflect.apply(api[name], null, args) });
  } catch (error) {
    process.send?.({ id, error: (error as Error).stack });
  }
});
process.on('disconnect', () => process.exit());
