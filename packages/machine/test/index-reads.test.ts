import { often } from '@smalti/config/thorough';
import * as fc from 'fast-check';
import { describe, expect, expectTypeOf, it } from 'vitest';
import { defineMachine, defineService, mapOf, type ReadableState } from '../src/index.ts';
import { encodeParts, parseField } from '../src/indexes/entry-keys.ts';
import { decodeText } from '../src/values/binary-string.ts';
import { encodeStored } from '../src/values/value-codec.ts';
import { type Change, cardService, type Declare, IndexedReplica, type Read } from './indexed-replica.ts';

type Page = { rows: [string][]; next: string | null };

const MISSING = undefined;
/** Values in the order of an index. The last ones have no order among themselves. */
const ORDERED = [
  ...[MISSING, null, false, true],
  ...[-Infinity, -(2 ** 53), -1.5, -1, -5e-324, 0, 5e-324, 1, 1.5, 128, 2 ** 53, Infinity],
  ...[-(16n ** 200n), -256n, -255n, -1n, 0n, 1n, 255n, 256n, 16n ** 200n],
  ...[new Date(-1), new Date(0), new Date(8.64e15)],
  ...['', '\0', '\0\0', '\x01', '\x02', 'a', 'a\0', 'a\x01', 'ab', 'é', '\ud800', '\uffff', '😀'],
];
const UNORDERED = [Number.NaN, new Date(Number.NaN), [1], { a: 1 }, Uint8Array.of(1)];
const rankOf = (value: unknown) => (ORDERED.includes(value as never) ? ORDERED.indexOf(value as never) : 99);
const typeOf = (value: unknown) => (rankOf(value) === 99 ? 'other' : Object.prototype.toString.call(value));

const byRank = cardService((map) => map.index('byRank', ['rank']));
const withRanks = (count: number) => new IndexedReplica(byRank).fill(count);
const pageOf = (replica: IndexedReplica, options: object, values: unknown[] = []) => {
  const page = replica.read('byRank', values, 'page', options) as Page;
  return { keys: page.rows?.map(([key]) => key) ?? page, next: page.next };
};

describe('the parts of an entry', () => {
  it.each(['a', '-a'])('sort by %s, are valid text, and are prefixes of no others', (field) => {
    const parts = [...ORDERED, Number.NaN].map((a) => encodeParts(encodeStored({ a }), [parseField(field)]));
    expect(parts.toSorted()).toEqual(field === 'a' ? parts : parts.toReversed());
    for (const part of parts) {
      expect(() => decodeText(part)).not.toThrow();
      expect(parts.filter((each) => each.startsWith(part))).toHaveLength(1);
    }
  });

  it('keep their stored encoding', () => {
    const row = { a: -1.5, b: 'é\0', c: new Date(1), d: -17n, e: { f: true }, g: null };
    const fields = ['a', 'b', '-b', '-c', 'd', 'e.f', 'g', 'h', 'e'].map(parseField);
    expect(
      Buffer.from(encodeParts(encodeStored(row), fields), 'latin1').toString('hex'),
    ).toMatchInlineSnapshot(
      `"0420017f7f7f7f7f7f7f0107c3a9010100783c56c3bec3bec3bf7920037f7f7f7f7f7f7f0105007f7f7f7d4e4e0303020108"`,
    );
  });

  it('do not depend on the other properties of a row', async () => {
    const fields = ['m.n', '-m.o'].map(parseField);
    const parts = (row: object) => encodeParts(encodeStored(row), fields);
    const other = fc.anything({
      withBigInt: true,
      withDate: true,
      stringUnit: 'binary',
      depthSize: 'medium',
    });
    const property = fc.property(other, other, (a, z) => {
      const extra = { a, bytes: Uint8Array.of(13, 1), z };
      expect(parts({ ...extra, m: { ...extra, n: -0, o: 'x' } })).toBe(parts({ m: { n: 0, o: 'x' } }));
    });
    await fc.assert(property, { seed: 1, numRuns: often(100, 2500) });
  });
});

