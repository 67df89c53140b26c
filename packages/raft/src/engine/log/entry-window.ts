import { type Entry, type Index, invariant, readFrames } from '@smalti/core';
import { FrameQueue } from './frame-queue.ts';

/** The memory that an entry needs in addition to its frame: the object and the typed array. */
const OVERHEAD_BYTES = 256;
/**
 * The newest entries stay objects, and are not packed into slabs, even if committed, up to this share of the window and at most
 * `MAX_FRESH_BYTES`.
 */
const FRESH_SHARE = 1 / 128;
const MAX_FRESH_BYTES = 256 * 1024;
/** Packing starts when the unpacked entries take this multiple of their limit. */
const PACK_AT = 1.25;
const MIN_SLAB_BYTES = 64;

/** Returns an entry's size in memory, in bytes. */
export function entryMemoryBytes(entry: Entry): number {
  return entry.frame.length + OVERHEAD_BYTES;
}

/**
 * Holds the end of the log in memory, up to a byte limit. Older committed entries are rarely read, so they are packed into reusable slabs.
 * As objects they would reach V8's old generation, and only a full garbage collection, which delays commands, would free them.
 *
 * Positions are relative to the first entry in the window.
 */
export class EntryWindow {
  readonly #limit: number;
  readonly #freshLimit: number;
  readonly #packed: FrameQueue;
  /** The unpacked entries, which follow the packed ones. */
  readonly #fresh: Entry[] = [];
  #bytes = 0;
  #freshBytes = 0;

  constructor(limit: number) {
    this.#limit = limit;
    this.#freshLimit = Math.min(Math.floor(limit * FRESH_SHARE), MAX_FRESH_BYTES);
    this.#packed = new FrameQueue(Math.max(this.#freshLimit, MIN_SLAB_BYTES));
  }

  get length(): number {
    return this.#packed.length + this.#fresh.length;
  }

  /** Adds entries that follow the last one. */
  append(entries: readonly Entry[]): void {
    for (const entry of entries) {
      this.#fresh.push(entry);
      this.#freshBytes += entryMemoryBytes(entry);
      this.#bytes += entryMemoryBytes(entry);
    }
    if (this.#bytes > this.#limit) this.#trim();
  }

  /**
   * Packs older entries up to `commit`. Committed entries can never be truncated. Entries are packed in batches, because removing them
   * moves all the others.
   */
  pack(commit: Index): void {
    if (this.#freshBytes < this.#freshLimit * PACK_AT) return;
    let count = 0;
    for (const entry of this.#fresh) {
      if (entry.index > commit || this.#freshBytes - entryMemoryBytes(entry) <= this.#freshLimit) break;
      this.#packed.push(entry.frame);
      this.#freshBytes -= entryMemoryBytes(entry);
      count += 1;
    }
    if (count > 0) this.#fresh.splice(0, count);
  }

  at(position: number): Entry | undefined {
    if (position < 0) return undefined;
    const packed = this.#packed.length;
    return position < packed ? this.#unpacked(position, position + 1)[0] : this.#fresh[position - packed];
  }

  /** Returns the entries from position `from` up to but excluding `to`, limited to `maxBytes` of frames but at least one. */
  slice(from: number, to: number, maxBytes: number): Entry[] {
    const most = Math.min(to, this.length);
    let end = from;
    for (let bytes = 0; end < most; end++) {
      bytes += this.#frameBytesAt(end);
      if (bytes > maxBytes && end > from) break;
    }
    const packed = this.#packed.length;
    if (from >= packed) return this.#fresh.slice(from - packed, end - packed);
    if (end <= packed) return this.#unpacked(from, end);
    return this.#unpacked(from, packed).concat(this.#fresh.slice(0, end - packed));
  }

  /** Keeps only the first `count` entries. */
  truncate(count: number): void {
    invariant(count >= this.#packed.length, 'committed entries are not truncated');
    this.#forgetFresh(count - this.#packed.length, this.#fresh.length);
  }

  /** Removes up to `count` entries from the front, and frees their memory. */
  prune(count: number): void {
    if (count <= 0) return;
    this.#drop(count);
    this.#packed.shrink();
  }

  /** Evicts down to half the limit, so that the amortized cost per entry is constant. The last entry always stays. */
  #trim(): void {
    let count = 0;
    for (let bytes = this.#bytes; bytes > this.#limit / 2 && count < this.length - 1; count++) {
      bytes -= this.#frameBytesAt(count) + OVERHEAD_BYTES;
    }
    this.#drop(count);
  }

  #drop(count: number): void {
    const packed = Math.min(count, this.#packed.length);
    for (let i = 0; i < packed; i++) this.#bytes -= this.#packed.bytesAt(i) + OVERHEAD_BYTES;
    this.#packed.drop(packed);
    this.#forgetFresh(0, count - packed);
  }

  #forgetFresh(from: number, count: number): void {
    for (const entry of this.#fresh.splice(from, count)) {
      this.#freshBytes -= entryMemoryBytes(entry);
      this.#bytes -= entryMemoryBytes(entry);
    }
  }

  #frameBytesAt(position: number): number {
    const packed = this.#packed.length;
    if (position < packed) return this.#packed.bytesAt(position);
    return (this.#fresh[position - packed] as Entry).frame.length;
  }

  #unpacked(from: number, to: number): Entry[] {
    return readFrames(this.#packed.copy(from, to));
  }
}
