import { DecodeError } from '@smalti/core';
import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import {
  type KvCommand,
  KvMachine,
  type KvPlainCommand,
  type KvQuery,
  type KvResult,
} from '../../src/index.ts';
import { kvCommands, kvQueries } from '../../src/machine/codecs.ts';
import type { KvTransaction, StringCondition } from '../../src/machine/types.ts';
import { kvResults } from '../../src/operation/result-codec.ts';
import type { KvExpireIf } from '../../src/types/keys/operations.ts';
import type { KvSetIf } from '../../src/types/strings/set.ts';
import { digestOf } from './digest-of.ts';
import { KvModel, type StringQuery } from './model.ts';

const text = fc.uint8Array({ maxLength: 12 }).map((bytes) => Buffer.from(bytes).toString('latin1'));
const key = fc.oneof(fc.constantFrom('a', 'b', 'c', ''), text);
const int64 = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n });
const delta = int64.map((value) => (Number.isSafeInteger(Number(value)) ? Number(value) : value));
const number = fc.oneof(
  int64.map(String),
  fc.constantFrom('0', '-0', '+1', '01', ' 1', '1 ', '-', '', '1e3'),
);
const span = fc.oneof(delta, fc.integer({ min: -50, max: 50 }));
const plainCommand: fc.Arbitrary<KvPlainCommand> = fc.oneof(
  fc.record({
    op: fc.constant('set' as const),
    key,
    value: fc.oneof(text, number),
    when: fc.constantFrom<KvSetIf>('always', 'nx', 'xx'),
    expiry: fc.oneof(
      fc.constantFrom('keep' as const, 'never' as const),
      span.filter((ms) => ms > 0),
    ),
    get: fc.boolean(),
  }),
  fc.record({
    op: fc.constant('mset' as const),
    items: fc.array(fc.tuple(key, fc.oneof(text, number)), { maxLength: 4 }),
  }),
  fc.record({ op: fc.constant('append' as const), key, value: fc.oneof(text, fc.constantFrom('1', '0')) }),
  fc.record({
    op: fc.constant('expire' as const),
    key,
    in: span,
    when: fc.constantFrom<KvExpireIf>('always', 'nx', 'xx', 'gt', 'lt', 'xx-gt', 'xx-lt'),
  }),
  fc.record({ op: fc.constant('persist' as const), key }),
  fc.constant({ op: 'flushall' as const }),
  fc.record({ op: fc.constant('del' as const), keys: fc.array(key, { maxLength: 4 }) }),
  fc.record({ op: fc.constant('incrby' as const), key, delta: fc.oneof(delta, fc.constantFrom(1, -1)) }),
  fc.record({ op: fc.constant('getdel' as const), key }),
  fc.record({
    op: fc.constant('expireat' as const),
    key,
    at: fc.oneof(delta, fc.integer({ min: -10, max: 300 })),
    when: fc.constantFrom<KvExpireIf>('always', 'nx', 'xx', 'gt', 'lt', 'xx-gt', 'xx-lt'),
  }),
);
const readQuery: fc.Arbitrary<Exclude<StringQuery, { op: 'scan' }>> = fc.oneof(
  fc.record({ op: fc.constantFrom('get', 'strlen', 'expiry'), key }),
  fc.record({ op: fc.constantFrom('exists', 'mget'), keys: fc.array(key, { maxLength: 4 }) }),
  fc.constant({ op: 'dbsize' as const }),
);
const query: fc.Arbitrary<StringQuery> = fc.oneof(
  { weight: 4, arbitrary: readQuery },
  {
    weight: 1,
    arbitrary: fc.record({
      op: fc.constant('scan' as const),
      after: fc.option(key),
      count: fc.integer({ min: 1, max: 5 }),
    }),
  },
);
const item = fc.oneof(text, number, fc.record({ value: text, at: delta }));
const transaction: fc.Arbitrary<KvTransaction> = fc.record({
  op: fc.constant('transaction' as const),
  conditions: fc.array(fc.record<StringCondition>({ key, held: fc.option(item, { freq: 1 }) }), {
    maxLength: 2,
  }),
  steps: fc.array(fc.oneof({ weight: 2, arbitrary: plainCommand }, { weight: 1, arbitrary: readQuery }), {
    maxLength: 6,
  }),
});
const command: fc.Arbitrary<KvCommand> = fc.oneof(
  { weight: 5, arbitrary: plainCommand },
  { weight: 1, arbitrary: transaction },
);

