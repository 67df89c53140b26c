import { latin1Of } from '../values/latin1-bytes.ts';
import { DECODED_STRING_BYTES, MAX_RUN_BYTES, type TextRun, type TextRunWriter } from '../values/text-run.ts';

/**
 * A loaded value up to this length stays undecoded, so that one run holds the values of a block's 64 entries.
 * Each read copies the value, which would slow a longer one.
 */
const MAX_UNDECODED_BYTES = MAX_RUN_BYTES / 64;
/** A run is decoded once more than this share of its bytes was overwritten or removed. */
const MAX_DEAD_SHARE = 1 / 16;

/** A value, the index of a value in the run, or undefined for an entry whose value is short. */
type Slot = string | number | undefined;

/** The values of a block's entries that are too long for its buffer, by the index of the entry. */
export class LongValues {
  #slots: Slot[];
  /** The values that came from a checkpoint. */
  #run: TextRun | null = null;
  /** The bytes of the run to which no slot refers any more. */
  #deadBytes = 0;

  private constructor(slots: Slot[]) {
    this.#slots = slots;
  }

  /** Returns the values of `size` entries that are all short. */
  static none(size: number): LongValues {
    return new LongValues(new Array<Slot>(size).fill(undefined));
  }

  textAt(i: number): string | undefined {
    const slot = this.#slots[i];
    return typeof slot === 'number' ? this.#run?.textAt(slot) : slot;
  }

  lengthAt(i: number): number | undefined {
    const slot = this.#slots[i];
    return typeof slot === 'number' ? this.#run?.lengthAt(slot) : slot?.length;
  }

  set(i: number, text: string | undefined): void {
    const before = this.#slots[i];
    this.#slots[i] = text;
    if (typeof before === 'number') this.#deadBytes += (this.#run as TextRun).lengthAt(before);
  }

  /** Call this after a write. It frees the overwritten and removed values if they take too much heap. */
  limitDeadBytes(maxBytes: number): void {
    if (this.#run !== null && this.#deadBytes > Math.min(maxBytes, this.#run.bytes * MAX_DEAD_SHARE))
      this.#decode();
  }

  /** Inserts an entry whose value is short. */
  insert(i: number): void {
    this.#slots.splice(i, 0, undefined);
  }

  remove(i: number): void {
    this.set(i, undefined);
    this.#slots.splice(i, 1);
  }

  /** Appends an entry whose value is short. */
  appendShort(): void {
    this.#slots.push(undefined);
  }

  /** Appends an entry whose value is a range of a chunk. The bytes are copied. */
  appendLoaded(bytes: Uint8Array, from: number, to: number, runs: TextRunWriter): void {
    const staysUndecoded =
      to - from <= MAX_UNDECODED_BYTES &&
      (this.#run === null || runs.isWriting(this.#run)) &&
      runs.reserve(DECODED_STRING_BYTES);
    if (staysUndecoded) this.#run ??= runs.begin();
    this.#slots.push(staysUndecoded ? runs.add(bytes, from, to) : latin1Of(bytes, from, to));
  }

  clone(): LongValues {
    const clone = new LongValues(this.#slots.slice());
    clone.#run = this.#run;
    clone.#deadBytes = this.#deadBytes;
    return clone;
  }

  /**
   * Returns the entries from `from` up to, but excluding, `to`. A run belongs to one block, so it is decoded.
   */
  slice(from: number, to: number): LongValues {
    return new LongValues(this.#decode().slice(from, to));
  }

  /** Returns the entries of both. Their runs are decoded. */
  concat(next: LongValues): LongValues {
    return new LongValues(this.#decode().concat(next.#decode()));
  }

  /** The values stay the same, so this may be called while a snapshot shares them. */
  #decode(): Slot[] {
    const texts = this.#run?.decode();
    if (texts !== undefined)
      this.#slots = this.#slots.map((slot) => (typeof slot === 'number' ? texts[slot] : slot));
    this.#run = null;
    return this.#slots;
  }
}
