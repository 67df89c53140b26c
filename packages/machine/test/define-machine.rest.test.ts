import { registerCases, stateMachineSuite } from '@smalti/compliance';
import { THOROUGH } from '@smalti/config/thorough';
import { type ApplyContext, cursor, RejectCommand, type SnapshotItem, toHex } from '@smalti/core';
import { diagnosticsOf } from '@smalti/core-internal';
import { SimRandom } from '@smalti/simulator';
import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import {
  type CommandContext,
  type DefinedMachine,
  defineMachine,
  type InputSchema,
  type KeyRange,
  type MachineCommand,
  type MachineMap,
  mapOf,
  PagedStore,
} from '../src/index.ts';

const contextAt = (index: number, version = 1) =>
  ({ at: cursor(1, index), time: 1_000 * index, version, group: 'g', network: 'n' }) as ApplyContext;

/** Applies a command as the runtime does: from its bytes, and with a rejection as a result. */
function apply(machine: DefinedMachine, command: MachineCommand, index = 1, version = 1): unknown {
  try {
    return machine.apply(
      machine.commands.decode(machine.commands.encode(command)),
      contextAt(index, version),
    );
  } catch (error) {
    if (error instanceof RejectCommand) return `${error.reason}: ${error.message}`;
    throw error;
  }
}

function itemsOf(machine: DefinedMachine): readonly SnapshotItem[] {
  const snapshot = machine.createSnapshot(1);
  return snapshot.items(0, snapshot.length);
}

type Maps = { readonly a: MachineMap<unknown>; readonly ab: MachineMap<unknown> };
type Work = (state: Maps, context: CommandContext) => unknown;

/** Returns a machine, and a function that runs any code as one of its commands. */
function scripted() {
  let work: Work;
  const definition = defineMachine({
    name: 'scripted',
    state: { a: mapOf<unknown>(), ab: mapOf<unknown>() },
    commands: { run: (state, _: undefined, context) => work(state, context) },
    queries: { maps: ({ a }) => ['set', 'update', 'delete', 'clear', 'get'].filter((name) => name in a) },
  });
  const machine = definition();
  const run = (next: Work): unknown => {
    work = next;
    return apply(machine, definition.command('run', undefined));
  };
  return { definition, machine, run };
}

