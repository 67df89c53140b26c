// This file declares the types with which a service declares indexes, and reads them in its handlers.
import type { Immutable } from '../maps/machine-map.ts';
import type { MapDeclaration } from './types.ts';

type Scalar = string | number | bigint | boolean | Date | null | undefined;

/** The paths of the scalar fields of `V`, up to three levels deep, such as `owner.id`. */
type PathOf<V, Depth extends unknown[] = []> = 0 extends 1 & V
  ? string
  : Depth['length'] extends 3
    ? never
    : V extends Scalar | Uint8Array | readonly unknown[]
      ? never
      : {
          [K in keyof V & string]-?: K extends `-${string}` | `${string}.${string}`
            ? never
            : V[K] extends Scalar
              ? K
              : `${K}.${PathOf<V[K], [...Depth, 0]>}`;
        }[keyof V & string];

type FieldOf<V> = PathOf<V> | `-${PathOf<V>}`;

type ValueAt<V, Path> = 0 extends 1 & V
  ? Scalar
  : V extends unknown
    ? Path extends keyof V
      ? V[Path]
      : Path extends `${infer Head}.${infer Rest}`
        ? Head extends keyof V
          ? ValueAt<V[Head], Rest>
          : undefined
        : undefined
    : never;

type ValuesOf<V, Fields> = {
  -readonly [At in keyof Fields]: ValueAt<V, Fields[At] extends `-${infer Path}` ? Path : Fields[At]>;
};

type Prefixes<Values> = Values extends [...infer First, unknown] ? Values | Prefixes<First> : [];

/** The type of the field after a prefix, or `never` if the prefix has all fields. */
type ValueAfter<Values, Prefix extends unknown[]> = `${Prefix['length']}` extends infer At extends
  keyof Values
  ? Values[At]
  : never;

/**
 * Declares a map, and the indexes that Smalti keeps for it. `mapOf` returns it. Only `defineService` takes a
 * map with indexes.
 *
 * A field is the name of a property of the map's values, or a path such as `owner.id`. A leading `-` sorts
 * that field in descending order. The map and the fields identify an index, so changing a field builds a new
 * index, and changing the name does not.
 */
export interface IndexableMap<V, Indexes = unknown> extends MapDeclaration<V> {
  /** Carries the types only, and is never set. */
  readonly by?: Indexes;
  /**
   * Returns a declaration with one more index, which handlers read as `map.by[name]`.
   * @example
   * ```ts
   * import { mapOf } from 'smalti';
   *
   * type Card = { board: string; rank: number; slug: string };
   * const cards = mapOf<Card>().index('byRank', ['board', '-rank']).unique('bySlug', ['board', 'slug']);
   * ```
   */
  index<Name extends string, const Fields extends readonly [FieldOf<V>, ...FieldOf<V>[]]>(
    name: Name,
    fields: Fields,
  ): IndexableMap<V, Indexes & { readonly [_ in Name]: MapIndex<V, ValuesOf<V, Fields>> }>;
  /**
   * Works like {@link index}. In addition, a command is rejected with the reason `duplicate` if it leaves two
   * rows with the same values. A row in which one of the fields is null or missing conflicts with no other.
   * A command that gives a field bytes, an array, an object, `NaN` or an invalid date is rejected with
   * `exception`, because the index cannot compare those. So is one that puts a field inside an array, as for
   * the paths `emails.0` and `contacts.email`.
   */
  unique<Name extends string, const Fields extends readonly [FieldOf<V>, ...FieldOf<V>[]]>(
    name: Name,
    fields: Fields,
  ): IndexableMap<V, Indexes & { readonly [_ in Name]: UniqueIndex<V, ValuesOf<V, Fields>> }>;
}

/**
 * An index of a map, as a handler sees it. It orders the rows by its fields, and then by their keys.
 *
 * While Smalti builds the index, a call that reads it sorts the map instead. If the map has more than 2,000
 * rows, the call is rejected with the reason `index-not-ready`.
 */
