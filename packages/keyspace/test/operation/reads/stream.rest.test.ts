import * as fc from 'fast-check';
import { afterEach, beforeAll, describe, expect, it } from 'vitest';
import { type KvCommand, KvMachine, type KvQuery, type KvResult } from '../../../src/index.ts';
import { isQueryOpcode, operations } from '../../../src/machine/operations.ts';
import { KvStream, MAX_DIRECT_STEPS, MAX_PAGE_STEPS } from '../../../src/operation/reads/stream.ts';
import { ANSWER_TOO_LARGE, WRONG_TYPE } from '../../../src/operation/result.ts';
import { OrderedTree } from '../../../src/storage/tree/index.ts';
import { Walk } from '../../../src/storage/tree/walk.ts';

const SIZE = 20_000;
const NOW = 1_000;
const names = Array.from({ length: SIZE }, (_, i) => `m${i}`);
const ALL = { by: 'rank', from: 0, to: -1 } as const;
const plain = { weights: [], aggregate: 'sum', limit: 0 } as const;

function zadd(key: string, scores: readonly (readonly [number, string])[]): KvCommand {
  const when = { nx: false, xx: false, gt: false, lt: false };
  const items = scores.map(([score, member]) => [score, member, member.endsWith('7') ? key : null] as const);
  return { op: 'zadd', key, when, options: { changed: false, keep: false }, items };
}

function hset(key: string, fields: readonly string[], expiry: number | 'never' = 'never'): KvCommand {
  return { op: 'hset', key, when: 'always', expiry, items: fields.map((field) => [field, `${field}!`]) };
}

const GROUP = { key: 'stream', group: 'm0' };
const ALL_IDS = { from: 0n, to: 2n ** 128n - 1n };
const ALL_BITS = { key: 'bits', from: 0, to: null, unit: 'byte' } as const;

/**
 * Makes a stream of 5,000 entries and 400 groups. The first group has 2,500 consumers, each with one pending
 * entry.
 */
function streamCommands(): KvCommand[] {
  const { key, group } = GROUP;
  const add = { op: 'xadd', key, generate: 'auto', id: 0n, create: true, trim: null } as const;
  const addGroup = { op: 'xgroupadd', key, id: 0n, read: null, create: false } as const;
  const read = { op: 'xreadgroup', group, streams: [[key, null]], count: 1, noAck: false } as const;
  return [
    ...names.slice(0, 5_000).map((name) => ({ ...add, fields: ['name', name] })),
    ...names.slice(0, 400).map((name) => ({ ...addGroup, group: name })),
    ...names.slice(0, 2_500).map((name) => ({ ...read, consumer: name })),
  ];
}

/**
 * In the hash `aging`, all fields but the last ten have expired, and almost none of the expired fields has
 * been removed yet.
 */
function filled(): KvMachine {
  const machine = new KvMachine();
  const commands: KvCommand[] = [
    hset('hash', names),
    hset('aging', names, 5),
    hset('aging', names.toSorted().slice(-10)),
    { op: 'push', key: 'list', side: 'right', when: 'always', values: names },
    { op: 'sadd', key: 'set', members: names },
    { op: 'sadd', key: 'half', members: names.filter((_, i) => i % 2 === 0) },
    zadd(
      'zset',
      names.map((name, i) => [(i * 7_919) % 1_000, name]),
    ),
    zadd(
      'other',
      names.slice(SIZE / 2).map((name, i) => [-i, i % 3 === 0 ? name : `${name}x`]),
    ),
    { op: 'mset', items: names.map((name) => [name, name]) },
    { op: 'setrange', key: 'bits', offset: 600_000, value: 'x' },
    ...streamCommands(),
  ];
  for (const command of commands) machine.apply(command, { time: 0 });
  machine.apply({ op: 'del', keys: [] }, { time: NOW });
  return machine;
}

const EXACT: readonly KvQuery[] = [
  { op: 'mget', keys: names },
  { op: 'hget', key: 'hash', fields: names },
  { op: 'hall', key: 'hash', what: 'both' },
  { op: 'hall', key: 'aging', what: 'fields' },
  { op: 'members', key: 'aging', type: 'hash', after: 'm1', count: 5 },
  { op: 'lrange', key: 'list', from: 1, to: -2 },
  { op: 'lfind', key: 'list', value: 'm3', rank: -1, count: 0, most: 0 },
  { op: 'shas', key: 'half', members: names },
  { op: 'scombine', how: 'union', keys: ['set'], limit: 0 },
  { op: 'scombine', how: 'union', keys: ['half', 'none', 'set'], limit: 0 },
  { op: 'scombine', how: 'inter', keys: ['set', 'half'], limit: 9_000 },
  { op: 'scombine', how: 'diff', keys: ['half', 'set'], limit: 1 },
  { op: 'zget', key: 'other', members: names },
  { op: 'zrange', key: 'zset', range: ALL, direction: 'down', offset: 3, count: null },
  { op: 'zcombine', how: 'union', keys: ['zset', 'other', 'half'], ...plain, weights: [-2, 0.5] },
  { op: 'zcombine', how: 'inter', keys: ['zset', 'set'], ...plain, aggregate: 'max', limit: 17_000 },
  { op: 'zcombine', how: 'diff', keys: ['zset', 'other'], ...plain },
  { op: 'zcombine', how: 'diff', keys: ['set', 'other'], ...plain },
  { op: 'sort', key: 'half', by: '*', get: ['*'], offset: 1, count: 50, descending: true, alpha: true },
  { op: 'bitget', key: 'bits', bitFields: names.slice(0, 5_000).map((_, i) => [true, 9, 4_796_000 + i]) },
  { op: 'bitcount', ...ALL_BITS },
  { op: 'bitpos', ...ALL_BITS, bit: true },
  { op: 'xrange', key: 'stream', ...ALL_IDS, backwards: true, count: null },
  { op: 'xread', streams: [['stream', 0n]], count: 0 },
  { op: 'xpending', ...GROUP },
  { op: 'xpendingrange', ...GROUP, ...ALL_IDS, consumer: null, count: SIZE, minIdleMs: 1, now: 0 },
  { op: 'xinfo', key: 'stream', full: 0 },
  { op: 'xgroups', key: 'stream' },
  { op: 'xconsumers', ...GROUP, now: 0 },
];

