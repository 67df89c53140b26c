/** Writes the state that 0.8.0 added to services, and checks it after a later release has opened the data. It is also a module for `--config`. */
import assert from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';
import { defineService, issueTicket, mapOf, openSmalti, type SmaltiOptions, UnrecoverableError } from 'smalti';
import { connectService } from 'smalti/client';
import { SECRETS } from '../../0.6.0/library/service.ts';

interface Card {
  readonly board: string;
  readonly rank: number;
  readonly slug: string;
}

const CARD_COUNT = 6;
const PAGE_ROWS = 2;
/** Each of the two stored prefixes uses two starts. The window outlasts the hour after which the tests open the data. */
const RATE = { limit: 5, windowMs: 86_400_000 };

/** The input of a page: its board, its cursor, and whether it is read in reverse. */
export type PageInput = [board: string, after: string | null, reverse?: boolean];
const pageSchema = { '~standard': { version: 1, types: undefined as { input: PageInput; output: PageInput } | undefined, validate: (value: unknown) => ({ value: value as PageInput }) } } as const;

/** The tasks whose failure hook may succeed in this process. */
const allowed = new Set<string>();

export const service = defineService({
  name: 'example.com/boards',
  state: { cards: mapOf<Card>().index('byRank', ['board', '-rank']).unique('bySlug', ['slug']), events: mapOf<true>() },
  commands: {
    fill({ cards }, board: string) {
      for (let rank = 0; rank < CARD_COUNT; rank++) cards.set(`${board}/${rank}`, { board, rank, slug: `${board} slug ${rank}` });
    },
    save: ({ cards }, [key, card]: [string, Card]) => void cards.set(key, card),
    plan: (_, key: string, { schedule }) => schedule(key, 0, 'mail', key),
    planEvent: (_, key: string, { schedule }) => schedule(key, 500, 'sent', key),
    /** Stores the cursor after the first page in a task, which only `runNow` starts. */
    planExport: ({ cards }, [board, reverse]: [string, boolean], { schedule }) =>
      schedule(`export ${reverse}`, RATE.windowMs, 'exportRest', [board, cards.by.byRank.where(board).page({ limit: PAGE_ROWS, reverse }).next, reverse]),
    exportRest({ cards, events }, [board, after, reverse]: PageInput) {
      const { rows } = cards.by.byRank.where(board).page({ after, reverse, limit: CARD_COUNT });
      events.set(`exported ${rows.map(([, { rank }]) => rank)}`, true);
    },
    sent: { internal: true, run: ({ events }, key: string) => void events.set(`${key} sent`, true) },
    bounced: {
      internal: true,
      run({ events }, { input }: { input: string }, { reject }) {
        if (!allowed.has(input)) return reject('TOO_EARLY');
        events.set(`${input} bounced`, true);
      },
    },
  },
  queries: {
    page: {
      schema: pageSchema,
      run({ cards }, [board, after, reverse]: PageInput) {
        const { rows, next } = cards.by.byRank.where(board).page({ ...(after !== null && { after }), reverse, limit: PAGE_ROWS });
        return { keys: rows.map(([key]) => key), next };
      },
    },
    find: ({ cards }, slug: string) => cards.by.bySlug.get(slug)?.[0],
    hasEvent: ({ events }, event: string) => events.has(event),
  },
  actions: {
    mail: {
      rateLimit: RATE,
      concurrency: 1,
      backoff: { delayMs: 10 },
      onFailure: 'bounced',
      async run(key: string, { commands }) {
        if (key.endsWith('/nobody')) throw new UnrecoverableError('no such address');
        await commands.sent(key);
      },
    },
  },
});

export default { machine: service };

type Options = Partial<Omit<SmaltiOptions, 'machine'>>;
const open = (options: Options) => openSmalti({ ...(options.http && SECRETS), checkpoints: { keepBytes: 0 }, ...options, machine: service });
let member: Awaited<ReturnType<typeof open>>;

async function until(holds: () => Promise<boolean>): Promise<void> {
  while (!(await holds())) await setTimeout(10);
}

