import { RejectCommand } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { type KvCommand, KvMachine } from '../../../src/index.ts';
import { kvCommands, kvQueries } from '../../../src/machine/codecs.ts';
import { needsMemory, needsVersion } from '../../../src/machine/requirements.ts';

type Hset = Extract<KvCommand, { op: 'hset' }>;

function hset(items: Hset['items'], options: Partial<Hset> = {}): Hset {
  return { op: 'hset', key: 'h', when: 'always', expiry: 'never', items, ...options };
}

function fields(machine: KvMachine, ...names: readonly string[]): unknown {
  const result = machine.query({ op: 'hget', key: 'h', fields: names });
  return result.kind === 'values' ? result.values : result;
}

describe('hash fields', () => {
  it('are set, counted if they are new, and read', () => {
    const machine = new KvMachine();
    expect(fields(machine, 'a')).toEqual([null]);
    const set = (...all: Parameters<typeof hset>) => machine.apply(hset(...all), { time: 0 });
    expect(
      set([
        ['a', '1'],
        ['b', '2'],
        ['a', '3'],
      ]),
    ).toEqual({ kind: 'integer', value: 2 });
    expect(
      set(
        [
          ['b', 'x'],
          ['c', 'x'],
        ],
        { when: 'nx' },
      ),
    ).toEqual({ kind: 'integer', value: 1 });
    expect(
      set(
        [
          ['b', 'y'],
          ['d', 'y'],
        ],
        { when: 'xx' },
      ),
    ).toEqual({ kind: 'integer', value: 1 });
    expect(fields(machine, 'a', 'b', 'c', 'd')).toEqual(['3', 'y', 'x', null]);
    expect([machine.size, machine.query({ op: 'exists', keys: ['h'] })]).toEqual([
      1,
      { kind: 'integer', value: 1 },
    ]);
  });

  it('expire individually, and the hash is removed with the last one', () => {
    const machine = new KvMachine();
    machine.apply(hset([['a', '1']], { expiry: 10 }), { time: 0 });
    machine.apply(hset([['b', '2']], { expiry: 20 }), { time: 0 });
    machine.apply({ op: 'expire', key: 'h', in: 100, when: 'always' }, { time: 0 });
    expect(machine.nextDeadline()).toBe(10);
    machine.tick({ time: 10 });
    expect(fields(machine, 'a', 'b')).toEqual([null, '2']);
    expect(machine.nextDeadline()).toBe(20);
    machine.tick({ time: 20 });
    expect([machine.size, machine.memory, machine.nextDeadline()]).toEqual([0, 0, null]);
  });

  it('do not exist before version 3, and their commands are not sent', () => {
    const machine = new KvMachine();
    const command = hset([['a', '1']]);
    const context = { time: 0, version: 2 };
    expect(() => machine.apply(command, context)).toThrow(RejectCommand);
    expect([needsVersion(command), needsMemory(command)]).toEqual([3, true]);
    expect([...kvCommands.encode(command)]).toEqual([70, 1, 104, 0, 0, 1, 1, 97, 1, 49]);
    expect(kvCommands.decode(kvCommands.encode(command))).toEqual(command);
    const query = { op: 'hget', key: 'h', fields: ['a', ''] } as const;
    expect(kvQueries.decode(kvQueries.encode(query))).toEqual(query);
    expect(() => kvCommands.encode(hset([], { expiry: 0 }))).toThrow(RangeError);
  });
});
