import { RejectCommand } from '@smalti/core';
import { diagnosticsOf } from '@smalti/core-internal';
import { describe, expect, it } from 'vitest';
import { defineMachine, defineService, mapOf } from '../src/index.ts';
import { ServiceReplica } from './service-replica.ts';

/** Programs without a type check make these calls, so the maps and the context are untyped here. */
type Call = (...args: unknown[]) => unknown;
type Rows = Record<'has' | 'get' | 'set' | 'update' | 'delete' | 'clear' | 'keys' | 'scan', Call>;
type Script = (rows: Rows, context: Record<'schedule' | 'cancel', Call>) => unknown;
type Place = 'on the leader' | 'on every replica' | 'before the activation' | 'at activation 6';

const list = (keys: unknown) => [...(keys as Iterable<string>)];

/**
 * Runs a script as a command on the rows `a` and `b`. Returns its rejection, the warnings and the keys that
 * are left.
 */
function run(script: Script, where: Place) {
  const declaration = {
    name: 'test/arguments',
    state: { rows: mapOf() },
    commands: {
      fill: ({ rows }: { rows: unknown }) => ['a', 'b'].map((key) => (rows as Rows).set(key, { count: 1 })),
      run({ rows }: { rows: unknown }, _: undefined, context: unknown) {
        script(rows as Rows, context as never);
      },
      keys: ({ rows }: { rows: unknown }) => list((rows as Rows).keys()).join(''),
    },
  };
  const service = defineService(declaration);
  const replica = new ServiceReplica(service, { maxCommandBytes: 10_000 });
  if (where === 'before the activation') replica.activation = 0;
  if (where === 'at activation 6') replica.activation = 6;
  const warnings: string[] = [];
  diagnosticsOf(replica.machine)?.warnTo({ warn: (text) => warnings.push(text) });
  const execute = (name: keyof typeof declaration.commands) => {
    // A service replays the calls that `defineMachine` has logged, although its own log carries writes.
    const { command, codecs } = defineMachine(declaration);
    const [bytes] =
      where === 'on the leader'
        ? replica.hooks.prepare([replica.roundCall(service.command(name, undefined))], 1e6)
        : [codecs.commands.encode(command(name, undefined))];
    try {
      return replica.machine.apply(replica.machine.commands.decode(bytes as Uint8Array), replica.context);
    } catch (error) {
      if (error instanceof RejectCommand) return `${error.reason}: ${error.message}`;
      throw error;
    }
  };
  execute('fill');
  return { rejection: execute('run'), keys: execute('keys'), warnings };
}

const NEVER_EXPIRE = 'rows never expire. A service can schedule a command that deletes the row';
const CLEAR = 'it deletes every row of the map. To delete a range, call delete for each of keys({ prefix })';
const SET = `it takes a key and a value, and ${NEVER_EXPIRE}`;
const DELETE = 'it deletes exactly one key. To delete a range, call it for each of keys({ prefix })';
const GET = 'it takes only a key, and returns undefined if that key is missing';
const SCAN = 'pass all options in its first argument';
const RANGE = 'it takes { prefix, from, reverse }. Use scan for to and limit';
const NO_RETURN =
  'the function of rows.update returned undefined, which would replace the row: return the new value, or call delete to remove the row';

