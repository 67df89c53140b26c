// This file implements the property `by` of a map. It turns the values, bounds and cursors of a read into a
// range of positions, and returns the rows in that range.
import { isOptionsObject, ServiceReason } from '@smalti/core-internal';
import { dismissPromise } from '../calls/dispatch.ts';
import { OwnRejection } from '../calls/failures.ts';
import type {
  IndexBounds,
  IndexListOptions,
  IndexPage,
  IndexPageOptions,
} from '../declaration/index-types.ts';
import { PREFIX_END } from '../maps/machine-map.ts';
import { decodeText } from '../values/binary-string.ts';
import { decodeStored } from '../values/value-codec.ts';
import { setOwn } from '../values/value-reader.ts';
import type { DeclaredIndex, Layout } from './catalog.ts';
import type { Cursors } from './cursors.ts';
import { encodeValue } from './entry-keys.ts';
import {
  countEntries,
  type Entry,
  type IndexAccess,
  type PositionRange,
  readEntries,
  readStoredRow,
} from './entry-reads.ts';
import { type Row, scanPage } from './page-scan.ts';

type NamedIndex = Layout & Pick<DeclaredIndex, 'name' | 'isUnique'>;

const BOUNDS = ['gt', 'gte', 'lt', 'lte'] as const;
const LIST_OPTIONS = [...BOUNDS, 'reverse', 'limit'];
const PAGE_OPTIONS = [...LIST_OPTIONS, 'after', 'until', 'before', 'filter'];

/** Gives each map with indexes its property `by`. */
export function addIndexes(
  state: object,
  declared: readonly DeclaredIndex[],
  access: IndexAccess,
  cursors: Cursors,
): void {
  for (const index of declared) {
    const map = Reflect.get(state, index.map) as { by?: Record<string, unknown> };
    map.by ??= {};
    setOwn(map.by, index.name, new IndexReader(access, cursors, index));
  }
}

/** Implements `MapIndex` and `UniqueIndex`. */
export class IndexReader {
  readonly #access: IndexAccess;
  readonly #cursors: Cursors;
  readonly #index: NamedIndex;

  constructor(access: IndexAccess, cursors: Cursors, index: NamedIndex) {
    this.#access = access;
    this.#cursors = cursors;
    this.#index = index;
  }

  where(...values: unknown[]): RangeReader {
    return new RangeReader(this.#access, this.#cursors, this.#index, values);
  }

  get(...values: unknown[]): Row | undefined {
    const index = this.#index;
    if (!index.isUnique) throw misuse(index, 'get needs a unique index: use where');
    if (values.length !== index.fields.length)
      throw misuse(
        index,
        `get needs a value for each of ${index.fields.join(', ')}, but has ${values.length}`,
      );
    const range = this.where(...values);
    if (values.some((value) => value == null)) return undefined;
    const [row, other] = range.list({ limit: 2 });
    if (other === undefined) return row;
    // The caller may not be allowed to know the keys.
    throw new RangeError(
      `several rows of ${index.map} have the given values of the unique index ${index.name}: change all but one. smalti rows names the first two`,
    );
  }
}

/** Implements `IndexRange`. */
class RangeReader {
  readonly #access: IndexAccess;
  readonly #cursors: Cursors;
  readonly #index: NamedIndex;
  readonly #valueCount: number;
  /** The parts of the given values. */
  readonly #prefix: string;

  constructor(access: IndexAccess, cursors: Cursors, index: NamedIndex, values: readonly unknown[]) {
    this.#access = access;
    this.#cursors = cursors;
    this.#index = index;
    this.#valueCount = values.length;
    this.#prefix = values.map((value, at) => this.#encode('where', value, at)).join('');
  }

