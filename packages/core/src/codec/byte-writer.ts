import { textCodec } from './codec.ts';

/**
 * ASCII text up to this length has a one-byte length prefix and is copied by hand, which is faster than
 * calling an encoder.
 */
const SHORT_TEXT = 0x7f;

/** Up to this length, copying bytes in a loop is faster than calling `set`. */
const SHORT_BYTES = 40;

/** Writes numbers, text and bytes into a growing buffer. The counterpart of {@link ByteReader}. */
export class ByteWriter {
  #bytes: Uint8Array;
  /** Created lazily, because many outputs have no fixed-width numbers. */
  #cachedView: DataView | null = null;
  /** The offset of the piece being written. Earlier pieces were returned by `cut`. */
  #pieceStart = 0;
  /** Where the next byte goes. */
  #offset = 0;
  readonly #capacity: number;

  constructor(capacity = 64) {
    this.#capacity = capacity;
    this.#bytes = new Uint8Array(capacity);
  }

  /** The number of bytes written so far. */
  get length(): number {
    return this.#offset - this.#pieceStart;
  }

  /** Appends an unsigned integer of one byte. */
  u8(value: number): this {
    this.#ensureCapacity(1);
    this.#bytes[this.#offset] = value;
    this.#offset += 1;
    return this;
  }

  /** Appends an unsigned integer of four bytes, little-endian. */
  u32(value: number): this {
    this.#ensureCapacity(4);
    this.#view.setUint32(this.#offset, value, true);
    this.#offset += 4;
    return this;
  }

  /**
   * Writes a non-negative safe integer as 8 bytes.
   * @throws RangeError for any other value.
   */
  u64(value: number): this {
    this.#ensureCapacity(8);
    writeSafeInteger(this.#view, this.#offset, value);
    this.#offset += 8;
    return this;
  }

  /**
   * Writes a non-negative safe integer in 1 to 8 bytes, 7 bits each, lowest first.
   * @throws RangeError for any other value.
   */
  varint(value: number): this {
    if (!Number.isSafeInteger(value) || value < 0) throw new RangeError(`not a safe integer: ${value}`);
    this.#ensureCapacity(8);
    let rest = value;
    while (rest > 0x7f) {
      this.#bytes[this.#offset++] = (rest % 0x80) | 0x80;
      rest = Math.floor(rest / 0x80);
    }
    this.#bytes[this.#offset++] = rest;
    return this;
  }

  /** Writes bytes without a length prefix. */
  raw(bytes: Uint8Array): this {
    const { length } = bytes;
    this.#ensureCapacity(length);
    if (length > SHORT_BYTES) this.#bytes.set(bytes, this.#offset);
    else for (let i = 0; i < length; i++) this.#bytes[this.#offset + i] = bytes[i] as number;
    this.#offset += length;
    return this;
  }

  /** Writes bytes, prefixed with their length as a varint. */
  bytes(bytes: Uint8Array): this {
    return this.varint(bytes.length).raw(bytes);
  }

  /** Writes UTF-8 text, prefixed with its length in bytes. */
  text(text: string): this {
    return this.#writeShortAscii(text) ? this : this.bytes(textCodec.encode(text));
  }

  /**
   * Returns a view of the bytes written. Write nothing more afterwards, unless you are done with the view and
   * call {@link reset}.
   */
  finish(): Uint8Array {
    return this.#bytes.subarray(this.#pieceStart, this.#offset);
  }

  /**
   * Returns the bytes written since the last `cut` (a piece), as `finish` does, and starts a new piece after
   * them. Many small pieces can thus share one buffer, which is freed once none of them is referenced.
   */
  cut(): Uint8Array {
    const written = this.finish();
    this.#pieceStart = this.#offset;
    return written;
  }

  /**
   * Discards the bytes written since the last `cut`, or all bytes if there was no cut. It keeps the memory,
   * so later writes overwrite the view that `finish` returned. Reserves space for `capacity` bytes.
   */
  reset(capacity = 0): this {
    this.#offset = this.#pieceStart;
    this.#ensureCapacity(capacity);
    return this;
  }

  get #view(): DataView {
    this.#cachedView ??= new DataView(this.#bytes.buffer);
    return this.#cachedView;
  }

  /** Writes short ASCII text. Returns false, and writes nothing, for any other text. */
  #writeShortAscii(text: string): boolean {
    // Untyped callers may pass a number or undefined, which the general path converts to text.
    if (typeof text !== 'string' || text.length > SHORT_TEXT) return false;
    const { length } = text;
    this.#ensureCapacity(1 + length);
    const bytes = this.#bytes;
    const start = this.#offset + 1;
    for (let i = 0; i < length; i++) {
      const unit = text.charCodeAt(i);
      if (unit > 0x7f) return false;
      bytes[start + i] = unit;
    }
    bytes[start - 1] = length;
    this.#offset = start + length;
    return true;
  }

  #ensureCapacity(more: number): void {
    const need = this.#offset + more;
    if (need <= this.#bytes.length) return;
    const { length } = this;
    const usual = this.#pieceStart === 0 ? 2 * this.#bytes.length : this.#capacity;
    const grown = new Uint8Array(Math.max(length + more, usual));
    grown.set(this.finish());
    this.#bytes = grown;
    this.#pieceStart = 0;
    this.#offset = length;
    this.#cachedView = null;
  }
}

/**
 * Writes a non-negative safe integer as 8 bytes, little-endian.
 * @throws RangeError for any other value.
 */
export function writeSafeInteger(view: DataView, at: number, value: number): void {
  if (!Number.isSafeInteger(value) || value < 0) throw new RangeError(`not a safe integer: ${value}`);
  view.setUint32(at, value >>> 0, true);
  view.setUint32(at + 4, Math.floor(value / 0x1_0000_0000), true);
}

/** Returns the number of bytes that `ByteWriter.varint` writes for a value. */
export function varintBytes(value: number): number {
  let bytes = 1;
  for (let rest = value; rest > 0x7f; rest = Math.floor(rest / 0x80)) bytes += 1;
  return bytes;
}
