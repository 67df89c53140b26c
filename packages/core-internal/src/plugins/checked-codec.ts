import { type Codec, isBorrower, withoutCopies } from '@smalti/core';
import {
  forwardingTo,
  isBytes,
  missingMethod,
  needsCopies,
  synchronous,
  wrongResult,
} from '@smalti/core/internal';
import { checkedEncodingOf } from '../values/checked-encoding.ts';

/**
 * Returns a codec that calls `codec`, and throws `PluginMismatch` if a method is missing, returns a promise,
 * or encodes to anything but bytes. It copies the bytes in both directions: a reused buffer would change a
 * command that is not logged yet, and a decoded value that is changed later would change the log. With
 * one of Smalti's codecs, it also refuses a command or query whose content would be lost.
 *
 * @param field names the codec, such as `commands`.
 * @param owner names its state machine or plugin.
 */
export function checkedCodec<T>(codec: Codec<T>, field: string, owner: string): Codec<T> {
  const [encode, decode] = [`${field}.encode of ${owner}`, `${field}.decode of ${owner}`];
  const copies = needsCopies(codec);
  // A function that replaces a borrower later must not receive its pooled arrays.
  const borrower = isBorrower(codec?.encode) ? codec.encode : null;
  // Only the calling process encodes a command or a query, whereas `apply` encodes results.
  const checked = field === 'commands' || field === 'queries' ? checkedEncodingOf(codec) : null;
  return withoutCopies({
    encode: forwardingTo([borrower], (value: T) => {
      if (typeof codec?.encode !== 'function') throw missingMethod(encode);
      const bytes = (checked ?? borrower ?? codec.encode).call(codec, value);
      if (isBytes(bytes)) return copies ? copyOf(bytes) : bytes;
      throw wrongResult(encode, synchronous(bytes, encode), 'a Uint8Array');
    }),
    decode(bytes) {
      if (typeof codec?.decode !== 'function') throw missingMethod(decode);
      return synchronous(codec.decode(copies ? copyOf(bytes) : bytes), decode);
    },
  });
}

/**
 * Copies bytes into an array of the same class. The `slice` of a `Buffer` would not copy. An empty array
 * keeps its identity, for `jsonCodec`.
 */
export function copyOf(bytes: Uint8Array): Uint8Array {
  return bytes.length === 0 ? bytes : Uint8Array.prototype.slice.call(bytes);
}
