import type { SourceKey } from './key-commands.ts';
import { isRefusal } from './redis-connection.ts';

/**
 * A HyperLogLog starts with `HYLL`, a byte for its encoding, three zero bytes, and eight bytes for its cached
 * count.
 */
const HLL_HEADER_BYTES = 16;
const HLL_DENSE_HEADER = 'HYLL\0\0\0\0';
const HLL_SPARSE_HEADER = 'HYLL\x01\0\0\0';
const HLL_REGISTERS = 16_384;
const HLL_REGISTER_BITS = 6;

/** Returns true if Redis can use the latin1 string as a HyperLogLog. */
export function isHyperLogLog(value: string): boolean {
  if (value.startsWith(HLL_DENSE_HEADER))
    return value.length === HLL_HEADER_BYTES + (HLL_REGISTERS * HLL_REGISTER_BITS) / 8;
  if (!value.startsWith(HLL_SPARSE_HEADER)) return false;
  // The sparse encoding is a list of runs that cover all registers: 00xxxxxx and 01xxxxxx yyyyyyyy for zeros,
  // 1vvvvvxx for a value.
  let registers = 0;
  for (let at = HLL_HEADER_BYTES; at < value.length; at++) {
    const byte = value.charCodeAt(at);
    if (byte >= 0x80) registers += (byte & 3) + 1;
    else if (byte >= 0x40) registers += (byte & 0x3f) * 256 + value.charCodeAt(++at) + 1;
    else registers += byte + 1;
  }
  return registers === HLL_REGISTERS;
}

/**
 * Asks a node that lacks `HPTTL` whether a field of the hash has a TTL. Returns null if the source cannot
 * report that either.
 */
export async function hasFieldTtls({ source, key }: SourceKey): Promise<boolean | null> {
  try {
    return (await source.call('SMALTI.FIELDTTLS', key)) === 1;
  } catch (error) {
    if (isRefusal(error)) return null;
    throw error;
  }
}
