import { bytesCodec, type Codec, jsonCodec, SmaltiError, textCodec } from '@smalti/core';
import { decodeTrusted } from '@smalti/core/internal';
import {
  type CheckingCodec,
  checkedEncodingOf,
  describeJsonLoss,
  findJsonLoss,
  isStackOverflow,
  JsonChange,
  type JsonLoss,
  type OptionNames,
  TOO_DEEP,
  tagOf,
} from '@smalti/core-internal';
import { dequal } from 'dequal';
import { readIdOf } from '../backend/keyspace-client.ts';
import { subjectGuard } from '../calls/results.ts';
import {
  bytesOf,
  describeValue,
  isBytes,
  textToStored,
  toStored,
  toText,
  utf8Codec,
} from '../calls/stored-text.ts';
import { allResolved, orElse, whenResolved } from '../calls/when-resolved.ts';
import type { StoredKey } from './stored-key.ts';
import {
  type Basis,
  findSecondTransformation,
  type StoredForm,
  type Transformation,
} from './transformation.ts';

/**
 * A validator for written values, from any library that implements Standard Schema
 * (https://standardschema.dev): Zod, Valibot, ArkType.
 */
export interface Schema<V> {
  /** The validation library provides this property, as Standard Schema specifies it. */
  readonly '~standard': {
    readonly version: 1;
    readonly vendor: string;
    readonly validate: (value: unknown) => SchemaResult<V> | Promise<SchemaResult<V>>;
    readonly types?: { readonly input: unknown; readonly output: V } | undefined;
  };
}

type SchemaResult<V> =
  | { readonly value: V; readonly issues?: undefined }
  | {
      readonly issues: readonly {
        readonly message: string;
        readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
      }[];
    };

/** How the values of a collection are encoded and validated. */
export interface ValueOptions<V> {
  /**
   * The codec decides how values are stored. The default is JSON, which `redis-cli` can show. For a set, the
   * default is plain text. The default accepts only what comes back from JSON: strings, finite numbers,
   * booleans, null, arrays, and the properties of plain objects and of your own classes. It refuses the rest
   * with `ENCODING`, such as a `Date`, `Map`, `URL` or Temporal value, bytes, `undefined` in an array, or an
   * instance with private fields. An object with your own `toJSON` comes back as what that method returns.
   * Symbol keys, and named properties beside an array's items, are dropped as JSON drops them.
   *
   * Use `jsonCodec()` to accept JSON's conversions; it reads what the default has stored. The other codecs
   * need a new collection: {@link cborCodec} keeps dates, maps, sets and the like, `textCodec` stores plain
   * text as Redis clients write it, and `bytesCodec` stores bytes. Reading a value that
   * the codec cannot decode throws `ENCODING`, with the key in the message and in `details.key`.
   */
  readonly codec?: Codec<V>;
  /**
   * Validates each value before it is written. The schema's output is stored. The write of an invalid value
   * fails with `BAD_OPTION`. Reads are not validated, but a queue's workers
   * [check its jobs](docs/reference/schemas.md#jobs).
   *
   * A write that starts from a stored value, such as `update`, fails with `BAD_OPTION` if the schema would
   * [transform a field twice](docs/reference/schemas.md#writes-that-start-from-a-stored-value).
   */
  readonly schema?: Schema<V>;
}

/** A codec with further methods for collections. */
export interface CollectionCodec<V> extends CheckingCodec<V> {
  /** Returns exactly the value that was encoded, where `decode` does not. */
  decodeExact?(bytes: Uint8Array): V;
}

/* Advice must work for a collection that has entries, which no codec but JSON reads. */
const CONVERSION_ADVICE =
  "convert it, or open the collection with { codec: jsonCodec() }, which applies JSON's conversions, such as a time to text, and reads the stored values as before";
const LOSS_ADVICE =
  'convert it to an array, a plain object or text; a new collection can instead use cborCodec, which keeps maps, sets, bytes and all numbers, but cannot read values that are stored as JSON';

export const VALUE_OPTIONS: OptionNames<ValueOptions<unknown>> = { codec: true, schema: true };

/** Only this instance refuses JSON's conversions. */
const defaultCodec = jsonCodec<unknown>();

