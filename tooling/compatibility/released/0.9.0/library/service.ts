/** Writes the state that 0.9.0 added to services, and checks it after a later release has opened the data. It is also a module for `--config`. */
import assert from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';
import { defineService, issueTicket, mapOf, openSmalti, type SmaltiOptions } from 'smalti';
import { connectService } from 'smalti/client';
import { SECRETS } from '../../0.6.0/library/service.ts';
import { CENTURY_MS } from '../../0.6.0/library/stored.ts';

interface Order {
  readonly zone: string;
  readonly code: string;
  readonly lines: object;
}

/** Neither this object nor its lines have sorted keys. */
const orderOf = (zone: string, name: string): Order => ({ zone, code: `${zone} ${name}`, lines: { tea: 1, milk: { whole: 2, skimmed: 3 } } });

type PageInput = [zone: string, after: string | null];
const pageSchema = { '~standard': { version: 1, types: undefined as { input: PageInput; output: PageInput } | undefined, validate: (value: unknown) => ({ value: value as PageInput }) } } as const;

/** The zones whose action may succeed in this process. */
const allowed = new Set<string>();

export const service = defineService({
  name: 'example.com/orders',
  state: { orders: mapOf<Order>().index('byZone', ['zone', 'code']).unique('byCode', ['code']), attempts: mapOf<number>() },
  commands: {
    place({ orders }, order: Order, { id }) {
      const key = id();
      orders.set(key, order);
      return { order, key };
    },
    planOrder: (_, order: Order, { schedule }) => schedule(`${order.zone}/order`, CENTURY_MS, 'place', order),
    planShipment: (_, zone: string, { schedule }) => schedule(`${zone}/shipment`, 0, 'ship', zone),
    shipped: { internal: true, run: ({ attempts }, [zone, attempt]: [string, number]) => void attempts.set(zone, attempt) },
  },
  queries: {
    find: ({ orders }, code: string) => orders.by.byCode.get(code),
    page: {
      schema: pageSchema,
      run({ orders }, [zone, after]: PageInput) {
        const { rows, next } = orders.by.byZone.where(zone).page({ after, limit: 1 });
        return { orders: rows.map(([, order]) => order), next };
      },
    },
    attempt: ({ attempts }, zone: string) => attempts.get(zone),
  },
  actions: {
    async ship(zone: string, { attempt, commands, giveBack }) {
      if (allowed.has(zone)) await commands.shipped([zone, attempt]);
      else giveBack(CENTURY_MS);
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

/** Compares the order of keys too. */
const assertSameText = (actual: unknown, expected: unknown) => assert.equal(JSON.stringify(actual), JSON.stringify(expected));

/** Reads a page as a ticket holder, who may use only encrypted cursors. */
async function readPage(http: string, input: PageInput) {
  const ticket = await issueTicket({ key: SECRETS.ticketKey, subject: 'ada', grants: { query: ['page'] } });
  const client = await connectService<typeof service>([http], { ticket });
  return await client.queries.page(input).finally(() => client.close());
}

/** A program has kept these values from the release. */
export interface StoredOrders {
  readonly zone: string;
  /** The key that `id()` returned for the first order. */
  readonly key: string;
  /** The encrypted cursor after the first order. */
  readonly cursor: string;
}

export const serviceApi = {
  async open(options: Options) {
    member = await open(options);
  },
  checkpoint: async () => void (await member.group.checkpoints.take()),
  async lead() {
    await member.group.members.transfer(member.group.status().id);
    return member.group.status().role === 'leader';
  },

  /** Stores rows and a task with unsorted keys, a rejection with details, and an action that has given its attempt back. */
  async storeOrders(zone: string, http: string): Promise<StoredOrders> {
    const { commands, scheduled } = member;
    const placed = await commands.place(orderOf(zone, 'first'));
    assertSameText(placed, { order: orderOf(zone, 'first'), key: placed.key });
    await commands.place(orderOf(zone, 'second'));
    await assert.rejects(commands.place(orderOf(zone, 'first')), (error: { details: object }) => {
      assert.partialDeepStrictEqual(error.details, { map: 'orders', index: 'byCode' });
      return true;
    });
    await commands.planOrder(orderOf(zone, 'third'));
    await commands.planShipment(zone);
    const isGivenBack = async () => (await scheduled.list()).some(({ key, nextAt }) => key === `${zone}/shipment` && (nextAt ?? 0) > Date.now() + CENTURY_MS / 2);
    await until(isGivenBack);
    const { next: cursor } = await readPage(http, [zone, null]);
    assert.ok(cursor !== null);
    return { zone, key: placed.key, cursor };
  },

  /** Reads the page after the stored cursor through the node at `http`. */
  async checkPage({ zone, cursor }: StoredOrders, http: string) {
    assertSameText((await readPage(http, [zone, cursor])).orders, [orderOf(zone, 'second')]);
  },

  /** Checks the state that `storeOrders` wrote, and runs its tasks. This member must lead. */
  async checkOrders(stored: StoredOrders, http: string) {
    const { zone, key } = stored;
    const { queries, scheduled } = member;
    assertSameText(await queries.find(`${zone} first`), [key, orderOf(zone, 'first')]);
    await serviceApi.checkPage(stored, http);

    assert.ok(await scheduled.runNow(`${zone}/order`));
    await until(async () => (await queries.find(`${zone} third`)) !== undefined);
    const [laterKey = '', order] = (await queries.find(`${zone} third`)) ?? [];
    assertSameText(order, orderOf(zone, 'third'));
    assert.ok(laterKey > key, `the id ${laterKey} does not sort after ${key}`);

    allowed.add(zone);
    assert.ok(await scheduled.runNow(`${zone}/shipment`));
    await until(async () => (await queries.attempt(zone)) !== undefined);
    assert.equal(await queries.attempt(zone), 1);
  },
};
