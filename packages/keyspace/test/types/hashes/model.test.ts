import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type KvCommand, KvMachine } from '../../../src/index.ts';
import { kvCommands } from '../../../src/machine/codecs.ts';

const field = fc.constantFrom('a', 'b', 'c', 'd');
const value = fc.constantFrom('1', '2.5', 'x');

type Hash = Map<string, { value: string; at: number }>;

const command: fc.Arbitrary<KvCommand> = fc.oneof(
  fc.record({
    op: fc.constant('hset' as const),
    key: fc.constant('h'),
    when: fc.constantFrom('always', 'nx', 'xx'),
    expiry: fc.oneof(fc.constantFrom('keep' as const, 'never' as const), fc.integer({ min: 1, max: 9 })),
    items: fc.array(fc.tuple(field, value), { maxLength: 4 }),
  }),
  fc.record({
    op: fc.constant('hdel' as const),
    key: fc.constant('h'),
    fields: fc.array(field, { maxLength: 4 }),
  }),
  fc.record({
    op: fc.constant('hincrby' as const),
    key: fc.constant('h'),
    field,
    delta: fc.integer({ min: -3, max: 3 }),
  }),
  fc.record({
    op: fc.constant('hincrbyfloat' as const),
    key: fc.constant('h'),
    field,
    delta: fc.constantFrom('1.5', '-0.25'),
  }),
);

/** Applies the command to a plain map. Returns a number or a string, or null for an error. */
function applyToModel(hash: Hash, command: KvCommand, time: number): number | string | null {
  const sizeBefore = hash.size;
  switch (command.op) {
    case 'hset': {
      const { when, expiry } = command;
      let set = 0;
      for (const [field, value] of command.items) {
        const before = hash.get(field);
        if (when !== 'always' && (when === 'nx') !== (before === undefined)) continue;
        const never = Number.POSITIVE_INFINITY;
        const kept = expiry === 'keep' ? (before?.at ?? never) : never;
        hash.set(field, { value, at: typeof expiry === 'string' ? kept : time + Number(expiry) });
        set++;
      }
      return when === 'always' ? hash.size - sizeBefore : set;
    }
    case 'hdel':
      for (const field of command.fields) hash.delete(field);
      return sizeBefore - hash.size;
    case 'hincrby':
    case 'hincrbyfloat': {
      const before = hash.get(command.field) ?? { value: '0', at: Number.POSITIVE_INFINITY };
      const number = Number(before.value);
      if (Number.isNaN(number) || (command.op === 'hincrby' && !Number.isInteger(number))) return null;
      const after = number + Number(command.delta);
      hash.set(command.field, { ...before, value: String(after) });
      return command.op === 'hincrby' ? after : String(after);
    }
    default:
      throw new Error(command.op);
  }
}

it('a hash matches a plain map for any commands, also after an install on another machine', async () => {
  const moves = fc.tuple(command, fc.nat(3), fc.boolean());
  await fc.assert(
    fc.property(fc.array(moves, { maxLength: 40 }), (all) => {
      let machine = new KvMachine();
      const hash: Hash = new Map();
      let time = 0;
      for (const [each, passed, moved] of all) {
        time += passed;
        for (const [field, { at }] of hash) if (at <= time) hash.delete(field);
        const expected = applyToModel(hash, each, time);
        const result = machine.apply(kvCommands.decode(kvCommands.encode(each)), { time });
        expect(result.kind === 'integer' || result.kind === 'value' ? result.value : null).toBe(expected);
        if (moved) {
          const other = new KvMachine();
          other.installSnapshot(machine.createSnapshot());
          machine = other;
        }
        const fields = [...hash].sort(([a], [b]) => (a < b ? -1 : 1));
        const values = fields.flatMap(([field, { value }]) => [field, value]);
        expect(machine.query({ op: 'hall', key: 'h', what: 'both' })).toEqual({ kind: 'values', values });
        expect(machine.query({ op: 'size', key: 'h', type: 'hash' })).toMatchObject({ value: hash.size });
      }
    }),
    { seed: 2, numRuns: 200 },
  );
});
