/** Writes the state that 0.7.0 added to services, and checks it after a later release has opened the data. It is also a module for `--config`. */
import assert from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';
import { defineService, issueTicket, mapOf, openSmalti, type ReadableState, type SmaltiOptions } from 'smalti';
import { connectService, type LiveStore } from 'smalti/client';
import { SECRETS } from '../../0.6.0/library/service.ts';
import { CENTURY_MS } from '../../0.6.0/library/stored.ts';

/** A dump needs each of its tags for this value. */
const TAGGED = {
  missing: [undefined],
  count: 2n ** 60n,
  bytes: Uint8Array.of(0, 255),
  at: new Date(5),
  numbers: [Number.NaN, Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY, -0, 1.5],
  lookalike: { $ref: 'ü\n' },
};

const schema = {
  '~standard': {
    version: 1,
    types: undefined as { input: string; output: string } | undefined,
    validate: (value: unknown) => (typeof value === 'string' ? { value } : { issues: [{ message: 'not a string', path: ['key'] }] }),
  },
} as const;

const state = { rows: mapOf<typeof TAGGED>(), runs: mapOf<true>() };
const listRuns = ({ runs }: ReadableState<typeof state>) => [...runs.scan()].map(([key]) => key);

export const service = defineService({
  name: 'example.com/chores',
  state,
  commands: {
    write: { schema, run: ({ rows }, key) => void rows.set(key, TAGGED) },
    plan: (_, [key, delayMs, name]: [string, number, string], { schedule }) => schedule(key, delayMs, name, key),
    record: { internal: true, run: ({ runs }, key: string) => void runs.set(key, true) },
  },
  queries: {
    read: { schema, run: ({ rows }, key, { reject }) => rows.get(key) ?? reject('NOT_FOUND') },
    runs: listRuns,
  },
  actions: {
    async report(key: string, { commands, queries }) {
      assert.ok(Array.isArray(await queries.runs()));
      await commands.record(key);
    },
    hang: () => new Promise(() => {}),
  },
  repeat: {
    record: { schedule: { everyMs: 86_400_000, startAt: new Date('2200-01-01') }, input: 'daily' },
    report: { schedule: '0 7 29 2 *', timeZone: 'Europe/Berlin', input: 'leap day', missed: 'skip' },
  },
});

export default { machine: service };

type Options = Partial<Omit<SmaltiOptions, 'machine'>>;
const open = (options: Options) =>
  openSmalti({ ...(options.http && SECRETS), checkpoints: { keepBytes: 0 }, actionDrainTimeoutMs: 100, ...options, machine: service });
let member: Awaited<ReturnType<typeof open>>;

async function until<T>(find: () => Promise<T | undefined | false>): Promise<T> {
  for (; ; await setTimeout(10)) {
    const found = await find();
    if (found) return found;
  }
}

const untilTask = (start: string, isOpen = false) =>
  until(async () => (await member.scheduled.list()).find((task) => task.key.startsWith(start) && (!isOpen || task.hasOpenAttempt)));
const untilRun = (key: string) => until(async () => (await member.queries.runs()).includes(key));

function untilSnapshot<T>(store: LiveStore<T>, has: 'data' | 'error') {
  return new Promise<ReturnType<LiveStore<T>['getSnapshot']>>((resolve) => {
    store.subscribe(() => store.getSnapshot()[has] && resolve(store.getSnapshot()));
  });
}

/** What a member read after it had written the state. */
export interface StoredChores {
  readonly prefix: string;
  readonly runs: readonly string[];
  readonly tasks: readonly object[];
}

export const serviceApi = {
  async open(options: Options) {
    member = await open(options);
  },
  close: () => member.close({ timeoutMs: 100 }),
  checkpoint: async () => void (await member.group.checkpoints.take()),
  write: (key: string) => member.commands.write(key),
  applied: () => member.group.status().applied.index,
  async lead() {
    await member.group.members.transfer(member.group.status().id);
    return member.group.status().role === 'leader';
  },

  /** Skips one occurrence and runs another early. Leaves an attempt without a result, a later task, and a due task on hold. */
  async store(prefix: string): Promise<StoredChores> {
    const { commands, scheduled } = member;
    await scheduled.release();
    await commands.write(prefix);
    await assert.rejects(commands.write(1 as never), { code: 'REJECTED' });
    assert.ok(await scheduled.cancel((await untilTask('@repeat/record/')).key));
    const early = await untilTask('@repeat/report/');
    assert.ok(await scheduled.runNow(early.key));
    await until(async () => (await scheduled.list()).every(({ key }) => key !== early.key && !key.endsWith('/due')));
    await commands.plan([`${prefix}/later`, CENTURY_MS, 'record']);
    await commands.plan([`${prefix}/open`, 0, 'hang']);
    await untilTask(`${prefix}/open`, true);
    await scheduled.hold();
    await commands.plan([`${prefix}/due`, 0, 'report']);
    const tasks = (await scheduled.list()).map(({ key, id, name, state, dueAt, attempts }) => ({ key, id, name, state, dueAt, attempts }));
    return { prefix, runs: await member.queries.runs(), tasks };
  },

  /** Checks the state that `store` wrote last, and ends the hold. */
  async check({ prefix, runs, tasks }: StoredChores) {
    const { queries, scheduled } = member;
    assert.deepEqual(await queries.read(prefix), TAGGED);
    await assert.rejects(scheduled.runNow(`${prefix}/later`), { code: 'REJECTED' });
    assert.partialDeepStrictEqual(await scheduled.list(), tasks);
    assert.deepEqual(await queries.runs(), runs);
    await scheduled.release();
    await untilRun(`${prefix}/due`);
    assert.ok(await scheduled.runNow(`${prefix}/later`));
    await untilRun(`${prefix}/later`);
  },

  /** Calls the service as a client, whose live store recovers from a rejected query. */
  async callService(address: string, key: string) {
    const ticket = await issueTicket({ key: SECRETS.ticketKey, subject: 'ada', grants: { command: ['write'], query: ['read'] } });
    const client = await connectService<typeof service>([address], { ticket });
    const store = client.stores.read(key);
    assert.equal((await untilSnapshot(store, 'error')).error?.code, 'REJECTED');
    const recovered = untilSnapshot(store, 'data');
    await client.commands.write(key);
    assert.deepEqual(await recovered, { data: TAGGED, error: undefined, isLoading: false });
    const { details } = await client.commands.write(1 as never).catch((error) => error);
    assert.deepEqual(details.issues, [{ message: 'not a string', path: ['key'] }]);
    await client.close();
  },
};