describe('a read of an index', () => {
  const service = cardService((map) => map.index('byAB', ['a', '-b.c']));
  const value = fc.constantFrom<unknown>(...ORDERED, ...UNORDERED);
  const first = fc.constantFrom<unknown>(MISSING, 1, 'a', 'ab');
  const key = fc.constantFrom('', '\0', 'k', 'k1', 'l', 'm', 'n', 'é');
  const change = fc.oneof(
    { weight: 12, arbitrary: fc.tuple(key, fc.record({ a: first, b: fc.record({ c: value }) })) },
    { weight: 3, arbitrary: fc.tuple(key) },
    { weight: 1, arbitrary: fc.constant(null) },
  );
  const bound = fc.constantFrom(...ORDERED.slice(2));
  const options = fc.record(
    { gt: bound, gte: bound, lt: bound, lte: bound, reverse: fc.boolean() },
    { requiredKeys: [] },
  );

  function scan(changes: Change[], a: unknown, { reverse = false, ...bounds }) {
    const rows = new Map();
    for (const each of changes) {
      if (each === null) rows.clear();
      else if (each.length === 1) rows.delete(each[0]);
      else rows.set(each[0], each[1]);
    }
    const tests: Record<string, (difference: number) => boolean> = {
      gt: (d) => d > 0,
      gte: (d) => d >= 0,
      lt: (d) => d < 0,
      lte: (d) => d <= 0,
    };
    const isInside = (c: unknown) =>
      Object.entries(bounds).every(
        ([name, edge]) => typeOf(c) === typeOf(edge) && tests[name]?.(rankOf(c) - rankOf(edge)),
      );
    const keys = [...rows]
      .filter(([, row]) => row.a === a && isInside(row.b.c))
      .sort(([k, x], [l, y]) => rankOf(y.b.c) - rankOf(x.b.c) || (k < l ? -1 : 1))
      .map(([each]) => each);
    return reverse ? keys.reverse() : keys;
  }

  it.each(['maintained', 'backfilled', 'unusable', 'paged'])(
    'equals a scan if the index is %s',
    async (mode) => {
      const property = fc.property(
        fc.array(change, { minLength: 8, maxLength: 24 }),
        first,
        options,
        (changes, a, given) => {
          let replica = new IndexedReplica(
            mode === 'maintained' || mode === 'paged' ? service : cardService(),
          );
          replica.write(...changes.slice(0, 6));
          if (mode === 'paged') replica.page();
          if (mode === 'paged') replica.hooks.onInstalled(1);
          else replica = replica.successor(service);
          for (const each of changes.slice(6)) replica.write(each);
          if (mode === 'backfilled') replica.build();
          if (mode !== 'unusable') expect(replica.indexes[0]?.state).toBe('ready');
          const expected = scan(changes, a, given);
          const { reverse, ...bounds } = given;
          expect(replica.keys('byAB', [a], { ...given })).toEqual(expected);
          expect(replica.read('byAB', [a], 'count', { ...bounds })).toBe(expected.length);
          const paged = [];
          let after = null;
          do {
            const page = replica.read('byAB', [a], 'page', { ...given, after, limit: 2 }) as Page;
            paged.push(...page.rows.map(([each]) => each));
            after = page.next;
          } while (after !== null);
          expect(paged).toEqual(expected);
        },
      );
      await fc.assert(property, { seed: 1, numRuns: often(40, 1000) });
    },
  );

  it('equals a scan after each write of a command that has sorted the map', async () => {
    const changes = fc.array(change, { minLength: 8, maxLength: 24 });
    const property = fc.property(changes, first, fc.boolean(), (later, a, reverse) => {
      const earlier: Change = ['k', { a: 1, b: { c: 1 } }];
      const before = new IndexedReplica(cardService());
      before.write(earlier);
      const call = service.command('writeAndRead', [later, ['byAB', [a], 'list', { reverse }]]);
      const [lists] = before.successor(service).round(call) as [string][][][];
      expect(lists?.map((rows) => rows.map(([each]) => each))).toEqual(
        later.map((_, at) => scan([earlier, ...later.slice(0, at + 1)], a, { reverse })),
      );
    });
    await fc.assert(property, { seed: 1, numRuns: often(40, 1000) });
  });

  it('sees the earlier writes of its own command', () => {
    const replica = withRanks(2);
    const calls = [
      byRank.command('write', [['new', { rank: -1 }]]),
      byRank.command('read', ['byRank', [], 'count']),
    ];
    expect(replica.round(...calls)[1]).toBe(3);
  });

  it.each([
    [[{}], 'list', {}, 'where has an invalid value (Object) for rank'],
    [[Number.NaN], 'list', {}, 'invalid number (NaN)'],
    [[1, 2], 'list', {}, 'no field is left for a value of where'],
    [[1], 'list', { lt: 2 }, 'no field is left for a value of lt'],
    [[], 'list', { lt: null }, 'lt is null'],
    [[], 'list', { after: 'x' }, 'list has no option after'],
    [[], 'list', { limit: -1 }, 'limit is -1'],
    [[], 'list', { reverse: 'no' }, 'reverse must be true or false'],
    [[], 'list', 5, 'list needs an object'],
    [[], 'count', { limit: 1 }, 'count has no option limit'],
    [[], 'page', {}, 'limit is undefined'],
    [[], 'page', { limit: 0 }, 'an integer from 1'],
    [[], 'page', { limit: 1, filter: true }, 'filter must be a function'],
  ])('refuses where(%j).%s(%j)', (values, method, given, text) => {
    const replica = withRanks(1);
    expect(replica.read('byRank', values, method as never, given)).toBe('exception');
    expect(replica.errors[0]?.message).toContain(text);
  });

  it('marks a live query only for writes to its range, its rows and the catalog', () => {
    const replica = withRanks(9);
    let marks = 0;
    const input: Read = ['byRank', [], 'list', { gte: 2, limit: 2 }];
    const { query } = replica.hooks.track(byRank.query('read', input), () => marks++);
    const marksFor = (...change: [string, unknown?]) => {
      replica.ask(query).settle();
      marks = 0;
      replica.write(change);
      return marks;
    };
    expect([marksFor('r0', { rank: 1 }), marksFor('r8', { rank: 7 }), marksFor('r4')]).toEqual([0, 0, 0]);
    expect([marksFor('r2', { rank: 2, x: 1 }), marksFor('n', { rank: 2.5 }), marksFor('n')]).toEqual([
      1, 1, 1,
    ]);
  });
});

