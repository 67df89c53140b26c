import { needs } from '@smalti/config/requirements';
import { silentLogger } from '@smalti/core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { RespServer } from '../../src/resp/resp-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';
import { RawClient, request } from '../support/raw-client.ts';
import { portOf, type RedisServer, startRedis } from '../support/redis-server.ts';
import { readReplies, sortItems } from '../support/replies.ts';
import * as calls from './calls-of-redis.ts';
import * as callsOfVersion4 from './calls-of-version-4.ts';
import { randomCalls, UNMIXED_TYPES } from './random-calls.ts';

/** Every exported list of calls with its name, so that a new list runs without being registered. */
const LISTS = Object.entries({ ...calls, ...callsOfVersion4 }).flatMap(([name, lines]) =>
  typeof lines === 'function' ? [] : [{ name, lines }],
);

let redis: RedisServer | null;
let server: RespServer;
let port: number;
const group = new FakeGroup();

beforeAll(async () => {
  redis = await startRedis();
  server = new RespServer(fakeService(group), silentLogger);
  port = await server.listen('127.0.0.1:0');
});

afterAll(async () => {
  await server.close(10);
  await redis?.stop();
});

/**
 * The commands whose replies are unordered, which RESP2 does not mark. The value is the number of consecutive
 * items that belong together.
 */
const UNORDERED: Readonly<Record<string, 1 | 2>> = {
  HGETALL: 2,
  HKEYS: 1,
  HVALS: 1,
  SMEMBERS: 1,
  SINTER: 1,
  SUNION: 1,
  SDIFF: 1,
  KEYS: 1,
};

/** Blanks the times and the radix tree's counts in the replies about streams. */
function withoutTimes(line: string, reply: string): string {
  if (/^XPENDING( \S+){4}/.test(line)) return reply.replace(/:\d+(\W+:\d+)/g, ':idle$1');
  if (!line.startsWith('XINFO')) return reply;
  return reply.replace(/:\d{13}/g, ':time').replace(/(idle|radix-tree-\w+)(\W+)\d+/g, '$1$2');
}

/**
 * Returns the reply to each line on an empty server. `''` is an empty argument, and `_` stands for a space.
 */
async function answers(at: number, protocol: 2 | 3, lines: readonly string[]): Promise<readonly string[]> {
  const client = new RawClient(at);
  const words = lines.map((line) =>
    line.split(' ').map((word) => (word === "''" ? '' : word.replaceAll('_', ' '))),
  );
  const calls = [['FLUSHALL'], ['HELLO', String(protocol)], ...words, ['QUIT']];
  client.send(calls.map((call) => request(...call)).join(''));
  const replies = readReplies(await client.rest()).slice(2, -1);
  return lines.map((line, index) => {
    const [name = ''] = line.split(' ');
    const width = UNORDERED[name.toUpperCase()];
    const reply = withoutTimes(line, replies[index] ?? 'nothing');
    return `${line} => ${width !== undefined && reply.startsWith('*') ? sortItems(reply, width) : reply}`;
  });
}

async function compare(lines: readonly string[]): Promise<void> {
  for (const protocol of [2, 3] as const) {
    expect(await answers(port, protocol, lines)).toEqual(await answers(portOf(redis), protocol, lines));
  }
}

describe('replies match those of Redis', needs('redisServer'), () => {
  it.for(LISTS)('for $name', ({ lines }) => compare(lines));
  it.for(UNMIXED_TYPES)('for random commands of the type %s', async (type) => {
    for (const seed of [1, 2, 3]) await compare(randomCalls(seed, 1_000, [type]));
  });
  it.for([1, 2, 3, 4, 5])('for random commands: seed %i', (seed) => compare(randomCalls(seed, 1_000)));
});

