import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type KvCommand, KvMachine, type KvQuery, type KvResult } from '../../../src/index.ts';
import { kvCommands, kvQueries } from '../../../src/machine/codecs.ts';

type Range = Extract<KvQuery, { op: 'zrange' }>['range'];

const { POSITIVE_INFINITY: INFINITY, NEGATIVE_INFINITY: LEAST } = Number;
const score = fc.constantFrom(LEAST, -2.5, -1, -0, 0, 1, 1.5, 1e300, INFINITY);
const member = fc.constantFrom('', 'a', 'ab', 'b', '\xff', 'c');
const when = fc.constantFrom('', 'nx', 'xx', 'gt', 'lt', 'xx gt').map((on) => ({
  nx: on.includes('nx'),
  xx: on.includes('xx'),
  gt: on.includes('gt'),
  lt: on.includes('lt'),
}));
const end: fc.Arbitrary<string | null> = fc.option(member);
const open = fc.record({ min: fc.boolean(), max: fc.boolean() });
const rank = fc.integer({ min: -7, max: 7 });
const range: fc.Arbitrary<Range> = fc.oneof(
  fc.record({ by: fc.constant('rank' as const), from: rank, to: rank }),
  fc.record({ by: fc.constant('score' as const), min: score, max: score, open }),
);
const lex: fc.Arbitrary<Range> = fc.record({
  by: fc.constant('lex' as const),
  min: end,
  max: end,
  open,
});
const key = fc.constant('z');

const command: fc.Arbitrary<KvCommand> = fc.oneof(
  fc.record({
    op: fc.constant('zadd' as const),
    key,
    when,
    options: fc.record({ changed: fc.boolean(), keep: fc.boolean() }),
    items: fc.array(fc.tuple(score, member, fc.option(fc.constantFrom('', 'x', 'y'))), { maxLength: 5 }),
  }),
  fc.record({ op: fc.constant('zincrby' as const), key, when, delta: score, member }),
  fc.record({ op: fc.constant('zrem' as const), key, members: fc.array(member, { maxLength: 3 }) }),
  fc.record({ op: fc.constant('zremrange' as const), key, range }),
  fc.record({
    op: fc.constant('zpop' as const),
    keys: fc.constant(['none', 'z']),
    side: fc.constantFrom('min', 'max'),
    count: fc.nat(2),
  }),
);

interface Scored {
  readonly member: string;
  readonly score: number;
  readonly value: string | null;
}

/** Models a sorted set as an array that is sorted on every read. */
class Model {
  #all: Scored[] = [];

  get all(): readonly Scored[] {
    return this.#all.sort((a, b) =>
      a.score === b.score ? (a.member < b.member ? -1 : 1) : a.score - b.score,
    );
  }

  select(range: Range, down = false): readonly Scored[] {
    if (range.by === 'rank') {
      const all = down ? [...this.all].reverse() : this.all;
      const at = (index: number | bigint): number => (index < 0 ? Number(index) + all.length : Number(index));
      return all.slice(Math.max(0, at(range.from)), Math.max(0, at(range.to) + 1));
    }
    const { min, max, open } = range;
    const found = this.all.filter((each) => {
      const value = range.by === 'score' ? each.score : each.member;
      const above = min === null || (open.min ? value > min : value >= min);
      return above && (max === null || (open.max ? value < max : value <= max));
    });
    return down ? [...found].reverse() : found;
  }

  apply(command: KvCommand): unknown {
    const before = this.#all.length;
    switch (command.op) {
      case 'zadd': {
        const { keep, changed } = command.options;
        let updated = 0;
        for (const [score, member, value] of command.items) {
          const old = this.#find(member);
          if (!this.#maySetScore(command.when, old, score)) continue;
          const next = {
            member,
            score: old !== undefined && (keep || old.score === score) ? old.score : score,
            value: value ?? old?.value ?? null,
          };
          if (old !== undefined && (old.score !== next.score || old.value !== next.value)) updated++;
          this.#set(next);
        }
        return this.#all.length - before + (changed ? updated : 0);
      }
      case 'zincrby': {
        const old = this.#find(command.member);
        const score = (old?.score ?? 0) + command.delta;
        if (old !== undefined && command.when.nx) return null;
        if (Number.isNaN(score)) return 'error';
        if (!this.#maySetScore(command.when, old, score)) return null;
        this.#set({ member: command.member, value: old?.value ?? null, score });
        return score;
      }
      case 'zrem':
        return this.#remove(this.all.filter(({ member }) => command.members.includes(member)));
      case 'zremrange':
        return this.#remove(this.select(command.range));
      case 'zpop': {
        const all = command.side === 'min' ? this.all : [...this.all].reverse();
        const taken = all.slice(0, command.count);
        this.#remove(taken);
        return taken;
      }
      default:
        throw new Error(command.op);
    }
  }

  #find(member: string): Scored | undefined {
    return this.#all.find((each) => each.member === member);
  }

  #maySetScore(
    when: Record<'nx' | 'xx' | 'gt' | 'lt', boolean>,
    old: Scored | undefined,
    score: number,
  ): boolean {
    if (old === undefined) return !when.xx;
    return !when.nx && (!when.gt || score > old.score) && (!when.lt || score < old.score);
  }

  #set(next: Scored): void {
    this.#all = [...this.#all.filter(({ member }) => member !== next.member), next];
  }

  #remove(gone: readonly Scored[]): number {
    this.#all = this.#all.filter((each) => !gone.includes(each));
    return gone.length;
  }
}

