/**
 * Computes the answers of an index from the rows of its map. It compares decoded values, as the manual
 * describes it, and shares no code with the product's indexes.
 */
import { orderedValueCodec } from '@smalti/machine/internal';

export const CARDS_PREFIX = 'cards\0';
/** A page with a fixed end has at most this many times its limit. */
const MAX_PAGE_GROWTH = 10;
/** A page with a fixed end may reject this many times as many rows. */
const MAX_REJECTED_GROWTH = 2;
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

/** The text of a cursor, and the row beside which it lies. */
export interface Cursor {
  readonly text: string;
  readonly row: Row;
  /** The side in the order of the index. A plain cursor lies after its row in the direction of each read. */
  readonly side: 'below' | 'above' | 'plain';
  /** The values of `where` in the read that has returned it. */
  readonly values: readonly unknown[];
}

/** The part of the stored secret that decides which cursors a state accepts. */
export interface Secret {
  readonly readsPlain: boolean;
}

/** Accepts the cards whose version is a multiple of `divisor`, so each write may show or hide a card. */
export interface Filter {
  readonly divisor: number;
  /** The run's limit on the rows that a page rejects. */
  readonly maxRejected: number;
}

export interface Read {
  /** A walk reads all pages with `after`, and then all of them again with `before`. */
  readonly method: 'list' | 'page' | 'walk' | 'count' | 'get';
  readonly fields: Fields;
  readonly values: readonly unknown[];
  readonly bounds?: Readonly<Partial<Record<'gt' | 'gte' | 'lt' | 'lte', unknown>>>;
  readonly reverse?: boolean;
  readonly limit?: number;
  readonly after?: Cursor | undefined;
  readonly until?: Cursor | undefined;
  readonly before?: Cursor | undefined;
  readonly filter?: Filter | undefined;
  /** True if the holder of a ticket calls the handler. */
  readonly isLimited?: boolean;
}

/** An answer is a text, which names each row by its key and its version. */
export const Answer = {
  notReady: 'not ready',
  severalRows: 'several rows',
  invalidCursor: 'an invalid cursor',
  ofRows: (rows: readonly Row[]) => `[${rows.map(([key, { version }]) => `${key}:${version}`)}]`,
  ofPage: (rows: readonly Row[], end: 'a new cursor' | 'until' | null) => `${Answer.ofRows(rows)} to ${end}`,
  ofWalk: (forth: readonly Row[], back: readonly Row[]) =>
    `${Answer.ofRows(forth)} and back ${Answer.ofRows(back)}`,
};

export function decode<T>(stored: string): T {
  return orderedValueCodec.decode(Buffer.from(stored, 'latin1')) as T;
}

/** Returns the answer of a read whose cursors are valid. */
export function answerByScan(rows: readonly Row[], read: Read): string {
  const { method, values, until, limit } = read;
  if (method === 'page') {
    const page = pageByScan(rows, read);
    return Answer.ofPage(
      page.rows,
      page.stop !== null ? 'a new cursor' : until === undefined ? null : 'until',
    );
  }
  const selected = selectRows(rows, read);
  if (method === 'count') return `${selected.length}`;
  if (method === 'list') return Answer.ofRows(selected.slice(0, limit));
  if (method === 'walk') return Answer.ofWalk(selected, selected);
  if (values.some((value) => value == null)) return Answer.ofRows([]);
  return selected.length > 1 ? Answer.severalRows : Answer.ofRows(selected);
}

/** Returns the answer of a declared index, in a state with this secret. */
export function answerOfIndex(rows: readonly Row[], read: Read, secret: Secret | undefined): string {
  const isInvalid = ({ side, values }: Cursor): boolean =>
    side === 'plain'
      ? secret !== undefined && (!secret.readsPlain || read.isLimited === true)
      : secret === undefined || !areEqual(values, read.values);
  const hasInvalid = [read.after, read.until, read.before].some((each) => each && isInvalid(each));
  return hasInvalid ? Answer.invalidCursor : answerByScan(rows, read);
}

/** Returns the cursor at which a page stops, given its text. */
export function cursorByScan(rows: readonly Row[], read: Read, text: string, isPlain: boolean): Cursor {
  const [last, following] = pageByScan(rows, read).stop as [Row, Row];
  const [{ values, reverse = false }, isBackwards] = [read, read.before !== undefined];
  if (isPlain) return { text, values, row: isBackwards ? following : last, side: 'plain' };
  return { text, values, row: last, side: reverse === isBackwards ? 'above' : 'below' };
}

/**
 * Returns the rows that pass the values, the bounds, the cursors and the filter, in the order of the list.
 */
export function selectRows(rows: readonly Row[], read: Read): Row[] {
  const { fields, after, until, before, filter, reverse = false } = read;
  const isPast = (row: Row, { row: beside, side }: Cursor): boolean => {
    const order = compareRows(fields, row, beside);
    if (order !== 0) return order > 0 !== reverse;
    return side === (reverse ? 'above' : 'below');
  };
  const end = until ?? before;
  return rows
    .filter((row) => isSelected(row, read) && accepts(filter, row[1]))
    .filter((row) => (after === undefined || isPast(row, after)) && (end === undefined || !isPast(row, end)))
    .sort((a, b) => compareRows(fields, a, b) * (reverse ? -1 : 1));
}

export function accepts(filter: Filter | undefined, { version }: Card): boolean {
  return version % (filter?.divisor ?? 1) === 0;
}

export function areEqual(values: readonly unknown[], others: readonly unknown[]): boolean {
  return values.length === others.length && values.every((each, at) => compareValues(each, others[at]) === 0);
}

/**
 * `stop` holds the two rows between which the page stops, in the order in which it has read them. Only
 * rejected rows lie between them.
 */
function pageByScan(rows: readonly Row[], read: Read): { rows: Row[]; stop: Row[] | null } {
  const { until, before, filter, limit = 1 } = read;
  const inOrder = (list: Row[]) => (before === undefined ? list : list.toReversed());
  const all = inOrder(selectRows(rows, { ...read, filter: undefined }));
  const maxRows = until === undefined ? limit : MAX_PAGE_GROWTH * limit;
  const maxRejected = (filter?.maxRejected ?? 1) * (until === undefined ? 1 : MAX_REJECTED_GROWTH);
  const lastRejected = all.filter(([, card]) => !accepts(filter, card))[maxRejected - 1];
  const reached = lastRejected === undefined ? all : all.slice(0, all.indexOf(lastRejected) + 1);
  const accepted = reached.filter(([, card]) => accepts(filter, card));
  const page = inOrder(accepted.slice(0, maxRows));
  if (accepted.length <= maxRows && reached.length === all.length) return { rows: page, stop: null };
  const at = all.indexOf((accepted[maxRows - 1] ?? lastRejected) as Row);
  return { rows: page, stop: [all[at], accepted[maxRows] ?? all[at + 1]] as Row[] };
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