const untilEvent = (event: string) => until(() => member.queries.hasEvent(event));
const failedHooks = async () => (await member.scheduled.list()).filter(({ name, state }) => name === 'bounced' && state === 'failed');

/** A program has kept these values from the release. */
export interface StoredBoard {
  readonly prefix: string;
  /** The cursor after the first page. */
  readonly cursor: string;
  /** The key of the failure hook, which has failed too. */
  readonly hook: string;
}

export const serviceApi = {
  async open(options: Options) {
    member = await open(options);
  },
  checkpoint: async () => void (await member.group.checkpoints.take()),
  activation: () => member.group.status().activation.inForce,
  async lead() {
    await member.group.members.transfer(member.group.status().id);
    return member.group.status().role === 'leader';
  },

  /** Fills both indexes, reads a page, and starts two attempts of the action, of which one fails for good. */
  async store(prefix: string): Promise<StoredBoard> {
    const { commands, queries } = member;
    await commands.fill(prefix);
    const { next: cursor } = await queries.page([prefix, null]);
    await commands.plan(`${prefix}/ada`);
    await untilEvent(`${prefix}/ada sent`);
    const earlier = (await failedHooks()).map(({ key }) => key);
    await commands.plan(`${prefix}/nobody`);
    await until(async () => (await failedHooks()).length > earlier.length);
    const hook = (await failedHooks()).find(({ key }) => !earlier.includes(key));
    assert.ok(cursor !== null && hook !== undefined);
    return { prefix, cursor, hook: hook.key };
  },

  /** Checks the state that `store` wrote, and runs the failure hook. This member must lead. */
  async check({ prefix, cursor, hook }: StoredBoard) {
    const { commands, queries, scheduled } = member;
    assert.deepEqual((await queries.page([prefix, cursor])).keys, [`${prefix}/3`, `${prefix}/2`]);
    assert.equal(await queries.find(`${prefix} slug 4`), `${prefix}/4`);
    const copy = commands.save([`${prefix}/copy`, { board: prefix, rank: 9, slug: `${prefix} slug 4` }]);
    assert.equal(await copy.catch((error) => error.cause.reason), 'duplicate');
    allowed.add(`${prefix}/nobody`);
    assert.ok(await scheduled.retry(hook));
    await untilEvent(`${prefix}/nobody bounced`);
  },

  /** Stores a cursor of each direction in a task. */
  async planExports(board: string) {
    for (const reverse of [false, true]) await member.commands.planExport([board, reverse]);
  },

  /** Runs the tasks of `planExports`, and waits until each has read the rows after its cursor. */
  async runExports() {
    for (const reverse of [false, true]) assert.ok(await member.scheduled.runNow(`export ${reverse}`));
    for (const ranks of ['3,2,1,0', '2,3,4,5']) await untilEvent(`exported ${ranks}`);
  },

  /** Reads a page as a client, with a ticket or with the password. Returns the reason if the call is rejected. */
  async readPage(address: string, credential: 'ticket' | 'password', input: PageInput) {
    const ticket = await issueTicket({ key: SECRETS.ticketKey, subject: 'ada', grants: { query: ['page'] } });
    const client = await connectService<typeof service>([address], credential === 'ticket' ? { ticket } : { password: SECRETS.password });
    return await client.queries
      .page(input)
      .catch((error): string => error.cause?.reason ?? error.message)
      .finally(() => client.close());
  },

  /** Checks that the rate still counts the starts of `stores` calls of `store`. */
  async checkRate(stores: number) {
    const free = RATE.limit - 2 * stores;
    for (let n = 0; n <= free; n++) await member.commands.plan(`later/${n}`);
    await untilEvent(`later/${free - 1} sent`);
    // The last mail would start before this later task, if the rate allowed it.
    await member.commands.planEvent('marker');
    await untilEvent('marker sent');
    const last = (await member.scheduled.list()).find(({ key }) => key === `later/${free}`);
    assert.partialDeepStrictEqual(last, { state: 'pending', attempts: 0 });
  },
};
