import { describe, expect, it } from 'vitest';
import { type KvCommand, KvMachine, type KvQuery } from '../../src/index.ts';

const WRONG = { kind: 'error', message: expect.stringMatching(/^WRONGTYPE /) };
const set = { op: 'set', key: 'h', value: 'v', when: 'always', expiry: 'never', get: false } as const;

function withHash(): KvMachine {
  const machine = new KvMachine();
  const items = [['f', 'v']] as const;
  machine.apply({ op: 'hset', key: 'h', when: 'always', expiry: 'never', items }, { time: 0 });
  return machine;
}

describe('a string command on a key that holds a collection', () => {
  it('is refused if it would read or change the value', () => {
    const machine = withHash();
    const commands: readonly KvCommand[] = [
      { ...set, get: true },
      { op: 'incrby', key: 'h', delta: 1 },
      { op: 'append', key: 'h', value: 'x' },
      { op: 'getdel', key: 'h' },
    ];
    const queries: readonly KvQuery[] = [
      { op: 'get', key: 'h' },
      { op: 'strlen', key: 'h' },
    ];
    for (const each of commands) expect(machine.apply(each, { time: 0 })).toEqual(WRONG);
    for (const each of queries) expect(machine.query(each)).toEqual(WRONG);
    expect(machine.query({ op: 'mget', keys: ['h'] })).toEqual({ kind: 'values', values: [null] });
    expect(machine.apply({ ...set, when: 'nx' }, { time: 0 })).toEqual({ kind: 'value', value: null });
    machine.apply({ ...set, key: 's' }, { time: 0 });
    expect(machine.query({ op: 'hget', key: 's', fields: ['f'] })).toEqual(WRONG);
  });

  it('counts, scans, expires, deletes and replaces it like any other key', () => {
    const machine = withHash();
    machine.apply({ ...set, key: 'a' }, { time: 0 });
    machine.apply({ ...set, key: 'z' }, { time: 0 });
    expect(machine.query({ op: 'dbsize' })).toEqual({ kind: 'integer', value: 3 });
    expect(machine.query({ op: 'scan', after: 'a', count: 9 })).toEqual({
      kind: 'page',
      keys: ['h', 'z'],
      next: null,
    });
    while (!machine.prepareScan(1));
    expect(machine.scan(0, 9).keys.toSorted()).toEqual(['a', 'h', 'z']);
    machine.apply({ op: 'expire', key: 'h', in: 5, when: 'always' }, { time: 0 });
    expect(machine.query({ op: 'expiry', key: 'h' })).toEqual({ kind: 'expiry', at: 5, time: 0 });
    expect(machine.apply({ op: 'persist', key: 'h' }, { time: 0 })).toEqual({ kind: 'integer', value: 1 });
    expect(machine.expiring).toBe(0);
    machine.apply(set, { time: 0 });
    expect(machine.query({ op: 'get', key: 'h' })).toEqual({ kind: 'value', value: 'v' });
    expect(machine.apply({ op: 'del', keys: ['a', 'h', 'z'] }, { time: 0 })).toEqual({
      kind: 'integer',
      value: 3,
    });
    expect([machine.size, machine.memory, machine.scan(0, 9).keys]).toEqual([0, 0, []]);
  });
});
