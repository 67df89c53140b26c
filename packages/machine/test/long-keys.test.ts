import { RejectCommand } from '@smalti/core';
import { NEWEST_ACTIVATION } from '@smalti/core/internal';
import { diagnosticsOf, toShortCursor } from '@smalti/core-internal';
import { describe, expect, it } from 'vitest';
import { defineMachine, defineService, type MachineMap, mapOf } from '../src/index.ts';
import { cardService, IndexedReplica } from './indexed-replica.ts';
import { ServiceReplica } from './service-replica.ts';

const LONGEST = 'ü'.repeat(2_048);
const TOO_LONG = `${LONGEST}x`;
const HUGE = 'x'.repeat(70_000);

type State = { rows: MachineMap<number> };
const declaration = {
  name: 'test/keys',
  state: { rows: mapOf<number>() },
  commands: {
    add: ({ rows }: State, key: string) => rows.update(key, (count = 0) => count + 1),
    remove: ({ rows }: State, key: string) => rows.delete(key),
    count: ({ rows }: State) => rows.size,
    swallow({ rows }: State, key: string) {
      rows.set('before', 1);
      expect(() => rows.set(key, 1)).toThrow();
    },
    wrap({ rows }: State, key: string) {
      rows.set('before', 1);
      try {
        rows.set(key, 1);
      } catch (cause) {
        throw new Error('cannot store the row', { cause });
      }
    },
  },
};
const [machine, service] = [defineMachine(declaration), defineService(declaration)];
type Name = keyof typeof declaration.commands;

/** Runs a command as every replica of `defineMachine` does. */
function replay(replica: ServiceReplica, name: Name, key = ''): unknown {
  return replica.apply([machine.codecs.commands.encode(machine.command(name, key))])[0];
}

function lead(replica: ServiceReplica, name: Name, key = ''): unknown {
  return replica.round(service.command(name, key))[0];
}

describe.each([
  ['on every replica', replay],
  ['on the leader', lead],
])('a key %s', (_, run) => {
  const create = () => new ServiceReplica(service, { maxCommandBytes: 20_000 });

  it('may have 4,096 bytes', () => {
    const replica = create();
    expect([run(replica, 'add', LONGEST), run(replica, 'add', TOO_LONG)]).toEqual([1, 'too-large']);
  });

  it.each(['swallow', 'wrap'] as const)(
    'rejects the whole command if the handler would %s the refusal',
    (name) => {
      const replica = create();
      expect([run(replica, name, TOO_LONG), run(replica, 'count')]).toEqual(['too-large', 0]);
    },
  );

  it('of an older row may be longer, until that row is deleted', () => {
    const replica = create();
    replica.activation = 0;
    replay(replica, 'add', TOO_LONG);
    replica.activation = NEWEST_ACTIVATION;
    replica.page();
    const names = ['add', 'remove', 'add'] as const;
    expect(names.map((name) => run(replica, name, TOO_LONG))).toEqual([2, true, 'too-large']);
  });
});

it('defineMachine warns before the activation, and then rejects with a text that must never change', () => {
  const replica = machine();
  const warnings: string[] = [];
  diagnosticsOf(replica)?.warnTo({ warn: (text) => warnings.push(text) });
  const { context } = new ServiceReplica(service);
  const add = (key: string, activation: number) =>
    replica.apply(machine.command('add', key), { ...context, activation } as typeof context);
  const text =
    'the key of a new row of rows is too long: it has 4097 bytes, but the limit is 4096. Use a hash or an id as the key, and store the text in the value';
  expect([add(TOO_LONG, 0), warnings]).toEqual([1, [expect.stringContaining(text)]]);
  expect(() => add(`${LONGEST}y`, NEWEST_ACTIVATION)).toThrow(new RejectCommand('too-large', text));
});

const indexed = cardService((map) => map.index('byTitle', ['title', '-note']));

describe('an indexed field', () => {
  it.each([
    [{ title: LONGEST, note: LONGEST, other: HUGE }, undefined],
    [{ title: -(16n ** 4096n - 1n), note: [HUGE] }, undefined],
    [{ title: TOO_LONG }, 'too-large'],
    [{ note: TOO_LONG }, 'too-large'],
    [{ title: 16n ** 4096n }, 'too-large'],
  ])('has a limit (%#)', (row, outcome) => {
    const replica = new IndexedReplica(indexed);
    expect(replica.write(['a', { title: 'a' }], ['b', row])).toBe(outcome);
    expect(replica.read('byTitle', [], 'count')).toBe(outcome === undefined ? 2 : 0);
  });

  it('of an older row is backfilled, and may stay too long', () => {
    const older = new IndexedReplica(cardService()).fill(2_001);
    older.applyOldWrite(HUGE, { title: HUGE });
    const replica = older.successor(indexed);
    replica.build();
    expect(replica.keys('byTitle', [HUGE])).toEqual([HUGE]);
    const rows = [
      { title: HUGE, note: 'a' },
      { title: TOO_LONG },
      { title: TOO_LONG, note: TOO_LONG },
      { title: 'a' },
      { title: HUGE },
    ];
    const outcomes = rows.map((row) => replica.write([HUGE, row]));
    expect(outcomes).toEqual([undefined, undefined, 'too-large', undefined, 'too-large']);
  });
});

describe("an operator's listing of older rows with long keys", () => {
  const ENDS = ['1', '2', '3'];
  function withLongKeys(): IndexedReplica {
    const older = new IndexedReplica(cardService());
    for (const key of ['a', ...ENDS.map((end) => HUGE + end), 'z']) older.applyOldWrite(key, { title: 't' });
    const replica = older.successor(indexed);
    replica.build();
    return replica;
  }
  const endsOf = (rows: readonly (readonly [string, unknown])[]) => rows.map(([key]) => key.at(-1)).join('');

  it('continues after a short cursor, and skips nothing if its row is gone', () => {
    const replica = withLongKeys();
    const rest = () =>
      endsOf(replica.hooks.rows('cards', { after: toShortCursor(`${HUGE}2`), limit: 9 }).rows);
    expect(rest()).toBe('3z');
    replica.write([`${HUGE}2`]);
    expect(rest()).toBe('13z');
  });

  it.each([
    [false, '3z', '13z'],
    [true, '1a', '31a'],
  ])('does so in an index, with reverse %s', (reverse, exact, repeated) => {
    const replica = withLongKeys();
    const read = (limit: number, after?: string) =>
      replica.hooks.indexRows({ map: 'cards', index: 'byTitle', reverse, limit, after });
    const next = read(3).next as string;
    expect(next.length).toBeLessThan(22_000);
    expect(endsOf(read(9, next).rows)).toBe(exact);
    replica.write([`${HUGE}2`]);
    expect(endsOf(read(9, next).rows)).toBe(repeated);
  });
});
