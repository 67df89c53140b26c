import type { Codec } from './smalti.ts';

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true });

/**
 * Stores values with JSON's conversions, as the other stores of these frameworks do. A collection's default
 * codec would refuse a `Date`, such as the expiry of a cookie.
 */
export const JSON_CODEC: Codec<unknown> = {
  encode: (value) => encoder.encode(JSON.stringify(value) ?? ''),
  decode: (bytes) => (bytes.length === 0 ? undefined : JSON.parse(decoder.decode(bytes))),
};