describe('the maps of a defined machine', () => {
  it('store copies, and return a new copy from every read', () => {
    const { run } = scripted();
    const value = { z: [1], b: new Uint8Array(1) };
    run(({ a }) => a.set('k', value));
    value.z.push(2);
    run(({ a }) => (a.get('k') as typeof value).b.fill(9));
    expect(
      run(({ a }) => [a.get('k'), Object.keys(a.get('k') as object), Object.is(a.get('k'), a.get('k'))]),
    ).toEqual([{ z: [1], b: new Uint8Array(1) }, ['b', 'z'], false]);
  });

  it('order keys by their bytes, and keep lone surrogates apart', () => {
    const keys = ['', '\0', 'z', '\ud83d', '\ud83e', '\uff5e', '\ufffd', '😀'];
    const { run } = scripted();
    run(({ a }) => keys.toReversed().map((key) => a.set(key, key)));
    expect(run(({ a }) => [...a])).toEqual(keys.map((key) => [key, key]));
  });

  it.each<[KeyRange, string]>([
    [{}, 'a b1 b2 c'],
    [{ reverse: true }, 'c b2 b1 a'],
    [{ prefix: 'b' }, 'b1 b2'],
    [{ prefix: 'b', reverse: true }, 'b2 b1'],
    [{ from: 'b2' }, 'b2 c'],
    [{ from: 'b', reverse: true }, 'a'],
    [{ prefix: 'b', from: 'a' }, 'b1 b2'],
    [{ prefix: 'b', from: 'z', reverse: true }, 'b2 b1'],
    [{ prefix: 'b', from: 'c' }, ''],
  ])('iterate over the range %o', (range, expected) => {
    const { run } = scripted();
    run(({ a, ab }) => ['c', 'b1', 'a', 'b2'].map((key) => [a.set(key, key), ab.set(key, 0)]));
    expect(run(({ a }) => [[...a.keys(range)].join(' '), [...a.values(range)].join(' ')])).toEqual([
      expected,
      expected,
    ]);
  });

  it('scan like a sorted array, paged or not, also while the entries are deleted', async () => {
    const key = fc.string({ unit: fc.constantFrom('a', 'b', '\uff5e', '😀'), maxLength: 2 });
    const ranges = fc.record(
      { prefix: key, from: key, to: key, reverse: fc.boolean(), limit: fc.nat(4) },
      { requiredKeys: [] },
    );
    await fc.assert(
      fc.property(fc.uniqueArray(key), ranges, fc.boolean(), (keys, range, isPaged) => {
        const { prefix = '', from, to, reverse, limit } = range;
        const order = (x: string, y: string) =>
          (reverse ? -1 : 1) * Buffer.compare(Buffer.from(x), Buffer.from(y));
        const expected = keys
          .filter((each) => each.startsWith(prefix) && order(each, from ?? each) >= 0)
          .filter((each) => to === undefined || order(each, to) < 0)
          .sort(order)
          .slice(0, limit);
        const { run, machine } = scripted();
        if (isPaged) machine.installSnapshot(PagedStore.snapshotOf(null));
        run(({ a, ab }) => keys.map((each) => [a.set(each, each), ab.set(each, 0)]));
        expect(run(({ a }) => Array.from(a.scan(range), ([each, value]) => a.delete(each) && value))).toEqual(
          expected,
        );
      }),
      { numRuns: 500 },
    );
  });

  it.each([
    ['a', 'must be an object'],
    [null, 'must be an object'],
    [{ until: 'a' }, 'until is unknown'],
    [{ to: 1 }, 'to must be a string'],
    [{ limit: -1 }, 'limit is -1'],
    [{ limit: 1.5 }, 'limit is 1.5'],
  ])('refuse a scan of %o at the call', (range, text) => {
    expect(() => scripted().run(({ a }) => a.scan(range as never))).toThrow(text);
  });

  it.each([
    ['keys', { to: 'b' }, 'a.keys does not take the option to'],
    ['values', { limit: 1 }, 'a.values does not take the option limit'],
    ['entries', 'b', 'a.entries does not take an argument that is not an object'],
  ] as const)(
    'keep the result of %s(%o), before the activation, and warn once, even to a logger that throws',
    (method, range, text) => {
      const { run, machine } = scripted();
      const warn = vi.fn(() => expect.fail());
      diagnosticsOf(machine)?.warnTo({ warn });
      run(({ a, ab }) => [a.set('a', 1), a.set('b', 2), ...ab, ...ab.keys({ prefix: 'a' })]);
      for (let i = 0; i < 2; i++) expect(run(({ a }) => [...a[method](range as never)])).toHaveLength(2);
      expect(warn.mock.calls).toEqual([[expect.stringContaining(text)]]);
    },
  );

  it('count and clear only their own keys, and track their memory', () => {
    const { run, machine } = scripted();
    run(({ a, ab }) =>
      Array.from({ length: 500 }, (_, i) => [a.set(`${i}`, 'x'.repeat(1_000)), ab.set('one', i)]),
    );
    expect(machine.memory).toBeGreaterThan(500_000);
    expect(
      run(({ a, ab }) => [a.size, a.clear(), a.size, ab.size, ab.delete('one'), ab.delete('one')]),
    ).toEqual([500, undefined, 0, 1, true, false]);
    expect([machine.memory, itemsOf(machine)]).toEqual([0, []]);
  });

  it('cannot be used after their handler has returned', () => {
    const { run } = scripted();
    run(({ a }) => [a.set('1', 1), a.set('2', 2)]);
    const [map, begun] = run(({ a }) => {
      const keys = a.keys();
      keys.next();
      return [a, keys];
    }) as [MachineMap<number>, Iterator<string>];
    expect(() => map.set('3', 3)).toThrow('after its handler had returned');
    expect(() => begun.next()).toThrow('after its handler had returned');
  });

  it('have no writing methods in a query', () => {
    const { definition, machine } = scripted();
    expect(machine.query(definition.query('maps', undefined))).toEqual(['get']);
  });
});

describe('a rejection', () => {
  const writes = ({ a }: Maps): void => {
    a.set('new', 1);
    a.set('changed', 2);
    a.set('changed', 3);
    a.delete('deleted');
  };
  const raise = (error: Error): never => {
    throw error;
  };

  it.each<[string, Work]>([
    ['reject', (_, { reject }) => reject('NO', 'not now')],
    ['a thrown RejectCommand', () => raise(new RejectCommand('NO', 'not now'))],
    [
      'a reject that the handler catches',
      ({ a }, { reject }) => {
        try {
          return reject('NO', 'not now');
        } catch {
          return a.set('after', 1);
        }
      },
    ],
  ])('rolls the command back after %s', (_, end) => {
    const { run, machine } = scripted();
    run(({ a }) => [a.set('changed', 0), a.set('deleted', 0)]);
    const before = [itemsOf(machine), machine.memory];
    expect(run((state, context) => [writes(state), end(state, context)])).toBe('NO: not now');
    expect([itemsOf(machine), machine.memory]).toEqual(before);
  });

  it('is never made from another error', () => {
    const { run } = scripted();
    expect(() => run(() => raise(new Error('a bug')))).toThrow('a bug');
    expect(() => run(({ a }) => a.set('k', new Set()))).toThrow('cannot encode a value of type Set');
    expect(() => run(({ a }) => a.get(1 as never))).toThrow('a key of the map a must be a string');
  });
});

