// This file applies the limit on an input's values to the calls of a hand-written machine, before its codec
// builds them.
import { type Codec, jsonCodec } from '@smalti/core';
import {
  type CheckingCodec,
  hasTooManyJsonValues,
  MAX_INPUT_VALUES,
  VALUES_PER_BYTE_ARRAY,
} from '@smalti/core-internal';

const { decode: decodeJson } = jsonCodec();

/** These major types of CBOR (RFC 8949) are the upper three bits of an item's first byte. */
const Major = { bytes: 2, text: 3, tag: 6 } as const;
/** From these values of the lower five bits on, the item's argument follows in 1, 2, 4 or 8 bytes. */
const [FIRST_LONG_ARGUMENT, LAST_LONG_ARGUMENT] = [24, 27];

/** Returns false for a codec that is not one of Smalti's, because its format is unknown. */
export function hasTooManyCustomValues(codec: Codec<unknown> | undefined, bytes: Uint8Array): boolean {
  if (codec?.decode === decodeJson) return hasTooManyJsonValues(bytes);
  return (codec as CheckingCodec<unknown> | undefined)?.isCbor === true && hasTooManyCborValues(bytes);
}

/** A tagged value, such as a set or a regular expression, takes as much memory as a byte array. */
function hasTooManyCborValues(bytes: Uint8Array): boolean {
  let count = 0;
  for (let at = 0; at < bytes.length && count <= MAX_INPUT_VALUES;) {
    const first = bytes[at++] as number;
    const major = first >> 5;
    let argument = first & 31;
    if (argument >= FIRST_LONG_ARGUMENT && argument <= LAST_LONG_ARGUMENT) {
      const end = at + 2 ** (argument - FIRST_LONG_ARGUMENT);
      for (argument = 0; at < end; at++) argument = argument * 256 + (bytes[at] ?? 0);
    }
    if (major === Major.bytes || major === Major.text) at += argument;
    count += major === Major.bytes || major === Major.tag ? VALUES_PER_BYTE_ARRAY : 1;
  }
  return count > MAX_INPUT_VALUES;
}
