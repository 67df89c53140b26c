import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freeAddresses } from '@smalti/config/free-port';
import { RespClient } from '@smalti/config/resp-client';
import { silentLogger } from '@smalti/core';
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import {
  type Collections,
  connectSmalti,
  type IssuedGrants,
  issueTicket,
  openSmalti,
  type Smalti,
  type TopicEvent,
  textCodec,
} from '../src/index.ts';

const home = mkdtempSync(join(tmpdir(), 'smalti-topics-'));
const [password, key, logger] = ['the password of the topic tests', 'k'.repeat(32), silentLogger];
const peers = await freeAddresses(3);
const servers = { http: '127.0.0.1:0', redis: '127.0.0.1:0', password, ticketKey: 't'.repeat(32) };
const members = (await Promise.all(
  peers.map((listen, at) =>
    openSmalti({
      data: join(home, `n${at}`),
      listen,
      peers,
      key,
      logger,
      ...servers,
      notifyKeyspaceEvents: 'Eh',
    }),
  ),
)) as [Smalti, Smalti, Smalti];
const [first, second, third] = members;
const client = await connectSmalti(second.servers.http as string, { password, logger });

afterAll(async () => {
  await client.close();
  await Promise.all(members.map((member) => member.close()));
  rmSync(home, { recursive: true });
});

const LONG_TIMEOUT = { timeout: 60_000 };
const range = (length: number) => Array.from({ length }, (_, i) => i);
const message = <T>(value: T) => ({ type: 'message', value });

async function take<T>(from: AsyncIterator<T>, count: number): Promise<T[]> {
  const found: T[] = [];
  while (found.length < count) found.push((await from.next()).value);
  return found;
}

async function connectRedis({ servers }: Smalti): Promise<RespClient> {
  const redis = await RespClient.connect(`127.0.0.1:${servers.redis?.split(':')[1]}`, LONG_TIMEOUT.timeout);
  onTestFinished(() => redis.close());
  await redis.call('AUTH', password);
  return redis;
}

