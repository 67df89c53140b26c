import { needs } from '@smalti/config/requirements';
import { THOROUGH } from '@smalti/config/thorough';
import { silentLogger } from '@smalti/core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { MAX_PUSHED_BYTES } from '../../src/resp/resp-connection.ts';
import { RespServer } from '../../src/resp/resp-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';
import { RawClient, request } from '../support/raw-client.ts';
import { portOf, type RedisServer, startRedis } from '../support/redis-server.ts';
import { readReplies } from '../support/replies.ts';
import * as calls from './calls-of-redis.ts';
import { bitCalls, databaseCalls, sortCalls, streamCalls } from './calls-of-version-4.ts';
import { randomCalls } from './random-calls.ts';

const group = new FakeGroup();
const server = new RespServer(fakeService(group), silentLogger);
const port = await server.listen('127.0.0.1:0');
let redis: RedisServer | null;

beforeAll(async () => {
  redis = await startRedis();
});

afterAll(async () => {
  await server.close(10);
  await redis?.stop();
});

/** `''` is an empty argument, and `_` within a word stands for a space. */
function encode(line: string): string {
  const words = line.split(' ').map((word) => (word === "''" ? '' : word));
  return request(...words.map((word) => (word.includes('__') ? word : word.replaceAll('_', ' '))));
}

function connect(at = port): RawClient {
  const client = new RawClient(at);
  onTestFinished(() => void client.socket.destroy());
  return client;
}

const exchange = (client: RawClient, ...lines: readonly string[]) => client.exchange(lines.map(encode));

/**
 * Runs each step on the connection that it names: a, b or c. Returns the replies, and the messages that each
 * step has caused on a and b.
 */
async function transcript(at: number, protocol: 2 | 3, steps: readonly string[]): Promise<string[]> {
  const clients = { a: connect(at), b: connect(at), c: connect(at) };
  for (const client of Object.values(clients)) await exchange(client, `HELLO ${protocol}`);
  const seen: string[] = [];
  for (const step of steps) {
    const replies = await exchange(clients[step[0] as 'a'], ...step.slice(2).split(';'));
    seen.push(JSON.stringify([step, replies, await exchange(clients.a), await exchange(clients.b)]));
  }
  for (const client of Object.values(clients)) await exchange(client, 'RESET');
  return seen;
}

// biome-ignore format: related steps share a line
const STEPS = [
  'a UNSUBSCRIBE;PUNSUBSCRIBE;SUNSUBSCRIBE;UNSUBSCRIBE x y', 'c PUBLISH x nobody;SPUBLISH x nobody',
  'a SUBSCRIBE x y x', 'b SUBSCRIBE x;PSUBSCRIBE x*', 'c PUBLISH x 1;PUBLISH y 2;PUBLISH xy 3;PUBLISH z 4', "c PUBLISH x ''", 'c PUBLISH x \xff\r\n\x00',
  'a GET k;PING;PING hello;PING a b;NOSUCH;GET;PUBLISH z 1', "a SUBSCRIBE '';PSUBSCRIBE *", "c PUBLISH '' empty", "a UNSUBSCRIBE '';PUNSUBSCRIBE",
  'a SSUBSCRIBE x s', 'c SPUBLISH x sharded;PUBLISH s plain', 'c PUBSUB NUMSUB x y z;PUBSUB NUMSUB;PUBSUB NUMPAT;PUBSUB SHARDNUMSUB x y',
  'c PUBSUB CHANNELS y*;PUBSUB CHANNELS none;PUBSUB SHARDCHANNELS s;PUBSUB CHANNELS a b;PUBSUB NUMPAT x;PUBSUB NOSUCH;PUBSUB',
  'c PUBLISH x;SUBSCRIBE;PSUBSCRIBE;SSUBSCRIBE;SPUBLISH x', 'c SELECT 3;PUBLISH x any-database;SELECT 0',
  'c MULTI;SET k 1;PUBLISH x first;PUBSUB NUMPAT;PUBLISH x second;EXEC', 'c MULTI;PUBLISH x only;EXEC', 'c MULTI;PUBLISH x no;DISCARD', 'c MULTI;PUBLISH x no;NOSUCH;EXEC',
  'c WATCH k;SET k 2;MULTI;PUBLISH x no;EXEC', 'c SET k 3;PUBLISH x 1;INCR k;PUBLISH x 2;PUBSUB NUMSUB x',
  'b PUNSUBSCRIBE x*;PSUBSCRIBE [a-c]?\\*', 'c PUBLISH bz* 1;PUBLISH bzz 2', 'a UNSUBSCRIBE y;UNSUBSCRIBE;GET k;SUNSUBSCRIBE s;SUNSUBSCRIBE;GET k',
  'b RESET;GET k', 'c PUBLISH x gone;PUBSUB CHANNELS;PUBSUB NUMPAT',
  'c CLIENT REPLY OFF;INCR k;NOSUCH;CLIENT REPLY SKIP;INCR k;MULTI;INCR k;EXEC;CLIENT REPLY ON;GET k', 'c CLIENT REPLY OFF;GET k;RESET;GET k',
  'c CLIENT REPLY SKIP;INCR k;INCR k;CLIENT REPLY SKIP;CLIENT REPLY SKIP;GET k;CLIENT REPLY SKIP;CLIENT REPLY ON;CLIENT REPLY SKIP;RESET',
  'a CLIENT REPLY OFF;SUBSCRIBE x;PING;UNSUBSCRIBE;CLIENT REPLY ON', 'a CLIENT REPLY SKIP;PSUBSCRIBE x', 'c PUBLISH x heard',
];