/** Time sometimes passes between commands. */
const step = fc.record({ command, passed: fc.oneof(fc.constant(0), fc.nat({ max: 40 })) });

function set(key: string, value: string, more: Partial<Extract<KvCommand, { op: 'set' }>> = {}): KvCommand {
  return { op: 'set', key, value, when: 'always', expiry: 'never', get: false, ...more };
}

const AT_0 = { time: 0 };

describe('KvMachine', () => {
  it('matches a simple model in results and state', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
        const machine = new KvMachine();
        const model = new KvModel();
        for (const each of steps) {
          model.time += each.passed;
          expect(machine.apply(each.command, { time: model.time })).toEqual(model.apply(each.command));
          expect(machine.size).toBe(model.items.size);
          expect(machine.expiring).toBe([...model.items.values()].filter(({ at }) => at !== null).length);
        }
        expect([...machine.capture().entries()]).toEqual(model.sorted());
        for (const op of ['get', 'strlen', 'expiry'] as const) {
          for (const key of ['a', 'b', 'c', '', ...model.items.keys()]) {
            expect(machine.query({ op, key })).toEqual(model.query({ op, key }));
          }
        }
      }),
    );
  });

  it('H18: reads no clock, so replicas agree even if their clocks differ', async () => {
    const clocks = [vi.spyOn(Date, 'now'), vi.spyOn(performance, 'now')];
    for (const clock of clocks) {
      clock.mockImplementation(() => {
        throw new Error('a clock was asked');
      });
    }
    try {
      await fc.assert(
        fc.property(fc.array(step, { maxLength: 30 }), query, (steps, asked) => {
          const [one, other] = [new KvMachine(), new KvMachine()];
          let time = 0;
          for (const { command, passed } of steps) {
            time += passed;
            for (const machine of [one, other]) machine.tick({ time });
            expect(one.apply(command, { time })).toEqual(other.apply(command, { time }));
            expect(one.query(asked)).toEqual(other.query(asked));
            expect(one.nextDeadline()).toBe(other.nextDeadline());
          }
          expect([...one.capture().entries()]).toEqual([...other.capture().entries()]);
        }),
      );
    } finally {
      for (const clock of clocks) clock.mockRestore();
    }
  });

  it('requests a tick for the first expiry, and none if no key expires', () => {
    const machine = new KvMachine();
    machine.apply(set('a', '1'), AT_0);
    expect(machine.nextDeadline()).toBeNull();
    machine.apply(set('b', '1', { expiry: 200 }), AT_0);
    machine.apply(set('c', '1', { expiry: 100 }), AT_0);
    expect(machine.nextDeadline()).toBe(100);
    machine.apply({ op: 'persist', key: 'c' }, AT_0);
    expect(machine.nextDeadline()).toBe(200);
    machine.tick({ time: 199 });
    expect(machine.query({ op: 'exists', keys: ['a', 'b', 'c'] })).toEqual({ kind: 'integer', value: 3 });
    machine.tick({ time: 200 });
    expect(machine.query({ op: 'exists', keys: ['a', 'b', 'c'] })).toEqual({ kind: 'integer', value: 2 });
    expect(machine.nextDeadline()).toBeNull();
  });

  it('hides any number of expired keys immediately, and removes them incrementally', () => {
    const machine = new KvMachine();
    for (let i = 0; i < 10_000; i++) machine.apply(set(`k${i}`, 'v', { expiry: 100 }), AT_0);
    machine.apply(set('kept', 'v'), AT_0);
    const full = digestOf(machine);
    let ticks = 0;
    for (let at = machine.nextDeadline(); at !== null; at = machine.nextDeadline()) {
      expect(at).toBe(100);
      machine.tick({ time: 100 });
      ticks++;
      expect(machine.size).toBe(1);
      expect(machine.expiring).toBe(0);
      expect([...machine.capture().entries()]).toEqual([['kept', 'v']]);
      expect(machine.query({ op: 'mget', keys: ['k0', 'k9999', 'kept'] })).toEqual({
        kind: 'values',
        values: [null, null, 'v'],
      });
    }
    expect(ticks).toBe(3);
    const plain = new KvMachine();
    plain.apply(set('kept', 'v'), AT_0);
    expect(digestOf(machine)).toBe(digestOf(plain));
    expect(digestOf(machine)).not.toBe(full);
  });

  it('treats an expired key as missing before it is removed', () => {
    for (const write of [set('k', 'w', { when: 'nx' }), set('k', 'w', { expiry: 'keep' })]) {
      const machine = new KvMachine();
      machine.apply(set('k', 'v', { expiry: 100 }), AT_0);
      // More keys expire than one command removes, and this key is the last of them.
      for (let i = 0; i < 100; i++) machine.apply(set(`a${i}`, 'v', { expiry: 100 }), AT_0);
      expect(machine.apply(write, { time: 100 })).toEqual({ kind: 'ok' });
      expect(machine.query({ op: 'expiry', key: 'k' })).toEqual({ kind: 'expiry', at: null, time: 100 });
      while (machine.nextDeadline() !== null) machine.tick({ time: 100 });
      expect(machine.query({ op: 'get', key: 'k' })).toEqual({ kind: 'value', value: 'w' });
      expect(machine.size).toBe(1);
    }
  });

  it('scans every key once, in pages, in order, and bounds a page by bytes', () => {
    const machine = new KvMachine();
    const wanted = Array.from({ length: 100 }, (_, i) => `k${String(i).padStart(3, '0')}`);
    for (const key of ['', ...wanted]) machine.apply(set(key, 'v'), AT_0);
    machine.apply(set('k0505', 'v', { expiry: 1 }), AT_0);
    machine.apply(set('other', 'v', { expiry: 5 }), { time: 0 });
    machine.tick({ time: 5 });
    const seen: string[] = [];
    let after: string | null = null;
    do {
      const page = machine.query({ op: 'scan', after, count: 7 });
      if (page.kind !== 'page') throw new Error(`a ${page.kind}`);
      expect(page.keys.length).toBeLessThanOrEqual(7);
      seen.push(...page.keys);
      after = page.next;
    } while (after !== null);
    expect(seen).toEqual(['', ...wanted]);
    for (let i = 0; i < 4; i++) machine.apply(set(`${i}`.repeat(700_000), 'v'), AT_0);
    const page = machine.query({ op: 'scan', after: '', count: 1_000 });
    expect(page.kind === 'page' && page.keys.map((key) => key.charAt(0))).toEqual(['0', '1']);
  });

  it('limits the size of a value', () => {
    const machine = new KvMachine();
    const part = 'v'.repeat(16 * 1024 * 1024);
    for (let i = 1; i <= 4; i++) {
      expect(machine.apply({ op: 'append', key: 'k', value: part }, AT_0)).toEqual({
        kind: 'integer',
        value: i * part.length,
      });
    }
    expect(machine.apply({ op: 'append', key: 'k', value: 'v' }, AT_0)).toEqual({
      kind: 'error',
      message: 'ERR string exceeds maximum allowed size (proto-max-bulk-len)',
    });
    expect(machine.query({ op: 'strlen', key: 'k' })).toEqual({ kind: 'integer', value: 4 * part.length });
  });

  it('counts a repeated key twice in EXISTS, and once in DEL', () => {
    const machine = new KvMachine();
    machine.apply(set('a', '1'), AT_0);
    expect(machine.query({ op: 'exists', keys: ['a', 'a', 'b'] })).toEqual({ kind: 'integer', value: 2 });
    expect(machine.apply({ op: 'del', keys: ['a', 'a', 'b'] }, AT_0)).toEqual({ kind: 'integer', value: 1 });
    expect(machine.query({ op: 'get', key: 'a' })).toEqual({ kind: 'value', value: null });
  });

  it.each([
    ['9223372036854775807', 1],
    ['-9223372036854775808', -1],
    ['1', 9223372036854775807n],
  ])('H31: refuses an overflow and leaves %s unchanged', (before, by) => {
    const machine = new KvMachine();
    machine.apply(set('n', before), AT_0);
    expect(machine.apply({ op: 'incrby', key: 'n', delta: by }, AT_0)).toEqual({
      kind: 'error',
      message: 'ERR increment or decrement would overflow',
    });
    expect(machine.query({ op: 'get', key: 'n' })).toEqual({ kind: 'value', value: before });
  });

  it('counts exactly across the boundary between numbers and bigints', () => {
    const machine = new KvMachine();
    machine.apply(set('n', String(Number.MAX_SAFE_INTEGER)), AT_0);
    expect(machine.apply({ op: 'incrby', key: 'n', delta: 2 }, AT_0)).toEqual({
      kind: 'integer',
      value: 9007199254740993n,
    });
    expect(machine.apply({ op: 'incrby', key: 'n', delta: -2 }, AT_0)).toEqual({
      kind: 'integer',
      value: Number.MAX_SAFE_INTEGER,
    });
  });
});

