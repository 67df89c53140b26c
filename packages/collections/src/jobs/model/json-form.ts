/**
 * The type that a value of type `T` has after a round trip through JSON, as the result of a job or of a step
 * has. A `Date` is a string. Methods are omitted, and so is the content of a `Map`, a `Set` and the like.
 */
export type JsonForm<T> = unknown extends T
  ? T
  : // biome-ignore lint/suspicious/noConfusingVoidType: the result of a function that returns nothing
    T extends string | number | boolean | null | undefined | void
    ? T
    : T extends WithToJson<infer Json>
      ? JsonForm<Json>
      : T extends Omitted
        ? undefined
        : T extends Opaque
          ? Record<never, never>
          : T extends readonly unknown[]
            ? { [Index in keyof T]: NullIfAbsent<JsonForm<T[Index]>> }
            : { [Key in keyof T as StoredName<Key, T[Key]>]: JsonForm<T[Key]> };

type WithToJson<Json> = Record<'toJSON', () => Json>;

type Omitted = symbol | ((...given: never[]) => unknown);

/** The objects whose content is not in their properties. */
type Opaque =
  | ReadonlyMap<unknown, unknown>
  | ReadonlySet<unknown>
  | PromiseLike<unknown>
  | RegExp
  | ArrayBuffer
  | ArrayBufferView;

// biome-ignore lint/suspicious/noConfusingVoidType: as in the result of `Promise.all`
type NullIfAbsent<T> = unknown extends T ? T : T extends undefined | void ? null : T;

type StoredName<Key, Value> = Key extends symbol
  ? never
  : unknown extends Value
    ? Key
    : [Value] extends [Omitted]
      ? never
      : Key;
