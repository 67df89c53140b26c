import { RejectCommand } from '@smalti/core';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type KvCommand, KvMachine, type KvResult } from '../../../src/index.ts';
import { kvCommands } from '../../../src/machine/codecs.ts';
import { needsMemory, needsVersion } from '../../../src/machine/requirements.ts';

type Acquire = Extract<KvCommand, { op: 'acquire' }>;

function acquire(holder: string, options: Partial<Acquire> = {}): Acquire {
  return { op: 'acquire', name: 'x', holder, ttl: 100, permits: 1, note: '', when: 'always', ...options };
}

function holders(machine: KvMachine, name = 'x'): unknown {
  const result = machine.query({ op: 'holders', name });
  return result.kind === 'scored' ? result.members.map((each) => [each?.member, each?.value]) : result;
}

function answerOf(result: KvResult): unknown {
  return result.kind === 'integer' ? result.value : result;
}

describe('a lock', () => {
  it('has one holder until it is released or its TTL expires', () => {
    const machine = new KvMachine();
    const at = (time: number, command: KvCommand) => answerOf(machine.apply(command, { time }));
    const first = at(1_000, acquire('a', { note: 'host 1' }));
    expect(first).toBe(1_000_000);
    expect(at(1_000, acquire('b'))).toEqual({ kind: 'expiry', at: 1_100, time: 1_000 });
    expect(holders(machine)).toEqual([['a', 'host 1']]);
    // Acquiring again returns the same lease, extended from now.
    expect(at(1_050, acquire('a', { when: 'held', note: 'another' }))).toBe(first);
    expect(at(1_149, acquire('b'))).toEqual({ kind: 'expiry', at: 1_150, time: 1_149 });
    expect(holders(machine)).toEqual([['a', 'host 1']]);
    expect(at(1_150, acquire('a', { when: 'held' }))).toEqual({ kind: 'value', value: null });
    expect(at(1_150, acquire('b'))).toBe(1_150_000);
    expect(at(1_150, { op: 'release', name: 'x', holder: 'a' })).toBe(0);
    expect(at(1_150, { op: 'release', name: 'x', holder: 'b' })).toBe(1);
    expect(at(1_150, acquire('a'))).toBe(1_150_001);
  });

  it('never has more holders than permits, and its fencing tokens always rise', async () => {
    const holder = fc.constantFrom('a', 'b', 'c', 'd');
    const name = fc.constantFrom('x', 'y');
    const command: fc.Arbitrary<KvCommand> = fc.oneof(
      fc
        .tuple(
          holder,
          name,
          fc.integer({ min: 1, max: 30 }),
          fc.constantFrom('always' as const, 'held' as const),
        )
        .map(([who, of, ttl, when]) => acquire(who, { name: of, ttl, when, permits: 2 })),
      fc.record({ op: fc.constant('release' as const), name, holder }),
      fc.constant({ op: 'flushall' as const }),
    );
    const step = fc.tuple(command, fc.nat({ max: 9 }));
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
        const machine = new KvMachine();
        /** The expiry and token of each lease, by lock and holder. */
        const held = new Map<string, { readonly until: number; readonly token: unknown }>();
        let [time, last] = [0, 0];
        for (const [each, passed] of steps) {
          time += passed;
          const result = machine.apply(each, { time });
          for (const [key, { until }] of held) if (until <= time) held.delete(key);
          if (each.op === 'flushall') continue;
          const key = `${(each as Acquire).name} ${(each as Acquire).holder}`;
          const before = held.get(key);
          if (each.op === 'release') {
            expect(answerOf(result)).toBe(before === undefined ? 0 : 1);
            held.delete(key);
          } else if (each.op === 'acquire' && result.kind === 'integer') {
            const token = Number(result.value);
            if (before === undefined) expect(token).toBeGreaterThan(last);
            else expect(token).toBe(before.token);
            last = Math.max(last, token);
            held.set(key, { until: time + Number(each.ttl), token });
          }
          for (const name of ['x', 'y']) {
            const wanted = [...held.keys()]
              .filter((one) => one.startsWith(name))
              .map((one) => [one.slice(2), '']);
            expect(wanted.length).toBeLessThanOrEqual(2);
            expect(holders(machine, name)).toEqual(wanted.sort());
          }
        }
      }),
      { seed: 11, numRuns: 200 },
    );
  });

  it('has greater fencing tokens after a restore from an older backup, although the log restarts there', () => {
    const machine = new KvMachine();
    machine.apply(acquire('a', { ttl: 5 }), { time: 1_000, at: { index: 7 } });
    const backup = machine.createSnapshot();
    const lost = machine.apply(acquire('b'), { time: 2_000, at: { index: 900 } });
    machine.installSnapshot(backup);
    const next = machine.apply(acquire('c'), { time: 3_000, at: { index: 8 } });
    expect(Number(answerOf(next))).toBeGreaterThan(Number(answerOf(lost)));
  });

  it('counts as memory, is in snapshots, and is unaffected by key commands', () => {
    const machine = new KvMachine();
    const { memory } = machine;
    const token = answerOf(machine.apply(acquire('a'), { time: 0 }));
    expect(machine.memory).toBeGreaterThan(memory);
    for (const key of ['x', 'lx', 't']) machine.apply({ op: 'del', keys: [key] }, { time: 0 });
    machine.apply({ op: 'flushall' }, { time: 0 });
    expect(machine.prepareScan(1_000)).toBe(true);
    expect([machine.size, machine.scan(0, 100).keys, [...machine.capture().keys()]]).toEqual([0, [], []]);
    expect(machine.query({ op: 'exists', keys: ['x', 'lx', 't'] })).toEqual({ kind: 'integer', value: 0 });
    // Four items: a header and one entry for the lock, and the same for the hash that stores the last fencing
    // token.
    expect([...machine.capture().collectionItems()]).toHaveLength(4);
    const other = new KvMachine();
    const [snapshot, copy] = [machine.createSnapshot(), other.emptySnapshot(3)];
    copy.append(snapshot.items(0, snapshot.length));
    other.installSnapshot(copy);
    expect([holders(other), other.memory, other.nextDeadline()]).toEqual([[['a', '']], machine.memory, 100]);
    expect(answerOf(other.apply(acquire('a', { when: 'held' }), { time: 9 }))).toBe(token);
  });

  it('does not exist before version 3, cannot be a transaction step, and has one encoding in the log', () => {
    const machine = new KvMachine();
    const command = acquire('a', { note: 'n', when: 'held' });
    const context = { time: 0, version: 2 };
    expect(() => machine.apply(command, context)).toThrow(RejectCommand);
    expect([needsVersion(command), needsMemory(command)]).toEqual([3, false]);
    const bytes = [110, 1, 120, 1, 97, 100, 0, 0, 0, 0, 0, 0, 0, 1, 1, 110, 1];
    expect([...kvCommands.encode(command)]).toEqual(bytes);
    expect(kvCommands.decode(Uint8Array.from(bytes))).toEqual(command);
    for (const wrong of [{ ttl: 0 }, { permits: 0 }]) {
      expect(() => kvCommands.encode(acquire('a', wrong))).toThrow(RangeError);
    }
    expect(() => kvCommands.decode(Uint8Array.from(bytes.with(5, 0)))).toThrow('less than 1');
    const transaction: KvCommand = { op: 'transaction', conditions: [], steps: [command] };
    expect(() => kvCommands.decode(kvCommands.encode(transaction))).toThrow(
      'acquire is not allowed in a transaction',
    );
    expect(machine.apply(acquire('a', { name: 'n'.repeat(1_024) }), { time: 0 })).toMatchObject({
      kind: 'error',
      message: expect.stringContaining('at most 1023 bytes'),
    });
    expect(machine.memory).toBe(0);
  });
});