describe.each<[string, Collections]>([
  ['member', third],
  ['client', client],
])('the topics of a %s', (side, smalti) => {
  it('exchange messages with another node in order, each after the earlier writes', async () => {
    const [here, there] = [smalti.topic<number>(`${side} ü`), first.topic<number>(`${side} ü`)];
    using mine = await here.subscribe();
    using theirs = await there.subscribe();
    const cell = smalti.cell<number>(`${side} written`);
    const counts = range(1_500).map((i) => {
      if (i % 500 === 0) void cell.set(i);
      return here.publish(i);
    });
    expect(await take(theirs, 1)).toEqual([message(0)]);
    expect(await first.cell(`${side} written`).get()).toBeDefined();
    expect(new Set(await Promise.all(counts))).toEqual(new Set([2]));
    expect(await take(theirs, 1_499)).toEqual(range(1_500).slice(1).map(message));
    await there.publish(-1);
    expect(await take(mine, 1_501)).toEqual([...range(1_500), -1].map(message));
  });

  it('are the Redis channels of the same name', async () => {
    const redis = await connectRedis(first);
    const topic = smalti.topic(`${side}:redis`, { codec: textCodec });
    using subscription = await topic.subscribe();
    expect(await redis.call('PUBLISH', `${side}:redis`, '')).toBe(1);
    expect(await take(subscription, 1)).toEqual([message('')]);
    expect(await redis.call('PSUBSCRIBE', `${side}:r*`)).toEqual(['psubscribe', `${side}:r*`, 1]);
    expect(await topic.publish('typed')).toBe(2);
    await expect
      .poll(() => redis.messages, LONG_TIMEOUT)
      .toEqual([['pmessage', `${side}:r*`, `${side}:redis`, 'typed']]);
  });

  it('drop the oldest messages of a reader that falls behind', async () => {
    const topic = smalti.topic<number>(`${side} slow`);
    using slow = await topic.subscribe({ maxBytes: 140 });
    using quick = await topic.subscribe();
    await Promise.all(range(5).map((i) => topic.publish(i)));
    await take(quick, 5);
    expect(await take(slow, 3)).toEqual([{ type: 'lagged' }, message(3), message(4)]);
  });

  it('unsubscribe when a loop is left, a signal aborts or a message cannot be decoded', async () => {
    const name = `${side} ending`;
    const [topic, abort, onError] = [smalti.topic(name), new AbortController(), vi.fn()];
    const aborted = (await topic.subscribe({ signal: abort.signal })).next();
    const [strict, lenient] = [await topic.subscribe(), await topic.subscribe({ onError })];
    abort.abort();
    expect(await aborted).toEqual({ done: true, value: undefined });
    await first.topic(name, { codec: textCodec }).publish('no JSON');
    await first.topic(name).publish(1);
    await expect(strict.next()).rejects.toMatchObject({ code: 'ENCODING' });
    const events: TopicEvent<unknown>[] = [];
    for await (const event of lenient) if (events.push(event) === 1) break;
    expect([events, onError.mock.calls.length]).toEqual([[message(1)], 1]);
    await vi.waitFor(async () => expect(await first.topic(name).publish(2)).toBe(0), LONG_TIMEOUT);
  });

  it('refuse invalid arguments', async () => {
    const long = smalti.topic('n'.repeat(70_000));
    await expect(long.publish(1)).rejects.toMatchObject({ code: 'COMMAND_TOO_LARGE' });
    await expect(long.subscribe()).rejects.toMatchObject({ code: 'COMMAND_TOO_LARGE' });
    await expect(smalti.topic('t').publish(undefined)).rejects.toMatchObject({ code: 'ENCODING' });
    await expect(smalti.topic('t').subscribe({ maxBytes: 0 })).rejects.toMatchObject({ code: 'BAD_OPTION' });
    const signal = AbortSignal.abort();
    await expect(smalti.topic('t').subscribe({ signal })).rejects.toMatchObject({ code: 'ABORTED' });
    await expect(smalti.topic('t').publish(1, { signal })).rejects.toMatchObject({ code: 'ABORTED' });
  });
});

it('a script publishes once from any node, in order with the other messages of its connection', async () => {
  using subscription = await first.topic<number>('script').subscribe();
  const script = (value: number) => `return redis.call('publish', 'script', ${value})`;
  const undone = "redis.call('publish', 'script', 0) return string.rep(string.rep('x', 1000), 17000)";
  for (const member of members) {
    const redis = await connectRedis(member);
    const replies = await redis.pipeline([
      ['EVAL', script(1), '0'],
      ['PUBLISH', 'script', '2'],
      ['EVAL', undone, '0'],
      ['MULTI'],
      ['EVAL', script(3), '0'],
      ['PUBLISH', 'script', '4'],
      ['EXEC'],
    ]);
    expect(replies.at(-1)).toEqual([1, 1]);
    expect(await take(subscription, 4)).toEqual([1, 2, 3, 4].map(message));
  }
  const redis = await connectRedis(first);
  expect(String(await redis.call('EVAL_RO', script(5), '0'))).toMatch(/on @user_script:1\.$/);
  expect(await redis.call('PUBLISH', 'script', '6')).toBe(1);
  expect(await take(subscription, 1)).toEqual([message(6)]);
});

it.each([
  ['small', '0'],
  ['too large for the log', '0'.repeat(65_537)],
])(
  'the messages and the notifications of a pipeline keep their order on another node, if a message is %s',
  async (_, payload) => {
    const [subscriber, publisher] = [await connectRedis(first), await connectRedis(second)];
    for (const channel of ['__keyevent@0__:hset', 'ordered']) await subscriber.call('SUBSCRIBE', channel);
    const publish = ['PUBLISH', 'ordered', payload];
    await publisher.pipeline(range(10).flatMap((i) => [publish, ['HSET', `hash${i}`, 'f', 'v']]));
    const order = () => subscriber.messages.join().match(/ordered|hash\d/g) ?? [];
    await vi.waitFor(() => expect(order()).toHaveLength(20), LONG_TIMEOUT);
    expect(order()).toEqual(range(10).flatMap((i) => ['ordered', `hash${i}`]));
  },
);

