import { ByteWriter, fromHex, type Hasher, type StoreIdentity } from '@smalti/core';

const NAME_PATTERN = /^wal-(\d{10})\.log$/;

/** Returns the file name of a segment. Numbers start at 1 and are never reused. */
export function segmentName(number: number): string {
  return `wal-${String(number).padStart(10, '0')}.log`;
}

/** Returns the number in a segment's file name, or null for any other name. */
export function segmentNumber(name: string): number | null {
  const digits = NAME_PATTERN.exec(name)?.[1];
  return digits === undefined || Number(digits) === 0 ? null : Number(digits);
}

/**
 * Returns the salt of a segment: the initial CRC value for its sectors. The salt ensures that a stray sector
 * from another store or segment is not accepted as part of this one.
 */
export function segmentSalt(identity: StoreIdentity, number: number, hasher: Hasher): number {
  const writer = new ByteWriter();
  return hasher.crc32(writer.raw(fromHex(identity.incarnation)).text(identity.node).u64(number).finish());
}