  list(options: IndexListOptions<unknown> = {}): Row[] {
    const range = this.#select('list', options, LIST_OPTIONS);
    const { reverse = false, limit = Number.POSITIVE_INFINITY } = options;
    this.#checkLimit(limit, 0);
    return readEntries(this.#access, this.#index, range, reverse, limit).map((each) => this.#readRow(each));
  }

  count(bounds: IndexBounds<unknown> = {}): number {
    return countEntries(this.#access, this.#index, this.#select('count', bounds, BOUNDS));
  }

  /** @param maxBytes ends the page with the row that brings its stored size to this number. */
  page(options: IndexPageOptions<unknown, unknown>, maxBytes = Number.POSITIVE_INFINITY): IndexPage<unknown> {
    const index = this.#index;
    let { low, high } = this.#select('page', options, PAGE_OPTIONS);
    const { reverse = false, limit, after = null, until = null, before = null, filter } = options;
    this.#checkLimit(limit, 1);
    const accepts = filter === undefined ? undefined : this.#checkFilter(filter);
    const isBackwards = before !== null;
    if (isBackwards && (after ?? until) !== null) {
      const text = `a page of ${index.name} has both before and ${after === null ? 'until' : 'after'}: pass only one of them`;
      throw new OwnRejection(ServiceReason.invalidInput, text);
    }
    const list = { index, prefix: this.#prefix, reverse };
    const end = before ?? until;
    const [lower, upper] = reverse ? [end, after] : [after, end];
    if (lower !== null) low = max(low, this.#cursors.decode(list, lower));
    if (upper !== null) high = min(high, this.#cursors.decode(list, upper));
    const isDescending = reverse !== isBackwards;
    const scan = {
      range: { low, high },
      isDescending,
      limit,
      hasFixedEnd: until !== null,
      maxBytes,
      accepts,
    };
    const { rows, stop } = scanPage(this.#access, index, scan);
    const cursor = stop === null ? null : this.#cursors.encode(list, stop, isBackwards);
    // The given cursors come back unchanged, because clients compare them as strings.
    return isBackwards
      ? { rows: rows.reverse(), next: before, previous: cursor }
      : { rows, next: cursor ?? until, previous: after };
  }

  /** Checks the options of a method, and returns the positions within their bounds. */
  #select(method: string, options: unknown, known: readonly string[]): PositionRange {
    const index = this.#index;
    if (!isOptionsObject(options)) throw misuse(index, `${method} needs an object with ${known.join(', ')}`);
    const unknown = Object.keys(options).find((key) => !known.includes(key));
    if (unknown !== undefined)
      throw misuse(index, `${method} has no option ${unknown}; its options are ${known.join(', ')}`);
    if (typeof (options.reverse ?? false) !== 'boolean' || options.reverse === null)
      throw misuse(index, 'reverse must be true or false');
    const prefix = this.#prefix;
    let [low, high] = [prefix, prefix + PREFIX_END];
    for (const name of BOUNDS) {
      const value = options[name];
      if (value === undefined) continue;
      if (value === null) throw misuse(index, `${name} is null: pass undefined for no bound`);
      const part = this.#encode(name, value, this.#valueCount);
      const isLower = name.startsWith('g') !== index.parsedFields[this.#valueCount]?.isDescending;
      const isInclusive = name.endsWith('e');
      const edge = prefix + part + (isLower === isInclusive ? '' : PREFIX_END);
      // The first byte of a part is its type.
      const type = prefix + part.charAt(0);
      low = max(low, isLower ? edge : type);
      high = min(high, isLower ? type + PREFIX_END : edge);
    }
    return { low, high };
  }

  #encode(subject: string, value: unknown, at: number): string {
    const index = this.#index;
    const field = index.parsedFields[at];
    if (field === undefined)
      throw misuse(
        index,
        `no field is left for a value of ${subject}: the fields are ${index.fields.join(', ')}`,
      );
    const part = encodeValue(value, field);
    if (part !== null) return part;
    const found = typeof value === 'number' ? 'NaN' : Object.prototype.toString.call(value).slice(8, -1);
    throw misuse(
      index,
      `${subject} has an invalid ${found === 'NaN' ? 'number (NaN)' : `value (${found})`} for ${index.fields[at]}: pass a string, number, bigint, boolean or valid date`,
    );
  }

  #checkLimit(limit: unknown, least: number): void {
    if (typeof limit !== 'number' || limit < least || Math.floor(limit) !== limit)
      throw misuse(this.#index, `limit is ${String(limit)}, but must be an integer from ${least}`);
  }

  #checkFilter(filter: unknown): (row: Row) => boolean {
    if (typeof filter !== 'function') throw misuse(this.#index, 'filter must be a function');
    return ([key, value]) => {
      const verdict = filter(value, key);
      // A promise is truthy, so it would accept every row.
      if (!dismissPromise(verdict)) return Boolean(verdict);
      throw misuse(this.#index, 'filter returned a promise, but must be synchronous');
    };
  }

  #readRow(entry: Entry): Row {
    return [decodeText(entry.rowKey), decodeStored(readStoredRow(this.#access, this.#index, entry))];
  }
}

function misuse({ map, name }: NamedIndex, text: string): TypeError {
  return new TypeError(`invalid read of ${map}.by.${name}: ${text}`);
}

function max(a: string, b: string): string {
  return a > b ? a : b;
}

function min(a: string, b: string): string {
  return a < b ? a : b;
}