/** Returns each line with the notifications that it has caused. */
async function notifications(at: number, flags: string, lines: readonly string[]): Promise<string[]> {
  const [subscriber, writer] = [connect(at), connect(at)];
  await exchange(writer, 'FLUSHALL', `CONFIG SET notify-keyspace-events ${flags}`);
  await exchange(subscriber, 'PSUBSCRIBE *');
  await exchange(
    writer,
    ...lines.flatMap((line) => ['PUBLISH line -', line]),
    "CONFIG SET notify-keyspace-events ''",
  );
  const found: string[] = [];
  for (const reply of await exchange(subscriber, 'RESET')) {
    const [, , , channel = '', payload] = reply.split('\n');
    if (channel === '"line"') found.push(`${lines[found.length]} =>`);
    else if (payload !== undefined) found.push(`${found.pop()} ${channel} ${payload}`);
  }
  return found;
}

describe('publish and subscribe behave as in Redis', needs('redisServer'), () => {
  it.for([2, 3] as const)('in RESP%i', async (protocol) => {
    const expected = await transcript(portOf(redis), protocol, STEPS);
    expect(await transcript(port, protocol, STEPS)).toEqual(expected);
  });

  const { stringCalls, hashCalls, listCalls, setCalls, sortedSetCalls, generalCalls } = calls;
  const lists = {
    stringCalls,
    hashCalls,
    listCalls,
    setCalls,
    sortedSetCalls,
    generalCalls,
    bitCalls,
    databaseCalls,
    sortCalls,
    streamCalls,
  };
  const cases: [string, string, readonly string[]][] = [
    ...Object.entries(lists).map(([name, lines]): [string, string, readonly string[]] => [
      name,
      'EAn',
      lines,
    ]),
    ['random commands', 'KEAn', randomCalls(1, 1_000)],
    ['random stream commands', 'EAn', randomCalls(1, 500, ['stream'])],
    ['some classes', 'Klh', randomCalls(2, 300)],
    ['no kind of channel', 'A', randomCalls(2, 20)],
  ];
  it.for(cases)('in the keyspace notifications of %s', async ([, flags, all]) => {
    // If a key is set with an expiry in the past, Redis removes it when it is next used, whereas Smalti
    // removes it at once.
    const lines = all.filter((line) => !/^(?:MULTI|EXEC|DISCARD)| BLOCK |^SET .* EXAT 1$/i.test(line));
    const expected = await notifications(portOf(redis), flags, lines);
    expect(await notifications(port, flags, lines)).toEqual(expected);
  });

  it('in the flags of notifications', async () => {
    const lines = ['KA', 'gKE', 'E$lshzxetdg', 'Kn', 'mE', 'K?', "''"].flatMap((flags) => [
      `CONFIG SET notify-keyspace-events ${flags}`,
      'CONFIG GET notify-keyspace-events',
    ]);
    expect(await exchange(connect(), ...lines)).toEqual(await exchange(connect(portOf(redis)), ...lines));
  });
});

