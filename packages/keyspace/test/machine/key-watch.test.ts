import { describe, expect, it } from 'vitest';
import { type KvCommand, type KvCondition, KvMachine } from '../../src/index.ts';
import { needsVersion } from '../../src/machine/requirements.ts';
import { GUARD_TTL_MS } from '../../src/types/keys/guards.ts';

function set(key: string, value: string, expiry: number | 'never' = 'never'): KvCommand {
  return { op: 'set', key, value, when: 'always', expiry, get: false };
}

function del(key: string): KvCommand {
  return { op: 'del', keys: [key] };
}

function run(machine: KvMachine, commands: readonly KvCommand[], time = 0): void {
  for (const command of commands)
    machine.apply(machine.commands.decode(machine.commands.encode(command)), { time });
}

/** The key `text` holds a string, `list` a collection, and `none` nothing. */
function watching() {
  const machine = new KvMachine();
  run(machine, [set('text', '1'), set('other', '1'), push('list')]);
  const watch = machine.watch();
  for (const key of ['text', 'list', 'none']) watch.add(key);
  const guard = (time = 0): readonly KvCondition[] =>
    watch.guardedConditions(watch.guards.map((guard) => machine.apply(guard, { time })));
  return { machine, watch, guard };
}

function commits(machine: KvMachine, conditions: readonly KvCondition[], time = 0): boolean {
  return machine.apply({ op: 'transaction', conditions, steps: [] }, { time }).kind === 'results';
}

function push(key: string): KvCommand {
  return { op: 'push', key, side: 'right', when: 'always', values: ['job'] };
}

function pop(key: string): KvCommand {
  return { op: 'pop', keys: [key], side: 'left', count: null };
}

function rename(key: string, to: string): KvCommand {
  return { op: 'rename', key, to, when: 'always' };
}

const UNDONE: readonly (readonly [string, readonly KvCommand[]])[] = [
  ['a push and a pop that leave no list', [push('none'), pop('none')]],
  ['a push and a pop in a list', [push('list'), pop('list')]],
  ['the same value', [set('text', '1')]],
  ['a value that is set back', [set('text', '2'), set('text', '1')]],
  ['a key that is created and deleted', [set('none', '1'), del('none')]],
  [
    'an expiry that is removed',
    [
      { op: 'expire', key: 'text', in: 9, when: 'always' },
      { op: 'persist', key: 'text' },
    ],
  ],
  ['a key that is renamed and renamed back', [rename('text', 'x'), rename('x', 'text')]],
  ['a rename of an equal value', [rename('other', 'text')]],
  ['a copy of an equal value', [{ op: 'copy', key: 'other', to: 'text', when: 'always' }]],
  ['a key that is flushed and restored', [{ op: 'flushall' }, set('text', '1')]],
];

const HARMLESS: readonly KvCommand[] = [
  set('other', '2'),
  del('none'),
  pop('none'),
  { op: 'persist', key: 'text' },
  { op: 'getex', key: 'text', expiry: 'never', at: null },
  { op: 'set', key: 'text', value: '2', when: 'nx', expiry: 'never', get: false },
  push('text'),
];

describe('a watch', () => {
  it.each(UNDONE)('detects %s before the guard', (_, commands) => {
    const { machine, watch } = watching();
    run(machine, commands);
    expect(watch.changed).toBe(true);
  });

  it.each(UNDONE)('detects %s between the guard and the transaction', (_, commands) => {
    const { machine, guard } = watching();
    const conditions = guard();
    run(machine, commands);
    // Another client's guard on the same keys must not revive the first client's guard.
    guard();
    expect(commits(machine, conditions)).toBe(false);
  });

  it('ignores commands that write no watched key, and guards of other clients', () => {
    const { machine, watch, guard } = watching();
    const conditions = guard();
    run(machine, HARMLESS);
    guard();
    expect([watch.changed, commits(machine, conditions)]).toEqual([false, true]);
  });

  it('detects that a key expires', () => {
    const machine = new KvMachine();
    run(machine, [set('text', '1', 50)]);
    const watch = machine.watch();
    watch.add('text');
    const conditions = watch.guardedConditions([machine.apply({ op: 'guard', keys: ['text'] }, { time: 0 })]);
    expect([commits(machine, conditions, 49), watch.changed]).toEqual([true, false]);
    expect([commits(machine, conditions, 50), watch.changed]).toEqual([false, true]);
  });

  it('counts an installed snapshot as a change, and stops tracking when it is released', () => {
    const [first, second] = [watching(), watching()];
    first.machine.installSnapshot(first.machine.createSnapshot());
    second.watch.release();
    run(second.machine, [set('text', '1')]);
    expect([first.watch.changed, second.watch.changed]).toEqual([true, false]);
  });
});

describe('a guard', () => {
  it('is part of a snapshot, so that all replicas decide alike', () => {
    const { machine, guard } = watching();
    const conditions = guard();
    const [taken, replica] = [machine.createSnapshot(), new KvMachine()];
    const received = replica.emptySnapshot(replica.version);
    received.append(taken.items(0, taken.length));
    replica.installSnapshot(received);
    expect(commits(replica, conditions)).toBe(true);
    run(replica, [set('text', '1')]);
    expect(commits(replica, conditions)).toBe(false);
  });

  it('expires and frees its memory', () => {
    const { machine, guard } = watching();
    const before = machine.memory;
    const conditions = guard();
    expect(commits(machine, conditions, GUARD_TTL_MS)).toBe(false);
    expect(machine.memory).toBe(before);
  });

  it('needs machine version 4', () => {
    expect(needsVersion({ op: 'guard', keys: [] })).toBe(4);
  });
});