describe('a cursor', () => {
  it('survives the deletion of its row, and a rebuild', () => {
    const replica = withRanks(4);
    const { next } = pageOf(replica, { limit: 2 });
    replica.write(['r1']);
    replica.applyOldWrite('r4', { rank: 4 });
    const leader = replica.successor();
    leader.build();
    expect(next).toMatch(/^[\w.-]+$/);
    expect(pageOf(leader, { after: next, limit: 3 })).toEqual({ keys: ['r2', 'r3', 'r4'], next: null });
  });

  it.each([false, true])('fixes the end of a page that grows or shrinks (reverse: %s)', (reverse) => {
    const replica = withRanks(4);
    const { next: until } = pageOf(replica, { limit: 2, reverse });
    const sign = reverse ? 1 : -1;
    replica.write(['x', { rank: sign * 10 }]);
    const keys = reverse ? ['x', 'r3', 'r2'] : ['x', 'r0', 'r1'];
    expect(pageOf(replica, { limit: 2, reverse, until })).toEqual({ keys, next: until });
    replica.write(...keys.map((each): [string] => [each]));
    expect(pageOf(replica, { limit: 2, reverse, until })).toEqual({ keys: [], next: until });
  });

  it('cannot make a page larger than ten times its limit', () => {
    const replica = withRanks(30);
    const page = pageOf(replica, { limit: 2, until: pageOf(replica, { limit: 29 }).next });
    expect(page.keys).toHaveLength(20);
    expect(pageOf(replica, { limit: 1, after: page.next }).keys).toEqual(['r20']);
  });

  it('selects no row outside its range, whatever its position', async () => {
    // Only a plain cursor can be forged.
    const replica = Object.assign(new IndexedReplica(byRank), { dropsSecret: true });
    replica.fill(9, (at) => ({ rank: at % 3 }));
    const real = [1, 2, 4, 7, 8].map((limit) => pageOf(replica, { limit }).next as string);
    const forged = fc
      .uint8Array()
      .map((bytes) => `${real[0]?.split('.')[0]}.${Buffer.from(bytes).toString('base64url')}`);
    const cursor = fc.option(fc.oneof(forged, fc.constantFrom(...real)));
    const property = fc.property(cursor, cursor, fc.boolean(), (after, until, reverse) => {
      const { keys } = pageOf(replica, { after, until, reverse, limit: 9 }, [1]);
      expect(['r1', 'r4', 'r7']).toEqual(expect.arrayContaining(keys));
    });
    await fc.assert(property, { seed: 1, numRuns: often(200, 5000) });
  });

  it('is invalid input if it is malformed, or belongs to another index', () => {
    const replica = withRanks(3);
    const other = new IndexedReplica(cardService((map) => map.index('byRank', ['-rank']))).fill(3);
    const own = pageOf(replica, { limit: 1 }).next;
    for (const after of ['', 'x', 5, {}, `${own}!`, `${own}é`, pageOf(other, { limit: 1 }).next])
      expect(pageOf(replica, { after, limit: 1 }).keys).toBe('invalid-input');
    expect(replica.errors).toEqual([]);
  });
});

