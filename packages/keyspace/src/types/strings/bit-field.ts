import { DecodeError } from '@smalti/core';
import { boolean, type Field, natural, tuple } from '../../operation/fields.ts';

/** An integer within a string: its width is from 1 to 64 bits, and its offset counts bits. */
export type BitField = readonly [signed: boolean, width: number, offset: number];

const bitFieldTuple = tuple(boolean, natural, natural);

export const bitField: Field<BitField> = {
  bytes(field) {
    if (!hasValidWidth(field)) throw new RangeError(`a bit field has 1 to 64 bits, not ${field[1]}`);
    return bitFieldTuple.bytes(field);
  },
  write: bitFieldTuple.write,
  read(reader) {
    const field = bitFieldTuple.read(reader);
    if (!hasValidWidth(field)) throw new DecodeError(`a bit field has 1 to 64 bits, not ${field[1]}`, 0);
    return field;
  },
};

function hasValidWidth([, width]: BitField): boolean {
  return width >= 1 && width <= 64;
}

export function readField(byteAt: (at: number) => number, [signed, width, offset]: BitField): bigint {
  const end = Math.ceil((offset + width) / 8);
  let bits = 0n;
  for (let at = Math.floor(offset / 8); at < end; at++) bits = (bits << 8n) | BigInt(byteAt(at));
  return wrapToWidth(bits >> BigInt(8 * end - offset - width), signed, width);
}

/** The field must be within the bytes. */
export function writeField(bytes: Uint8Array, [, width, offset]: BitField, value: bigint): void {
  const end = Math.ceil((offset + width) / 8);
  const shift = BigInt(8 * end - offset - width);
  let [bits, mask] = [BigInt.asUintN(width, value) << shift, BigInt.asUintN(width, -1n) << shift];
  for (let at = end - 1; mask > 0n; at--, bits >>= 8n, mask >>= 8n)
    bytes[at] = ((bytes[at] as number) & ~Number(mask & 0xffn)) | Number(bits & 0xffn);
}

/**
 * Returns the value that the field stores in place of `value`; null if `value` does not fit and `overflow` is
 * `fail`.
 */
export function fitToField(
  value: bigint,
  [signed, width]: BitField,
  overflow: 'wrap' | 'sat' | 'fail',
): bigint | null {
  const stored = wrapToWidth(value, signed, width);
  if (stored === value || overflow === 'wrap') return stored;
  if (overflow === 'fail') return null;
  const max = (1n << BigInt(signed ? width - 1 : width)) - 1n;
  if (value > max) return max;
  return signed ? -max - 1n : 0n;
}

function wrapToWidth(value: bigint, signed: boolean, width: number): bigint {
  return signed ? BigInt.asIntN(width, value) : BigInt.asUintN(width, value);
}