describe('a declaration', () => {
  const valid = { name: 'valid', state: {}, commands: {} };

  it.each<[object, string]>([
    [{ name: '' }, 'name must be'],
    [{ version: 0 }, 'invalid version'],
    [{ command: {} }, 'unknown option command'],
    [{ state: { a: new Map() } }, 'state.a must be declared with mapOf()'],
    [{ state: { 'a\0': mapOf() } }, 'invalid name'],
    [{ commands: { a: async () => {} } }, 'commands.a must be synchronous'],
    [{ queries: { a: function* () {} } }, 'queries.a must be synchronous'],
    [{ commands: { a: { run: { 2: () => {} } } } }, "version 2, but the machine's version is 1"],
    [{ commands: { a: { run: {} } } }, 'has no handler'],
    [{ commands: { a: { run() {}, schema: {} } } }, 'must be a Standard Schema'],
    [{ commands: { a: { run() {}, grow: false } } }, 'unknown option grow'],
  ])('is refused for %o', (change, message) => {
    expect(() => defineMachine({ ...valid, ...change })).toThrow(message);
  });

  it('fixes the signature and the bytes of commands and items', () => {
    const commands = { put: ({ a }: Pick<Maps, 'a'>, key: string) => a.set(key, true) };
    const definition = defineMachine({ name: 'x/y', version: 7, state: { a: mapOf<unknown>() }, commands });
    const [machine, command] = [definition(), definition.command('put', 'k')];
    apply(machine, command);
    expect(machine.signature).toBe('x/y/defined/1');
    expect(toHex(definition.codecs.commands.encode(command))).toBe('037075740109016b');
    expect(itemsOf(machine).map(({ key, value }) => [toHex(key), toHex(value)])).toEqual([['61006b', '03']]);
  });

  it('keeps the items of maps that it does not declare', () => {
    const { run, machine } = scripted();
    run(({ a }) => a.set('k', 1));
    const other = defineMachine({ name: 'scripted', state: { z: mapOf() }, commands: {} })();
    other.installSnapshot(machine.createSnapshot(1));
    expect(itemsOf(other)).toEqual(itemsOf(machine));
  });

  it('exposes only the parts of the context that a recovery keeps', () => {
    expect(scripted().run((_, context) => Object.keys(context))).toEqual(['time', 'at', 'version', 'reject']);
  });
});

describe('the input of a call', () => {
  const define = (validate: InputSchema['~standard']['validate']) =>
    defineMachine({
      name: 'checked',
      state: {},
      commands: {
        echo: { schema: { '~standard': { version: 1, validate } }, run: (_, input: unknown) => input },
      },
    });

  it('is validated once, and the output of the schema is logged', () => {
    const validate = vi.fn((value: unknown) => ({ value: Number(value) }));
    const definition = define(validate);
    expect(apply(definition(), definition.command('echo', '5'))).toBe(5);
    expect(validate).toHaveBeenCalledOnce();
  });

  it.each<[InputSchema['~standard']['validate'], string, string]>([
    [() => ({ issues: [{ message: 'too small', path: ['a', { key: 0 }] }] }), 'BAD_OPTION', 'a.0: too small'],
    [async (value) => ({ value }), 'BAD_OPTION', 'is asynchronous'],
    [() => ({ value: new Map() }), 'ENCODING', 'type Map'],
  ])('fails on the caller: %#', (validate, code, text) => {
    expect(() => define(validate).command('echo', 1)).toThrow(
      expect.objectContaining({ code, outcome: 'not-applied', message: expect.stringContaining(text) }),
    );
  });

  it('names no inherited member', () => {
    expect(() => scripted().definition.command('toString' as never, 1 as never)).toThrow(
      'has no command toString; it has run',
    );
  });
});

type Notes = {
  readonly notes: MachineMap<{ readonly text: string; readonly by?: string }>;
  readonly counts: MachineMap<number>;
};

/** The compliance suite also sends corrupted inputs, which bypass schema validation. */
function keyed(run: (state: Notes, key: string, context: CommandContext) => unknown) {
  return (state: Notes, key: string, context: CommandContext) =>
    typeof key === 'string' ? run(state, key, context) : context.reject('INVALID');
}

