import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type KvCommand, KvMachine, type KvResult } from '../../../src/index.ts';
import { kvCommands } from '../../../src/machine/codecs.ts';

const value = fc.constantFrom('a', 'b', 'c');
const values = fc.array(value, { maxLength: 4 });
const index = fc.integer({ min: -8, max: 8 });
const side = fc.constantFrom('left', 'right');
const key = fc.constantFrom('l', 'm');

const command: fc.Arbitrary<KvCommand> = fc.oneof(
  fc.record({ op: fc.constant('push' as const), key, side, when: fc.constantFrom('always', 'xx'), values }),
  fc.record({
    op: fc.constant('pop' as const),
    keys: fc.array(key, { minLength: 1, maxLength: 2 }),
    side,
    count: fc.option(fc.nat(3)),
  }),
  fc.record({ op: fc.constant('lset' as const), key, index, value }),
  fc.record({
    op: fc.constant('linsert' as const),
    key,
    where: fc.constantFrom('before', 'after'),
    pivot: value,
    value,
  }),
  fc.record({ op: fc.constant('lrem' as const), key, count: fc.integer({ min: -2, max: 2 }), value }),
  fc.record({ op: fc.constant('ltrim' as const), key, from: index, to: index }),
  fc.record({ op: fc.constant('lmove' as const), key, to: key, from: side, side }),
  fc.record({ op: fc.constant('splice' as const), key, index, remove: fc.nat(3), values }),
  fc.record({ op: fc.constant('lswap' as const), key, a: index, b: index }),
);

const ERROR = 'error';

/** Models lists as arrays. A result is a number, a string, several strings, null or an error. */
class Model {
  readonly lists: Record<string, string[]> = { l: [], m: [] };

  apply(command: KvCommand): unknown {
    if (command.op === 'pop') {
      const key = command.keys.find((each) => this.#at(each).length > 0);
      return key === undefined ? null : [key, ...this.#take(key, command.side, command.count ?? 1)];
    }
    if (!('key' in command)) throw new Error(command.op);
    const list = this.#at(command.key);
    const rank = (index: number | bigint): number =>
      index < 0 ? Number(index) + list.length : Number(index);
    switch (command.op) {
      case 'push':
        if (command.when === 'always' || list.length > 0)
          this.#put(command.key, command.side, command.values);
        return list.length;
      case 'lset': {
        if (list[rank(command.index)] === undefined) return ERROR;
        list[rank(command.index)] = command.value;
        return 'ok';
      }
      case 'linsert': {
        const at = list.indexOf(command.pivot);
        if (at >= 0) list.splice(command.where === 'before' ? at : at + 1, 0, command.value);
        return list.length === 0 ? 0 : at < 0 ? -1 : list.length;
      }
      case 'lrem': {
        const { length } = list;
        const backwards = command.count < 0;
        for (let left = Math.abs(Number(command.count)) || length; left > 0; left--) {
          const at = backwards ? list.lastIndexOf(command.value) : list.indexOf(command.value);
          if (at >= 0) list.splice(at, 1);
        }
        return length - list.length;
      }
      case 'ltrim':
        this.lists[command.key] = list.slice(
          Math.max(0, rank(command.from)),
          Math.max(0, rank(command.to) + 1),
        );
        return 'ok';
      case 'lmove': {
        const taken = this.#take(command.key, command.from, 1);
        this.#put(command.to, command.side, taken);
        return taken[0] ?? null;
      }
      case 'splice': {
        const at = rank(command.index);
        return at < 0 || at > list.length ? ERROR : list.splice(at, command.remove, ...command.values);
      }
      case 'lswap': {
        const [a, b] = [rank(command.a), rank(command.b)];
        const [first, second] = [list[a], list[b]];
        if (first === undefined || second === undefined) return ERROR;
        [list[a], list[b]] = [second, first];
        return 'ok';
      }
      default:
        throw new Error(command.op);
    }
  }

  #at(key: string): string[] {
    return this.lists[key] ?? [];
  }

  #take(key: string, side: 'left' | 'right', count: number): string[] {
    const list = this.#at(key);
    return side === 'left' ? list.splice(0, count) : list.splice(Math.max(0, list.length - count)).reverse();
  }

  #put(key: string, side: 'left' | 'right', values: readonly string[]): void {
    for (const value of values) side === 'left' ? this.#at(key).unshift(value) : this.#at(key).push(value);
  }
}

function plain(result: KvResult): unknown {
  if (result.kind === 'value' || result.kind === 'integer') return result.value;
  return result.kind === 'values' ? result.values : result.kind;
}

function elements(machine: KvMachine, key: string): unknown {
  return plain(machine.query({ op: 'lrange', key, from: 0, to: -1 }));
}

describe('a list', () => {
  it('matches an array for any commands', async () => {
    await fc.assert(
      fc.property(fc.array(command, { maxLength: 60 }), (commands) => {
        const machine = new KvMachine();
        const model = new Model();
        for (const each of commands) {
          const result = machine.apply(kvCommands.decode(kvCommands.encode(each)), { time: 0 });
          expect(plain(result)).toEqual(model.apply(each));
          expect([elements(machine, 'l'), elements(machine, 'm')]).toEqual([model.lists.l, model.lists.m]);
          const kept = Object.values(model.lists).filter((list) => list.length > 0);
          expect(machine.size).toBe(kept.length);
        }
      }),
      { seed: 3, numRuns: 300 },
    );
  });

  it('finds elements from either end', () => {
    const machine = new KvMachine();
    const values = [...'abcabca'];
    machine.apply({ op: 'push', key: 'l', side: 'right', when: 'always', values }, { time: 0 });
    const find = (rank: number, count: number, max: number): unknown => {
      return plain(machine.query({ op: 'lfind', key: 'l', value: 'a', rank, count, most: max }));
    };
    expect([find(1, 0, 0), find(2, 1, 0), find(-1, 2, 0), find(1, 0, 4), find(-1, 0, 3)]).toEqual([
      ['0', '3', '6'],
      ['3'],
      ['6', '3'],
      ['0', '3'],
      ['6'],
    ]);
  });

  it('accepts unlimited inserts at one position, in the same order on every replica', () => {
    const [machine, array] = [new KvMachine(), [...'xyz']];
    machine.apply({ op: 'push', key: 'l', side: 'right', when: 'always', values: array }, { time: 0 });
    for (let at = 0; at < 5_000; at++) {
      const values = [String(at)];
      // Insert towards the same position from both sides, sometimes several elements at once.
      const index = at % 3 === 0 ? 1 : 2;
      if (at % 100 === 0) values.push('more', 'and more');
      machine.apply({ op: 'splice', key: 'l', index, remove: 0, values }, { time: 0 });
      array.splice(index, 0, ...values);
    }
    expect(elements(machine, 'l')).toEqual(array);
  });

  it('removes nothing if the popped elements do not fit into the result', () => {
    const machine = new KvMachine();
    const value = 'x'.repeat(1024 * 1024);
    for (let at = 0; at < 65; at++) {
      machine.apply({ op: 'push', key: 'l', side: 'right', when: 'always', values: [value] }, { time: 0 });
    }
    const pop = { op: 'pop', keys: ['l'], side: 'left', count: 65 } as const;
    expect(machine.apply(pop, { time: 0 })).toMatchObject({ kind: 'error' });
    expect(machine.query({ op: 'size', key: 'l', type: 'list' })).toMatchObject({ value: 65 });
    expect(machine.apply({ ...pop, count: 60 }, { time: 0 })).toMatchObject({ kind: 'values' });
  });
});