describe('the codecs of the machine', () => {
  it('round-trip commands, queries and results', async () => {
    await fc.assert(
      fc.property(command, query, (c, q) => {
        expect(kvCommands.decode(kvCommands.encode(c))).toEqual(c);
        expect(kvQueries.decode(kvQueries.encode(q))).toEqual(q);
      }),
    );
    await fc.assert(
      fc.property(command, query, (c, q) => {
        const machine = new KvMachine();
        machine.apply(set('a', 'not a number'), AT_0);
        machine.apply(set('b', 'expires', { expiry: 100 }), AT_0);
        for (const result of [machine.query(q), machine.apply(c, AT_0), machine.query(q)]) {
          expect(kvResults.decode(kvResults.encode(result))).toEqual(result);
        }
      }),
    );
  });

  it('H31: accept only bytes that they produce, and refuse all others with a DecodeError', async () => {
    const machine = new KvMachine();
    await fc.assert(
      fc.property(fc.oneof(fc.uint8Array({ maxLength: 40 }), mutated), (bytes) => {
        for (const codec of [kvCommands, kvQueries, kvResults]) {
          let value: KvCommand | KvQuery | KvResult;
          try {
            value = codec.decode(bytes);
          } catch (error) {
            expect(error).toBeInstanceOf(DecodeError);
            continue;
          }
          expect(Buffer.from(codec.encode(value as never))).toEqual(Buffer.from(bytes));
          if (codec === kvCommands) expect(machine.apply(value as KvCommand, AT_0)).toHaveProperty('kind');
        }
      }),
      { numRuns: 1_000 },
    );
  });

  it('refuse a key count that exceeds the input, without allocating for it', () => {
    const bytes = Uint8Array.of(2, 0xff, 0xff, 0xff, 0xff, 0x0f);
    expect(() => kvCommands.decode(bytes)).toThrow(DecodeError);
  });
});

const mutated = fc.tuple(command, fc.nat(), fc.integer({ min: 0, max: 255 })).map(([c, at, byte]) => {
  const bytes = Uint8Array.from(kvCommands.encode(c));
  if (bytes.length > 0) bytes[at % bytes.length] = byte;
  return bytes;
});

describe('KvCapture', () => {
  it('is unaffected by later writes', () => {
    const machine = new KvMachine();
    for (let i = 0; i < 1_000; i++) machine.apply(set(`k${i}`, `${i}`), AT_0);
    const before = [...machine.capture().entries()];
    const capture = machine.capture();
    for (let i = 0; i < 1_000; i += 3) machine.apply(set(`k${i}`, 'changed'), AT_0);
    machine.apply({ op: 'del', keys: ['k1'] }, AT_0);
    expect([...capture.entries()]).toEqual(before);
    expect([...machine.capture().entries()]).not.toEqual(before);
  });
});
