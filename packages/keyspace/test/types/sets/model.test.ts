import { THOROUGH } from '@smalti/config/thorough';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type KvCommand, KvMachine, type KvResult } from '../../../src/index.ts';
import { kvCommands } from '../../../src/machine/codecs.ts';
import { CommandRandom } from '../../../src/operation/reads/command-random.ts';

const key = fc.constantFrom('a', 'b', 'c');
const keys = fc.array(key, { minLength: 1, maxLength: 4 });
const member = fc.constantFrom('1', '2', '3', '4', '5', '6');
const members = fc.array(member, { maxLength: 5 });
const how = fc.constantFrom('inter', 'union', 'diff');
const seed = fc.nat(2 ** 31);

const command: fc.Arbitrary<KvCommand> = fc.oneof(
  fc.record({ op: fc.constant('sadd' as const), key, members }),
  fc.record({ op: fc.constant('srem' as const), key, members }),
  fc.record({ op: fc.constant('smove' as const), key, to: key, member }),
  fc.record({ op: fc.constant('sstore' as const), to: key, how, keys }),
  fc.record({ op: fc.constant('spop' as const), key, seed, count: fc.option(fc.nat(4)) }),
);

type Sets = Record<string, Set<string>>;

function combined(sets: Sets, how: 'inter' | 'union' | 'diff', keys: readonly string[]): string[] {
  const named = keys.map((key): ReadonlySet<string> => sets[key] ?? new Set());
  const [first = new Set<string>(), ...others] = named;
  const all = how === 'union' ? others.flatMap((each) => [...each]).concat(...first) : [...first];
  const found = all.filter((member) => {
    if (how === 'inter') return others.every((each) => each.has(member));
    return how === 'union' || !others.some((each) => each.has(member));
  });
  return [...new Set(found)].sort();
}

function applyToModel(sets: Sets, command: KvCommand): number {
  const at = (key: string): Set<string> => {
    sets[key] ??= new Set();
    return sets[key];
  };
  switch (command.op) {
    case 'sadd':
    case 'srem': {
      const set = at(command.key);
      const before = set.size;
      for (const each of command.members) command.op === 'sadd' ? set.add(each) : set.delete(each);
      return Math.abs(set.size - before);
    }
    case 'smove':
      if (!at(command.key).delete(command.member)) return 0;
      at(command.to).add(command.member);
      return 1;
    case 'sstore':
      sets[command.to] = new Set(combined(sets, command.how, command.keys));
      return at(command.to).size;
    default:
      throw new Error(command.op);
  }
}

function valuesOf(result: KvResult): readonly string[] {
  if (result.kind !== 'values') throw new Error(result.kind);
  return result.values.filter((value) => value !== null);
}

describe('sets', () => {
  it('match plain sets for any commands', async () => {
    await fc.assert(
      fc.property(fc.array(command, { maxLength: 40 }), how, keys, (commands, how, keys) => {
        const machine = new KvMachine();
        const sets: Sets = {};
        for (const each of commands) {
          const result = machine.apply(kvCommands.decode(kvCommands.encode(each)), { time: 0 });
          if (each.op === 'spop') {
            const taken = valuesOf(result);
            const set = sets[each.key] ?? new Set();
            expect(taken.length).toBe(Math.min(each.count ?? 1, set.size));
            for (const member of taken) expect(set.delete(member)).toBe(true);
          } else {
            expect(result).toEqual({ kind: 'integer', value: applyToModel(sets, each) });
          }
        }
        const found = machine.query({ op: 'scombine', how, keys, limit: 0 });
        expect(valuesOf(found)).toEqual(combined(sets, how, keys));
        const some = machine.query({ op: 'scombine', how, keys, limit: 2 });
        expect(valuesOf(some)).toEqual(combined(sets, how, keys).slice(0, 2));
        expect(machine.size).toBe(Object.values(sets).filter((set) => set.size > 0).length);
      }),
      { seed: 4, numRuns: 300 },
    );
  });

  it('that are stored from other sets replace the destination and its expiry', () => {
    const machine = new KvMachine();
    const text = { op: 'set', value: 'x', when: 'always', expiry: 5, get: false } as const;
    machine.apply({ op: 'sadd', key: 'a', members: ['1'] }, { time: 0 });
    machine.apply({ ...text, key: 'to' }, { time: 0 });
    const store = { op: 'sstore', to: 'to', how: 'union', keys: ['a'] } as const;
    expect(machine.apply(store, { time: 0 })).toEqual({ kind: 'integer', value: 1 });
    expect(machine.nextDeadline()).toBeNull();
    const long = 'x'.repeat(1025);
    machine.apply({ ...text, key: long }, { time: 0 });
    expect(machine.apply({ ...store, to: long }, { time: 0 })).toMatchObject({ kind: 'error' });
    expect(machine.query({ op: 'get', key: long })).toEqual({ kind: 'value', value: 'x' });
  });
});

describe('random sampling', () => {
  it('is the same for the same seed, and uniform', () => {
    const counts = new Map<number, number>();
    for (let seed = 0; seed < 6_000; seed++) {
      const drawn = new CommandRandom(seed).distinctBelow(2, 4);
      expect(drawn).toEqual(new CommandRandom(seed).distinctBelow(2, 4));
      const pair = (drawn[0] ?? 0) * 10 + (drawn[1] ?? 0);
      counts.set(pair, (counts.get(pair) ?? 0) + 1);
    }
    expect([...counts.keys()].sort((a, b) => a - b)).toEqual([1, 2, 3, 12, 13, 23]);
    for (const count of counts.values()) expect(Math.abs(count - 1_000)).toBeLessThan(120);
  });

  it.runIf(THOROUGH)('returns all members, or samples with replacement', () => {
    const machine = new KvMachine();
    const members = Array.from({ length: 50 }, (_, at) => String(at + 10));
    machine.apply({ op: 'sadd', key: 'a', members }, { time: 0 });
    const random = (count: number | null) =>
      valuesOf(machine.query({ op: 'srandom', key: 'a', seed: 7, count }));
    expect(random(99)).toEqual(members);
    expect([random(null).length, new Set(random(20)).size, random(-200).length]).toEqual([1, 20, 200]);
    expect(new Set(random(-1_000)).size).toBe(50);
    const endless = machine.query({ op: 'srandom', key: 'a', seed: 7, count: -(2n ** 63n) });
    expect(endless).toMatchObject({ kind: 'error' });
  });
});
