/*
 * The expected replies and events were compared with those of Redis 7.4.7. The default run has only Redis
 * 7.0, which lacks these commands.
 */
import { silentLogger } from '@smalti/core';
import { Redis } from 'ioredis';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { RespServer } from '../../src/resp/resp-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';

let group: FakeGroup;
let server: RespServer;
let client: Redis;

beforeEach(async () => {
  group = new FakeGroup();
  group.time = 2e12;
  server = new RespServer(fakeService(group), silentLogger);
  client = new Redis({ host: '127.0.0.1', port: await server.listen('127.0.0.1:0'), protocol: 2 });
  await client.hset('h', { a: 1, b: 2 });
});

afterEach(async () => {
  client.disconnect();
  await server.close(10);
});

function call(line: string): Promise<unknown> {
  const [name = '', ...args] = line.split(' ');
  return client.call(name, ...args).catch((error: Error) => error.message);
}

it('fields expire at their time, and the hash with its last field', async () => {
  expect(await call('HPEXPIRE h 1001 FIELDS 2 a none')).toEqual([1, -2]);
  expect(await call('HPTTL h FIELDS 3 a b none')).toEqual([1_001, -1, -2]);
  expect([await call('HTTL h FIELDS 1 a'), await call('HEXPIRETIME h FIELDS 1 a')]).toEqual([[2], [2e9 + 2]]);
  expect(await call('HEXPIREAT h 2000000005 FIELDS 1 b')).toEqual([1]);
  group.machine.tick({ time: 2e12 + 1_001 });
  expect(await call('HGETALL h')).toEqual(['b', '2']);
  group.machine.tick({ time: 2e12 + 5_000 });
  expect([await call('EXISTS h'), await call('HEXPIRE h 9 FIELDS 1 b'), await call('EXISTS h')]).toEqual([
    0,
    [-2],
    0,
  ]);
});

it.each([
  ['50 NX', [0, 1, 0]],
  ['50 XX', [1, 0, 0]],
  ['100 GT', [0, 0, 0]],
  ['101 gt', [1, 0, 0]],
  ['100 LT', [0, 1, 0]],
  ['0 LT', [2, 2, -2]],
  ['0 GT', [0, 0, 0]],
])('HEXPIRE with %s, for a field with 100 s and twice for one without a TTL', async (condition, codes) => {
  await call('HEXPIRE h 100 FIELDS 1 a');
  expect(await call(`HEXPIRE h ${condition} FIELDS 3 a b b`)).toEqual(codes);
});

it('HPERSIST removes the TTL of fields, and the key keeps its own', async () => {
  await call('EXPIRE h 500');
  await call('HEXPIRE h 100 FIELDS 1 a');
  expect(await call('HPERSIST h FIELDS 4 a a b none')).toEqual([1, -1, -1, -2]);
  expect([await call('HTTL h FIELDS 1 a'), await call('TTL h')]).toEqual([[-1], 500]);
});

it('dates are in calendar time', async () => {
  group.machine.setCalendarLead(60_000, { time: group.time, version: 6 });
  await call(`HPEXPIREAT h ${2e12} FIELDS 1 a`);
  expect([await call('HPEXPIRETIME h FIELDS 1 a'), await call('HTTL h FIELDS 1 a')]).toEqual([[2e12], [60]]);
});

it.each([
  ['HEXPIRE h -1 FIELDS 1 a', 'must be >= 0'],
  ['HEXPIRE h 1.5 FIELDS 1 a', 'not an integer'],
  ['HEXPIRE h 9223372036854775807 FIELDS 1 a', "invalid expire time in 'hexpire' command"],
  [`HPEXPIREAT h ${2 ** 46} FIELDS 1 a`, "invalid expire time in 'hpexpireat' command"],
  ['HEXPIRE h 1 NX XX FIELDS 1 a', 'FIELDS is missing'],
  ['HEXPIRE h 1 FIELDS 0 a', 'should be greater than 0'],
  ['HEXPIRE h 1 FIELDS 2 a', 'must match the number'],
  ['HTTL h FIELDS x a', 'must be a positive integer'],
  ['HTTL text FIELDS 1 a', 'WRONGTYPE'],
  ['HPERSIST text FIELDS 1 a', 'WRONGTYPE'],
])('%s is refused, and changes nothing', async (line, error) => {
  await call('SET text 1');
  expect([await call(line), await call('HTTL h FIELDS 1 a')]).toEqual([expect.stringContaining(error), [-1]]);
});

it('each command that changes a field emits one event', async () => {
  const events: string[] = [];
  group.machine.notifyTo({ defaultFlags: 'KA', publish: (_, event) => events.push(event), lost() {} });
  for (const command of ['HPERSIST h', 'HEXPIRE h 9', 'HEXPIRE h 9 NX', 'HPERSIST h', 'HEXPIREAT h 1'])
    await call(`${command} FIELDS 2 a b`);
  expect(events).toEqual(['hexpire', 'hpersist', 'hdel', 'del']);
});
