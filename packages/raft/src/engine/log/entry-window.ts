import { type Entry, type Index, invariant, readFrames } from '@smalti/core';
import { FrameQueue } from './frame-queue.ts';

/** The memory that an entry needs in addition to its frame: the object and the typed array. */
const OVERHEAD_BYTES = 256;
/**
 * The newest entries stay objects, and are not packed into slabs, even if committed, up to this share of the
 * window and at most `MAX_UNPACKED_BYTES`.
 */
const UNPACKED_SHARE = 1 / 128;
const MAX_UNPACKED_BYTES = 256 * 1024;
/** Packing starts when the unpacked entries take this multiple of their limit. */
const PACK_THRESHOLD_FACTOR = 1.25;
const MIN_SLAB_BYTES = 64;

/** Returns an entry's size in memory, in bytes. */
export function entryMemoryBytes(entry: Entry): number {
  return entry.frame.length + OVERHEAD_BYTES;
}

/**
 * Holds the end of the log in memory, up to a byte limit. Older committed entries are rarely read, so they
 * are packed into reusable slabs. As objects they would reach V8's old generation, and only a full garbage
 * collection, which delays commands, would free them.
 *
 * Positions are relative to the first entry in the window.
 */
export class EntryWindow {
  readonly #maxBytes: number;
  readonly #maxUnpackedBytes: number;
  readonly #packedFrames: FrameQueue;
  /** The unpacked entries, which follow the packed ones. */
  readonly #unpackedEntries: Entry[] = [];
  #bytes = 0;
  #unpackedBytes = 0;

  constructor(limit: number) {
    this.#maxBytes = limit;
    this.#maxUnpackedBytes = Math.min(Math.floor(limit * UNPACKED_SHARE), MAX_UNPACKED_BYTES);
    this.#packedFrames = new FrameQueue(Math.max(this.#maxUnpackedBytes, MIN_SLAB_BYTES));
  }

  get length(): number {
    return this.#packedFrames.length + this.#unpackedEntries.length;
  }

  /** Adds entries that follow the last one. */
  append(entries: readonly Entry[]): void {
    for (const entry of entries) {
      this.#unpackedEntries.push(entry);
      this.#unpackedBytes += entryMemoryBytes(entry);
      this.#bytes += entryMemoryBytes(entry);
    }
    if (this.#bytes > this.#maxBytes) this.#trim();
  }

  /**
   * Packs older entries up to `commit`. Committed entries can never be truncated. Entries are packed in
   * batches, because removing them moves all the others.
   */
  pack(commit: Index): void {
    if (this.#unpackedBytes < this.#maxUnpackedBytes * PACK_THRESHOLD_FACTOR) return;
    let count = 0;
    for (const entry of this.#unpackedEntries) {
      if (entry.index > commit || this.#unpackedBytes - entryMemoryBytes(entry) <= this.#maxUnpackedBytes)
        break;
      this.#packedFrames.push(entry.frame);
      this.#unpackedBytes -= entryMemoryBytes(entry);
      count += 1;
    }
    if (count > 0) this.#unpackedEntries.splice(0, count);
  }

  at(position: number): Entry | undefined {
    if (position < 0) return undefined;
    const packed = this.#packedFrames.length;
    return position < packed
      ? this.#unpack(position, position + 1)[0]
      : this.#unpackedEntries[position - packed];
  }

  /**
   * Returns the entries from position `from` up to but excluding `to`, limited to `maxBytes` of frames but at
   * least one.
   */
  slice(from: number, to: number, maxBytes: number): Entry[] {
    const max = Math.min(to, this.length);
    let end = from;
    for (let bytes = 0; end < max; end++) {
      bytes += this.#frameBytesAt(end);
      if (bytes > maxBytes && end > from) break;
    }
    const packed = this.#packedFrames.length;
    if (from >= packed) return this.#unpackedEntries.slice(from - packed, end - packed);
    if (end <= packed) return this.#unpack(from, end);
    return this.#unpack(from, packed).concat(this.#unpackedEntries.slice(0, end - packed));
  }

  /** Keeps only the first `count` entries. */
  truncate(count: number): void {
    invariant(count >= this.#packedFrames.length, 'committed entries are not truncated');
    this.#dropUnpacked(count - this.#packedFrames.length, this.#unpackedEntries.length);
  }

  /** Removes up to `count` entries from the front, and frees their memory. */
  prune(count: number): void {
    if (count <= 0) return;
    this.#drop(count);
    this.#packedFrames.shrink();
  }

  /**
   * Evicts down to half the limit, so that the amortized cost per entry is constant. The last entry always
   * stays.
   */
  #trim(): void {
    let count = 0;
    for (let bytes = this.#bytes; bytes > this.#maxBytes / 2 && count < this.length - 1; count++) {
      bytes -= this.#frameBytesAt(count) + OVERHEAD_BYTES;
    }
    this.#drop(count);
  }

  #drop(count: number): void {
    const packed = Math.min(count, this.#packedFrames.length);
    for (let i = 0; i < packed; i++) this.#bytes -= this.#packedFrames.bytesAt(i) + OVERHEAD_BYTES;
    this.#packedFrames.drop(packed);
    this.#dropUnpacked(0, count - packed);
  }

  #dropUnpacked(from: number, count: number): void {
    for (const entry of this.#unpackedEntries.splice(from, count)) {
      this.#unpackedBytes -= entryMemoryBytes(entry);
      this.#bytes -= entryMemoryBytes(entry);
    }
  }

  #frameBytesAt(position: number): number {
    const packed = this.#packedFrames.length;
    if (position < packed) return this.#packedFrames.bytesAt(position);
    return (this.#unpackedEntries[position - packed] as Entry).frame.length;
  }

  #unpack(from: number, to: number): Entry[] {
    return readFrames(this.#packedFrames.copy(from, to));
  }
}
