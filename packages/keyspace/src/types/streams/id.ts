import type { Field } from '../../operation/fields.ts';
import { ID_BYTES } from '../../storage/entries/stream-format.ts';

/**
 * The ID of a stream entry as an unsigned 128-bit integer: the milliseconds in the upper half, and the
 * sequence number in the lower.
 */
export type StreamId = bigint;

export const MAX_SEQUENCE = 2n ** 64n - 1n;
export const MAX_STREAM_ID: StreamId = 2n ** 128n - 1n;

export function streamId(milliseconds: bigint, sequence: bigint): StreamId {
  return (milliseconds << 64n) | sequence;
}

/** Returns the ID as clients write it: `1700000000000-0`. */
export function formatId(id: StreamId): string {
  return `${id >> 64n}-${id & MAX_SEQUENCE}`;
}

/**
 * Most ID fields hold 0 or a length. Up to this value, they are encoded without the slow arithmetic of
 * bigints.
 */
const MAX_SMALL_ID = 2n ** 32n;

export const idField: Field<StreamId> = {
  bytes(id) {
    if (typeof id !== 'bigint' || id < 0n || id > MAX_STREAM_ID)
      throw new RangeError(`invalid stream ID ${id}`);
    return ID_BYTES;
  },
  write(writer, id) {
    if (id <= MAX_SMALL_ID) writer.integer(0).integer(Number(id));
    else writer.i64(BigInt.asIntN(64, id >> 64n)).i64(BigInt.asIntN(64, id));
  },
  read(reader) {
    const high = reader.integer();
    const low = reader.integer();
    if (high === 0 && low >= 0) return BigInt(low);
    return streamId(BigInt.asUintN(64, BigInt(high)), BigInt.asUintN(64, BigInt(low)));
  },
};

const scratch = new DataView(new ArrayBuffer(8));

/** Encodes the lower 64 bits as 8 big-endian characters, which sort as the numbers do. */
export function encodeBigUint64(value: bigint): string {
  scratch.setBigUint64(0, value);
  const at = (index: number): number => scratch.getUint8(index);
  return String.fromCharCode(at(0), at(1), at(2), at(3), at(4), at(5), at(6), at(7));
}

export function decodeBigUint64(text: string, at: number): bigint {
  for (let i = 0; i < 8; i++) scratch.setUint8(i, text.charCodeAt(at + i));
  return scratch.getBigUint64(0);
}

export function encodeStreamId(id: StreamId): string {
  return encodeBigUint64(id >> 64n) + encodeBigUint64(id);
}

/** Decodes the ID at `at`, by default at the end of the text. */
export function decodeStreamId(text: string, at = text.length - ID_BYTES): StreamId {
  return streamId(decodeBigUint64(text, at), decodeBigUint64(text, at + 8));
}