it('a transaction can require that a fencing token is still valid', () => {
  const machine = new KvMachine();
  const write = (member: string, token: number, time: number) => {
    const conditions = [{ key: 'lx', member, token }];
    const command: KvCommand = {
      op: 'transaction',
      conditions,
      steps: [{ op: 'incrby', key: 'n', delta: 1 }],
    };
    expect(needsVersion(command)).toBe(3);
    const { kind } = machine.apply(kvCommands.decode(kvCommands.encode(command)), { time });
    return kind === 'results';
  };
  const first = Number(answerOf(machine.apply(acquire('a'), { time: 0 })));
  expect([write('a', first, 99), write('a', first + 1, 99), write('b', first, 99)]).toEqual([
    true,
    false,
    false,
  ]);
  expect([write('a', first, 100), write('a', 0, 100)]).toEqual([false, false]);
  const second = Number(answerOf(machine.apply(acquire('a'), { time: 100 })));
  expect([write('a', first, 100), write('a', second, 100)]).toEqual([false, true]);
  machine.apply({ op: 'release', name: 'x', holder: 'a' }, { time: 100 });
  expect(write('a', second, 100)).toBe(false);
});

describe('a jump of group time', () => {
  function jumped(version: number, ms: number, names: readonly string[] = ['x']): KvMachine {
    const machine = new KvMachine();
    for (const name of names) machine.apply(acquire('a', { name }), { time: 1_000 });
    machine.timeJumped(ms, { time: 6_020, version });
    machine.tick({ time: 6_020 });
    return machine;
  }

  it('does not count against any lease', () => {
    const names = ['', ...Array.from({ length: 2_500 }, (_, i) => `lock ${i}`)];
    const machine = jumped(4, 5_000, names);
    expect(machine.nextDeadline()).toBe(6_100);
    for (const name of names) expect(holders(machine, name)).toEqual([['a', '']]);
  });

  it('does not make a lease much longer than it was, however far it is overestimated', () => {
    expect(jumped(4, 1e12).nextDeadline()).toBe(6_220);
  });

  it('ends leases at machine version 3, as on the released replicas of such a group', () => {
    expect(holders(jumped(3, 5_000))).toEqual([]);
  });
});
