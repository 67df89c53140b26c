/** Writes every kind of state of a service, and checks it after a later release has opened the data. It is also a module for `--config`. */
import assert from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';
import { defineService, issueTicket, mapOf, openSmalti, type SmaltiOptions } from 'smalti';
import { connectService } from 'smalti/client';
import { CENTURY_MS } from './stored.ts';

export const SECRETS = { password: 'password-of-the-clients', adminToken: 'token-of-the-operator', ticketKey: 't'.repeat(32) };
const ADA = '["","ada"]';
const DETAILS = { at: new Date(5), bytes: Uint8Array.of(0, 255), count: 2n ** 60n, tags: ['ü', null, 1.5] };
const FILLER_COUNT = 1_000;
const fillerOf = (id: number) => String(id).padEnd(2_000, '.');

/** This schema changes its input, so a node must run it exactly once. */
const schema = {
  '~standard': {
    version: 1,
    types: undefined as { input: string; output: string } | undefined,
    validate: (value: unknown) => (typeof value === 'string' ? { value: `${value}!` } : { issues: [{ message: 'not a string' }] }),
  },
} as const;

/** The tasks that may succeed in this process, and the inputs of the actions that have. */
const [allowed, mailed] = [new Set<string>(), new Set<string>()];

export const service = defineService({
  name: 'example.com/notes',
  state: { notes: mapOf<{ author: string | null; nonce: number; details: typeof DETAILS }>(), drafts: mapOf<number>(), fillers: mapOf<string>() },
  commands: {
    write: {
      schema,
      run({ notes, drafts }, key, { caller, reject }) {
        drafts.set(key, 1);
        if (notes.has(key)) return reject('EXISTS', `${key} exists`);
        // A replay that ran this handler again would store another number.
        const nonce = Math.random();
        notes.set(key, { author: caller, nonce, details: DETAILS });
        return nonce;
      },
    },
    remove({ notes, drafts }, key: string, { cancel }) {
      notes.delete(`${key}!`);
      drafts.clear();
      return cancel(key);
    },
    plan: (_, [key, delayMs, name]: [string, number, string], { schedule }) => schedule(key, delayMs, name, key),
    review: { internal: true, run: (_, key: string, { reject }) => allowed.has(key) || reject('TOO_EARLY') },
    fill({ fillers }) {
      for (let id = 0; id < FILLER_COUNT; id++) fillers.set(String(id), fillerOf(id));
    },
    crash: (): void => assert.fail('a bug in a handler'),
  },
  queries: {
    read: { schema, run: ({ notes }, key) => notes.get(key) },
    drafts: ({ drafts }, prefix: string) => [...drafts.scan({ prefix, limit: 9 })],
    filler: ({ fillers }, id: number) => fillers.get(String(id)),
  },
  actions: {
    mail: { maxAttempts: 1, run: async (key: string) => (allowed.has(key) ? mailed.add(key) : assert.fail('the mail server is down')) },
  },
});

export default { machine: service };

type Options = Partial<Omit<SmaltiOptions, 'machine'>>;
const open = (options: Options) => openSmalti({ ...(options.http && SECRETS), checkpoints: { keepBytes: 0 }, ...options, machine: service });
let member: Awaited<ReturnType<typeof open>>;

const tasksOf = async (prefix: string) => (await member.scheduled.list()).filter(({ key }) => key.startsWith(`${prefix}/`));

async function untilTasksAre(prefix: string, states: string): Promise<void> {
  while ((await tasksOf(prefix)).map(({ state }) => state).join() !== states) await setTimeout(10);
}

/** The values that the leader chose while the state was written. */
export interface StoredNotes {
  readonly prefix: string;
  readonly nonce: number;
  readonly tasks: readonly object[];
}

export const serviceApi = {
  async openService(options: Options) {
    member = await open(options);
  },
  closeService: () => member.close(),
  checkpoint: async () => void (await member.group.checkpoints.take()),
  checkpointFormat: () => member.group.status().checkpoints?.kept.at(-1)?.format,
  async lead() {
    await member.group.members.transfer(member.group.status().id);
    return member.group.status().role === 'leader';
  },

  fill: () => member.commands.fill(),
  async checkFillers() {
    for (let id = 0; id < FILLER_COUNT; id++) assert.equal(await member.queries.filler(id), fillerOf(id));
  },

  /** Sets, deletes and clears, has two calls rejected, and leaves a pending task, a failed action and a failed command. */
  async storeNotes(prefix: string): Promise<StoredNotes> {
    const { commands } = member;
    const nonce = await commands.write(prefix, { caller: ADA });
    await commands.write(`${prefix}/removed`);
    for (const key of ['later', 'removed']) await commands.plan([`${prefix}/${key}`, CENTURY_MS, 'review']);
    assert.ok(await commands.remove(`${prefix}/removed`));
    await assert.rejects(commands.write(prefix), { code: 'REJECTED' });
    await assert.rejects(commands.crash(), { code: 'REJECTED' });
    for (const name of ['mail', 'review']) await commands.plan([`${prefix}/${name}`, 0, name]);
    await untilTasksAre(prefix, 'pending,failed,failed');
    return { prefix, nonce, tasks: await tasksOf(prefix) };
  },

  /** Checks the state that `storeNotes` wrote, and runs its failed tasks. This member must lead. */
  async checkNotes({ prefix, nonce, tasks }: StoredNotes) {
    assert.deepEqual(await member.queries.read(prefix), { author: ADA, nonce, details: DETAILS });
    assert.equal(await member.queries.read(`${prefix}/removed`), undefined);
    assert.deepEqual(await member.queries.drafts(prefix), []);
    assert.partialDeepStrictEqual(await tasksOf(prefix), tasks);
    for (const key of [`${prefix}/mail`, `${prefix}/review`]) {
      allowed.add(key);
      assert.ok(await member.scheduled.retry(key));
    }
    await untilTasksAre(prefix, 'pending');
    assert.ok(mailed.has(`${prefix}/mail`));
  },

  /** Calls the service with a ticket that grants two names, as a client and over HTTP. */
  async callService(address: string, key: string) {
    const ticket = await issueTicket({ key: SECRETS.ticketKey, subject: 'ada', grants: { command: ['write'], query: ['read'] } });
    const client = await connectService<typeof service>([address], { ticket });
    const results = client.live.read(key);
    assert.deepEqual(await results.next(), { done: false, value: undefined });
    const note = { author: ADA, nonce: await client.commands.write(key), details: DETAILS };
    assert.deepEqual([(await results.next()).value, await client.queries.read(key)], [note, note]);
    await results.return?.();
    assert.equal(await client.commands.write(key).catch((error) => error.cause.reason), 'EXISTS');
    await assert.rejects(client.commands.remove(key), { code: 'DENIED' });
    await client.close();

    const post = async (path: string, input: unknown) => {
      const init = { method: 'POST', headers: { authorization: `Bearer ${ticket}` }, body: JSON.stringify(input) };
      const response = await fetch(`http://${address}${path}`, init);
      return { status: response.status, body: (await response.json()) as { result?: unknown; index?: unknown } };
    };
    const { status, body } = await post('/commands/write', `${key}/http`);
    assert.deepEqual([status, typeof body.result, typeof body.index], [200, 'number', 'number']);
    assert.partialDeepStrictEqual(await post('/queries/read', key), { status: 200, body: { result: { nonce: note.nonce } } });
    assert.deepEqual([(await post('/commands/write', key)).status, (await post('/commands/write', 1)).status], [422, 400]);
  },
};
