import { diagnosticsOf } from '@smalti/core/internal';
import { describe, expect, it } from 'vitest';
import { defineMachine, defineService, mapOf } from '../src/index.ts';
import { ServiceReplica } from './service-replica.ts';

/** Programs without a type check make these calls, so the maps and the context are untyped here. */
type Call = (...args: unknown[]) => unknown;
type Rows = Record<'get' | 'set' | 'update' | 'delete' | 'clear' | 'keys' | 'scan', Call>;
type Script = (rows: Rows, context: Record<'schedule' | 'cancel', Call>) => unknown;

/**
 * Runs a script as a command on the rows `a` and `b`. Returns its error, the warnings and the keys that are
 * left.
 */
function run(script: Script, where: 'on the leader' | 'on every replica') {
  let error: string | undefined;
  const declaration = {
    name: 'test/arguments',
    state: { rows: mapOf() },
    commands: {
      run({ rows }: { rows: unknown }, _: undefined, context: unknown) {
        for (const key of ['a', 'b']) (rows as Rows).set(key, 1);
        try {
          script(rows as Rows, context as never);
        } catch (thrown) {
          error = String(thrown);
        }
        return [...((rows as Rows).keys() as Iterable<string>)].join('');
      },
    },
  };
  const replica = new ServiceReplica(defineService(declaration));
  const warnings: string[] = [];
  diagnosticsOf(replica.machine)?.warnTo({ warn: (text) => warnings.push(text) });
  // A service replays the calls that `defineMachine` has logged, although its own log carries writes.
  const { command, codecs } = defineMachine(declaration);
  const [keys] =
    where === 'on the leader'
      ? replica.round(defineService(declaration).command('run', undefined))
      : replica.apply([codecs.commands.encode(command('run', undefined))]);
  return { error, warnings, keys };
}

describe.each<[string, string, string, Script]>([
  ['rows.clear', 'the option prefix', '', (rows) => rows.clear({ prefix: 'a' })],
  ['rows.clear', 'the option prefix', '', (rows) => rows.clear({ prefix: undefined })],
  ['rows.clear', 'an extra argument of the type string', '', (rows) => rows.clear('a')],
  ['rows.clear', 'an extra argument of the type object', '', (rows) => rows.clear(['a'])],
  ['rows.set', 'the option ttlMs', 'abc', (rows) => rows.set('c', 1, { ttlMs: 5 })],
  ['rows.update', 'the option ttlMs', 'abc', (rows) => rows.update('c', () => 1, { ttlMs: 5 })],
  ['rows.delete', 'the option ifValue', 'b', (rows) => rows.delete('a', { ifValue: 2 })],
  [
    'rows.set',
    'the option ttlMs',
    'abc',
    (rows) => rows.set('c', 1, Object.defineProperty({}, 'ttlMs', { get: () => expect.fail() })),
  ],
])('%s with %s', (call, argument, keys, script) => {
  it('throws on the leader, and writes nothing', () => {
    const error = expect.stringContaining(`TypeError: ${call} does not take ${argument}: `);
    expect(run(script, 'on the leader')).toEqual({ error, warnings: [], keys: 'ab' });
  });

  it('keeps its effect on every replica, and warns', () => {
    const warnings = [expect.stringContaining(`${call} ignores ${argument}: `)];
    expect(run(script, 'on every replica')).toEqual({ error: undefined, warnings, keys });
  });
});

it.each<[string, Script]>([
  ['schedule', (_, { schedule }) => schedule('task', 1, 'run', undefined, { attempts: 3 })],
  ['cancel', (_, { cancel }) => cancel('task', { prefix: true })],
])('%s refuses an option', (call, script) => {
  expect(run(script, 'on the leader').error).toContain(`${call} does not take the option`);
});

it.each<[string, Script]>([
  ['rows.set', (rows) => rows.set('a', 1, 60_000)],
  ['rows.delete', (rows) => rows.delete('c', 'a')],
  ['rows.get', (rows) => rows.get('c', { default: 0 })],
  ['rows.scan', (rows) => rows.scan({}, { limit: 1 })],
  ['rows.keys', (rows) => [...(rows.keys({}, 1) as Iterable<string>)]],
])('%s warns of an argument that the leader does not refuse', (call, script) => {
  const warnings = [expect.stringContaining(`${call} ignores`)];
  expect(run(script, 'on the leader')).toEqual({ error: undefined, warnings, keys: 'ab' });
});

it.each<[string, string, Script]>([
  ['the callback of an array', '', (rows) => ['a', 'b'].forEach(rows.delete, rows)],
  ['the callback of a Set', '', (rows) => new Set('ab').forEach(rows.delete, rows)],
  ['the callback of a Map', 'abc', (rows) => new Map([[1, 'c']]).forEach(rows.set, rows)],
  ['cancel as a callback', 'ab', (_, { cancel }) => ['a', 'b'].forEach(cancel)],
  ['an option without a value', 'abc', (rows) => rows.set('c', 1, { ttlMs: undefined })],
  ['empty options', '', (rows) => rows.clear({})],
])('%s is no mistake', (_, keys, script) => {
  expect(run(script, 'on the leader')).toEqual({ error: undefined, warnings: [], keys });
});

it('a replica warns of an argument of mapOf', () => {
  const tokens = (mapOf as Call)({ ttlMs: 5 }) as ReturnType<typeof mapOf>;
  const machine = defineMachine({ name: 'test/arguments', state: { tokens, rows: mapOf() }, commands: {} })();
  const warnings: string[] = [];
  diagnosticsOf(machine)?.warnTo({ warn: (text) => warnings.push(text) });
  expect(warnings).toEqual([expect.stringContaining('mapOf ignores its argument for the map tokens')]);
});
