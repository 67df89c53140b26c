import { DecodeError } from '@smalti/core';
import { DATABASE_COUNT } from '../storage/limits.ts';
import { fitsInt64, type KvInteger } from '../storage/values/integer.ts';
import {
  fieldBytes,
  type Latin1Reader,
  type Latin1Writer,
  varintBytes,
} from '../storage/values/latin1-bytes.ts';

/**
 * Encodes one field of an operation. The writer must reject every value that the decoder would reject,
 * because an undecodable command in the log would stop every node.
 */
export interface Field<T> {
  /**
   * Returns the encoded size.
   * @throws RangeError if the value cannot be encoded.
   */
  bytes(value: T): number;
  write(writer: Latin1Writer, value: T): void;
  /** @throws DecodeError */
  read(reader: Latin1Reader): T;
}

/** The type of a field's value. */
export type ValueOf<F> = F extends Field<infer T> ? T : never;

/** A length-prefixed latin1 string, used for keys, members and values. */
export const text: Field<string> = {
  bytes: fieldBytes,
  write: (writer, value) => writer.field(value),
  read: (reader) => reader.field(),
};

/** A latin1 string without a length. It fills the rest of the operation, so it must be the last field. */
export const rest: Field<string> = {
  bytes: (value) => value.length,
  write: (writer, value) => writer.raw(value),
  read: (reader) => reader.rest(),
};

export const boolean: Field<boolean> = {
  bytes: () => 1,
  write: (writer, value) => writer.u8(value ? 1 : 0),
  read(reader) {
    const byte = reader.u8();
    if (byte > 1) throw new DecodeError(`${byte} is not a boolean`, 0);
    return byte === 1;
  },
};

/** An integer from 0 to 2^32 - 1. */
export const natural: Field<number> = {
  bytes(value) {
    if (!Number.isInteger(value) || value < 0 || value > 0xffff_ffff) throw unencodableError(value);
    return varintBytes(value);
  },
  write: (writer, value) => writer.varint(value),
  read: (reader) => reader.varint(),
};

/** The number of a database. */
export const databaseNumber: Field<number> = {
  bytes(value) {
    if (!Number.isInteger(value) || value < 0 || value >= DATABASE_COUNT) throw unencodableError(value);
    return 1;
  },
  write: (writer, value) => writer.u8(value),
  read(reader) {
    const value = reader.u8();
    if (value >= DATABASE_COUNT) throw new DecodeError(`database ${value} does not exist`, 0);
    return value;
  },
};

/** A signed 64-bit integer. */
export const integer: Field<KvInteger> = {
  bytes(value) {
    if (typeof value === 'bigint' ? !fitsInt64(value) : !Number.isSafeInteger(value))
      throw unencodableError(value);
    return 8;
  },
  write: (writer, value) => writer.integer(value),
  read: (reader) => reader.integer(),
};

/** A non-negative safe integer, such as a log index, a revision or a token. */
export const position: Field<number> = {
  bytes(value) {
    if (!Number.isSafeInteger(value) || value < 0) throw unencodableError(value);
    return 8;
  },
  write: (writer, value) => writer.integer(value),
  read(reader) {
    const value = reader.integer();
    if (typeof value === 'bigint' || value < 0) throw new DecodeError('invalid index', 0);
    return value;
  },
};

/** Restricts `field` to values of at least `min`. */
export function atLeast<T extends KvInteger>(min: number, field: Field<T>): Field<T> {
  return {
    bytes(value) {
      if (value < min) throw unencodableError(value);
      return field.bytes(value);
    },
    write: (writer, value) => field.write(writer, value),
    read(reader) {
      const value = field.read(reader);
      if (value < min) throw new DecodeError(`${value} is less than ${min}`, 0);
      return value;
    },
  };
}

/** Any number but NaN. */
export const float: Field<number> = {
  bytes(value) {
    if (typeof value !== 'number' || Number.isNaN(value)) throw unencodableError(value);
    return 8;
  },
  write: (writer, value) => writer.f64(value),
  read(reader) {
    const value = reader.f64();
    if (Number.isNaN(value)) throw new DecodeError('invalid number', 0);
    return value;
  },
};