export interface MapIndex<V, Values> {
  /**
   * Selects the rows whose first fields equal these values. `undefined` selects the rows that lack a field.
   * @throws TypeError for an object, an array, `NaN` or an invalid date.
   */
  where<Prefix extends Prefixes<Values> & unknown[]>(
    ...values: Prefix
  ): IndexRange<V, ValueAfter<Values, Prefix>>;
}

/** An index in which no two rows may have the same values. */
export interface UniqueIndex<V, Values> extends MapIndex<V, Values> {
  /**
   * Returns the row that has these values, or undefined.
   * @throws RangeError if several rows have them, because they were written before the index was unique.
   */
  get(
    ...values: { [At in keyof Values]: NonNullable<Values[At]> } & unknown[]
  ): [key: string, value: Immutable<V>] | undefined;
}

/**
 * Limits the first field for which `where` has no value. A bound selects only values of its own type, so
 * `lt: 5` selects no row that lacks the field.
 */
export interface IndexBounds<Value> {
  /** Selects the values that are greater than this one. */
  readonly gt?: NonNullable<Value> | undefined;
  /** Selects this value and the greater ones. */
  readonly gte?: NonNullable<Value> | undefined;
  /** Selects the values that are less than this one. */
  readonly lt?: NonNullable<Value> | undefined;
  /** Selects this value and the lesser ones. */
  readonly lte?: NonNullable<Value> | undefined;
}

/** The options of {@link IndexRange.list}. */
export interface IndexListOptions<Value> extends IndexBounds<Value> {
  /** Reads the index from its end. */
  readonly reverse?: boolean | undefined;
  /** Stops after this many rows: an integer of at least 0. */
  readonly limit?: number | undefined;
}

/** The options of {@link IndexRange.page}. */
export interface IndexPageOptions<Value, V = unknown> extends IndexListOptions<Value> {
  /** The number of rows in a page without `until`: an integer of at least 1. */
  readonly limit: number;
  /** Starts after this cursor, which is the `next` of the page before. */
  readonly after?: string | null | undefined;
  /**
   * Ends at this cursor, which is an earlier `next` of the same page. A live page then keeps touching the
   * page after it. It grows and shrinks with its rows, up to ten times `limit`.
   */
  readonly until?: string | null | undefined;
  /**
   * Returns the page that ends at this cursor, which is the `previous` of the page after. Together with
   * `after` or `until`, it rejects the call with the reason `invalid-input`.
   */
  readonly before?: string | null | undefined;
  /**
   * Selects the rows of the page, so that only those count towards `limit`. It must be synchronous, and must
   * not write. A page stops once the filter has rejected 1,000 rows or 4 MiB, or twice that with `until`. It
   * can then be short or empty, and still be followed by another.
   */
  readonly filter?: ((value: Immutable<V>, key: string) => boolean | null | undefined) | undefined;
}

/** The result of {@link IndexRange.page}. */
export interface IndexPage<V> {
  /** The `[key, value]` pairs, in the order of the list, also with `before`. */
  rows: [key: string, value: Immutable<V>][];
  /** The cursor at which the page ends, or null if no page follows. Pass it as `after`. */
  next: string | null;
  /** The cursor at which the page starts, or null for the first page. Pass it as `before`. */
  previous: string | null;
}

/**
 * The rows that `where` has selected. Each method reads the current state, and returns copies.
 * It throws a `TypeError` for an unknown or invalid option.
 */
export interface IndexRange<V, Value> {
  /** Returns the `[key, value]` pairs, in the order of the index. */
  list(options?: IndexListOptions<Value>): [key: string, value: Immutable<V>][];
  /**
   * Returns one page of the pairs. Its cursors lead to the pages on both sides.
   *
   * A [cursor](docs/reference/services.md#cursors) lies between two rows, and stays valid if they are
   * deleted. From the activation on, it is encrypted. The call is rejected with the reason `invalid-input` if
   * a cursor is malformed, or belongs to another index or to other values of `where`.
   */
  page(options: IndexPageOptions<Value, V>): IndexPage<V>;
  /** Returns the number of rows without reading them. */
  count(bounds?: IndexBounds<Value>): number;
}
