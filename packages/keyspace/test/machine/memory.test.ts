import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type KvCommand, KvMachine } from '../../src/index.ts';
import { needsMemory } from '../../src/machine/requirements.ts';
import type { KvStep } from '../../src/machine/types.ts';
import { restored } from './restored.ts';

const key = fc.constantFrom('a', 'b', 'a longer key');
const value = fc.string({ unit: 'binary-ascii', maxLength: 40 });
const expiry = fc.constantFrom('never' as const, 'keep' as const, 5, 50);
const command: fc.Arbitrary<KvCommand> = fc.oneof(
  fc.record({
    op: fc.constant('set' as const),
    key,
    value,
    when: fc.constantFrom('always' as const, 'nx' as const, 'xx' as const),
    expiry,
    get: fc.constant(false),
  }),
  fc.record({ op: fc.constant('mset' as const), items: fc.array(fc.tuple(key, value), { minLength: 1 }) }),
  fc.record({ op: fc.constant('append' as const), key, value }),
  fc.record({ op: fc.constant('del' as const), keys: fc.array(key) }),
  fc.record({
    op: fc.constant('expire' as const),
    key,
    in: fc.constantFrom(-1, 5),
    when: fc.constant('always' as const),
  }),
  fc.record({ op: fc.constant('persist' as const), key }),
  fc.record({ op: fc.constant('getdel' as const), key }),
  fc.constant({ op: 'flushall' as const }),
);

it('the memory of the state is the sum over its items, whatever its history', async () => {
  await fc.assert(
    fc.property(fc.array(command, { maxLength: 30 }), (commands) => {
      const machine = new KvMachine();
      commands.forEach((each, i) => {
        machine.apply(each, { time: 1_000 + 3 * i });
      });
      // A state restored from the snapshot items alone does not depend on the history of the original
      // machine.
      const [snapshot, other] = [machine.createSnapshot(), new KvMachine()];
      const copy = other.emptySnapshot(1);
      copy.append(snapshot.items(0, snapshot.length));
      other.installSnapshot(copy);
      expect(other.memory).toBe(machine.memory);
      machine.apply({ op: 'flushall' }, { time: 2_000 });
      expect(machine.memory).toBe(0);
    }),
  );
});

it('counts keys and values with their overhead', () => {
  const machine = new KvMachine();
  const set = { op: 'set', key: 'key', value: 'v'.repeat(100), when: 'always', get: false } as const;
  machine.apply({ ...set, expiry: 'never' }, { time: 1 });
  expect(machine.memory).toBe(103 + 12 + 24);
  machine.apply({ ...set, expiry: 1_000 }, { time: 1 });
  expect(machine.memory).toBe(103 + 12 + 24 + 3 + 104);
});

it('a command that can grow the state needs memory, also in a transaction', () => {
  const del: KvStep = { op: 'del', keys: ['a'] };
  const add: KvStep = { op: 'incrby', key: 'a', delta: 1 };
  expect([needsMemory(del), needsMemory(add)]).toEqual([false, true]);
  const transaction = { op: 'transaction', conditions: [] } as const;
  expect(needsMemory({ ...transaction, steps: [{ op: 'get', key: 'a' }, del] })).toBe(false);
  expect(needsMemory({ ...transaction, steps: [del, add] })).toBe(true);
});

it('counts the growth by writes, scripts and checkpoints separately from the growth that draws on the reserve', () => {
  const machine = new KvMachine();
  const write = { op: 'append', key: 'a', value: 'text' } as const;
  const script = { op: 'effects', cache: null, aborted: false, reply: '', messages: [] } as const;
  machine.apply(write, { time: 1 });
  machine.apply({ ...script, index: 2, time: 1, steps: [write], grownBytes: 4 }, { time: 1 });
  expect(machine.query({ op: 'get', key: 'a' })).toEqual({ kind: 'value', value: 'texttext' });
  const written = machine.memory;
  machine.apply({ op: 'expire', key: 'a', in: 1_000, when: 'always' }, { time: 1 });
  expect(machine.memory).toBeGreaterThan(written);
  expect(machine.writtenBytes).toBe(written);
  expect(restored(machine).writtenBytes).toBe(machine.memory);
});

it('counts each write of a shared entry, and none of its reads', () => {
  const machine = new KvMachine();
  const write = { op: 'set', key: 'a', value: '1', when: 'always', expiry: 'never', get: false } as const;
  machine.apply(write, { time: 0 });
  machine.apply(
    { op: 'transaction', conditions: [], steps: [write, { op: 'get', key: 'a' }, write] },
    { time: 0 },
  );
  expect(machine.appliedWrites).toBe(3);
});