/** Unlike `textCodec`, this decoder keeps a leading byte order mark. */
const exactTextDecoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** The objects that reads have returned as outputs of each schema. */
const outputsBySchema = new WeakMap<object, WeakSet<object>>();
/** The basis of such an object. The program may have changed it since, so its stored fields are unknown. */
const READ_OBJECT: Basis = { value: undefined, isDerived: true };

/** The remedy for a second transformation. A queue's worker would transform the stored form again. */
const TWICE_ADVICE = {
  collection:
    "make this write through a handle whose schema describes the stored value, or call set with a new object that holds the schema's input",
  queue: "pass a new object that holds the schema's input",
};

/** The number of characters that an edited text must keep of the start or the end of the original. */
const KEPT_TEXT_LENGTH = 4;

/** Returns true if `text` seems to be made from `before`: it is a part of it, or has its start or its end. */
function isEditOf(text: string, before: string): boolean {
  const ends = [before.slice(0, KEPT_TEXT_LENGTH), before.slice(-KEPT_TEXT_LENGTH)];
  return before !== '' && (before.includes(text) || ends.some((end) => text.includes(end)));
}

/** The collection, queue or topic that has the values. A topic has no key. */
type Owner = Pick<StoredKey, 'client' | 'where'> & { readonly key?: string };
/** The key of an entry, the index of an item, or the id of a job. */
type ValueName = string | number | (() => string);

/** Validates, encodes and decodes the values of one collection. */
export class Values<V> {
  readonly #storedKey: Owner;
  readonly #where: string;
  readonly codec: CollectionCodec<V>;
  readonly #schema: Schema<V> | null;
  readonly #kind: keyof typeof TWICE_ADVICE;

  /** @param kind A collection stores outputs of its schema, whereas a queue also stores inputs. */
  constructor(
    at: Owner,
    { codec = defaultCodec as Codec<V>, schema }: ValueOptions<V> = {},
    kind: keyof typeof TWICE_ADVICE = 'collection',
  ) {
    const { where } = at;
    if (typeof codec?.encode !== 'function' || typeof codec.decode !== 'function')
      throw invalidValue(
        `${where}: codec is ${describeValue(codec)}, but must have encode and decode, like textCodec`,
      );
    if (schema !== undefined && typeof schema?.['~standard']?.validate !== 'function')
      throw invalidValue(
        `${where}: schema is not a Standard Schema, such as one from Zod, Valibot or ArkType`,
      );
    this.#storedKey = at;
    this.#where = where;
    this.codec = codec;
    this.#schema = schema ?? null;
    this.#kind = kind;
  }