describe('the declaration of an index', () => {
  it.each<[Declare, string]>([
    [(map) => map.index(['a'] as never, ['a']), 'invalid name ["a"]'],
    [(map) => map.index('x', 'a' as never), 'needs an array of fields'],
    [(map) => Reflect.apply(map.index, map, ['x', ['a'], { unique: true }]), 'has no options'],
    [(map) => map.index('x', [] as never), 'needs an array of fields'],
    [(map) => map.index('x', [Object.keys as never]), 'invalid field function'],
    [(map) => map.index('x', ['a..b']), 'invalid field "a..b"'],
    [(map) => map.index('x', ['a', '-a']), 'has the field a twice'],
    [(map) => map.index('x', ['a']).unique('x', ['b']), 'x of state.cards is declared twice'],
  ])('is refused for %s', (declare, text) => expect(() => cardService(declare)).toThrow(text));

  it('is refused by defineMachine', () => {
    const state = { cards: mapOf<{ a: 1 }>().index('x', ['a']) };
    expect(() => defineMachine({ name: 'x', state, commands: {} })).toThrow('only defineService');
  });

  it('leaves the declaration that it extends unchanged', () => {
    const plain = mapOf<{ a: 1 }>();
    plain.index('x', ['a']);
    expect(plain).toEqual({ kind: 'map' });
  });

  it('gives handlers the types of its fields', () => {
    interface Card {
      board: string;
      column: 'todo' | 'done';
      rank: number;
      due?: Date;
      owner?: { id: string };
      tags: string[];
    }
    const cards = mapOf<Card>()
      .index('byColumn', ['board', 'column', '-rank'])
      .unique('byOwner', ['owner.id', 'due']);
    const state = { cards, notes: mapOf<string>() };
    const mistakes = ({ cards: { by }, notes }: ReadableState<typeof state>) => {
      expectTypeOf(by.byColumn.where('b', 'todo').list({ gte: 0 })[0]?.[1].rank).toEqualTypeOf<
        number | undefined
      >();
      expectTypeOf(by.byOwner.get).parameters.toExtend<[string, Date]>();
      // @ts-expect-error The column does not exist.
      by.byColumn.where('b', 'doing');
      // @ts-expect-error The index has three fields.
      by.byColumn.where('b', 'todo', 1, 2);
      // @ts-expect-error The next field is a date.
      by.byOwner.where('o').list({ lt: 5 });
      // @ts-expect-error The index is not unique.
      by.byColumn.get('b', 'todo', 1);
      // @ts-expect-error The map has no index.
      return notes.by;
    };
    // @ts-expect-error An array has no order.
    mapOf<Card>().index('x', ['tags']);
    // @ts-expect-error A dot separates the properties of a path.
    mapOf<{ 'a.b': 1; c: 1 }>().index('x', ['a.b']);
    expect(defineService({ name: 'x', state, commands: { mistakes } }).commandNames).toEqual(['mistakes']);
  });
});
