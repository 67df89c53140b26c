import { encodePlain, type Reply } from '@smalti/client/internal';
import type { KvCommand } from '@smalti/keyspace';
import { kvResults } from '@smalti/keyspace/internal';
import { beforeAll, expect, it, vi } from 'vitest';
import { follow, member, outcomeOf, RawClient, set, testEndpoint, useMember } from './test-endpoint.ts';

useMember();

const WAIT = { interval: 1, timeout: 30_000 };
const LARGE = 'v'.repeat(100_000);
const get = (key: string) => ({ op: 'get', key });
const resultOf = ({ answer }: Reply) => kvResults.decode(answer?.results[0] as Uint8Array);

beforeAll(async () => {
  await member.calls.execute(set('small') as KvCommand);
});

/** Returns a client of a node whose budget other connections have used up, until `release`. */
async function connectAtHardLimit() {
  await member.calls.execute(set('large', LARGE) as KvCommand);
  const endpoint = testEndpoint();
  const client = await RawClient.connect(undefined, endpoint);
  await client.openSession();
  client.replies.length = 0;
  const other = endpoint.replyBudget.open({ client: '', subject: null, keepsOldData: false, destroy() {} });
  for (
    let bytes = 2 ** 20;
    client.connection.account.admit(Number.POSITIVE_INFINITY, () => {});
    bytes += 2 ** 20
  )
    other.update(bytes);
  const untilPostponed = () => vi.waitUntil(() => !client.connection.postponed.isEmpty, WAIT);
  const untilWritten = () =>
    vi.waitFor(
      () => expect(member.machine.query(get('large') as never)).toMatchObject({ value: 'new' }),
      WAIT,
    );
  return { client, release: () => other.close(), untilPostponed, untilWritten };
}

it('small reads and writes are answered at the hard limit', async () => {
  const { client } = await connectAtHardLimit();
  expect(resultOf(await client.call(get('small')))).toEqual({ kind: 'value', value: '1' });
  expect(outcomeOf(await client.call(set('small')))).toBe('ok');
});

it.each([{}, { conditions: true }, { paged: true }])(
  'a large read with %o waits, does not see a later write, and is answered before it',
  async (options) => {
    const { client, release, untilWritten } = await connectAtHardLimit();
    const read = { query: encodePlain(get('large')), ...options };
    const last = client.send({ read }, client.requestOf(set('large', 'new')));
    await untilWritten();
    await client.ask({ reach: 0 });
    expect(client.replies).toHaveLength(1);
    release();
    await client.next(({ id }) => id === last);
    const [, first, second] = client.replies as [Reply, Reply, Reply];
    expect([first.id, second.id]).toEqual([last - 1, last]);
    expect(resultOf(first)).toEqual({ kind: 'value', value: LARGE });
  },
);

it('a lease renewal overtakes the postponed replies', async () => {
  const { client, untilPostponed } = await connectAtHardLimit();
  client.send(client.requestOf(get('large')));
  await untilPostponed();
  const renewal = { op: 'acquire', name: 'a', holder: 'h', ttl: 1, permits: 1, note: '', when: 'held' };
  expect(outcomeOf(await client.ask({ write: { command: encodePlain(renewal) } }))).toBe('ok');
  expect(client.replies).toHaveLength(1);
});

it("a connection that ends drops a write's answer together with the postponed read before it", async () => {
  const { client, release, untilWritten } = await connectAtHardLimit();
  client.send(client.requestOf(get('large')), client.requestOf(set('large', 'new')));
  await untilWritten();
  client.send({});
  release();
  await client.next();
  expect(client.replies.map(outcomeOf)).toEqual(['closing ENCODING']);
});

it("a watch gets a small change at the hard limit, and a write's answer waits for a large one", async () => {
  const { client, release, untilPostponed } = await connectAtHardLimit();
  const index = member.group.status().applied.index;
  const watch = client.send({ follow: { ...follow('watched').follow, index } });
  const hset = (value: string) => ({
    op: 'hset',
    key: 'watched',
    when: 'always',
    expiry: 'never',
    items: [['a', value]],
  });
  const small = await client.call(hset('1'));
  const large = client.send(client.requestOf(hset(LARGE.slice(50_000))));
  await untilPostponed();
  const { frames } = client;
  client.send({ ping: true });
  await vi.waitUntil(() => client.frames > frames, { interval: 1 });
  expect(client.replies.map(({ id }) => id)).toEqual([watch, small.id]);
  release();
  await client.next(({ id }) => id === large);
  expect(client.replies.map(({ id }) => id)).toEqual([watch, small.id, watch, large]);
});
