import { DecodeError, RejectCommand } from '@smalti/core';
import { hasHeadroom } from '@smalti/core/internal';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type KvCommand, type KvCondition, KvMachine } from '../../src/index.ts';
import { kvCommands } from '../../src/machine/codecs.ts';
import type { KvStep, KvTransaction } from '../../src/machine/types.ts';
import { kvResults } from '../../src/operation/result-codec.ts';
import { digestOf } from './digest-of.ts';
import { KvModel } from './model.ts';
import { VERSION_1 } from './version-1.sample.ts';

function set(key: string, value: string, expiry: number | 'never' = 'never'): KvStep & KvCommand {
  return { op: 'set', key, value, when: 'always', expiry, get: false };
}

function transaction(conditions: readonly KvCondition[], ...steps: readonly KvStep[]): KvTransaction {
  return { op: 'transaction', conditions, steps };
}

function changesOf({ changes }: KvMachine, key: string): unknown[] {
  const reported: unknown[] = [];
  for (let next = changes.next(key, 0); next !== null; next = changes.next(key, next.place)) {
    if (next === 'lost') return [next];
    reported.push(next);
  }
  return reported;
}

const UNMET = { kind: 'value', value: null };

describe('a transaction', () => {
  it('has the effect of its separate steps at one instant, if its conditions hold', async () => {
    const key = fc.constantFrom('a', 'b', 'c');
    const expiry = fc.oneof(fc.constant('never' as const), fc.integer({ min: 1, max: 30 }));
    const step: fc.Arbitrary<KvStep> = fc.oneof(
      fc.tuple(key, fc.constantFrom('1', '2', 'x'), expiry).map((all) => set(...all)),
      fc.record({ op: fc.constantFrom('get', 'expiry', 'getdel', 'persist'), key }),
      fc.record({ op: fc.constant('incrby' as const), key, delta: fc.constantFrom(1, -1) }),
      fc.record({ op: fc.constantFrom('del', 'exists', 'mget'), keys: fc.array(key, { maxLength: 2 }) }),
      fc.constantFrom<KvStep>({ op: 'dbsize' }, { op: 'flushall' }),
    );
    const round = fc.record({
      watched: fc.uniqueArray(key),
      /** The steps of other clients after the read, and the time that passes. */
      between: fc.oneof(fc.constant([]), fc.array(step, { maxLength: 2 })),
      passed: fc.nat({ max: 20 }),
      steps: fc.array(step, { maxLength: 6 }),
    });
    const seen = { met: 0, unmet: 0 };
    await fc.assert(
      fc.property(fc.array(round, { maxLength: 12 }), (rounds) => {
        const [machine, model] = [new KvMachine(), new KvModel()];
        const both = (command: KvCommand): unknown => {
          const wanted = model.apply(command);
          const got = machine.apply(command, { time: model.time });
          expect(got).toEqual(wanted);
          return got;
        };
        for (const { watched, between, passed, steps } of rounds) {
          const conditions = watched.map((each) => machine.conditionOn(each));
          for (const each of between) both(transaction([], each));
          model.time += passed;
          const result = both(transaction(conditions, ...steps));
          seen[(result as { kind: string }).kind === 'results' ? 'met' : 'unmet']++;
          expect([...machine.capture().entries()]).toEqual(model.sorted());
        }
      }),
      { seed: 7, numRuns: 300 },
    );
    expect(Math.min(seen.met, seen.unmet)).toBeGreaterThan(100);
  });

  it('is refused if a key was changed, created or removed, or has expired', () => {
    const machine = new KvMachine();
    machine.apply(set('lasts', 'v'), { time: 0 });
    machine.apply(set('short', 'v', 10), { time: 0 });
    const looked = ['lasts', 'short', 'absent'].map((key) => machine.conditionOn(key));
    const bump = { op: 'incrby', key: 'n', delta: 1 } as const;
    const tried = (time: number): unknown[] => {
      return looked.map((each) => machine.apply(transaction([each], bump), { time }));
    };
    const done = (value: number) => ({ kind: 'results', results: [{ kind: 'integer', value }] });
    expect(tried(9)).toEqual([done(1), done(2), done(3)]);
    expect(tried(10)).toEqual([done(4), UNMET, done(5)]);
    machine.apply(set('absent', ''), { time: 11 });
    machine.apply({ op: 'expire', key: 'lasts', in: 100, when: 'always' }, { time: 11 });
    expect(tried(12)).toEqual([UNMET, UNMET, UNMET]);
    // A key that returns to its earlier state counts as unchanged.
    machine.apply({ op: 'persist', key: 'lasts' }, { time: 13 });
    machine.apply({ op: 'del', keys: ['absent'] }, { time: 13 });
    expect(tried(14)).toEqual([done(6), UNMET, done(7)]);
  });

  it('continues after a step that returns an error', () => {
    const machine = new KvMachine();
    const steps = [set('a', 'x'), { op: 'incrby', key: 'a', delta: 1 }, set('b', 'y')] as const;
    expect(machine.apply(transaction([], ...steps), { time: 0 })).toEqual({
      kind: 'results',
      results: [
        { kind: 'ok' },
        { kind: 'error', message: 'ERR value is not an integer or out of range' },
        { kind: 'ok' },
      ],
    });
    expect(machine.query({ op: 'mget', keys: ['a', 'b'] })).toEqual({ kind: 'values', values: ['x', 'y'] });
  });

  it('that is atomic either runs like any other or changes nothing', async () => {
    const key = fc.constantFrom('a', 'b', 'c');
    const items = fc.array(fc.tuple(key, fc.constantFrom('1', 'x')), { maxLength: 2 });
    const step: fc.Arbitrary<KvStep & KvCommand> = fc.oneof(
      fc
        .tuple(key, fc.constantFrom('1', 'x'), fc.constantFrom(5, 'never' as const))
        .map((all) => set(...all)),
      fc.record({ op: fc.constant('incrby' as const), key, delta: fc.constant(1) }),
      fc.tuple(key, items).map(([of, fields]) => {
        return { op: 'hset', key: of, when: 'always', expiry: 'never', items: fields } as const;
      }),
      fc.record({
        op: fc.constant('put' as const),
        name: key,
        delay: fc.nat(9),
        payloads: fc.constant(['work']),
      }),
      fc.record({ op: fc.constant('del' as const), keys: fc.array(key, { maxLength: 2 }) }),
    );
    const seen = { applied: 0, undone: 0 };
    /** Watchers receive the same changes as for a plain transaction, and none that were rolled back. */
    const allChangesOf = (machine: KvMachine) => ['a', 'b', 'c'].map((each) => changesOf(machine, each));
    const bytesOf = (machine: KvMachine): unknown => {
      const snapshot = machine.createSnapshot();
      const items = snapshot.items(0, snapshot.length).flatMap(({ key, value }) => [key, value]);
      return [machine.memory, machine.size, items.map((each) => Buffer.from(each).toString('hex')).join()];
    };
    await fc.assert(
      fc.property(fc.array(fc.array(step, { maxLength: 4 }), { maxLength: 10 }), (rounds) => {
        const [machine, other] = [new KvMachine(), new KvMachine()];
        allChangesOf(machine);
        allChangesOf(other);
        for (const [time, steps] of rounds.entries()) {
          const whole = kvCommands.decode(kvCommands.encode({ ...transaction([], ...steps), whole: true }));
          const answer = machine.apply(whole, { time });
          const results = answer.kind === 'results' ? answer.results : [];
          const hasFailed = results.at(-1)?.kind === 'error';
          const wanted = other.apply(transaction([], ...(hasFailed ? [] : steps)), { time });
          if (!hasFailed) expect(answer).toEqual(wanted);
          expect(results.slice(0, -1).some(({ kind }) => kind === 'error')).toBe(false);
          expect(bytesOf(machine)).toEqual(bytesOf(other));
          expect(allChangesOf(machine)).toEqual(allChangesOf(other));
          if (steps.length > 1) seen[hasFailed ? 'undone' : 'applied']++;
        }
      }),
      { seed: 3, numRuns: 60 },
    );
    expect(Math.min(seen.applied, seen.undone)).toBeGreaterThan(30);
  });

  it('limits the size of its result, and removes nothing that it does not return', () => {
    const machine = new KvMachine();
    const long = 'v'.repeat(30 * 1024 * 1024);
    machine.apply(set('long', long), { time: 0 });
    const answer = machine.apply(
      transaction(
        [],
        { op: 'get', key: 'long' },
        { op: 'mget', keys: ['long', 'long'] },
        { op: 'get', key: 'long' },
        { op: 'getdel', key: 'long' },
        { op: 'set', key: 'long', value: '', when: 'always', expiry: 'never', get: true },
        { op: 'strlen', key: 'long' },
        { op: 'del', keys: ['long'] },
      ),
      { time: 0 },
    );
    const results = answer.kind === 'results' ? answer.results : [];
    expect(results.map(({ kind }) => kind)).toEqual([
      'value',
      'error',
      'value',
      'error',
      'error',
      'integer',
      'integer',
    ]);
    expect(results.slice(5)).toEqual([
      { kind: 'integer', value: long.length },
      { kind: 'integer', value: 1 },
    ]);
  });

  it('H31: cannot contain another transaction or a scan, even with crafted bytes', () => {
    let bytes: Uint8Array = Uint8Array.of(8);
    for (let depth = 0; depth < 20_000; depth++) {
      const inner = Math.min(bytes.length, 120);
      bytes = Uint8Array.of(11, 0, inner, ...bytes.subarray(0, inner));
    }
    expect(() => kvCommands.decode(bytes)).toThrow(DecodeError);
    expect(() => kvCommands.decode(Uint8Array.of(11, 0, 3, 22, 0, 1))).toThrow(
      /scan is not allowed in a transaction/,
    );
    expect(() => kvCommands.decode(Uint8Array.of(11, 0, 2, 12, 0))).toThrow(/unknown opcode 12/);
    expect(() => kvCommands.decode(Uint8Array.of(11, 0, 0))).toThrow(DecodeError);
    expect(() => kvCommands.decode(Uint8Array.of(11, 1, 99, 0))).toThrow(/unknown condition form 99/);
    expect(() => kvResults.decode(Uint8Array.of(9, 1, 9))).toThrow(/nested transaction/);
  });
});