// Checkpoints store these texts in client sessions, so none of them may change.
describe.each<[string, string, Script]>([
  [`rows.clear does not take the option prefix: ${CLEAR}`, '', (rows) => rows.clear({ prefix: 'a' })],
  [`rows.clear does not take the option prefix: ${CLEAR}`, '', (rows) => rows.clear({ prefix: undefined })],
  [`rows.clear does not take an extra argument of the type string: ${CLEAR}`, '', (rows) => rows.clear('a')],
  [
    `rows.clear does not take an extra argument of the type object: ${CLEAR}`,
    '',
    (rows) => rows.clear(['a']),
  ],
  [`rows.set does not take the option ttlMs: ${SET}`, 'abc', (rows) => rows.set('c', 1, { ttlMs: 5 })],
  [
    `rows.set does not take an extra argument of the type number: ${SET}`,
    'abc',
    (rows) => rows.set('c', 1, 5),
  ],
  [
    `rows.set does not take the option ttlMs: ${SET}`,
    'abc',
    (rows) => rows.set('c', 1, Object.defineProperty({}, 'ttlMs', { get: () => expect.fail() })),
  ],
  [
    `rows.update does not take the option ttlMs: it takes a key and a function, and ${NEVER_EXPIRE}`,
    'abc',
    (rows) => rows.update('c', () => 1, { ttlMs: 5 }),
  ],
  [
    `rows.delete does not take the option ifValue: ${DELETE}`,
    'b',
    (rows) => rows.delete('a', { ifValue: 2 }),
  ],
  [
    `rows.delete does not take an extra argument of the type string: ${DELETE}`,
    'b',
    (rows) => rows.delete('a', 'b'),
  ],
  [`rows.get does not take an extra argument of the type number: ${GET}`, 'ab', (rows) => rows.get('c', 0)],
  [`rows.get does not take an extra argument of the type object: ${GET}`, 'ab', (rows) => rows.get('c', {})],
  [
    'rows.has does not take an extra argument of the type string: it takes only a key',
    'ab',
    (rows) => rows.has('a', 'b'),
  ],
  [`rows.scan does not take the option limit: ${SCAN}`, 'ab', (rows) => rows.scan({}, { limit: 1 })],
  [
    `rows.keys does not take an extra argument of the type number: ${SCAN}`,
    'ab',
    (rows) => list(rows.keys({}, 1)),
  ],
  [
    `rows.keys does not take the option to: ${RANGE}`,
    '',
    (rows) => list(rows.keys({ to: 'b' })).forEach(rows.delete, rows),
  ],
  [
    `rows.keys does not take an argument that is not an object: ${RANGE}`,
    'ab',
    (rows) => list(rows.keys('a')),
  ],
  [NO_RETURN, 'ab', (rows) => rows.update('a', (row: { count: number }) => void row.count++)],
  [NO_RETURN, 'abc', (rows) => rows.update('c', () => {})],
])('%s', (mistake, keysIfIgnored, script) => {
  it('rejects the command on the leader', () => {
    const rejection = `exception: the command run threw TypeError: ${mistake}`;
    expect(run(script, 'on the leader')).toEqual({ rejection, warnings: [], keys: 'ab' });
  });

  it('rejects the command on every replica', () => {
    const rejection = `exception: ${mistake}`;
    expect(run(script, 'on every replica')).toEqual({ rejection, warnings: [], keys: 'ab' });
  });

  it('keeps its effect before the activation, and warns', () => {
    const warnings = [expect.stringContaining(mistake)];
    expect(run(script, 'before the activation')).toEqual({ warnings, keys: keysIfIgnored });
  });
});

it('a replica undoes the writes of a command that catches the refusal', () => {
  const script: Script = (rows) => {
    rows.delete('a');
    expect(() => rows.clear('b')).toThrow();
    rows.set('c', 1);
  };
  expect(run(script, 'on every replica')).toMatchObject({
    rejection: expect.stringContaining(CLEAR),
    keys: 'ab',
  });
});

it.each<[string, Script]>([
  [
    'schedule does not take the option',
    (_, { schedule }) => schedule('k', 1, 'run', undefined, { attempts: 3 }),
  ],
  ['cancel does not take the option', (_, { cancel }) => cancel('k', { prefix: true })],
  ['the timestamp of 2027-01-15', (_, { schedule }) => schedule('k', 1_800_000_000_000, 'run')],
])('%s', (mistake, script) => {
  expect(run(script, 'on the leader').rejection).toContain(mistake);
});

it.each<[string, string, Script]>([
  ['a delay of a century', 'ab', (_, { schedule }) => schedule('k', 100 * 365 * 86_400_000, 'run')],
  ['the callback of an array', '', (rows) => ['a', 'b'].filter(rows.has, rows).forEach(rows.delete, rows)],
  ['the callback of a Set', '', (rows) => new Set('ab').forEach(rows.delete, rows)],
  ['the callback of a Map', 'abc', (rows) => new Map([[1, 'c']]).forEach(rows.set, rows)],
  ['cancel as a callback', 'ab', (_, { cancel }) => ['a', 'b'].forEach(cancel)],
  ['cancel as the callback of an iterator', 'ab', (_, { cancel }) => Array.from('ab', cancel)],
  ['an option without a value', 'abc', (rows) => rows.set('c', 1, { ttlMs: undefined })],
  ['a range with an option without a value', 'ab', (rows) => list(rows.keys({ limit: undefined }))],
  ['empty options', '', (rows) => rows.clear({})],
])('%s is no mistake', (_, keys, script) => {
  expect(run(script, 'on the leader')).toEqual({ warnings: [], keys });
});

it.each<[string, string, Script]>([
  ['delete', '', (rows) => Iterator.from(list(rows.keys())).forEach(rows.delete.bind(rows))],
  ['has', 'ab', (rows) => Array.from('ab', rows.has, rows)],
])('%s can be the callback of an iterator, except in an older entry', (method, keys, script) => {
  expect(run(script, 'on the leader')).toEqual({ warnings: [], keys });
  expect(run(script, 'on every replica')).toEqual({ warnings: [], keys });
  expect(run(script, 'at activation 6').rejection).toContain(
    `rows.${method} does not take an extra argument`,
  );
});

it('a query is refused before the activation too, because no other replica runs it', () => {
  const definition = defineMachine({
    name: 'test/arguments',
    state: { rows: mapOf() },
    commands: {},
    queries: { first: ({ rows }) => list((rows.keys as Call)({ limit: 1 })) },
  });
  expect(() => definition().query(definition.query('first', undefined))).toThrow(RANGE);
});

it('mapOf refuses an argument', () => {
  expect(() => (mapOf as Call)({ ttlMs: 5 })).toThrow('mapOf takes no argument');
});
