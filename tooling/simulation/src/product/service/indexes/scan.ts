/**
 * Computes the answers of an index from the rows of its map. It compares decoded values, as the manual
 * describes it, and shares no code with the product's indexes.
 */
import { orderedValueCodec } from '@smalti/machine/internal';

export const CARDS_PREFIX = 'cards\0';
/** A page with a fixed end has at most this many times its limit. */
const MAX_PAGE_GROWTH = 10;
const KINDS = ['undefined', 'null', 'boolean', 'number', 'bigint', 'date', 'string', 'other'];

export interface Card {
  readonly board: string;
  readonly rank?: unknown;
  readonly slug?: string | null;
  readonly owner?: { readonly id: number };
  /** No index has this field, and each write draws it anew. */
  readonly version: number;
}
export type Row = readonly [key: string, card: Card];
export type Fields = readonly string[];

/** The text of a cursor, and the row at which its page has ended. */
export interface Cursor {
  readonly text: string;
  readonly row: Row;
}

export interface Read {
  readonly method: 'list' | 'page' | 'count' | 'get';
  readonly fields: Fields;
  readonly values: readonly unknown[];
  readonly bounds?: Readonly<Partial<Record<'gt' | 'gte' | 'lt' | 'lte', unknown>>>;
  readonly reverse?: boolean;
  readonly limit?: number;
  readonly after?: Cursor | undefined;
  readonly until?: Cursor | undefined;
}

/** An answer is a text, which names each row by its key and its version. */
export const Answer = {
  notReady: 'not ready',
  severalRows: 'several rows',
  ofRows: (rows: readonly Row[]) => `[${rows.map(([key, { version }]) => `${key}:${version}`)}]`,
  ofPage: (rows: readonly Row[], end: 'a new cursor' | 'until' | null) => `${Answer.ofRows(rows)} to ${end}`,
};

export function decode<T>(stored: string): T {
  return orderedValueCodec.decode(Buffer.from(stored, 'latin1')) as T;
}

export function answerByScan(rows: readonly Row[], read: Read): string {
  const { method, fields, values, after, until, limit = Number.POSITIVE_INFINITY } = read;
  const order = (a: Row, b: Row) => compareRows(fields, a, b) * (read.reverse ? -1 : 1);
  const selected = rows
    .filter((row) => isSelected(row, read))
    .filter((row) => after === undefined || order(row, after.row) > 0)
    .filter((row) => until === undefined || order(row, until.row) <= 0)
    .sort(order);
  if (method === 'count') return `${selected.length}`;
  if (method === 'list') return Answer.ofRows(selected.slice(0, limit));
  if (method === 'get') {
    if (values.some((value) => value == null)) return Answer.ofRows([]);
    return selected.length > 1 ? Answer.severalRows : Answer.ofRows(selected);
  }
  const maxRows = until === undefined ? limit : MAX_PAGE_GROWTH * limit;
  if (selected.length > maxRows) return Answer.ofPage(selected.slice(0, maxRows), 'a new cursor');
  return Answer.ofPage(selected, until === undefined ? null : 'until');
}

export function valuesOf({ board, rank, slug, owner }: Card, fields: Fields): unknown[] {
  const byPath: Record<string, unknown> = { board, rank, slug, 'owner.id': owner?.id };
  return fields.map((field) => byPath[field.startsWith('-') ? field.slice(1) : field]);
}

export function hasOrder(value: unknown): boolean {
  return kindOf(value) !== 'other';
}

/** Returns true if the two cards may not both be in a unique index. */
export function conflict(fields: Fields, a: Card, b: Card): boolean {
  const others = valuesOf(b, fields);
  return valuesOf(a, fields).every(
    (value, at) => value != null && hasOrder(value) && compareValues(value, others[at]) === 0,
  );
}

export function hasDuplicate(rows: readonly Row[], fields: Fields, [key, card]: Row): boolean {
  return rows.some(([otherKey, other]) => otherKey !== key && conflict(fields, card, other));
}

function isSelected([, card]: Row, { fields, values, bounds = {} }: Read): boolean {
  const own = valuesOf(card, fields);
  if (values.some((value, at) => compareValues(own[at], value) !== 0)) return false;
  return Object.entries(bounds).every(([name, bound]) => {
    const order = compareValues(own[values.length], bound) * (name.startsWith('g') ? 1 : -1);
    return kindOf(own[values.length]) === kindOf(bound) && (name.endsWith('e') ? order >= 0 : order > 0);
  });
}

function compareRows(fields: Fields, [keyA, a]: Row, [keyB, b]: Row): number {
  const [ofA, ofB] = [valuesOf(a, fields), valuesOf(b, fields)];
  for (const [at, field] of fields.entries()) {
    const order = compareValues(ofA[at], ofB[at]);
    if (order !== 0) return field.startsWith('-') ? -order : order;
  }
  return compareValues(keyA, keyB);
}

function compareValues(a: unknown, b: unknown): number {
  const order = KINDS.indexOf(kindOf(a)) - KINDS.indexOf(kindOf(b));
  if (order !== 0 || !hasOrder(a)) return order;
  return Number((a as number) > (b as number)) - Number((a as number) < (b as number));
}

function kindOf(value: unknown): string {
  if (value === null) return 'null';
  if (value instanceof Date) return 'date';
  return typeof value === 'object' || Number.isNaN(value) ? 'other' : typeof value;
}
