import { afterEach, expect, it, vi } from 'vitest';
import { KvMachine, type KvPlainCommand } from '../../src/index.ts';
import { Block } from '../../src/storage/packed/block.ts';

const NOW = { time: 1 };
const set = (value: string): KvPlainCommand => ({ op: 'mset', items: [['key', value]] });
const FAILS: KvPlainCommand = { op: 'push', key: 'key', side: 'left', when: 'always', values: ['v'] };

function applyAtomically(machine: KvMachine, ...steps: KvPlainCommand[]): void {
  machine.apply({ op: 'transaction', conditions: [], steps, whole: true }, NOW);
}

function install(machine: KvMachine): void {
  const snapshot = machine.createSnapshot();
  machine.installSnapshot(snapshot);
  snapshot.release();
}

afterEach(() => void vi.restoreAllMocks());

it.each<[string, (machine: KvMachine) => void, string]>([
  ['a snapshot', (machine) => machine.createSnapshot().release(), 'first'],
  ['a capture', (machine) => machine.capture().release(), 'first'],
  ['a snapshot that was installed', install, 'first'],
  ['a transaction', (machine) => applyAtomically(machine, set('second'), set('third')), 'third'],
  ['a transaction that failed', (machine) => applyAtomically(machine, set('second'), FAILS), 'first'],
  [
    'a transaction that had deleted everything',
    (machine) => applyAtomically(machine, { op: 'flushall' }, set('2'), FAILS),
    'first',
  ],
])('strings are written in place again after %s', (_, act, left) => {
  const machine = new KvMachine();
  machine.apply(set('first'), NOW);
  act(machine);
  expect(machine.query({ op: 'get', key: 'key' })).toEqual({ kind: 'value', value: left });
  const copies = vi.spyOn(Block.prototype, 'copy');
  machine.createSnapshot().release();
  machine.apply(set('last'), NOW);
  expect(copies).not.toHaveBeenCalled();
  expect(machine.query({ op: 'get', key: 'key' })).toEqual({ kind: 'value', value: 'last' });
});