const RANDOM: readonly (readonly [KvQuery, length: number, distinct: number | null])[] = [
  [{ op: 'srandom', key: 'set', seed: 1, count: 15_000 }, 15_000, 15_000],
  [{ op: 'srandom', key: 'set', seed: 1, count: -30_000 }, 30_000, null],
  [{ op: 'zrandom', key: 'zset', seed: 2, count: 2 * SIZE }, SIZE, SIZE],
  [{ op: 'hrandom', key: 'aging', seed: 3, count: 7 }, 14, 14],
  [{ op: 'hrandom', key: 'aging', seed: 3, count: -20 }, 40, null],
];

function itemsIn(result: KvResult): readonly unknown[] {
  if (result.kind === 'values') return result.values;
  if (result.kind === 'scored') return result.members;
  throw new Error(`the result is of the kind ${result.kind}`);
}

function streamOf(found: KvResult | KvStream): KvStream {
  if (found.kind !== 'stream') throw new Error(`the result is of the kind ${found.kind}`);
  return found;
}

function drain(stream: KvStream): readonly unknown[] {
  const items = [...stream.pages()].flatMap(itemsIn);
  const counting = stream.count();
  let step = counting.next();
  while (step.done !== true) step = counting.next();
  expect(step.value).toBe(items.length);
  stream.release();
  return items;
}

const restore: (() => void)[] = [];
afterEach(() => {
  for (const each of restore.splice(0)) each();
});

/**
 * Counts lookups and iteration steps in all trees. The returned function returns the count since its previous
 * call.
 */
function countTreeAccesses(): () => number {
  let count = 0;
  const methods = [
    [Walk.prototype, 'next'],
    [OrderedTree.prototype, 'get'],
    [OrderedTree.prototype, 'at'],
  ] as const;
  for (const [prototype, name] of methods) {
    const original = Reflect.get(prototype, name) as (argument: unknown) => unknown;
    Reflect.set(prototype, name, function (this: unknown, argument: unknown) {
      count++;
      return original.call(this, argument);
    });
    restore.push(() => Reflect.set(prototype, name, original));
  }
  return () => {
    const counted = count;
    count = 0;
    return counted;
  };
}

let machine: KvMachine;
beforeAll(() => {
  machine = filled();
});

