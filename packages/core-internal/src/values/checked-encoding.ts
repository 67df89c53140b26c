import { type Codec, jsonCodec, textCodec } from '@smalti/core';
import { isStackOverflow, TOO_DEEP } from './input-limits.ts';
import { describeJsonLoss, findJsonLoss, JsonChange } from './json-losses.ts';

/**
 * A codec with a stricter way to encode. The results of its `encode` and `decode` never change, because a
 * state machine may call them for entries that are already in the log.
 */
export interface CheckingCodec<T> extends Codec<T> {
  /** Encodes a value to write it, and refuses one that would lose content. */
  encodeChecked?(value: T): Uint8Array;
  /** Lets a node count the values of a client's call before it decodes them. */
  readonly isCbor?: true;
}

const { encode: encodeJson } = jsonCodec<unknown>();

/**
 * Returns a function that encodes like one of Smalti's codecs, and throws a `TypeError` for a value whose
 * content would be lost. Returns null for any other codec. Only the process that makes a call may use the
 * function: in `apply`, it would make replicas of different releases differ.
 */
export function checkedEncodingOf<T>(codec: CheckingCodec<T>): ((value: T) => Uint8Array) | null {
  if (codec?.encode === encodeJson) return encodeJsonChecked;
  if (codec?.encode === (textCodec.encode as unknown)) return encodeTextChecked;
  return codec?.encodeChecked ?? null;
}

/**
 * A program that names `jsonCodec()` has chosen JSON's conversions, but gains nothing from an emptied `Map`.
 */
function encodeJsonChecked(value: unknown): Uint8Array {
  let bytes: Uint8Array;
  try {
    bytes = encodeJson(value);
  } catch (error) {
    throw isStackOverflow(error) ? new TypeError(TOO_DEEP) : error;
  }
  const loss = findJsonLoss(value, JsonChange.emptied);
  if (loss === null) return bytes;
  throw new TypeError(`${describeJsonLoss('value', loss)}; convert it to an array, a plain object or text`);
}

function encodeTextChecked(value: unknown): Uint8Array {
  if (typeof value !== 'object' || value === null) return textCodec.encode(value as string);
  throw new TypeError('textCodec keeps only strings, and the value is an object; convert it to a string');
}