/** An expiry: a TTL of 1 or more milliseconds, `keep` to retain the current expiry, or `never`. */
export const expiry: Field<KvInteger | 'keep' | 'never'> = {
  bytes(value) {
    if (value === 'never' || value === 'keep') return 1;
    if (value <= 0) throw unencodableError(value);
    return 1 + integer.bytes(value);
  },
  write(writer, value) {
    if (value === 'never') writer.u8(0);
    else if (value === 'keep') writer.u8(1);
    else writer.u8(2).integer(value);
  },
  read(reader) {
    const form = reader.u8();
    if (form < 2) return form === 0 ? 'never' : 'keep';
    const time = form === 2 ? reader.integer() : 0;
    if (time <= 0) throw new DecodeError('invalid expiry', 0);
    return time;
  },
};

/** One of `words`, encoded as its index, so new words may only be appended. */
export function oneOf<const Word extends string>(words: readonly Word[]): Field<Word> {
  return {
    bytes(value) {
      if (!words.includes(value)) throw unencodableError(value);
      return 1;
    },
    write: (writer, value) => writer.u8(words.indexOf(value)),
    read(reader) {
      const number = reader.u8();
      const word = words[number];
      if (word === undefined) throw new DecodeError(`${number} is not one of ${words.join(', ')}`, 0);
      return word;
    },
  };
}

/** Up to 8 boolean flags, encoded as one bit each. */
export function flags<const Word extends string>(
  words: readonly Word[],
): Field<Readonly<Record<Word, boolean>>> {
  /** The values that were read, by their bits. All commands share them. */
  const known: Readonly<Record<Word, boolean>>[] = [];
  const flagsOf = (bits: number) =>
    Object.fromEntries(words.map((word, at) => [word, (bits & (1 << at)) !== 0])) as Record<Word, boolean>;
  return {
    bytes: () => 1,
    write(writer, value) {
      writer.u8(words.reduce((bits, word, at) => bits | (value[word] ? 1 << at : 0), 0));
    },
    read(reader) {
      const bits = reader.u8();
      if (bits >= 1 << words.length)
        throw new DecodeError(`${bits} has flags other than ${words.join(', ')}`, 0);
      known[bits] ??= Object.freeze(flagsOf(bits));
      return known[bits];
    },
  };
}

/** A value that may be null. */
export function optional<T>(field: Field<T>): Field<T | null> {
  return {
    bytes: (value) => (value === null ? 1 : 1 + field.bytes(value)),
    write(writer, value) {
      writer.u8(value === null ? 0 : 1);
      if (value !== null) field.write(writer, value);
    },
    read(reader) {
      const there = reader.u8();
      if (there > 1) throw new DecodeError(`invalid presence flag ${there}`, 0);
      return there === 1 ? field.read(reader) : null;
    },
  };
}

/** A list of any length. */
export function list<T>(field: Field<T>): Field<readonly T[]> {
  return {
    bytes(values) {
      let bytes = varintBytes(values.length);
      for (const value of values) bytes += field.bytes(value);
      return bytes;
    },
    write(writer, values) {
      writer.varint(values.length);
      for (const value of values) field.write(writer, value);
    },
    read(reader) {
      const count = reader.varint();
      // The first `push` onto an empty array would allocate 17 slots.
      if (count === 1) return [field.read(reader)];
      const values: T[] = [];
      // Do not preallocate: the encoded count is untrusted.
      for (let left = count; left > 0; left--) values.push(field.read(reader));
      return values;
    },
  };
}

/** A fixed sequence of fields. */
export function tuple<const Fields extends readonly Field<unknown>[]>(
  ...fields: Fields
): Field<{ readonly [At in keyof Fields]: ValueOf<Fields[At]> }> {
  type Values = { readonly [At in keyof Fields]: ValueOf<Fields[At]> };
  return {
    bytes(values) {
      let bytes = 0;
      for (let at = 0; at < fields.length; at++) bytes += (fields[at] as Field<unknown>).bytes(values[at]);
      return bytes;
    },
    write(writer, values) {
      for (let at = 0; at < fields.length; at++) (fields[at] as Field<unknown>).write(writer, values[at]);
    },
    read(reader) {
      const values = new Array<unknown>(fields.length);
      for (let at = 0; at < fields.length; at++) values[at] = (fields[at] as Field<unknown>).read(reader);
      return values as unknown as Values;
    },
  };
}

function unencodableError(value: unknown): RangeError {
  return new RangeError(`${String(value).slice(0, 40)} cannot be part of a command`);
}
