import { brand } from '../errors/brand.ts';
import { textCodec } from './codec.ts';

/** Thrown for malformed bytes. `offset` is the position of the error from the start of the input. */
export class DecodeError extends Error {
  static {
    brand(DecodeError, 'DecodeError');
  }

  override readonly name = 'DecodeError';
  /** The position in the input at which decoding failed, in bytes. */
  readonly offset: number;

  constructor(message: string, offset: number) {
    super(`${message} (at byte ${offset})`);
    this.offset = offset;
  }
}

/**
 * Reads what {@link ByteWriter} wrote, and throws {@link DecodeError} on malformed or truncated input. Never
 * reads past the end.
 */
export class ByteReader {
  readonly #bytes: Uint8Array;
  /** Created lazily, because many inputs have no fixed-width numbers. */
  #cachedView: DataView | null = null;
  #offset: number;

  /** @param from the offset of the first byte to read. */
  constructor(bytes: Uint8Array, from = 0) {
    this.#bytes = bytes;
    this.#offset = from;
  }

  /** The position of the next byte to read. */
  get offset(): number {
    return this.#offset;
  }

  /** The number of bytes that have not been read. */
  get remaining(): number {
    return this.#bytes.length - this.#offset;
  }

  /** Reads one byte as an unsigned integer. */
  u8(): number {
    return this.#bytes[this.#advance(1)] as number;
  }

  /** Reads an unsigned integer of four bytes, little-endian. */
  u32(): number {
    return this.#view.getUint32(this.#advance(4), true);
  }

  /** Reads an unsigned integer of eight bytes, little-endian, which must be a safe integer. */
  u64(): number {
    return readSafeInteger(this.#view, this.#advance(8));
  }

  /** Reads an unsigned integer with seven bits in each byte, lowest bits first (LEB128). */
  varint(): number {
    const start = this.#offset;
    const first = this.u8();
    if (first < 0x80) return first;
    // Nearly all lengths have at most two bytes. This part is short enough for V8 to inline.
    const second = this.#bytes[start + 1] ?? 0;
    if (second === 0 || second >= 0x80) return this.#longVarint(start, first);
    this.#offset = start + 2;
    return (first & 0x7f) | (second << 7);
  }

  #longVarint(start: number, first: number): number {
    let value = first & 0x7f;
    let scale = 0x80;
    for (let i = 1; i < 8; i++) {
      const byte = this.u8();
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) {
        if (byte === 0) throw new DecodeError('a number has an overlong encoding', start);
        if (value > Number.MAX_SAFE_INTEGER) break;
        return value;
      }
      scale *= 0x80;
    }
    throw new DecodeError('a number exceeds 2^53 - 1', start);
  }

  /** Skips `length` bytes. */
  skip(length: number): void {
    this.#advance(length);
  }

  /** Reads `length` bytes and returns a view, not a copy. */
  raw(length: number): Uint8Array {
    const at = this.#advance(length);
    return this.#bytes.subarray(at, at + length);
  }

  /**
   * Reads length-prefixed bytes and returns a view, not a copy.
   * @throws DecodeError if the length exceeds `limit`.
   */
  bytes(limit: number = Number.MAX_SAFE_INTEGER): Uint8Array {
    const start = this.#offset;
    const length = this.varint();
    if (length > limit) throw new DecodeError(`${length} bytes, but at most ${limit} are allowed`, start);
    return this.raw(length);
  }

  /**
   * Reads UTF-8 text with a length prefix. It throws `DecodeError` if the text is invalid, or longer than
   * `limit` bytes.
   */
  text(limit: number = Number.MAX_SAFE_INTEGER): string {
    const start = this.#offset;
    const bytes = this.bytes(limit);
    try {
      return textCodec.decode(bytes);
    } catch {
      throw new DecodeError('invalid UTF-8', start);
    }
  }

  /**
   * Asserts that all bytes were read.
   * @throws DecodeError otherwise.
   */
  end(): void {
    if (this.remaining > 0) throw new DecodeError(`${this.remaining} trailing bytes`, this.#offset);
  }

  get #view(): DataView {
    const { buffer, byteOffset, byteLength } = this.#bytes;
    this.#cachedView ??= new DataView(buffer, byteOffset, byteLength);
    return this.#cachedView;
  }

  #advance(length: number): number {
    const at = this.#offset;
    if (length > this.#bytes.length - at) {
      throw new DecodeError(`${length} bytes expected, ${this.#bytes.length - at} are left`, at);
    }
    this.#offset = at + length;
    return at;
  }
}

/**
 * Reads 8 bytes, little-endian.
 * @throws DecodeError if the value is beyond 2^53 - 1.
 */
export function readSafeInteger(view: DataView, at: number): number {
  const high = view.getUint32(at + 4, true);
  const low = view.getUint32(at, true);
  // Avoid the multiplication: V8 treats the product as a float, changes the representation of the fields that
  // store it, and deoptimizes the code that reads those fields.
  if (high === 0) return low;
  if (high > 0x1f_ffff) throw new DecodeError('a number exceeds 2^53 - 1', at);
  return high * 0x1_0000_0000 + low;
}
