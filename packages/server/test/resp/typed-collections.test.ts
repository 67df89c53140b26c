import { Collections } from '@smalti/collections';
import type { KeyspaceClient } from '@smalti/collections/internal';
import { Observers } from '@smalti/collections/internal/backend';
import { silentLogger } from '@smalti/core';
import { nodeClock, nodeRandom } from '@smalti/platform-node';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { RespServer } from '../../src/resp/resp-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';
import { RawClient, request } from '../support/raw-client.ts';
import { readReplies } from '../support/replies.ts';

/*
 * A Redis client can read what the typed collections write, and vice versa. Both are compared with a plain
 * JavaScript model.
 */

const group = new FakeGroup();
let server: RespServer;
let port: number;
const client: KeyspaceClient = {
  execute: (command) => group.execute(command),
  query: (query) => group.query(query, 'strong'),
  peek: (query) => group.machine.query(query),
  conditionOn: (key, member) => group.machine.conditionOn(key, member),
  holds: (condition) => group.machine.holds(condition),
  changes: group.machine.changes,
  observers: new Observers({
    machine: group.machine,
    clock: nodeClock,
    random: nodeRandom,
    time: () => group.time,
  }),
  clock: nodeClock,
  random: nodeRandom,
  logger: silentLogger,
  time: () => group.time,
  applied: () => group.applied,
  ended: new AbortController().signal,
  reaches: async () => {},
};
const collections = new Collections(client);

beforeAll(async () => {
  server = new RespServer(fakeService(group), silentLogger);
  port = await server.listen('127.0.0.1:0');
});
afterAll(() => server.close(10));
beforeEach(async () => {
  await group.execute({ op: 'flushall' });
});

/** Returns the replies to the calls: strings unchanged, and arrays as their items. */
async function redis(...calls: readonly (readonly string[])[]): Promise<string[][]> {
  const client = new RawClient(port);
  client.send([...calls, ['QUIT']].map((call) => request(...call)).join(''));
  const replies = readReplies(await client.rest()).slice(0, -1);
  return replies.map((reply) => {
    const [head = '', ...items] = reply.split('\n');
    return (head.startsWith('*') ? items : [head]).map((item) =>
      item.startsWith('"') ? JSON.parse(item) : item,
    );
  });
}

async function collect<T>(from: AsyncIterable<T>): Promise<T[]> {
  const found: T[] = [];
  for await (const each of from) found.push(each);
  return found;
}

let state = 7;
function randomBelow(end: number): number {
  state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
  return (state >>> 8) % end;
}
const name = (): string => 'abcdef'.charAt(randomBelow(6));
/** Both APIs encode numbers identically. */
const value = (): number => randomBelow(10);
/** Runs `count` steps, each through either the typed API or the Redis protocol. */
async function steps(typed: readonly (() => Promise<unknown>)[], count = 60): Promise<void> {
  for (let i = 0; i < count; i++) await typed[randomBelow(typed.length)]?.();
}

