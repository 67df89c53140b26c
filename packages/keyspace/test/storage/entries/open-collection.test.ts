import { SimRandom } from '@smalti/simulator';
import { expect, it } from 'vitest';
import { type Collection, entryBytes } from '../../../src/storage/entries/collection.ts';
import { entriesOf, OpenCollection } from '../../../src/storage/entries/open-collection.ts';
import type { Pair } from '../../../src/storage/entries/types.ts';
import { isLive, type KvItem } from '../../../src/storage/values/item.ts';

const TIME = 100;

it.each([1, 2, 3, 4, 5, 6])(
  'reads and writes of a hash match a map, around the limits of packing (seed %i)',
  (seed) => {
    const random = new SimRandom(seed);
    const members = random.pick([8, 70]) + 10 * (seed % 2);
    const model = new Map<string, KvItem>();
    const live = (member: string): KvItem | undefined => {
      const item = model.get(member);
      return item !== undefined && isLive(item, TIME) ? item : undefined;
    };
    let stored: Collection | null = null;
    let member = '';
    // Half of the steps use the member of the step before.
    const pair = (): Pair => {
      if (random.chance(0.5)) member = 'x'.repeat(random.below(2)) + random.below(members >> 1);
      return [
        member,
        random.pick(['v', 'w']).repeat(random.chance(0.03) ? random.pick([64, 300]) : random.below(4)),
      ];
    };
    for (let round = 0; round < 300; round++) {
      const hash: OpenCollection = new OpenCollection('hash', stored, TIME, {});
      const changes: [string, KvItem | null][] = [];
      hash.changed = [];
      const store = (name: string, item: KvItem): boolean => {
        const isNew = live(name) === undefined;
        model.set(name, item);
        changes.push([name, item]);
        return isNew;
      };
      for (let left = random.below(5); left > 0; left--) {
        const [name, value] = pair();
        if (random.chance(0.5)) expect(hash.get(name)).toEqual(live(name));
        if (random.chance(0.3)) {
          const pairs = Array.from({ length: random.below(7) }, pair);
          expect(hash.setAll(pairs)).toBe(pairs.filter((each) => store(...each)).length);
        } else if (random.chance(0.5)) {
          const item = seed > 4 && random.chance(0.1) ? { value, at: TIME + random.below(2) } : value;
          expect(hash.set(name, item)).toBe(store(name, item));
        } else {
          expect(hash.delete(name)).toBe(live(name) !== undefined);
          if (live(name) !== undefined && model.delete(name)) changes.push([name, null]);
        }
      }
      expect([hash.changed, hash.written]).toEqual([changes, changes.length > 0]);
      stored = hash.close(round, null);
      if (stored === null) model.clear();
      const entries = [...model].sort(([a], [b]) => (a < b ? -1 : 1));
      const bytes = entries.reduce((sum, each) => sum + entryBytes(...each), 0);
      expect(stored === null ? [] : [...entriesOf(stored).walk()]).toEqual(entries);
      expect([stored?.size ?? 0, stored?.bytes ?? 0]).toEqual([entries.length, bytes]);
      expect(typeof (stored?.entries ?? '') === 'string').toBe(entries.length <= 64 && bytes <= 1024);
    }
  },
);