  /**
   * Validates and encodes a value. It returns a promise only for an asynchronous schema, so that writes
   * without such a schema are sent in call order.
   *
   * @param basis the stored value from which the write starts, if there is one.
   * @throws SmaltiError `BAD_OPTION` if the schema rejects the value or would transform it twice, `ENCODING`
   * if the codec rejects it.
   */
  toStored(value: V, basis?: Basis): string | Promise<string> {
    if (this.#schema === null || (basis === undefined && !this.isOutput(value)))
      return this.#runSchema(value);
    return whenResolved(this.transform(value, basis), ({ output }) => output.stored);
  }

  /** Returns the basis of an `update` or `compareExchange` that replaces `stored`. */
  basisOf(stored: string | null): Basis | undefined {
    return stored === null || !this.hasSchema
      ? undefined
      : { value: this.fromStored(stored), isDerived: true };
  }

  /** Like {@link toStored}, for a write that replaces a value which its transaction may have read. */
  toReplacement(value: V, name?: ValueName): string | Promise<string> {
    const stored = this.hasSchema ? this.#storedKey.client.readValues?.get(this.#readId(name)) : undefined;
    const before = stored === undefined ? undefined : orElse(() => this.#decode(stored), undefined);
    if (before === undefined) return this.toStored(value);
    // An object or a text may be replaced by a fresh input, but a number is read to compute the next one.
    const isDerived =
      typeof before === 'string' ? isEditOf(String(value), before) : typeof before !== 'object';
    return this.toStored(value, { value: before, isDerived });
  }

  #readId(name: ValueName | undefined): string {
    return readIdOf(this.#storedKey.key ?? '', typeof name === 'function' ? name() : name);
  }

  /** Like {@link toStored}, but also returns the schema's output for its own output. */
  transform(value: V, basis?: Basis): Transformation | Promise<Transformation> {
    const from = this.isOutput(value) ? { ...READ_OBJECT, ...basis, isDerived: true } : basis;
    // The input is encoded first, because a schema may change its argument.
    const input = orElse(() => this.#toForm(this.#encodeForWrite(value)), null) as StoredForm | null;
    return whenResolved(this.#runSchema(value), (stored) => {
      if (stored === input?.stored && dequal(input.value, value))
        return { input, output: input, again: input };
      const output = this.#toForm(stored);
      const checkSubject = subjectGuard(this.#storedKey.client);
      return whenResolved(this.tryTransform(stored), (again) => {
        checkSubject();
        const result = {
          input: input ?? { stored: null, value },
          output,
          again: again === stored ? output : again === null ? null : this.#toForm(again),
        };
        if (from !== undefined) this.refuseSecondTransformation(result, from);
        return result;
      });
    });
  }

  /** Returns the stored form of the schema's output for a stored value; null if the schema rejects it. */
  tryTransform(stored: string): string | null | Promise<string | null> {
    return orElse(() => this.#runSchema(this.#decode(stored)), null);
  }

  /** @throws SmaltiError `BAD_OPTION` */
  refuseSecondTransformation(result: Transformation, basis: Basis, advice = TWICE_ADVICE[this.#kind]): void {
    const path = findSecondTransformation(result, basis);
    if (path === null) return;
    const field = path.length === 0 ? 'it' : `its field ${path.join('.')}`;
    const text = `a value for ${this.#where} starts from a stored one, and the schema would transform ${field} a second time: ${advice}`;
    throw invalidValue(text, { option: 'schema', path });
  }

  /** Records that `value` is an output of the schema, so that a write of this object starts from it. */
  noteOutput(value: V): V {
    if (this.#schema === null || typeof value !== 'object' || value === null) return value;
    const outputs = outputsBySchema.get(this.#schema) ?? new WeakSet();
    outputsBySchema.set(this.#schema, outputs.add(value));
    return value;
  }

  /** Returns true if a read has returned this very object under the same schema. */
  isOutput(value: V): boolean {
    return this.#schema !== null && outputsBySchema.get(this.#schema)?.has(value as object) === true;
  }

  #toForm(stored: string): StoredForm {
    return { stored, value: this.#decode(stored) };
  }

  #runSchema(value: V): string | Promise<string> {
    if (this.#schema === null) return this.#encodeForWrite(value);
    const result = this.#validate(value);
    if (!(result instanceof Promise)) return this.#encodeForWrite(this.#unwrapValidation(result));
    const checkSubject = subjectGuard(this.#storedKey.client);
    return result.then((each) => {
      checkSubject();
      return this.#encodeForWrite(this.#unwrapValidation(each));
    });
  }

  /** A recursive schema overflows the stack before the codec can refuse a value that is too deep. */
  #validate(value: V): SchemaResult<V> | Promise<SchemaResult<V>> {
    const rethrow = (error: unknown): never => {
      throw isStackOverflow(error) ? this.#encodingError(TOO_DEEP, error) : error;
    };
    try {
      const result = this.#schema?.['~standard'].validate(value) ?? { value };
      return result instanceof Promise ? result.catch(rethrow) : result;
    } catch (error) {
      return rethrow(error);
    }
  }

  /**
   * Validates a value that was read, and returns the schema's output. It returns a promise only for an
   * asynchronous schema.
   *
   * @param advice is added to the error message.
   * @throws SmaltiError `BAD_OPTION`
   */
  validated(value: V, advice = ''): V | Promise<V> {
    const result = this.#validate(value);
    return result instanceof Promise
      ? result.then((each) => this.#unwrapValidation(each, advice))
      : this.#unwrapValidation(result, advice);
  }

  /** Returns true if the schema accepts `value` and leaves it as it is. */
  isFixedPoint(value: V): boolean | Promise<boolean> {
    const isSame = (result: SchemaResult<V>): boolean => !result.issues && dequal(result.value, value);
    const result = this.#validate(value);
    return result instanceof Promise ? result.then(isSame) : isSame(result);
  }

  get hasSchema(): boolean {
    return this.#schema !== null;
  }

  /** Like `toStored`, for several values in order. */
  allToStored(values: Iterable<V>): string[] | Promise<string[]> {
    return allResolved(this.toArray(values), (value) => this.toStored(value));
  }

  /**
   * @throws SmaltiError `BAD_OPTION` if `values` is not iterable, or is one value whose characters or bytes
   * would be added separately.
   */
  toArray(values: Iterable<V>): V[] {
    const single = this.#kindOfSingleValue(values);
    if (single !== null)
      throw invalidValue(
        `the values for ${this.#where} must be a list, not ${single}: pass [value] to add one value`,
      );
    if (typeof values?.[Symbol.iterator] === 'function') return Array.from(values);
    throw invalidValue(
      `the values for ${this.#where} must be an array or another iterable, not ${describeValue(values)}`,
    );
  }

  /**
   * A `Uint8Array` is a list of numbers if the codec can store numbers, but a `Buffer` always stands for one
   * binary value.
   */
  #kindOfSingleValue(values: unknown): string | null {
    if (typeof values === 'string' || values instanceof String) return 'a string';
    if (!isBytes(values)) return null;
    if ('readUInt8' in values) return 'a Buffer';
    return this.keepsContent(0 as V) ? null : 'bytes';
  }

  /**
   * Returns false if the codec rejects a value, or stores it as an empty object. A schema may convert the
   * value first, so it decides instead.
   */
  keepsContent(value: V): boolean {
    try {
      return this.hasSchema || this.encoded(value) !== '{}';
    } catch {
      return false;
    }
  }

  /** True if numbers are stored as decimal text, which the state machine can increment. */
  get storesDecimals(): boolean {
    try {
      return this.codec === textCodec || toText(this.encoded(-12.5 as V)) === '-12.5';
    } catch {
      return false;
    }
  }

  /** True if decimal text is read as a number, and not as a string or a bigint. */
  get readsNumbers(): boolean {
    return typeof this.#decode('1') === 'number';
  }

  /**
   * Returns true if the value that was read, `current`, equals `expected`. `current` is compared both with
   * `expected` itself and with `expected` after an encoding round trip. A round trip can change a value, for
   * example by turning a class instance into a plain object.
   */
  matches(current: V | undefined, expected: V | undefined): boolean {
    try {
      if (dequal(current, expected)) return true;
    } catch (error) {
      throw isStackOverflow(error) ? this.#encodingError(TOO_DEEP, error) : error;
    }
    if (current === undefined || expected === undefined) return false;
    try {
      const stored = this.encoded(expected);
      // Every `Map` would otherwise equal `{}`.
      if (this.codec === defaultCodec && findJsonLoss(expected, JsonChange.altered) !== null) return false;
      return dequal(current, this.fromStored(stored));
    } catch {
      return false;
    }
  }

  /** Returns true if `value`, which was decoded from `stored`, has been modified since. */
  isModified(value: V, stored: string): boolean {
    if (typeof value !== 'object' || value === null) return false;
    const original = this.fromStored(stored);
    try {
      return this.encoded(value) !== this.encoded(original) && !dequal(value, original);
    } catch {
      return !dequal(value, original);
    }
  }

  #encodeForWrite(value: V): string {
    if (this.codec !== defaultCodec) return this.#encode(value, checkedEncodingOf(this.codec));
    const stored = this.#encode(value, null);
    let loss: JsonLoss | null;
    try {
      loss = findJsonLoss(value, JsonChange.converted);
    } catch (cause) {
      throw this.#encodingError(messageOf(cause), cause);
    }
    if (loss === null) return stored;
    const advice = loss.change === JsonChange.converted ? CONVERSION_ADVICE : LOSS_ADVICE;
    throw this.#encodingError(`${describeJsonLoss('value', loss)}; ${advice}`);
  }

  /**
   * Encodes a value without validating it, to look it up.
   * @throws SmaltiError `ENCODING`
   */
  encoded(value: V): string {
    return this.#encode(value, null);
  }

  #encode(value: V, encodeChecked: ((value: V) => Uint8Array) | null): string {
    try {
      // These two codecs write UTF-8, which needs no intermediate byte array.
      const json = this.codec === defaultCodec ? JSON.stringify(value) : undefined;
      if (json !== undefined) return textToStored(json);
      if (this.codec === textCodec && typeof value === 'string') return toStored(value, 'its text');
      // `textCodec` would turn any other value into text, such as `[object Object]`.
      if (this.codec === textCodec) return toStored(utf8Codec.encode(value as string), 'its text');
      if (this.codec === bytesCodec && tagOf(value) !== 'Uint8Array')
        throw new TypeError(
          `${describeValue(value)} is no Uint8Array: convert it, as TextEncoder does for text`,
        );
      const bytes = encodeChecked?.(value) ?? this.codec.encode(value);
      if (bytes.length === 0 && (this.codec === defaultCodec || hasNoJsonForm(value))) {
        const advice = value === undefined ? 'pass a value, such as null' : 'JSON omits it';
        throw new TypeError(`${describeValue(value)} cannot be stored: ${advice}`);
      }
      return toStored(bytes, 'the output of its codec');
    } catch (cause) {
      const isBigInt = this.codec === defaultCodec && messageOf(cause).includes('BigInt');
      throw this.#encodingError(`${messageOf(cause)}${isBigInt ? `; ${LOSS_ADVICE}` : ''}`, cause);
    }
  }

  #encodingError(why: string, cause?: unknown): SmaltiError {
    const text = `a value of ${this.#where} cannot be written: ${why}`;
    return new SmaltiError('ENCODING', text, { outcome: 'not-applied', cause });
  }

  /**
   * @param name names the value in the error: its key, its index, or the id of its job.
   * @throws SmaltiError `ENCODING`, for example if another program has written the value.
   */
  fromStored(stored: string, name?: ValueName): V {
    const value = this.#decode(stored, name);
    this.#storedKey.client.readValues?.set(this.#readId(name), stored);
    return this.#kind === 'collection' ? this.noteOutput(value) : value;
  }

  #decode(stored: string, name?: ValueName): V {
    try {
      const bytes = bytesOf(stored);
      if (this.codec === textCodec) return exactTextDecoder.decode(bytes) as V;
      if (this.codec.decodeExact !== undefined) return this.codec.decodeExact(bytes);
      // An empty string, which a Redis client can write, reads as undefined with the default codec.
      return decodeTrusted(this.codec, bytes);
    } catch (cause) {
      const key = typeof name === 'function' ? name() : name;
      const advice =
        this.codec === defaultCodec
          ? "; if another program wrote it, use that program's codec, such as { codec: textCodec } for plain strings"
          : '; if it was written with another codec, such as the default, read it with that codec';
      const value = key === undefined ? 'a value' : `the value at ${JSON.stringify(key)}`;
      const text = `${value} of ${this.#where} cannot be read: ${messageOf(cause)}${advice}`;
      throw new SmaltiError('ENCODING', text, { cause, details: key === undefined ? {} : { key } });
    }
  }

  #unwrapValidation(result: Awaited<ReturnType<Schema<V>['~standard']['validate']>>, advice = ''): V {
    if (!result.issues) return result.value;
    const texts = result.issues.map(({ message, path }) => {
      const place = (path ?? []).map((part) => String(typeof part === 'object' ? part.key : part)).join('.');
      return place === '' ? message : `${place}: ${message}`;
    });
    const text = `a value for ${this.#where} does not match its schema: ${texts.join('; ')}${advice && `. ${advice}`}`;
    throw invalidValue(text, { issues: result.issues });
  }
}

function messageOf(cause: unknown): string {
  if (isStackOverflow(cause)) return TOO_DEEP;
  return cause instanceof Error ? cause.message : String(cause);
}

/** JSON cannot represent functions, symbols and `undefined`, so `jsonCodec` encodes them as empty bytes. */
function hasNoJsonForm(value: unknown): boolean {
  return value === undefined || typeof value === 'function' || typeof value === 'symbol';
}

function invalidValue(text: string, details: Readonly<Record<string, unknown>> = {}): SmaltiError {
  return new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied', details });
}
