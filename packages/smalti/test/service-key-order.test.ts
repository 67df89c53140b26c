import { silentLogger as logger } from '@smalti/core';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import {
  connectService,
  connectSmalti,
  defineMachine,
  defineService,
  mapOf,
  openSmalti,
} from '../src/index.ts';

const name = 'example.com/scores';
const echo = (_: unknown, input: object) => ({ z: Object.keys(input), input });
const scores = defineService({
  name,
  state: { scores: mapOf<number>() },
  commands: { echo, score: ({ scores }, [who, points]: [string, number]) => scores.set(who, points) },
  queries: {
    echo,
    ranking: ({ scores }) =>
      Object.fromEntries([...scores].sort((a, b) => b[1] - a[1]).map(([who]) => [who, true])),
  },
});

const member = await openSmalti({ machine: scores, inMemory: true, http: '127.0.0.1:0', logger });
afterAll(() => member.close());
const address = member.servers.http as string;

async function connected<Client extends { close(): Promise<void> }>(
  connecting: Promise<Client>,
): Promise<Client> {
  const client = await connecting;
  onTestFinished(() => client.close());
  return client;
}

async function echoes({
  commands,
  queries,
}: Record<'commands' | 'queries', { echo(input: object): Promise<unknown> }>) {
  return [await commands.echo({ b: 1, a: 2 }), await queries.echo({ b: 1, a: 2 })].map((each) =>
    JSON.stringify(each),
  );
}

it.each([
  ['a member', async () => member],
  ["a client with the service's type", () => connected(connectService<typeof scores>(address))],
  ["a client with the service's definition", () => connected(connectSmalti(address, { machine: scores }))],
])('keeps the order of keys for %s', async (_, open) => {
  const expected = '{"z":["b","a"],"input":{"b":1,"a":2}}';
  expect(await echoes(await open())).toEqual([expected, expected]);
});

it('sorts the results for a client of defineMachine, which reads no other order', async () => {
  const machine = defineMachine({ name, state: {}, commands: { echo }, queries: { echo } });
  const expected = '{"input":{"a":2,"b":1},"z":["a","b"]}';
  expect(await echoes(await connected(connectSmalti(address, { machine })))).toEqual([expected, expected]);
});

it('yields a live result in which only the order has changed', async () => {
  const client = await connected(connectService<typeof scores>(address));
  const iterators = [member.live.ranking(), client.live.ranking()];
  const store = client.stores.ranking();
  onTestFinished(store.subscribe(() => {}));
  await member.commands.score(['max', 5]);
  for (const [points, expected] of [
    [1, ['max', 'ada']],
    [9, ['ada', 'max']],
  ] as const) {
    await client.commands.score(['ada', points]);
    for (const each of iterators) expect(Object.keys((await each.next()).value)).toEqual(expected);
    await expect.poll(() => Object.keys(store.getSnapshot().data ?? {})).toEqual(expected);
  }
});
