import { type Codec, SmaltiError } from '@smalti/core';
import { tagOf } from '@smalti/core-internal';
import { Latin1Writer, latin1Of } from '@smalti/keyspace/internal/wire';

/**
 * A name or a key: a string, which is stored as UTF-8, or bytes. A string with a lone surrogate is refused.
 * Listings return keys as strings, in which bytes that are not UTF-8 become U+FFFD.
 */
export type Name = string | Uint8Array;

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
/** An ASCII string is its own stored form, which saves the encoder's costly allocation. */
const NOT_ASCII = /[\u0080-\uffff]/;
/**
 * Longer text is always encoded. That moves a large value out of the heap, which a burst of waiting writes
 * would otherwise fill.
 */
const MAX_UNENCODED_LENGTH = 64 * 1024;

const LONE_SURROGATE = /\p{Surrogate}/u;

/** Encodes strings as UTF-8. Invalid bytes decode as U+FFFD. */
export const utf8Codec: Codec<string> = {
  encode: (value) => {
    // Reject values that are not strings. If a number were converted to text here, it would be read back as a
    // string.
    if (typeof value !== 'string')
      throw new TypeError(
        `${describeValue(value)} is not a string: convert it, or use a new collection with another codec`,
      );
    if (!isWellFormed(value)) throw new TypeError(`it ${describeLoneSurrogate(value)}`);
    return encoder.encode(value);
  },
  decode: (bytes) => decoder.decode(bytes),
};

/**
 * Converts a name to the latin1 string that the keyspace stores, with one character for each byte.
 *
 * @param what describes the name in errors: `a key of map users`.
 * @throws SmaltiError `BAD_OPTION` if `name` is neither well-formed text nor bytes.
 */
export function toStored(name: Name, what: string): string {
  if (typeof name === 'string' && isWellFormed(name)) return textToStored(name);
  if (isBytes(name)) return latin1Of(name, 0);
  const text =
    typeof name === 'string'
      ? `${what} ${describeLoneSurrogate(name)}`
      : `${what} is ${describeValue(name)}, but must be a string or bytes`;
  throw new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied' });
}

/** Like {@link toStored}, for JSON and for text that only people read. A lone surrogate becomes U+FFFD. */
export function textToStored(text: string): string {
  return text.length > MAX_UNENCODED_LENGTH || NOT_ASCII.test(text)
    ? latin1Of(encoder.encode(text), 0)
    : text;
}

/** UTF-8 turns every lone surrogate into U+FFFD, so different texts that have one can be stored alike. */
export function isWellFormed(text: string): boolean {
  return !LONE_SURROGATE.test(text);
}

function describeLoneSurrogate(text: string): string {
  const index = text.search(LONE_SURROGATE);
  return `has the lone surrogate ${JSON.stringify(text[index])} at index ${index}, which UTF-8 cannot store; cut text only between characters, or call toWellFormed()`;
}

/** This also accepts byte arrays from another JavaScript realm, which some test runners create. */
export function isBytes(value: unknown): value is Uint8Array {
  return ArrayBuffer.isView(value) && (value as Uint8Array).BYTES_PER_ELEMENT === 1;
}

/** Describes a value for an error message. */
export function describeValue(value: unknown): string {
  if (value == null) return String(value);
  if (value === '') return 'an empty string';
  if (Array.isArray(value)) return 'an array';
  if (value instanceof Date) return 'a Date';
  if (value instanceof Promise) return 'a promise';
  if (tagOf(value).startsWith('Temporal.')) return `the ${tagOf(value)} ${value}`;
  if (typeof value === 'object') return 'an object';
  return typeof value === 'function' || typeof value === 'symbol'
    ? `a ${typeof value}`
    : `the ${typeof value} ${value}`;
}

/**
 * Adds an entry to the copy of a map.
 * @throws SmaltiError `ENCODING` if the copy has that key already, because two keys of bytes give one text.
 */
export function addEntry<V>(copy: Map<string, V>, key: string, value: V, where: string): void {
  if (copy.has(key)) throw ambiguousKeyError(key, where);
  copy.set(key, value);
}

/** Returns the error for a map with several keys of bytes that read as the text `key`. */
export function ambiguousKeyError(key: string, where: string): SmaltiError {
  const text = `${where} has several keys that are not UTF-8 and read as ${JSON.stringify(key)}, so a copy would lose entries; store such keys as hex or base64`;
  return new SmaltiError('ENCODING', text, { details: { key } });
}

export function bytesOf(stored: string): Uint8Array {
  return new Latin1Writer(stored.length).raw(stored).finish();
}

/** Converts a stored string back to text. Invalid UTF-8 becomes U+FFFD. */
export function toText(stored: string): string {
  return NOT_ASCII.test(stored) ? decoder.decode(bytesOf(stored)) : stored;
}
