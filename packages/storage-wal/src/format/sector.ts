import type { Hasher } from '@smalti/core';

/*
 * A segment is an array of sectors of 512 bytes, zero until they are written, and each is written once:
 *     0  u32  low 32 bits of the batch's sequence number
 *     4  u32  0x8000_0000 + number of the sector within its batch: never zero
 *     8       500 bytes of payload
 *   508  u32  CRC-32 of the preceding bytes, salted with the store and segment
 *
 * A "place" is a payload offset: it counts only payload bytes, from the start of the segment. Bytes that are
 * adjacent in a batch therefore have adjacent places, even across a sector boundary.
 */

/** The unit that a disk writes atomically. */
export const SECTOR_BYTES = 512;
/** Bytes of payload in a sector. */
export const SECTOR_PAYLOAD = 500;

const PAYLOAD_AT = 8;
const CRC_AT = 508;
const WRITTEN_BIT = 0x8000_0000;

/** Returns the number of sectors needed for `payloadBytes`. */
export function sectorsFor(payloadBytes: number): number {
  return Math.ceil(payloadBytes / SECTOR_PAYLOAD);
}

/** Converts a place (a payload offset) to a file offset. */
export function offsetOf(place: number): number {
  return Math.floor(place / SECTOR_PAYLOAD) * SECTOR_BYTES + PAYLOAD_AT + (place % SECTOR_PAYLOAD);
}

/** Returns an array of `length` bytes, with any contents. */
export type Allocate = (length: number) => Uint8Array;

/** Lays bytes out in sectors. */
export class SectorWriter {
  readonly bytes: Uint8Array;
  #at = PAYLOAD_AT;
  #leftInSector = SECTOR_PAYLOAD;

  /** @param payloadBytes the exact number of bytes that will be written. */
  constructor(payloadBytes: number, allocate?: Allocate) {
    const length = sectorsFor(payloadBytes) * SECTOR_BYTES;
    // Only the last sector has padding, and all other bytes are overwritten.
    this.bytes = allocate?.(length).fill(0, length - SECTOR_BYTES) ?? new Uint8Array(length);
  }

  write(source: Uint8Array): void {
    let from = 0;
    while (from < source.length) {
      if (this.#leftInSector === 0) {
        this.#at += SECTOR_BYTES - SECTOR_PAYLOAD;
        this.#leftInSector = SECTOR_PAYLOAD;
      }
      const count = Math.min(this.#leftInSector, source.length - from);
      const whole = from === 0 && count === source.length;
      this.bytes.set(whole ? source : source.subarray(from, from + count), this.#at);
      from += count;
      this.#at += count;
      this.#leftInSector -= count;
    }
  }

  /**
   * Writes the header (sequence and sector numbers) and CRC of every sector. Returns the digest of the batch:
   * the CRC of its sectors' CRCs.
   */
  seal(hasher: Hasher, sequence: number, salt: number): number {
    const { bytes } = this;
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    const sums = new Uint8Array((bytes.length / SECTOR_BYTES) * 4);
    for (let at = 0, i = 0; at < bytes.length; at += SECTOR_BYTES, i++) {
      view.setUint32(at, sequence >>> 0, true);
      view.setUint32(at + 4, WRITTEN_BIT + i, true);
      const sum = hasher.crc32(bytes.subarray(at, at + CRC_AT), salt);
      view.setUint32(at + CRC_AT, sum, true);
      // A `DataView` would make V8 move this short array off its heap.
      for (let byte = 0; byte < 4; byte++) sums[i * 4 + byte] = sum >>> (8 * byte);
    }
    return hasher.crc32(sums);
  }
}

/** Reads sectors from a range of a segment file. The range must start and end on sector boundaries. */
export class SectorReader {
  readonly count: number;
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  readonly #hasher: Hasher;
  readonly #salt: number;

  constructor(bytes: Uint8Array, salt: number, hasher: Hasher) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.#salt = salt;
    this.#hasher = hasher;
    this.count = Math.floor(bytes.length / SECTOR_BYTES);
  }

  /** Returns true if the sector is all zeros, which means that it was never written. */
  isBlank(sector: number): boolean {
    const view = this.#view;
    const end = (sector + 1) * SECTOR_BYTES;
    // Each start scans up to two segments of zeros, and four words in a step halve that time.
    for (let at = end - SECTOR_BYTES; at < end; at += 16) {
      const low = view.getInt32(at, true) | view.getInt32(at + 4, true);
      if ((low | view.getInt32(at + 8, true) | view.getInt32(at + 12, true)) !== 0) return false;
    }
    return true;
  }

  /** Returns true if this sector and all later ones are blank. */
  isBlankFrom(sector: number): boolean {
    for (let i = sector; i < this.count; i++) if (!this.isBlank(i)) return false;
    return true;
  }

  /** Returns true if the sector was written and its CRC matches. */
  isIntact(sector: number): boolean {
    const at = sector * SECTOR_BYTES;
    if (this.#view.getUint32(at + 4, true) < WRITTEN_BIT) return false;
    return this.checksum(sector) === this.#hasher.crc32(this.#bytes.subarray(at, at + CRC_AT), this.#salt);
  }

  checksum(sector: number): number {
    return this.#view.getUint32(sector * SECTOR_BYTES + CRC_AT, true);
  }

  /** Low 32 bits of the batch's sequence number. */
  stampOf(sector: number): number {
    return this.#view.getUint32(sector * SECTOR_BYTES, true);
  }

  /** Returns the sector's number within its batch, or -1 if its header is invalid. */
  numberOf(sector: number): number {
    const word = this.#view.getUint32(sector * SECTOR_BYTES + 4, true);
    return word < WRITTEN_BIT ? -1 : word - WRITTEN_BIT;
  }

  /**
   * Copies `length` payload bytes into `into`, starting at `place`, which is relative to the start of this
   * range.
   */
  copy(place: number, length: number, into: Uint8Array, at = 0): void {
    let from = place;
    let to = at;
    const end = at + length;
    while (to < end) {
      const count = Math.min(SECTOR_PAYLOAD - (from % SECTOR_PAYLOAD), end - to);
      const offset = offsetOf(from);
      into.set(this.#bytes.subarray(offset, offset + count), to);
      from += count;
      to += count;
    }
  }

  take(place: number, length: number): Uint8Array {
    const taken = new Uint8Array(length);
    this.copy(place, length, taken);
    return taken;
  }
}
