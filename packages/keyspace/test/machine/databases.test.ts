import { describe, expect, it } from 'vitest';
import { type KvCommand, KvMachine } from '../../src/index.ts';
import { kvCommands, kvQueries } from '../../src/machine/codecs.ts';
import { needsVersion } from '../../src/machine/requirements.ts';
import type { KvStep } from '../../src/machine/types.ts';
import { hexItems, restored } from './restored.ts';

const set = (db: number, key: string, expiry: number | 'never' = 'never') =>
  ({ op: 'set', db, key, value: `in ${db}`, when: 'always', expiry, get: false }) as const;
const sadd = (db: number, key: string, ...members: string[]) => ({ op: 'sadd', db, key, members }) as const;
const transaction = (...steps: KvStep[]) => ({ op: 'transaction', conditions: [], steps }) as const;
const many = Array.from({ length: 200 }, (_, at) => `member ${at}`);

function machineAfter(...commands: KvCommand[]): KvMachine {
  const machine = new KvMachine();
  for (const each of commands) machine.apply(kvCommands.decode(kvCommands.encode(each)), { time: 1_000 });
  return machine;
}

describe('databases', () => {
  const filled = [15, 0, 2].flatMap((db) => [set(db, 'a'), set(db, 'b', 500), sadd(db, 's', ...many)]);

  it('are in the checkpoint in order, with their expiries and memory', async () => {
    const machine = machineAfter(...filled);
    const copy = restored(machine, machineAfter(set(7, 'stale')));
    expect(hexItems(machine)).toEqual(hexItems(machine).sort());
    expect(hexItems(copy)).toEqual(hexItems(machine));
    expect(copy.keyCounts).toEqual([0, 2, 15].map((db) => ({ db, size: 3, expiring: 1, expiringHashes: 0 })));
    expect(copy.query({ op: 'get', key: 'a', db: 15 })).toEqual({ kind: 'value', value: 'in 15' });
    expect(copy.memory).toBe(machine.memory);
    expect(await copy.capture().digest()).toBe(await machine.capture().digest());
    copy.apply(set(15, 'c'), { time: 1_000 });
    expect(await copy.capture().digest()).not.toBe(await machine.capture().digest());
  });

  it('leave no item while they are empty, and are refused in a checkpoint of version 3', () => {
    const machine = machineAfter(set(0, 'a'), set(3, 'a'), { op: 'flushall', db: 3 });
    expect(hexItems(machine)).toEqual(hexItems(machineAfter(set(0, 'a'))));
    expect(() => restored(machineAfter(...filled), new KvMachine(), 3)).toThrow('unknown database');
  });

  it('expire their keys by ticks', () => {
    const machine = machineAfter(set(9, 'a', 500));
    expect(machine.nextDeadline()).toBe(1_500);
    machine.tick({ time: 1_500 });
    expect([machine.nextDeadline(), machine.memory]).toEqual([null, 0]);
  });

  it('need version 4, and have one encoding', () => {
    const guarded = { ...transaction(), conditions: [{ key: 'a', held: null, db: 1 }] };
    expect([set(0, 'a'), set(1, 'a'), transaction(set(1, 'a')), guarded].map(needsVersion)).toEqual([
      1, 4, 4, 4,
    ]);
    expect(kvCommands.decode(kvCommands.encode(guarded))).toEqual(guarded);
    expect(() => kvCommands.encode(set(16, 'a'))).toThrow(RangeError);
    for (const bytes of [
      [160, 0, 8],
      [160, 16, 8],
      [160, 1, 160, 1, 8],
      [160, 1, 18],
    ])
      expect(() => kvCommands.decode(Uint8Array.from(bytes))).toThrow();
    expect(kvQueries.decode(Uint8Array.of(160, 1, 18))).toEqual({ op: 'dbsize', db: 1 });
  });

  it('are all rolled back with a transaction', () => {
    const machine = machineAfter(set(0, 'a'));
    const before = hexItems(machine);
    const steps = transaction(set(5, 'a'), { op: 'swapdb', first: 0, second: 6 }, sadd(5, 'a', 'wrong type'));
    machine.apply({ ...steps, whole: true }, { time: 1_000 });
    expect(hexItems(machine)).toEqual(before);
  });

  it('fail a condition after a swap, even if one entry wrote both collections', () => {
    const machine = machineAfter(transaction(sadd(0, 's', 'a'), sadd(1, 's', 'b')));
    const condition = machine.conditionOn('s');
    machine.apply({ op: 'swapdb', first: 0, second: 1 }, { time: 1_000 });
    expect([condition, machine.conditionOn('s')].map((each) => machine.holds(each))).toEqual([false, true]);
  });

  it('wake a blocked client when a swap brings its key, and not for another database', async () => {
    const machine = new KvMachine();
    let woken = 0;
    machine.changesAt(2).follow('s', () => woken++);
    machine.apply(sadd(1, 's', 'a'), { time: 1_000 });
    await Promise.resolve();
    expect(woken).toBe(0);
    machine.apply({ op: 'swapdb', first: 1, second: 2 }, { time: 1_000 });
    await Promise.resolve();
    expect(woken).toBe(1);
  });

  it('do not share writes to a copied collection', () => {
    const machine = machineAfter(
      sadd(0, 's', ...many),
      { op: 'copyto', key: 's', to: 's', target: 1, when: 'nx' },
      sadd(0, 's', 'x'),
      sadd(1, 's', 'y', 'z'),
    );
    const sizes = [0, 1].map((db) => machine.query({ op: 'size', key: 's', type: 'set', db }));
    expect(sizes).toMatchObject([{ value: 201 }, { value: 202 }]);
  });
});

it('a flush of all databases removes the guards of an empty database, also on a machine that was restored', () => {
  const running = machineAfter({ op: 'guard', db: 3, keys: ['order'] });
  const machines = [running, restored(running)];
  const tokens = machines.map((machine) => {
    machine.apply({ op: 'flushdbs' }, { time: 1_000, at: { index: 2 } });
    return machine.apply({ op: 'guard', db: 3, keys: ['order'] }, { time: 1_000, at: { index: 3 } });
  });
  expect(tokens).toEqual(machines.map(() => ({ kind: 'values', values: ['3'] })));
});