describe('a subscriber', () => {
  const message = (channel: string, payload: string): string =>
    `>3\r\n${request('message', channel, payload).slice(4)}`;

  async function subscriberOf(channel: string): Promise<RawClient> {
    const client = connect();
    await exchange(client, 'HELLO 3', `SUBSCRIBE ${channel}`);
    return client;
  }

  it('receives a message only after the earlier writes of its publisher', async () => {
    const [subscriber, publisher] = [await subscriberOf('order'), connect()];
    group.held = true;
    const before = server.totalCommands;
    const replies = exchange(publisher, 'SET k 1', 'PUBLISH order 1', 'PUBLISH order 2');
    await vi.waitFor(() => expect(server.totalCommands).toBe(before + 4));
    expect(await exchange(subscriber)).toEqual([]);
    group.release();
    expect(await replies).toEqual(['+OK', ':1', ':1']);
    expect(await exchange(subscriber)).toEqual(readReplies(message('order', '1') + message('order', '2')));
  });

  it('is subscribed after one read barrier for its whole pipeline', async () => {
    const barrier = vi.spyOn(server.broker, 'caughtUp');
    expect(await exchange(connect(), 'SUBSCRIBE a', 'PSUBSCRIBE b', 'GET k')).toMatchObject({ length: 3 });
    // A wait after a transaction's entry would leave a gap between its reads and the first message.
    await exchange(connect(), 'MULTI', 'GET k', 'SUBSCRIBE a', 'EXEC');
    expect(barrier).toHaveBeenCalledOnce();
  });

  it('receives the messages of a transaction in order with its notifications', async () => {
    const [subscriber, publisher] = [await subscriberOf('among __keyspace@0__:among'), connect()];
    const transaction = ['MULTI', 'PUBLISH among 1', 'SET among 1', 'PUBLISH among 2', 'EXEC'];
    await exchange(publisher, 'CONFIG SET notify-keyspace-events K$', ...transaction);
    await exchange(publisher, "CONFIG SET notify-keyspace-events ''");
    const payloads = (await exchange(subscriber)).map((reply) => reply.split('\n')[3]);
    expect(payloads).toEqual(['"1"', '"set"', '"2"']);
  });

  it('receives the message of a transaction only after the other nodes have its earlier messages', async () => {
    const [subscriber, publisher] = [await subscriberOf('paths'), connect()];
    const received = vi.spyOn(server.broker, 'whenReceived').mockImplementationOnce(() => {});
    const replies = exchange(
      publisher,
      'PUBLISH paths 1',
      'MULTI',
      'PUBLISH paths 2',
      'EXEC',
      'PUBLISH paths 3',
    );
    await vi.waitFor(() => expect(received).toHaveBeenCalled());
    expect(await exchange(subscriber)).toEqual(readReplies(message('paths', '1')));
    received.mock.calls[0]?.[0]();
    await replies;
    expect(await exchange(subscriber)).toEqual(readReplies(message('paths', '2') + message('paths', '3')));
  });

  it.for([
    ['for other nodes through the log', true, '2', 3],
    ['for this node directly', false, '2', 2],
    ['that is large directly', true, '2'.repeat(70_000), 2],
  ] as const)('receives a message behind a transaction %s', async ([, reachesPeers, payload, entries]) => {
    const [subscriber, publisher] = [await subscriberOf('behind'), connect()];
    const spy = vi.spyOn(server.broker, 'reachesPeers').mockReturnValue(reachesPeers);
    onTestFinished(() => spy.mockRestore());
    const { applied } = group;
    const transaction = (text: string) => ['MULTI', `PUBLISH behind ${text}`, 'EXEC'];
    const replies = await exchange(
      publisher,
      ...transaction('1'),
      `PUBLISH behind ${payload}`,
      ...transaction('3'),
    );
    await exchange(publisher, 'PUBLISH behind 4');
    expect([replies[3], group.applied - applied]).toEqual([':1', entries]);
    const expected = ['1', payload, '3', '4'].map((text) => message('behind', text));
    expect(await exchange(subscriber)).toEqual(readReplies(expected.join('')));
    await exchange(subscriber, 'UNSUBSCRIBE');
  });

  it('receives messages while it blocks', async () => {
    const subscriber = await subscriberOf('blocked');
    subscriber.send(encode('BLPOP awaited 0'));
    await vi.waitFor(() => expect([...server.clients.values()].some(({ link }) => link.blocked)).toBe(true));
    await exchange(connect(), 'PUBLISH blocked 1');
    expect(await subscriber.take(message('blocked', '1').length)).toBe(message('blocked', '1'));
    await exchange(connect(), 'RPUSH awaited v');
    expect(await exchange(subscriber)).toEqual(['*2\n"awaited"\n"v"']);
  });

  it('is disconnected and unsubscribed if it stops reading', async () => {
    (await subscriberOf('slow')).socket.pause();
    const payload = 'x'.repeat(1024 * 1024);
    for (let bytes = 0; bytes <= 2 * MAX_PUSHED_BYTES; bytes += payload.length)
      server.broker.publish('channel', 'slow', payload);
    await vi.waitFor(() => expect(server.broker.subscribersOf('channel', 'slow')).toBe(0));
  });

  it.runIf(THOROUGH)('is disconnected if its pattern takes too long to match', async () => {
    const subscriber = connect();
    await exchange(subscriber, `PSUBSCRIBE *${'a'.repeat(20_000)}b`);
    expect(await exchange(connect(), `PUBLISH ${'a'.repeat(60_000)} 1`)).toEqual([':0']);
    expect(await subscriber.rest()).toBe('');
  });

  it.runIf(THOROUGH)('is disconnected if a burst of messages takes too long to match', async () => {
    const subscriber = connect();
    await exchange(subscriber, `PSUBSCRIBE *${'a'.repeat(1_000)}b`);
    for (let count = 0; count < 1_000; count++) server.broker.publishLocally('a'.repeat(2_000), '');
    expect(await subscriber.rest()).toBe('');
  });

  it('gets an error for a name that is too long', async () => {
    const long = 'c'.repeat(65_537);
    expect(await exchange(connect(), `SUBSCRIBE ${long}`, `PUBLISH ${long} 1`)).toEqual([
      expect.stringContaining('has 65537 bytes, but at most 65536'),
      expect.stringContaining('has 65537 bytes, but at most 65536'),
    ]);
  });

  it('receives messages while its replies are off', async () => {
    const subscriber = connect();
    await exchange(subscriber, 'HELLO 3');
    subscriber.send(['CLIENT REPLY OFF', 'SUBSCRIBE muted', 'PUBLISH muted 1'].map(encode).join(''));
    expect(await exchange(subscriber, 'CLIENT REPLY ON')).toEqual(
      expect.arrayContaining(readReplies(`${message('muted', '1')}+OK\r\n`)),
    );
  });

  it('is notified of a key that expires, also if a write replaces it before it is removed', async () => {
    const keys = Array.from({ length: 20 }, (_, at) => `key${at + 10}`);
    const writer = connect();
    await exchange(
      writer,
      'FLUSHALL',
      'SELECT 2',
      'CONFIG SET notify-keyspace-events Ex',
      ...keys.map((key) => `PSETEX ${key} 5 v`),
    );
    const subscriber = await subscriberOf('__keyevent@2__:expired');
    group.time += 10;
    await exchange(writer, `SET ${keys.at(-1)} new`);
    group.machine.tick({ time: group.time });
    const expired = (await exchange(subscriber)).map((reply) => JSON.parse(reply.split('\n')[3] ?? ''));
    expect(expired.sort()).toEqual(keys);
  });
});

it('CONFIG SET changes a setting of this node together with the flags of notifications', async () => {
  await exchange(connect(), 'CONFIG SET notify-keyspace-events gK slowlog-max-len 7');
  const settings = await connect().sendAndQuit([
    'CONFIG GET notify-keyspace-events',
    'CONFIG GET slowlog-max-len',
  ]);
  await exchange(connect(), "CONFIG SET notify-keyspace-events '' slowlog-max-len 128");
  expect(settings).toBe(request('notify-keyspace-events', 'gK') + request('slowlog-max-len', '7'));
});
