import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type KvCommand, KvMachine } from '../../../src/index.ts';
import { kvCommands } from '../../../src/machine/codecs.ts';
import { needsMemory } from '../../../src/machine/requirements.ts';
import { integerToken } from '../../../src/operation/reads/nested.ts';

const KEYS = ['a', 'b', 'c'] as const;
const key = fc.constantFrom(...KEYS);
const part = fc.string({ unit: fc.constantFrom('x', 'y', '\0', '\xff'), maxLength: 4 });
const index = fc.integer({ min: -9, max: 9 });

type Step =
  | { readonly does: 'set' | 'setrange'; readonly key: string; readonly at: number; readonly value: string }
  | { readonly does: 'rename'; readonly key: string; readonly to: string; readonly when: 'always' | 'nx' };

const step: fc.Arbitrary<Step> = fc.oneof(
  fc.record({ does: fc.constantFrom('set', 'setrange'), key, at: fc.nat(9), value: part }),
  fc.record({
    does: fc.constant('rename' as const),
    key,
    to: key,
    when: fc.constantFrom('always', 'nx'),
  }),
);

function toCommand(step: Step): KvCommand {
  if (step.does === 'rename') return { op: 'rename', key: step.key, to: step.to, when: step.when };
  const { key, value, at } = step;
  if (step.does === 'setrange') return { op: 'setrange', key, offset: at, value };
  return { op: 'set', key, value, when: 'always', expiry: 'never', get: false };
}

/** Applies the step to a plain map of strings. */
function applyToModel(model: Map<string, string>, step: Step): void {
  const before = model.get(step.key);
  if (step.does === 'rename') {
    if (before === undefined || (step.when === 'nx' && model.has(step.to))) return;
    model.delete(step.key);
    model.set(step.to, before);
  } else if (step.does === 'set') {
    model.set(step.key, step.value);
  } else if (step.value !== '') {
    const characters = [...(before ?? '').padEnd(step.at, '\0')];
    characters.splice(step.at, step.value.length, ...step.value);
    model.set(step.key, characters.join(''));
  }
}

describe('substrings and renames of strings', () => {
  it('match a plain map for any commands', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 30 }), index, index, (steps, from, to) => {
        const machine = new KvMachine();
        const model = new Map<string, string>();
        for (const each of steps) {
          machine.apply(kvCommands.decode(kvCommands.encode(toCommand(each))), { time: 0 });
          applyToModel(model, each);
        }
        expect([...machine.capture().entries()]).toEqual([...model].sort());
        const value = model.get('a') ?? '';
        // Redis clamps an end before the start of the value to its first byte.
        const end = to < 0 ? Math.max(0, to + value.length) : to;
        const expected = from < 0 && to < 0 && from > to ? '' : value.slice(from, end + 1);
        const found = machine.query({ op: 'getrange', key: 'a', from, to });
        expect(found).toEqual({ kind: 'value', value: expected });
      }),
      { numRuns: 300 },
    );
  });

  it('keep their expiry', () => {
    const machine = new KvMachine();
    const set = { op: 'set', when: 'always', expiry: 10, get: false } as const;
    machine.apply({ ...set, key: 'f', value: '1.5' }, { time: 0 });
    machine.apply({ ...set, key: 's', value: 'abc' }, { time: 0 });
    machine.apply({ op: 'incrbyfloat', key: 'f', delta: '1' }, { time: 1 });
    machine.apply({ op: 'setrange', key: 's', offset: 1, value: 'x' }, { time: 1 });
    machine.apply({ op: 'rename', key: 's', to: 't', when: 'always' }, { time: 1 });
    expect([...machine.capture().entries()]).toEqual([
      ['f', '2.5'],
      ['t', 'axc'],
    ]);
    machine.tick({ time: 10 });
    expect(machine.size).toBe(0);
  });

  it('cannot exceed the maximum value size, or allocate it repeatedly in one transaction', () => {
    const machine = new KvMachine();
    const long = { op: 'setrange', key: 'a', offset: 64 * 1024 * 1024, value: 'x' } as const;
    expect(machine.apply(long, { time: 0 })).toMatchObject({
      message: expect.stringContaining('exceeds maximum'),
    });
    const steps = KEYS.map((key) => ({ ...long, key, offset: 40 * 1024 * 1024 }));
    const result = machine.apply({ op: 'transaction', conditions: [], steps }, { time: 0 });
    expect(result).toMatchObject({ results: [{ kind: 'integer' }, { kind: 'error' }, { kind: 'error' }] });
    expect(machine.size).toBe(1);
  });

  it('are refused when memory is full if they can use more of it', () => {
    const grows = (command: KvCommand): boolean => needsMemory(command);
    expect([
      grows({ op: 'incrbyfloat', key: 'a', delta: '1' }),
      grows({ op: 'setrange', key: 'a', offset: 0, value: '' }),
      grows({ op: 'rename', key: 'a', to: 'b', when: 'nx' }),
    ]).toEqual([true, true, false]);
  });
});