describe('replies inside MULTI match those of Redis', needs('redisServer'), () => {
  /**
   * Scans need a leader that runs scripts, and the other commands control transactions or the connection
   * themselves.
   */
  const LEFT_OUT = /^(?:[HSZ]?SCAN|KEYS|RANDOMKEY|MULTI|EXEC|DISCARD|WATCH|RESET|QUIT)\b/i;

  /**
   * Returns the replies to each line and to its `EXEC`. The transaction's array is taken off, so that
   * unordered replies can be sorted.
   */
  async function queued(at: number, protocol: 2 | 3, lines: readonly string[]): Promise<string[]> {
    const replies = await answers(
      at,
      protocol,
      lines.flatMap((line) => ['MULTI', line, 'EXEC']),
    );
    return lines.map((line, index) => {
      const items = withoutTimes(line, replies[3 * index + 2] ?? '').split(/\s/);
      const isUnordered = (line.split(' ')[0] ?? '').toUpperCase() in UNORDERED;
      return `${replies[3 * index + 1]} ${(isUnordered ? items.sort() : items).join(' ')}`;
    });
  }

  it.each([2, 3] as const)('in RESP%i', async (protocol) => {
    // A transaction limits the size of its replies.
    for (const list of LISTS.filter(({ name }) => name !== 'largeCalls')) {
      const lines = list.lines.filter((line) => !LEFT_OUT.test(line));
      expect(await queued(port, protocol, lines)).toEqual(await queued(portOf(redis), protocol, lines));
    }
  });
});

/** What exists before `WATCH k`, and what another client does between `WATCH` and `EXEC`. */
const WATCHED: readonly (readonly [before: string, between: string])[] = [
  ['PING', 'RPUSH k job;LPOP k'],
  ['PING', 'HSET k f 1;DEL k'],
  ['PING', 'SET k 1;DEL k'],
  ['PING', 'SET k 1;FLUSHALL'],
  ['PING', 'DEL k;LPOP k;SET other 1;FLUSHALL'],
  ['SET k 1', 'SET k 1'],
  ['SET k 1', 'INCR k;DECR k'],
  ['SET k 1', 'DEL k;SET k 1'],
  ['SET k 1', 'RENAME k other;RENAME other k'],
  ['SET k 1', 'EXPIRE k 100;PERSIST k'],
  ['SET k 1', 'FLUSHALL'],
  ['SET k 1', 'SETNX k 2;PERSIST k;GETEX k PERSIST;LPUSH k a;COPY k other'],
  ['RPUSH k a', 'RPUSH k b;RPOP k'],
  ['RPUSH k a', 'DEL k;RPUSH k a'],
  ['HSET k f 1', 'HSET k f 1'],
  ['SADD k a', 'SADD k a;SREM k b'],
  ['ZADD k 1 a', 'ZADD k 1 a'],
];

/** `WATCH` cases like those of `WATCHED`, but across databases. They need state machine version 4. */
const WATCHED_ACROSS_DATABASES: typeof WATCHED = [
  ['PING', 'SELECT 1;SET k 1;FLUSHDB'],
  ['PING', 'SELECT 1;SET k 1;MOVE k 0'],
  ['PING', 'SELECT 1;SET k 1;COPY k k DB 0'],
  ['PING', 'SELECT 1;SET k 1;SWAPDB 0 1'],
  ['PING', 'SET other 1;SWAPDB 0 1'],
  ['SET k 1', 'COPY k k DB 1;SWAPDB 0 1'],
  ['SET k 1', 'SWAPDB 0 1;SWAPDB 0 1'],
  ['SET k 1', 'SWAPDB 1 2'],
  ['RPUSH k a', 'SWAPDB 0 1;SWAPDB 0 1'],
  ['RPUSH k a', 'MOVE k 1;SELECT 1;MOVE k 0'],
];

async function watchedExec(at: number, before: string, between: string): Promise<string> {
  const client = new RawClient(at);
  await answers(at, 2, [before]);
  await client.ask('WATCH k\r\n', '+OK\r\n');
  const other = new RawClient(at);
  other.send(`${between.replaceAll(';', '\r\n')}\r\nQUIT\r\n`);
  await other.rest();
  client.send('MULTI\r\nSET done 1\r\nEXEC\r\nGET done\r\nQUIT\r\n');
  return `${before}, ${between} => ${await client.rest()}`;
}

describe('EXEC aborts after WATCH when it does in Redis', needs('redisServer'), () => {
  it('in one database, and across databases', async (context) => {
    const own = new RespServer(fakeService(new FakeGroup()), silentLogger);
    const port = await own.listen('127.0.0.1:0');
    context.onTestFinished(() => own.close(10));
    for (const [before, between] of [...WATCHED, ...WATCHED_ACROSS_DATABASES]) {
      expect(await watchedExec(port, before, between)).toBe(
        await watchedExec(portOf(redis), before, between),
      );
    }
  });
});