function plain(result: KvResult): unknown {
  if (result.kind === 'scored') return result.members;
  return result.kind === 'error' ? 'error' : 'value' in result ? result.value : result.kind;
}

/** Replaces -0 with 0, recursively. */
function withoutNegativeZero(value: unknown): unknown {
  if (typeof value === 'number') return value + 0;
  if (Array.isArray(value)) return value.map(withoutNegativeZero);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, withoutNegativeZero(each)]));
}

describe('a sorted set', () => {
  it('matches a sorted array for any commands', async () => {
    await fc.assert(
      fc.property(
        fc.array(command, { maxLength: 40 }),
        range,
        fc.constantFrom('up', 'down'),
        fc.tuple(fc.nat(3), fc.option(fc.nat(4))),
        (commands, range, direction, [offset, count]) => {
          const machine = new KvMachine();
          const model = new Model();
          const ask = (query: KvQuery): unknown =>
            plain(machine.query(kvQueries.decode(kvQueries.encode(query))));
          for (const each of commands) {
            const result = machine.apply(kvCommands.decode(kvCommands.encode(each)), { time: 0 });
            const expected = model.apply(each);
            // 0 and -0 count as equal.
            expect(withoutNegativeZero(plain(result))).toEqual(withoutNegativeZero(expected));
          }
          const found = model.select(range, direction === 'down');
          const page = found.slice(offset, count === null ? undefined : offset + count);
          expect(
            withoutNegativeZero(ask({ op: 'zrange', key: 'z', range, direction, offset, count })),
          ).toEqual(withoutNegativeZero(page));
          expect(ask({ op: 'zcount', key: 'z', range })).toBe(model.select(range).length);
          for (const [rank, { member }] of model.all.entries()) {
            expect(ask({ op: 'zrank', key: 'z', member, direction: 'up' })).toBe(rank);
            const last = model.all.length - 1;
            expect(ask({ op: 'zrank', key: 'z', member, direction: 'down' })).toBe(last - rank);
          }
        },
      ),
      { seed: 5, numRuns: 400 },
    );
  });

  it('supports lexicographic ranges if scores are equal', async () => {
    await fc.assert(
      fc.property(fc.uniqueArray(member), lex, fc.constantFrom('up', 'down'), (members, range, direction) => {
        const machine = new KvMachine();
        const model = new Model();
        const zadd: KvCommand = {
          op: 'zadd',
          key: 'z',
          when: { nx: false, xx: false, gt: false, lt: false },
          options: { changed: false, keep: false },
          items: members.map((member) => [0, member, null] as const),
        };
        machine.apply(zadd, { time: 0 });
        model.apply(zadd);
        const found = machine.query({ op: 'zrange', key: 'z', range, direction, offset: 0, count: null });
        expect(plain(found)).toEqual(model.select(range, direction === 'down'));
      }),
      { seed: 6, numRuns: 300 },
    );
  });

  it('is rebuilt if most of it is removed', () => {
    const machine = new KvMachine();
    const members = Array.from({ length: 5_000 }, (_, at) => String(at).padStart(4, '0'));
    const items = members.map((member, at) => [5_000 - at, member, 'kept'] as const);
    const when = { nx: false, xx: false, gt: false, lt: false };
    const options = { changed: false, keep: false };
    machine.apply({ op: 'zadd', key: 'z', when, options, items }, { time: 0 });
    const range = { by: 'rank', from: 1, to: -2 } as const;
    expect(machine.apply({ op: 'zremrange', key: 'z', range }, { time: 0 })).toMatchObject({ value: 4_998 });
    const all = { by: 'rank', from: 0, to: -1 } as const;
    const left = machine.query({
      op: 'zrange',
      key: 'z',
      range: all,
      direction: 'up',
      offset: 0,
      count: null,
    });
    expect(plain(left)).toEqual([
      { member: '4999', score: 1, value: 'kept' },
      { member: '0000', score: 5_000, value: 'kept' },
    ]);
  });
});
