import { type ChunkName, fromHex, type Hasher } from '@smalti/core';

/*
 * The backup format, little-endian:
 *   magic      16 bytes: "smalti-backup\n" and the version, u16
 *   records    each: u32 length, u32 CRC-32 of length and payload, payload
 *     first      the manifest
 *     others     one chunk each, the root first; a chunk may occur more than once
 *   trailer    u32 zero, u32 CRC-32, u64 number of chunk records, u64 bytes of chunks, and the 32-byte seal:
 *              a SHA-256 chain over the manifest and the names of all chunks in file order
 */

const MAGIC = new TextEncoder().encode('smalti-backup\n');
/** The only version that is written and read. */
const VERSION = 1;

export const MAGIC_LENGTH = MAGIC.length + 2;
export const RECORD_HEAD_BYTES = 8;
export const TRAILER_BYTES = RECORD_HEAD_BYTES + 48;
/** The maximum size of a record, which is enough for any chunk in any checkpoint format. */
export const MAX_RECORD_BYTES = 512 * 1024;

/** The trailer of a backup. */
export interface Trailer {
  readonly records: number;
  readonly bytes: number;
  readonly seal: Uint8Array;
}

export function encodeMagic(): Uint8Array {
  const bytes = new Uint8Array(MAGIC_LENGTH);
  bytes.set(MAGIC);
  new DataView(bytes.buffer).setUint16(MAGIC.length, VERSION, true);
  return bytes;
}

/** Returns the backup's version, or null if the bytes do not start with the magic. */
export function parseVersion(bytes: Uint8Array): number | null {
  if (bytes.length < MAGIC_LENGTH || !MAGIC.every((byte, i) => bytes[i] === byte)) return null;
  return viewOf(bytes).getUint16(MAGIC.length, true);
}

export function isKnownVersion(version: number): boolean {
  return version === VERSION;
}

/** Returns the header of a record. It is separate from the payload, so the payload is not copied. */
export function encodeRecordHead(bytes: Uint8Array, hasher: Hasher): Uint8Array {
  const head = new Uint8Array(RECORD_HEAD_BYTES);
  const view = viewOf(head);
  view.setUint32(0, bytes.length, true);
  view.setUint32(4, crcOf(head, bytes, hasher), true);
  return head;
}

/** Returns true if the payload matches the header's checksum. */
export function matchesChecksum(head: Uint8Array, bytes: Uint8Array, hasher: Hasher): boolean {
  return viewOf(head).getUint32(4, true) === crcOf(head, bytes, hasher);
}

export function readLength(head: Uint8Array): number {
  return viewOf(head).getUint32(0, true);
}

function crcOf(head: Uint8Array, bytes: Uint8Array, hasher: Hasher): number {
  return hasher.crc32(bytes, hasher.crc32(head.subarray(0, 4)));
}

export function encodeTrailer({ records, bytes, seal }: Trailer, hasher: Hasher): Uint8Array {
  const end = new Uint8Array(TRAILER_BYTES);
  const view = viewOf(end);
  view.setBigUint64(8, BigInt(records), true);
  view.setBigUint64(16, BigInt(bytes), true);
  end.set(seal, 24);
  view.setUint32(4, crcOf(end, end.subarray(RECORD_HEAD_BYTES), hasher), true);
  return end;
}

/** Decodes the trailer's payload, which follows its record header. */
export function decodeTrailer(bytes: Uint8Array): Trailer {
  const view = viewOf(bytes);
  return {
    records: Number(view.getBigUint64(0, true)),
    bytes: Number(view.getBigUint64(8, true)),
    seal: bytes.slice(16, 48),
  };
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** A hash chain over a backup's chunks. Adding, removing or reordering a chunk changes the hash. */
export class HashChain {
  readonly #hasher: Hasher;
  #hash: Uint8Array;

  constructor(manifest: Uint8Array, hasher: Hasher) {
    this.#hasher = hasher;
    this.#hash = hasher.sha256(manifest);
  }

  get bytes(): Uint8Array {
    return this.#hash;
  }

  add(name: ChunkName): void {
    this.#hash = this.#hasher.sha256(this.#hash, fromHex(name));
  }
}