describe('a large read', () => {
  it('is covered here for every query that can be streamed', () => {
    const streamed = operations.filter((each) => each.list !== undefined);
    const covered = [...EXACT, ...RANDOM.map(([query]) => query)].map(({ op }) => op);
    expect(new Set(covered)).toEqual(new Set(streamed.map(({ op }) => op)));
    expect(streamed.every(({ number }) => isQueryOpcode(number))).toBe(true);
  });

  it('returns what the query returned when the stream was opened, despite later writes', () => {
    const changing = filled();
    const expected = EXACT.map((query) => JSON.stringify(itemsIn(changing.query(query))));
    const streams = EXACT.map((query) => streamOf(changing.read(query)));
    const some = names.filter((_, i) => i % 5 === 0);
    const writes: KvCommand[] = [
      { op: 'hdel', key: 'hash', fields: some },
      hset('aging', some),
      { op: 'ltrim', key: 'list', from: 100, to: -100 },
      { op: 'srem', key: 'set', members: some },
      { op: 'sadd', key: 'half', members: some },
      zadd(
        'zset',
        some.map((name) => [-1, name]),
      ),
      { op: 'zrem', key: 'other', members: some },
      { op: 'mset', items: some.map((name) => [name, '?']) },
      { op: 'setrange', key: 'bits', offset: 599_990, value: 'y' },
      { op: 'xtrim', key: 'stream', trim: ['maxlen', 4_500n, 1, 0] },
      { op: 'xconsumerdel', ...GROUP, consumer: 'm999' },
    ];
    for (const write of writes) changing.apply(write, { time: NOW });
    streams.forEach((stream, i) => {
      expect(JSON.stringify(drain(stream)) === expected[i], `query ${i}`).toBe(true);
    });
  });

  it('does a bounded amount of work in each call', () => {
    const accesses = countTreeAccesses();
    for (const query of [...EXACT, ...RANDOM.map(([each]) => each)]) {
      accesses();
      const stream = streamOf(machine.read(query));
      expect(accesses(), query.op).toBeLessThan(3 * MAX_DIRECT_STEPS);
      let max = 0;
      for (const _ of stream.count()) max = Math.max(max, accesses());
      max = Math.max(max, accesses());
      for (const _ of stream.pages()) max = Math.max(max, accesses());
      expect(Math.max(max, accesses()), query.op).toBeLessThan(3 * MAX_PAGE_STEPS);
      stream.release();
    }
  });

  it.each(RANDOM)('chooses live members at random: %j', (query, length, distinct) => {
    const items = drain(streamOf(machine.read(query))).map((item) => JSON.stringify(item));
    expect(items).toHaveLength(length);
    if (distinct !== null) expect(new Set(items).size).toBe(distinct);
    if (query.op !== 'hrandom') return;
    const live = itemsIn(machine.query({ op: 'hall', key: 'aging', what: 'both' }));
    for (const item of items) expect(live).toContain(JSON.parse(item));
  });

  it('may be longer than the result of a query, and has pages of one long value', () => {
    const long = new KvMachine();
    const values = Array<string>(70).fill('v'.repeat(1024 * 1024));
    long.apply({ op: 'push', key: 'list', side: 'left', when: 'always', values }, { time: 0 });
    const query = { op: 'lrange', key: 'list', from: 0, to: -1 } as const;
    expect(long.query(query)).toBe(ANSWER_TOO_LARGE);
    const pages = [...streamOf(long.read(query)).pages()];
    expect(pages.map((page) => itemsIn(page).length)).toEqual(values.map(() => 1));
  });

  it('ends with an error instead of a stream', () => {
    expect(machine.read({ op: 'scombine', how: 'union', keys: ['set', 'list'], limit: 0 })).toBe(WRONG_TYPE);
    expect(machine.read({ op: 'srandom', key: 'set', seed: 1, count: -(2n ** 62n) })).toBe(ANSWER_TOO_LARGE);
  });

  it('lists the keys that exist and match', () => {
    expect(drain(machine.keys((key) => /^(m1999.|aging)$/.test(key)))).toHaveLength(11);
    expect(drain(machine.keys(() => true, ['m1', 'none', 'set', 'm1']))).toEqual(['m1', 'set', 'm1']);
  });
});

describe('a small read', () => {
  it('is answered directly, even in a large collection, unless it is deferred', () => {
    const query = { op: 'lrange', key: 'list', from: 0, to: 99 } as const;
    expect(machine.read(query)).toEqual(machine.query(query));
    expect(machine.read(query, true)).toBeInstanceOf(KvStream);
    expect(machine.read({ op: 'get', key: 'm1' }, true)).toEqual({ kind: 'value', value: 'm1' });
  });

  it('of a page of fields, or of the number of keys, does not walk over what has expired elsewhere', () => {
    const aging = new KvMachine();
    aging.apply(hset('hash', names), { time: 0 });
    aging.apply(hset('hash', ['m0'], 6), { time: 0 });
    for (const key of names) {
      aging.apply({ op: 'set', key, value: '', when: 'always', expiry: 5, get: false }, { time: 0 });
    }
    aging.apply({ op: 'del', keys: [] }, { time: NOW });
    const accesses = countTreeAccesses();
    expect(aging.read({ op: 'dbsize' })).toEqual({ kind: 'integer', value: 1 });
    const page = aging.read({ op: 'members', key: 'hash', type: 'hash', after: 'm9997', count: 5 });
    expect(page).toEqual({ kind: 'values', values: ['m9998', 'm9999'] });
    expect(accesses()).toBeLessThan(20);
  });

  it('combines sorted sets exactly as the query does', async () => {
    const score = fc.constantFrom(0, -0, 1, -1, 0.1, 0.2, Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY);
    const members = fc.array(fc.tuple(score, fc.constantFrom('', 'a', 'b', 'c7', 'd')), { maxLength: 5 });
    const query = fc.record({
      op: fc.constant('zcombine' as const),
      how: fc.constantFrom('union' as const, 'inter' as const, 'diff' as const),
      keys: fc.array(fc.constantFrom('x', 'y', 'set', 'none'), { maxLength: 4 }),
      weights: fc.array(score, { maxLength: 4 }),
      aggregate: fc.constantFrom('sum' as const, 'min' as const, 'max' as const),
      limit: fc.nat(3),
    });
    const property = fc.property(members, members, query, (x, y, asked) => {
      const small = new KvMachine();
      const set: KvCommand = { op: 'sadd', key: 'set', members: ['a', 'd', 'e'] };
      for (const command of [zadd('x', x), zadd('y', y), set]) small.apply(command, { time: 0 });
      expect(small.read(asked)).toEqual(small.query(asked));
    });
    await fc.assert(property, { numRuns: 500 });
  });
});
