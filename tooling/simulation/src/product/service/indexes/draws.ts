import type { SimRandom } from '@smalti/simulator';
import type { Edit } from './cards.ts';
import {
  areEqual,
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
  readonly #maxRejected: number;
  /** The newest cursors of each index. They come from any range, direction, node and build. */
  readonly #cursors = new Map<string, Cursor[]>();

  constructor(random: SimRandom, committedRows: () => readonly Row[], maxRejected: number) {
    this.#maxRejected = maxRejected;
    this.#random = random;
    this.#committedRows = committedRows;
  }

  addCursor(fields: Fields, cursor: Cursor): void {
    this.#cursors.set(
      `${fields}`,
      [cursor, ...(this.#cursors.get(`${fields}`) ?? [])].slice(0, MAX_KEPT_CURSORS),
    );
  }

  /** @param isLimited is true if the holder of a ticket sends the command. */
  edits(isLimited: boolean): Edit[] {
    const random = this.#random;
    return Array.from({ length: random.pick([1, 2, 4]) }, () => this.#edit(isLimited)).flat();
  }

  read(isLimited: boolean): Read {
    const random = this.#random;
    const { fields, mayBeUnique } = random.pick(DEFINITIONS);
    const method = random.pick([
      'list',
      'page',
      'page',
      'page',
      'walk',
      'count',
      mayBeUnique ? 'get' : 'list',
    ] as const);
    if (method === 'get') {
      const values = this.#valuesOfRow(fields) ?? fields.map((field) => this.#orderedValue(field));
      return { method, fields, values };
    }
    const cursors = this.#cursors.get(`${fields}`) ?? [];
    // Most pages take the values of an earlier page, because its cursor is invalid for any others.
    const isContinued = method === 'page' && cursors.length > 0 && random.chance(0.6);
    const range = this.#range(fields, isContinued ? random.pick(cursors).values : this.#values(fields));
    if (method === 'count') return { method, ...range };
    if (method === 'list')
      return { method, ...range, reverse: random.chance(0.4), limit: random.pick([0, 1, 4, 100, 100]) };
    const read = { method, ...range, ...this.#paging(), isLimited };
    if (method === 'walk') return read;
    const usable = cursors.filter(({ values }) => areEqual(values, read.values) || random.chance(0.03));
    const cursor = (chance: number) =>
      usable.length > 0 && random.chance(chance) ? random.pick(usable) : undefined;
    const before = cursor(0.3);
    return before === undefined ? { ...read, after: cursor(0.6), until: cursor(0.5) } : { ...read, before };
  }

  /** Returns the read of a live list, which mostly has enough rows for several pages. */
  list(): Read {
    const random = this.#random;
    const { fields } = random.pick(DEFINITIONS);
    return {
      method: 'page',
      fields,
      values: random.chance(0.8) ? [] : this.#values(fields),
      ...this.#paging(),
    };
  }

  #values(fields: Fields): unknown[] {
    const count = this.#random.pick([0, 0, 1, 1, fields.length]);
    return fields.slice(0, count).map((field) => this.#orderedValue(field));
  }

  #range(fields: Fields, values: readonly unknown[]): Pick<Read, 'fields' | 'values' | 'bounds'> {
    const bounded = fields[values.length];
    const names =
      bounded === undefined ? [] : ['gt', 'gte', 'lt', 'lte'].filter(() => this.#random.chance(0.12));
    const bounds = Object.fromEntries(
      names.map((name) => [name, this.#orderedValue(bounded as string) ?? 1]),
    );
    return { fields, values, bounds };
  }

  #paging(): Pick<Read, 'reverse' | 'limit' | 'filter'> {
    const random = this.#random;
    const filter = { divisor: random.pick([2, 2, 5]), maxRejected: this.#maxRejected };
    return {
      reverse: random.chance(0.4),
      limit: random.pick([1, 2, 5]),
      filter: random.chance(0.6) ? filter : undefined,
    };
  }

  #edit(isLimited: boolean): Edit[] {
    const random = this.#random;
    const [choice, key] = [random.below(100), random.pick(KEYS)];
    if (choice < 35) return [{ op: 'set', key, card: this.#card() }];
    if (choice < 45) return [this.#update()];
    if (choice < 52) return [{ op: 'swap', keys: [key, random.pick(KEYS)] }];
    if (choice < 62) return [{ op: 'delete', key }];
    if (choice < 80) return [{ op: 'read', read: this.read(isLimited) }];
    if (choice < 93) {
      const edits: Edit[] = [
        { op: 'read', read: this.read(false) },
        this.#update(),
        { op: 'read', read: this.read(false) },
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