describe('written by the typed API or by Redis clients, and read by both', () => {
  it('a map', async () => {
    const [map, model] = [collections.map<number>('k'), new Map<string, number>()];
    const set = (): [string, number] => {
      const entry: [string, number] = [name(), value()];
      model.set(...entry);
      return entry;
    };
    const remove = (): string => {
      const key = name();
      model.delete(key);
      return key;
    };
    await steps([
      () => map.set(...set()),
      () => map.delete(remove()),
      () => redis(['HSET', 'k', ...set().map(String)]),
      () => redis(['HDEL', 'k', remove()]),
    ]);
    const expected = [...model].sort(([a], [b]) => (a < b ? -1 : 1));
    expect(await collect(map)).toEqual(expected);
    expect(await redis(['HGETALL', 'k'])).toEqual([expected.flat().map(String)]);
  });

  it('a set', async () => {
    const [set, model] = [collections.set('k'), new Set<string>()];
    const add = (): string => {
      const member = name();
      model.add(member);
      return member;
    };
    const remove = (): string => {
      const member = name();
      model.delete(member);
      return member;
    };
    await steps([
      () => set.add(add()),
      () => set.delete(remove()),
      () => redis(['SADD', 'k', add()]),
      () => redis(['SREM', 'k', remove()]),
    ]);
    const expected = [...model].sort();
    expect(await collect(set)).toEqual(expected);
    expect((await redis(['SMEMBERS', 'k']))[0]?.sort()).toEqual(expected);
  });

  it('a vec', async () => {
    const [vec, model] = [collections.vec<number>('k'), [] as number[]];
    const push = (): number => {
      const each = value();
      model.push(each);
      return each;
    };
    await steps([
      () => vec.push(push()),
      () => redis(['RPUSH', 'k', String(push())]),
      async () => expect((await vec.popFront()).value).toBe(model.shift()),
      async () => {
        const last = model.pop();
        expect(await redis(['RPOP', 'k'])).toEqual([[last === undefined ? '$-1' : String(last)]]);
      },
      async () => {
        const [at, each] = [randomBelow(model.length + 1), value()];
        model.splice(at, 0, each);
        await vec.insert(at, [each]);
      },
    ]);
    expect(await collect(vec)).toEqual(model);
    expect(await redis(['LRANGE', 'k', '0', '-1'])).toEqual([model.map(String)]);
  });

  it('a priority queue', async () => {
    const queue = collections.priorityQueue<number>('k');
    const model = new Map<string, { priority: number; value: number | undefined }>();
    const sorted = () => [...model].sort(([a, x], [b, y]) => x.priority - y.priority || (a < b ? -1 : 1));
    await steps([
      async () => {
        const [key, priority, each] = [name(), value(), value()];
        model.set(key, { priority, value: each });
        await queue.set(key, priority, each);
      },
      // A Redis client does not interpret the item's value, so `ZADD` changes only the priority.
      async () => {
        const [key, priority] = [name(), value()];
        model.set(key, { priority, value: model.get(key)?.value });
        await redis(['ZADD', 'k', String(priority), key]);
      },
      async () => {
        const [first] = sorted();
        if (first !== undefined) model.delete(first[0]);
        expect((await queue.popMin()).value?.key).toBe(first?.[0]);
      },
      async () => {
        const last = sorted().at(-1);
        if (last !== undefined) model.delete(last[0]);
        expect((await redis(['ZPOPMAX', 'k']))[0]?.[0]).toBe(last?.[0]);
      },
    ]);
    expect(await collect(queue)).toEqual(sorted().map(([key, entry]) => ({ key, ...entry })));
    const scores = sorted().flatMap(([key, { priority }]) => [key, String(priority)]);
    expect(await redis(['ZRANGE', 'k', '0', '-1', 'WITHSCORES'])).toEqual([scores]);
  });

  it('a cell', async () => {
    const cell = collections.cell<number>('k');
    await cell.set(5);
    expect(await redis(['INCR', 'k'], ['GET', 'k'])).toEqual([[':6'], ['6']]);
    expect(await cell.get()).toBe(6);
    expect(await collections.once<number>('k').set(7)).toMatchObject({ exchanged: false, current: 6 });
  });

  it('the writes of a transaction, except for jobs, which Redis clients cannot see', async () => {
    const [users, orders] = [collections.map<number>('users'), collections.vec<number>('orders')];
    const mails = collections.queue<string>('mails');
    await redis(['HSET', 'users', 'ada', '36']);
    await collections.transaction(async (tx) => {
      const age = (await tx.on(users).get('ada')) ?? 0;
      tx.on(users).set('ada', age + 1);
      tx.on(orders).extend([1, 2]);
      tx.on(mails).put('hello');
    });
    expect(await redis(['HGET', 'users', 'ada'], ['LRANGE', 'orders', '0', '-1'])).toEqual([
      ['37'],
      ['1', '2'],
    ]);
    expect(await redis(['DBSIZE'], ['DEL', 'mails', 'qmails'], ['FLUSHALL'], ['KEYS', '*'])).toEqual([
      [':2'],
      [':0'],
      ['+OK'],
      [],
    ]);
    expect([await users.size(), await mails.size()]).toEqual([0, 1]);
  });
});
