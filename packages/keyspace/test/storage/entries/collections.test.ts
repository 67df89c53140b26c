import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Databases } from '../../../src/machine/databases.ts';
import { EntryBudget } from '../../../src/machine/entry-budget.ts';
import { LiveDatabases } from '../../../src/machine/live-database.ts';
import { KvSnapshot } from '../../../src/machine/snapshot.ts';
import { OK } from '../../../src/operation/result.ts';
import { encodeScore, sortableScore } from '../../../src/storage/entries/number-text.ts';
import { type Content, TYPES, type Type } from '../../../src/storage/entries/types.ts';
import { type KvItem, textOf } from '../../../src/storage/values/item.ts';

/** A pair of databases as in a state machine, but accessed directly instead of through commands. */
class DatabasePair {
  readonly databases = new Databases();
  readonly state = this.databases.main;
  readonly system = this.databases.system;
  readonly turn = new EntryBudget();
  readonly database = new LiveDatabases(this.databases, this.turn).at(0);
  index = 0;

  begin(time: number): void {
    this.turn.begin(++this.index);
    this.databases.advanceTime(time, 3);
  }

  snapshot(): KvSnapshot {
    return new KvSnapshot(this.databases.content());
  }

  install(snapshot: KvSnapshot): void {
    this.databases.replace(snapshot.content);
  }
}

function itemsOf(snapshot: KvSnapshot): string[] {
  return snapshot.items(0, snapshot.length).map(({ key, value }) => {
    return `${Buffer.from(key).toString('hex')} ${Buffer.from(value).toString('hex')}`;
  });
}

const key = fc.constantFrom('', 'a', 'a\0', 'a\0b', 'a\x01');
const member = fc.oneof(
  fc.constantFrom('', '\0', 'm', 'mm', '\xff'),
  fc.nat({ max: 200 }).map((each) => `member ${each}`),
);
const score = fc.constantFrom(-0, 0, 1, -1, 1.5, Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY, 1e-300);
const text = fc.oneof(
  fc.constantFrom('', 'v'),
  fc.nat({ max: 40 }).map((length) => '\xfe'.repeat(length)),
);

interface Step {
  readonly system: boolean;
  readonly key: string;
  /** Usually the key is accessed as its actual type. */
  readonly other: Type | null;
  readonly sets: readonly (readonly [string, string, number, number])[];
  readonly deletes: readonly string[];
  readonly refill: boolean;
  readonly passed: number;
  readonly after: 'nothing' | 'capture' | 'install' | 'remove' | 'expire';
}

const step: fc.Arbitrary<Step> = fc.record({
  system: fc.boolean(),
  key,
  other: fc.constantFrom(null, null, null, null, null, ...TYPES),
  // Sometimes add enough members that the collection outgrows its compact representation.
  sets: fc
    .tuple(
      fc.constantFrom(0, 1, 3, 30, 90),
      fc.array(fc.tuple(member, text, score, fc.nat({ max: 30 })), { minLength: 3 }),
    )
    .map(([count, some]) => {
      const more = Array.from({ length: count }, (_, i) => {
        const [, value, number, expiry] = some[i % some.length] ?? ['', '', 0, 0];
        return [`member ${(i * 7) % 200}`, value, number, expiry] as const;
      });
      return [...some, ...more];
    }),
  deletes: fc.array(member, { maxLength: 5 }),
  refill: fc.boolean(),
  passed: fc.nat({ max: 6 }),
  after: fc.constantFrom('nothing', 'nothing', 'capture', 'install', 'remove', 'expire'),
});

/** Returns the item that a type stores for a member. */
function itemOf(type: Type, value: string, number: number, expiry: number, time: number): KvItem {
  if (type === 'set') return '';
  if (type === 'zset') return encodeScore(number) + (value === '' ? '' : `\x01${value}`);
  return type === 'hash' && expiry > 15 ? { value, at: time + expiry - 15 } : value;
}

/** The reference model, which scans all data on every operation. */
class Model {
  readonly all = new Map<string, { type: Type; at: number | null; entries: Map<string, KvItem> }>();

  forget(time: number): void {
    for (const [name, { at, entries }] of this.all) {
      for (const [each, item] of entries)
        if (typeof item !== 'string' && item.at <= time) entries.delete(each);
      if (entries.size === 0 || (at !== null && at <= time)) this.all.delete(name);
    }
  }
}