const common = {
  name: 'notes',
  state: { notes: mapOf<{ text: string; by?: string }>(), counts: mapOf<number>() },
  queries: {
    all: ({ notes, counts }: { notes: Iterable<unknown>; counts: Iterable<unknown> }) => [
      ...notes,
      ...counts,
    ],
  },
};
const commandsV1 = {
  write: keyed(({ notes }, key, { time }) => notes.set(key, { text: `${time}`, by: key })),
  count: keyed(({ counts }, key) => counts.update(key, (count = 0) => count + 1)),
  tamper: keyed(({ notes }, key) => Object.keys(Object.assign(notes.get(key) ?? {}, { text: 'tampered' }))),
  move: keyed(({ notes, counts }, key, { reject }) => {
    notes.delete(key);
    const count = counts.update(key, (each = 0) => each + 1);
    return count % 2 === 0 ? reject('EVEN') : [...notes.keys()];
  }),
};
const machineV1 = defineMachine({ ...common, commands: commandsV1 });
const doubled = keyed(({ counts }, key) => counts.update(key, (count = 0) => count + 2));
const forget = { run: { 2: keyed(({ counts }, key) => counts.delete(key)) }, grows: false };
const machineV2 = defineMachine({
  ...common,
  version: 2,
  commands: { ...commandsV1, count: { run: { 1: commandsV1.count, 2: doubled } }, forget },
});
const KEYS = ['a', 'b', '\ud83d', '\uff5e', '😀'];
const randomCommandV2 = (random: SimRandom) =>
  machineV2.command(random.pick(machineV2.commandNames), random.pick(KEYS));

describe('the versions of a defined machine', () => {
  it('run the handler of the version in force', () => {
    const machine = machineV2();
    expect([1, 1, 2].map((version) => apply(machine, machineV2.command('count', 'a'), 1, version))).toEqual([
      1, 2, 4,
    ]);
  });

  it('reject an early call of a new command alike, with and without its handler', () => {
    const rejection =
      'version: the command needs a newer version of the state machine: upgrade all members first';
    expect(
      [machineV1(), machineV2()].map((machine) => apply(machine, machineV2.command('forget', 'a'))),
    ).toEqual([rejection, rejection]);
  });

  it('stop a replica that lacks a handler which others may have run', () => {
    const unversioned = defineMachine({ ...common, commands: { ...commandsV1, extra() {} } });
    const logged = unversioned.codecs.commands.encode(unversioned.command('extra', undefined));
    expect(() => machineV1().commands.decode(logged)).toThrow(
      'no handler for the command extra at version 1',
    );
    const dropped = { ...common, version: 2, commands: { count: { run: { 2: doubled } } } };
    const count = machineV1.codecs.commands.encode(machineV1.command('count', 'a'));
    expect(() => defineMachine(dropped)().commands.decode(count)).toThrow('count at version 1');
    const current = defineMachine({ ...dropped, oldestVersion: 2 })();
    expect(apply(current, current.commands.decode(count), 1, 2)).toBe(2);
  });

  it('report to the gateway what a command needs', () => {
    const machine = machineV2();
    const needs = (command: MachineCommand) => [machine.versionFor(command), machine.grows(command)];
    expect([needs(machineV2.command('count', 'a')), needs(machineV2.command('forget', 'a'))]).toEqual([
      [1, true],
      [2, false],
    ]);
  });
});

it('gives the same results and items after an install at any index as after a replay', () => {
  const random = new SimRandom(1);
  const log = Array.from({ length: 80 }, () => randomCommandV2(random));
  const play = (machine: DefinedMachine, at: number) =>
    apply(machine, log[at] as MachineCommand, at + 1, at < 40 ? 1 : 2);
  const replayed = machineV2();
  const steps = log.map((_, at) => ({ before: replayed.createSnapshot(1), result: play(replayed, at) }));
  for (const [from, { before }] of steps.entries()) {
    const installed = machineV2();
    const copy = installed.emptySnapshot(1);
    copy.append(before.items(0, before.length));
    installed.installSnapshot(copy);
    copy.release();
    const rest = steps.slice(from);
    expect(JSON.stringify(rest.map((_, at) => play(installed, from + at)))).toBe(
      JSON.stringify(rest.map(({ result }) => result)),
    );
    expect([itemsOf(installed), installed.memory]).toEqual([itemsOf(replayed), replayed.memory]);
  }
});

registerCases(
  { describe, it },
  'a defined machine',
  stateMachineSuite(
    {
      abilities: ['rejects', 'snapshot', 'versions'],
      create: machineV2,
      command: randomCommandV2,
      query: () => machineV2.query('all', undefined),
      older: {
        create: machineV1,
        command: (random) => machineV1.command(random.pick(machineV1.commandNames), random.pick(KEYS)),
      },
    },
    { seeds: THOROUGH ? 10 : 1 },
  ),
);
