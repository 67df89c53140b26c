import {
  ByteReader,
  ByteWriter,
  type ClusterId,
  type Cursor,
  cursor,
  DecodeError,
  fromHex,
  toHex,
} from '@smalti/core';

/** The digest that a defined machine had after the entry `at`. Only the difference of two has a meaning. */
export interface DigestPoint {
  readonly at: Cursor;
  readonly digest: bigint;
}

/** The digests of one cluster's state on this node. */
export interface StateDigests {
  readonly cluster: ClusterId;
  /** Digests of different kinds cannot be compared. */
  readonly kind: number;
  /** The points are in log order. */
  readonly points: readonly DigestPoint[];
}

/** A paged state counts the rows that it clears, whereas one in memory hashes them. */
export const DigestKind = { inMemory: 1, paged: 2 } as const;

const CLUSTER_ID_BYTES = 16;
const DIGEST_BYTES = 8;

export function encodeStateDigests(all: readonly StateDigests[]): Uint8Array {
  const writer = new ByteWriter().varint(all.length);
  for (const { cluster, kind, points } of all) {
    writer.raw(fromHex(cluster)).varint(kind).varint(points.length);
    for (const { at, digest } of points)
      writer
        .varint(at.index)
        .varint(at.term)
        .raw(fromHex(digest.toString(16).padStart(2 * DIGEST_BYTES, '0')));
  }
  return writer.finish();
}

/** Unrecognized bytes give no digests, so that nothing is compared. */
export function decodeStateDigests(bytes: Uint8Array): readonly StateDigests[] {
  const reader = new ByteReader(bytes);
  const readList = <T>(read: () => T): T[] => {
    const list: T[] = [];
    for (let left = reader.varint(); left > 0; left--) list.push(read());
    return list;
  };
  try {
    return readList(() => ({
      cluster: toHex(reader.raw(CLUSTER_ID_BYTES)) as ClusterId,
      kind: reader.varint(),
      points: readList(() => {
        const [index, term] = [reader.varint(), reader.varint()];
        return { at: cursor(term, index), digest: BigInt(`0x${toHex(reader.raw(DIGEST_BYTES))}`) };
      }),
    }));
  } catch (error) {
    if (error instanceof DecodeError) return [];
    throw error;
  }
}
