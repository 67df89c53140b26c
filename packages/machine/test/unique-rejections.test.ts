import { describe, expect, it } from 'vitest';
import { type Change, cardService, IndexedReplica } from './indexed-replica.ts';

const plain = cardService();
const indexed = cardService((map) => map.index('byCode', ['tenant', '-code']));
const unique = cardService((map) => map.unique('byCode', ['tenant', '-code']).unique('bySku', ['sku']));
const ROW = { tenant: 't', code: 'secret value' };
const lastMessageOf = ({ machine, log }: IndexedReplica) =>
  Reflect.get(machine.commands.decode(log.at(-1) as Uint8Array), 'message');
const warningsOf = (replica: IndexedReplica) => replica.taskWarnings.map(({ message }) => message);

describe('a value that a unique index cannot compare', () => {
  it.each([
    ['a Uint8Array', Uint8Array.of(1)],
    ['an array', [1]],
    ['an object', {}],
    ['NaN', Number.NaN],
    ['an invalid Date', new Date(Number.NaN)],
  ])('is refused if it is %s, but not by an ordinary index', (type, code) => {
    const replica = new IndexedReplica(unique);
    expect(replica.write(['a', ROW], ['b', { tenant: 't', code }])).toBe('exception');
    expect(replica.errors).toMatchObject([
      { message: expect.stringContaining(`field code of cards is ${type},`) },
    ]);
    expect(replica.keys('byCode')).toEqual([]);
    expect(new IndexedReplica(indexed).write(['b', { tenant: 't', code }])).toBeUndefined();
  });

  const code = { x: Uint8Array.of(1), y: 2 };
  it.each<[string, Change, string | undefined]>([
    ['a change of another field', ['a', { tenant: 't', code, title: 'new' }], undefined],
    ['another order of keys', ['a', { code: { y: 2, x: code.x }, tenant: 't' }], undefined],
    ['a null in another indexed field', ['a', { tenant: null, code }], undefined],
    ['a comparable value', ['a', ROW], undefined],
    ['a deletion', ['a'], undefined],
    ['other bytes', ['a', { tenant: 't', code: { ...code, x: Uint8Array.of(2) } }], 'exception'],
    ['a change of another indexed field', ['a', { tenant: 'u', code }], 'exception'],
    ['a copy', ['b', { tenant: 't', code }], 'exception'],
  ])('in a stored row decides on %s', (_, change, result) => {
    const older = new IndexedReplica(plain);
    older.write(['a', { tenant: 't', code }]);
    const replica = older.successor(unique);
    replica.build();
    expect(replica.write(change)).toBe(result);
  });
});

describe('a unique path through an array', () => {
  const uniqueAt = (path: string) => cardService((map) => map.unique('byPath', [path]));

  it.each([
    ['emails.0', { emails: ['a'] }],
    ['contacts.email', { contacts: [{ phone: 1 }, { email: 'a' }] }],
    ['contacts.0.émail', { contacts: [{ émail: 'a' }] }],
    ['teams.members.email', { teams: { members: [[{ email: 'a' }]] } }],
    ['emails.length', { emails: [] }],
  ])('is refused if %s selects a value', (path, row) => {
    const replica = new IndexedReplica(uniqueAt(path));
    expect(replica.write(['a', row])).toBe('exception');
    expect(lastMessageOf(replica)).toContain(`the field ${path} of cards is inside an array`);
  });

  it.each([
    ['emails.0', { emails: [] }],
    ['emails.1', { emails: ['a'] }],
    ['contacts.email', { contacts: [{ phone: 1 }, { email: null }] }],
    ['owner.id', { owner: ['ada', 'bob'] }],
  ])('counts as a missing field if %s selects none', (path, row) =>
    expect(new IndexedReplica(uniqueAt(path)).write(['a', row], ['b', row])).toBeUndefined(),
  );

  it('lets a stored row change, except for the selected values', () => {
    const older = new IndexedReplica(plain);
    older.write(['a', { contacts: [{ email: 'a' }] }]);
    const replica = older.successor(uniqueAt('contacts.email'));
    replica.build();
    expect(replica.write(['a', { contacts: [{ phone: 1, email: 'a' }, {}], title: 't' }])).toBeUndefined();
    expect(replica.write(['a', { contacts: [{ email: 'b' }] }])).toBe('exception');
    expect(replica.write(['a', { contacts: [] }])).toBeUndefined();
  });
});

describe('a duplicate', () => {
  const MESSAGE = 'another row of cards has the same tenant and code';

  it.each([
    ['ready', unique],
    ['being built', plain],
  ])('names both rows only in the log, if the index is %s', (_, first) => {
    const older = new IndexedReplica(first);
    older.write(['zoë', ROW]);
    const replica = older.successor(unique);
    replica.write(['ada', ROW]);
    expect(warningsOf(replica)).toEqual([
      'the command write was rejected, because the rows "ada" and "zoë" of cards would have the same tenant and code',
    ]);
    expect(lastMessageOf(replica)).toBe(
      `${MESSAGE}\nduplicate: {"map":"cards","index":"byCode","fields":["tenant","code"]}`,
    );
  });

  it('is logged once a second for each index', () => {
    const replica = new IndexedReplica(unique);
    for (const row of [ROW, ROW, { sku: 1 }]) replica.write(['a', row], ['b', row]);
    replica.now += 1_000;
    replica.write(['a', ROW], ['b', ROW]);
    expect(replica.taskWarnings.map(({ count }) => count)).toEqual([1, 1, 2]);
  });

  it.each([
    ['null', plain, 'dropIndex("cards", ["tenant","-code"]) on'],
    ['"byCode"', indexed, 'dropIndex("cards", ["tenant","-code"], { unique: true }) on'],
  ])(
    'in the index %s, which is no longer declared unique, is logged with the remedy',
    (name, next, remedy) => {
      const older = new IndexedReplica(unique);
      older.write(['a', ROW]);
      const replica = older.successor(next);
      replica.write(['b', ROW]);
      expect(warningsOf(replica)).toEqual([expect.stringContaining(remedy)]);
      expect(lastMessageOf(replica)).toContain(`"index":${name}`);
    },
  );
});