function shown(found: Content): unknown {
  return [...found.walk()].map(([name, item]) => [name, textOf(item)]);
}

function sorted(entries: Iterable<readonly [string, KvItem]>): [string, KvItem][] {
  return [...entries]
    .map(([a, b]): [string, KvItem] => [a, b])
    .sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0));
}

describe('collections', () => {
  it('keep their contents, as do their captures and copies', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 25, size: 'max' }), (steps) => {
        let pair = new DatabasePair();
        let model = new Model();
        let time = 100;
        const captured: [KvSnapshot, string[]][] = [];
        for (const { system, key, other, sets, deletes, refill, passed, after } of steps) {
          time += passed;
          pair.begin(time);
          model.forget(time);
          const database = system ? pair.database.system : pair.database;
          const name = `${system}${key}`;
          const known = model.all.get(name);
          const type = other ?? known?.type ?? TYPES[steps.length % 4] ?? 'hash';
          const result = database.change(key, type, (draft) => {
            const all = known?.entries ?? new Map<string, KvItem>();
            for (const [each, value, number, expiry] of sets) {
              const item = itemOf(type, value, number, expiry, time);
              expect(draft.set(each, item)).toBe(!all.has(each));
              all.set(each, item);
            }
            for (const each of deletes) expect(draft.delete(each)).toBe(all.delete(each));
            if (refill) draft.refill(sorted(all));
            expect(draft.size).toBe(all.size);
            if (known === undefined && all.size > 0) model.all.set(name, { type, at: null, entries: all });
            if (all.size === 0) model.all.delete(name);
            return OK;
          });
          if (known !== undefined && known.type !== type) expect(result.kind).toBe('error');
          else expect(result).toBe(OK);
          if (after === 'remove') expect(database.remove(key)).toBe(model.all.delete(name));
          if (after === 'expire' && model.all.has(name)) {
            database.expire(key, time + 4);
            Object.assign(model.all.get(name) ?? {}, { at: time + 4 });
          }
          if (after === 'capture') {
            const snapshot = pair.snapshot();
            captured.push([snapshot, itemsOf(snapshot)]);
          }
          if (after === 'install') {
            const [from, to, copy] = [pair.snapshot(), new KvSnapshot(3), new DatabasePair()];
            for (let at = 0; at < from.length; at += 7)
              to.append(from.items(at, Math.min(at + 7, from.length)));
            copy.install(to);
            copy.index = pair.index;
            expect(copy.state.memory + copy.system.memory).toBe(pair.state.memory + pair.system.memory);
            expect(copy.state.deadline).toBe(pair.state.deadline);
            captured.push([from, itemsOf(from)], [to, itemsOf(from)]);
            pair = copy;
          }
          expectEqual(pair, model, time);
        }
        for (const [snapshot, items] of captured) expect(itemsOf(snapshot)).toEqual(items);
        const last = itemsOf(pair.snapshot());
        expect(last).toEqual(
          [...last].sort((a, b) => ((a.split(' ')[0] ?? '') < (b.split(' ')[0] ?? '') ? -1 : 1)),
        );
        model = new Model();
      }),
      { seed: 3, numRuns: 40 },
    );
  });
});

function expectEqual(pair: DatabasePair, { all }: Model, time: number): void {
  for (const [name, { type, entries }] of all) {
    const database = name.startsWith('true') ? pair.database.system : pair.database;
    const wanted = sorted(entries);
    database.read(name.replace(/^true|^false/, ''), type, (found) => {
      expect(found && shown(found)).toEqual(wanted.map(([each, item]) => [each, textOf(item)]));
      if (found === null) return OK;
      const middle = wanted.length >> 1;
      expect(found.at(middle)?.[0]).toBe(wanted[middle]?.[0]);
      expect(found.rank(wanted[middle]?.[0] ?? '')).toBe(middle);
      expect([...found.walk(middle, true)].map(([each]) => each)).toEqual(
        wanted
          .slice(0, middle + 1)
          .reverse()
          .map(([each]) => each),
      );
      if (type === 'zset') {
        const places = wanted.map(([each, item]) => sortableScore(scoreIn(item)) + each).sort(byBytes);
        expect([...found.order.walk()].map(([place]) => place)).toEqual(places);
      }
      return OK;
    });
  }
  expect(pair.state.time).toBe(time);
}

function scoreIn(item: KvItem): number {
  return Buffer.from(textOf(item), 'latin1').readDoubleLE(0);
}

function byBytes(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
