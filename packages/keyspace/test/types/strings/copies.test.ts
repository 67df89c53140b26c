import { describe, expect, it } from 'vitest';
import { type KvCommand, KvMachine } from '../../../src/index.ts';
import { kvCommands } from '../../../src/machine/codecs.ts';

/** Returns a machine that has applied the commands, decoded as from the log. */
function machineWith(...commands: readonly KvCommand[]): KvMachine {
  const machine = new KvMachine();
  for (const each of commands) machine.apply(kvCommands.decode(kvCommands.encode(each)), { time: 1_000 });
  return machine;
}

const members = Array.from({ length: 300 }, (_, i) => `member ${i}`);
const when = { nx: false, xx: false, gt: false, lt: false };
const options = { changed: false, keep: false };
const range = { by: 'rank', from: 0, to: -1 } as const;
const copy = { op: 'copy', key: 'a', to: 'b', when: 'always' } as const;

describe('a copy of a key', () => {
  it.each([3, 300])('and its source change independently: %i members', (count) => {
    const some = members.slice(0, count);
    const machine = machineWith(
      { op: 'zadd', key: 'a', when, options, items: some.map((member, i) => [i, member, null]) },
      copy,
      { op: 'zrem', key: 'a', members: some.slice(1) },
      { op: 'zadd', key: 'b', when, options, items: [[-1, 'new', null]] },
      { ...copy, key: 'b', to: 'c' },
      { op: 'zpop', keys: ['b'], side: 'min', count: 2 },
    );
    const sizes = ['a', 'b', 'c'].map((key) => machine.query({ op: 'size', key, type: 'zset' }));
    expect(sizes).toMatchObject([{ value: 1 }, { value: count - 1 }, { value: count + 1 }]);
    const first = machine.query({ op: 'zrange', key: 'c', range, direction: 'up', offset: 0, count: 1 });
    expect(first).toMatchObject({ members: [{ member: 'new', score: -1 }] });
    // Restore from a checkpoint, which does not preserve sharing.
    const loaded = new KvMachine();
    loaded.installSnapshot(machine.createSnapshot());
    expect(loaded.memory).toBe(machine.memory);
  });

  it('keeps the expiry, and replaces an existing key only if allowed', () => {
    const set = { op: 'set', when: 'always', get: false } as const;
    const machine = machineWith(
      { ...set, key: 'a', value: '1', expiry: 50 },
      { ...set, key: 'b', value: '2', expiry: 'never' },
    );
    expect(machine.apply({ ...copy, when: 'nx' }, { time: 1_000 })).toMatchObject({ value: 0 });
    expect(machine.apply(copy, { time: 1_000 })).toMatchObject({ value: 1 });
    expect(machine.query({ op: 'expiry', key: 'b' })).toMatchObject({ at: 1_050 });
    const tooLong = { ...copy, to: 'x'.repeat(2_000) };
    machine.apply({ op: 'sadd', key: 'a', members }, { time: 2_000 });
    expect(machine.apply(tooLong, { time: 2_000 })).toMatchObject({ kind: 'error' });
  });
});