describe('keys of any type', () => {
  it('report their type, and are renamed unchanged', () => {
    const machine = new KvMachine();
    const items = [['f', 'x']] as const;
    machine.apply({ op: 'hset', key: 'h', when: 'always', expiry: 'never', items }, { time: 0 });
    machine.apply({ op: 'expire', key: 'h', in: 10, when: 'always' }, { time: 0 });
    const typeOf = (key: string) => machine.query({ op: 'type', key });
    expect([typeOf('h'), typeOf('none')]).toEqual([
      { kind: 'value', value: 'hash' },
      { kind: 'value', value: null },
    ]);
    const rename = (to: string) => machine.apply({ op: 'rename', key: 'h', to, when: 'always' }, { time: 1 });
    expect(rename('x'.repeat(1025))).toMatchObject({ kind: 'error' });
    expect(rename('x'.repeat(1024))).toEqual({ kind: 'ok' });
    expect([typeOf('h'), machine.nextDeadline()]).toEqual([{ kind: 'value', value: null }, 10]);
  });

  it('return their members page by page', () => {
    const machine = new KvMachine();
    const members = Array.from({ length: 10 }, (_, at) => String(at));
    const items = members.map((member) => [member, ''] as const);
    machine.apply({ op: 'hset', key: 'h', when: 'always', expiry: 'never', items }, { time: 0 });
    const found: string[] = [];
    for (let after: string | null = null; ; after = found.at(-1) ?? null) {
      const page = machine.query({ op: 'members', key: 'h', type: 'hash', after, count: 3 });
      if (page.kind !== 'values' || page.values.length === 0) break;
      found.push(...page.values.map(String));
    }
    expect(found).toEqual(members);
  });
});

it('counts the ones in any range of bits, also across time slices', async () => {
  const bytes = fc.uint8Array({ minLength: 400, maxLength: 400 });
  const length = fc.oneof(fc.nat(3_200), fc.constantFrom(0, 1, 8, 1_023, 1_024, 1_025));
  const property = fc.property(bytes, fc.integer({ min: 1, max: 3_199 }), length, (value, from, count) => {
    const machine = new KvMachine();
    const text = Buffer.from(value).toString('latin1');
    machine.apply(toCommand({ does: 'set', key: 'a', at: 0, value: text }), { time: 0 });
    const bits = Array.from(value, (byte) => byte.toString(2).padStart(8, '0')).join('');
    const ones = bits.slice(from, from + count).replaceAll('0', '').length;
    const found = machine.query({ op: 'bitcount', key: 'a', from, to: from + count - 1, unit: 'bit' });
    expect(found).toEqual({ kind: 'values', values: [integerToken(ones)] });
  });
  await fc.assert(property, { seed: 1, numRuns: 200 });
});
