import { type Codec, SmaltiError } from '@smalti/core';
import { Latin1Writer, latin1Of } from '@smalti/keyspace';

/** A name or a key: text, which is kept as UTF-8, or bytes. */
export type Name = string | Uint8Array;

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** Texts as UTF-8. Bytes that are none are shown by U+FFFD. */
export const texts: Codec<string> = {
  encode: (value) => {
    // A number turned into a text would be read as a text.
    if (typeof value !== 'string')
      throw new TypeError(`${kindOf(value)} is no text: name a codec for others`);
    return encoder.encode(value);
  },
  decode: (bytes) => decoder.decode(bytes),
};

/**
 * In the keyspace each byte is one character.
 *
 * @param what is named, for errors: `a key of map users`.
 * @throws SmaltiError `BAD_OPTION` if it is neither text nor bytes.
 */
export function toStored(name: Name, what: string): string {
  if (typeof name === 'string') return latin1Of(encoder.encode(name), 0);
  if (isBytes(name)) return latin1Of(name, 0);
  const text = `${what} is ${kindOf(name)}, and has to be a text, or bytes`;
  throw new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied' });
}

/** Also those of another realm, as test runners have them. */
function isBytes(value: unknown): value is Uint8Array {
  return ArrayBuffer.isView(value) && (value as Uint8Array).BYTES_PER_ELEMENT === 1;
}

/** A value in an error, for who has written it by mistake. */
export function kindOf(value: unknown): string {
  if (value == null) return String(value);
  if (Array.isArray(value)) return 'an array';
  if (typeof value === 'object') return 'an object';
  return typeof value === 'function' || typeof value === 'symbol'
    ? `a ${typeof value}`
    : `the ${typeof value} ${value}`;
}

export function bytesOf(stored: string): Uint8Array {
  return new Latin1Writer(stored.length).raw(stored).finish();
}

/** The text that is kept so. Bytes that are no UTF-8 are shown by U+FFFD. */
export function toText(stored: string): string {
  return decoder.decode(bytesOf(stored));
}