describe('the versions of the machine', () => {
  const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
  const bytesOf = (text: string): Uint8Array => Buffer.from(text, 'hex');

  it.each([1, 2])('with %i in force, data stored by version 1 has the same meaning', (version) => {
    const machine = new KvMachine();
    for (const [time, command, result] of VERSION_1.steps) {
      const decoded = kvCommands.decode(bytesOf(command));
      const context = { time, version };
      expect(hex(kvCommands.encode(decoded))).toBe(command);
      expect(hex(kvResults.encode(machine.apply(decoded, context)))).toBe(result);
    }
    const snapshot = machine.createSnapshot();
    const items = snapshot.items(0, snapshot.length);
    expect(items.map(({ key, value }) => [hex(key), hex(value)])).toEqual(VERSION_1.items);
    expect(digestOf(machine)).toBe(VERSION_1.digest);
    const [restored, empty] = [new KvMachine(), machine.emptySnapshot(version)];
    empty.append(VERSION_1.items.map(([key, value]) => ({ key: bytesOf(key), value: bytesOf(value) })));
    restored.installSnapshot(empty);
    expect(digestOf(restored)).toBe(VERSION_1.digest);
  });

  it('refuse commands that are newer than the version in force, and change nothing', () => {
    const machine = new KvMachine();
    machine.apply(set('a', '1'), { time: 0 });
    const newer: KvCommand[] = [
      { op: 'getdel', key: 'a' },
      { op: 'expireat', key: 'a', at: 0, when: 'always' },
      transaction([], { op: 'flushall' }),
    ];
    const first = { time: 5, version: 1 };
    const second = { time: 5, version: 2 };
    for (const command of newer) {
      expect(() => machine.apply(command, first)).toThrow(RejectCommand);
    }
    expect([machine.size, machine.time]).toEqual([1, 0]);
    for (const command of newer) machine.apply(command, second);
    expect(machine.size).toBe(0);
  });
});

it('a large command is encoded with headroom, alone or in a transaction', () => {
  const large = set('k', 'v\xff'.repeat(40_000));
  const limits = { work: 1, allowance: 2, spent: 3, spare: 4 };
  for (const command of [large, { ...transaction([], set('a', 'b'), large, set('c', 'd')), limits }]) {
    const bytes = kvCommands.encode(command);
    expect(hasHeadroom(1, bytes)).toBe(true);
    expect(kvCommands.decode(bytes)).toEqual(command);
  }
});