it('keyspace notifications follow the option, until CONFIG SET changes them on all nodes', async () => {
  using hashes = await first.topic('__keyevent@0__:hset', { codec: textCodec }).subscribe();
  using strings = await third.topic('__keyevent@0__:set', { codec: textCodec }).subscribe();
  await client.cell('unnoticed').set(1);
  await client.map('users').set('ada', 1);
  expect(await take(hashes, 1)).toEqual([message('users')]);
  const [redis, name] = [await connectRedis(second), 'notify-keyspace-events'];
  const replies = await redis.pipeline([
    ['CONFIG', 'SET', name, 'E$'],
    ['CONFIG', 'GET', name],
  ]);
  expect(replies).toEqual(['OK', [name, '$E']]);
  await client.cell('noticed').set(1);
  expect(await take(strings, 1)).toEqual([message('noticed')]);
});

it('a client receives its own burst, although it exceeds the queue for a subscriber', async () => {
  const topic = client.topic('echo', { codec: textCodec });
  using subscription = await topic.subscribe({ maxBytes: 2 ** 30 });
  await Promise.all(range(300).map(() => topic.publish('x'.repeat(100_000))));
  await topic.publish('last');
  let count = 0;
  for await (const event of subscription) {
    if (event.type === 'lagged' || event.value === 'last') break;
    count++;
  }
  expect(count).toBe(300);
});

it('a ticket needs read to subscribe, and write to publish', async () => {
  const connectWith = async (grants: IssuedGrants) =>
    connectSmalti(first.servers.http as string, {
      ticket: await issueTicket({ key: servers.ticketKey, subject: 'ada', grants }),
      logger,
    });
  await using reader = await connectWith({ read: [{ prefix: '' }] });
  await using writer = await connectWith({ write: [{ prefix: 'room:' }] });
  using subscription = await reader.topic('room:1').subscribe();
  const denied = [
    reader.topic('room:1').publish('denied'),
    reader.topic('__keyevent@1__:set').subscribe(),
    writer.topic('other').publish('denied'),
    writer.topic('other').subscribe(),
  ];
  for (const { status, ...outcome } of await Promise.allSettled(denied))
    expect(outcome, status).toMatchObject({ reason: { code: 'DENIED' } });
  await writer.topic('room:1').publish('allowed');
  expect(await take(subscription, 1)).toEqual([message('allowed')]);
});

it('a member sends its last message before it closes, and its client subscribes on another node', async () => {
  // A client starts at a random address, and this client must start at the last address.
  const random = vi.spyOn(Math, 'random').mockReturnValue(0.99);
  const addresses = members.map(({ servers }) => servers.http as string);
  await using moving = await connectSmalti(addresses, { password, logger }).finally(() =>
    random.mockRestore(),
  );
  using remote = await moving.topic('failover').subscribe();
  using local = await first.topic('last').subscribe();
  const ended = (await third.topic('quiet').subscribe()).next();
  void third.cell('last').set(1);
  void third.topic('last').publish('goodbye');
  await third.close();
  expect(await take(local, 1)).toEqual([message('goodbye')]);
  expect(await ended).toMatchObject({ done: true });
  await expect(third.topic('last').publish('late')).rejects.toMatchObject({ code: 'GROUP_CLOSED' });
  await expect(third.topic('last').subscribe()).rejects.toMatchObject({ code: 'GROUP_CLOSED' });
  expect(await take(remote, 1)).toEqual([{ type: 'lagged' }]);
  await second.topic('failover').publish('moved');
  expect(await take(remote, 1)).toEqual([message('moved')]);
});
