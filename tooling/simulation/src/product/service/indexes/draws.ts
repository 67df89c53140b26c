import type { SimRandom } from '@smalti/simulator';
import type { Edit } from './cards.ts';
import {
  type Card,
  type Cursor,
  type Fields,
  hasDuplicate,
  hasOrder,
  type Read,
  type Row,
  valuesOf,
} from './scan.ts';

/** A node's code declares some of these indexes. */
export const DEFINITIONS = [
  { fields: ['board', 'rank'], mayBeUnique: false },
  { fields: ['board', '-rank'], mayBeUnique: false },
  { fields: ['slug'], mayBeUnique: true },
  { fields: ['-owner.id', '-slug'], mayBeUnique: true },
];
const KEYS = Array.from({ length: 24 }, (_, i) => `k${i}`);
/** Some strings are prefixes of others. The ranks have every kind of value, and mostly numbers. */
const VALUES = {
  board: ['a', 'a\0', 'é'],
  rank: [-1.5, 0, 1, 1, 2, 3, 2 ** 40, undefined, null, true, 2n, new Date(5), '', 'x', Number.NaN, [1]],
  slug: [undefined, null, ...Array.from({ length: 30 }, (_, i) => `s${i}`)],
  'owner.id': [undefined, 1, 2],
};
const MAX_KEPT_CURSORS = 8;

/** Samples the commands and the reads of the cards. */
export class Draws {
  readonly #random: SimRandom;
  readonly #committedRows: () => readonly Row[];
  /** The newest cursors of each index. They come from any range, direction, node and build. */
  readonly #cursors = new Map<string, Cursor[]>();

  constructor(random: SimRandom, committedRows: () => readonly Row[]) {
    this.#random = random;
    this.#committedRows = committedRows;
  }

  addCursor(fields: Fields, cursor: Cursor): void {
    this.#cursors.set(
      `${fields}`,
      [cursor, ...(this.#cursors.get(`${fields}`) ?? [])].slice(0, MAX_KEPT_CURSORS),
    );
  }

  edits(): Edit[] {
    const random = this.#random;
    return Array.from({ length: random.pick([1, 2, 4]) }, () => this.#edit()).flat();
  }

  read(): Read {
    const random = this.#random;
    const { fields, mayBeUnique } = random.pick(DEFINITIONS);
    const method = random.pick(['list', 'page', 'page', 'count', mayBeUnique ? 'get' : 'list'] as const);
    const all = fields.map((field) => this.#orderedValue(field));
    if (method === 'get') return { method, fields, values: this.#valuesOfRow(fields) ?? all };
    const values = all.slice(0, random.pick([0, 0, 1, 1, fields.length]));
    const bounded = fields[values.length];
    const names = bounded === undefined ? [] : ['gt', 'gte', 'lt', 'lte'].filter(() => random.chance(0.12));
    const bounds = Object.fromEntries(
      names.map((name) => [name, this.#orderedValue(bounded as string) ?? 1]),
    );
    if (method === 'count') return { method, fields, values, bounds };
    const read = { method, fields, values, bounds, reverse: random.chance(0.4) };
    if (method === 'list') return { ...read, limit: random.pick([0, 1, 4, 100, 100]) };
    const cursor = () =>
      random.chance(0.5) ? random.pick(this.#cursors.get(`${fields}`) ?? [undefined]) : undefined;
    return { ...read, limit: random.pick([1, 2, 5]), after: cursor(), until: cursor() };
  }

  #edit(): Edit[] {
    const random = this.#random;
    const [choice, key] = [random.below(100), random.pick(KEYS)];
    if (choice < 35) return [{ op: 'set', key, card: this.#card() }];
    if (choice < 45) return [this.#update()];
    if (choice < 52) return [{ op: 'swap', keys: [key, random.pick(KEYS)] }];
    if (choice < 62) return [{ op: 'delete', key }];
    if (choice < 80) return [{ op: 'read', read: this.read() }];
    if (choice < 93) {
      const edits: Edit[] = [
        { op: 'read', read: this.read() },
        this.#update(),
        { op: 'read', read: this.read() },
      ];
      return [{ op: 'schedule', key: `cards ${key}`, delayMs: random.pick([0, 0, 2_000]), edits }];
    }
    if (choice < 95) return [{ op: 'reject' }];
    if (choice < 96) return [{ op: 'clear' }];
    // Rows without a slug fill the map whatever its unique indexes hold.
    const some = KEYS.filter(() => random.chance(0.3));
    return some.map((each) => ({ op: 'set', key: each, card: { ...this.#card(), slug: null } }));
  }

  #update(): Edit {
    const random = this.#random;
    const change = {
      version: random.below(1e6),
      ...(random.chance(0.5) && { rank: random.pick(VALUES.rank) }),
    };
    return { op: 'update', key: random.pick(KEYS), change };
  }

  #card(): Card {
    const random = this.#random;
    const [slug, id] = [random.pick(VALUES.slug), random.pick(VALUES['owner.id'])];
    return {
      board: random.pick(VALUES.board),
      rank: random.pick(VALUES.rank),
      version: random.below(1e6),
      ...(slug !== undefined && { slug }),
      ...(id !== undefined && { owner: { id } }),
    };
  }

  /** Mostly returns the values of a row, and prefers a row that shares them with another. */
  #valuesOfRow(fields: Fields): unknown[] | null {
    const rows = this.#committedRows();
    const duplicates = rows.filter((row) => hasDuplicate(rows, fields, row));
    const candidates = this.#random.pick([duplicates, duplicates, rows, rows, []]);
    return candidates.length === 0 ? null : valuesOf(this.#random.pick(candidates)[1], fields);
  }

  #orderedValue(field: string): unknown {
    const values: unknown[] = VALUES[field.replace('-', '') as keyof typeof VALUES];
    return this.#random.pick(values.filter(hasOrder));
  }
}
