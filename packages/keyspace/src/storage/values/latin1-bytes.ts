import { DecodeError } from '@smalti/core';
import { type KvInteger, narrowInteger } from './integer.ts';
import { PortableBuffer } from './portable-buffer.ts';

/**
 * The part of `Buffer` that this package needs from Node.js or a compatible host. No other API is as fast
 * with latin1.
 */
export interface HostBuffer extends Uint8Array {
  copy(to: Uint8Array, at: number, from: number, end: number): number;
  write(text: string, at: number, encoding: 'latin1'): number;
  latin1Slice(from: number, to: number): string;
  latin1Write(text: string, at: number, length: number): number;
  subarray(from: number, to: number): HostBuffer;
  writeBigInt64LE(value: bigint, at: number): number;
  readBigInt64LE(at: number): bigint;
  writeDoubleLE(value: number, at: number): number;
  readDoubleLE(at: number): number;
}

interface HostBufferClass {
  readonly prototype: Pick<HostBuffer, 'copy' | 'latin1Slice' | 'latin1Write'>;
  allocUnsafe(length: number): HostBuffer;
  allocUnsafeSlow(length: number): HostBuffer;
  from(memory: ArrayBufferLike, from: number, length: number): HostBuffer;
}

const nativeBuffer = (globalThis as { readonly Buffer?: unknown }).Buffer as HostBufferClass | undefined;
/** The `Buffer` polyfill that bundlers add for browsers has no `latin1Slice`. */
const Buffer: HostBufferClass =
  nativeBuffer?.prototype.latin1Slice === undefined
    ? {
        prototype: PortableBuffer.prototype,
        allocUnsafe: (length) => new PortableBuffer(new ArrayBuffer(length)),
        allocUnsafeSlow: (length) => new PortableBuffer(new ArrayBuffer(length)),
        from: (memory, from, length) => new PortableBuffer(memory as ArrayBuffer, from, length),
      }
    : nativeBuffer;

/** Allocates uninitialized, unpooled memory for long-lived data. */
export function allocateUnpooled(length: number): HostBuffer {
  return Buffer.allocUnsafeSlow(length);
}

/** Allocates uninitialized memory for short-lived data. It may be a slice of a shared pool. */
export function allocatePooled(length: number): HostBuffer {
  return Buffer.allocUnsafe(length);
}

/** Strings up to this length are copied in a loop, which is faster than calling native code. */
const SHORT_TEXT_BYTES = 20;

/** Writes a latin1 string at offset `at`. */
export function writeText(bytes: HostBuffer, text: string, at: number): void {
  const { length } = text;
  if (length > SHORT_TEXT_BYTES) bytes.write(text, at, 'latin1');
  else for (let i = 0; i < length; i++) bytes[at + i] = text.charCodeAt(i);
}

/**
 * Returns the size of a varint: 1 byte up to 127, 2 up to 16,383, and so on.
 * @throws RangeError above 2^53 - 1.
 */
export function varintBytes(value: number): number {
  if (value < 0x80) return 1;
  // For an infinite value, both this loop and the writer's loop would run forever.
  if (value > Number.MAX_SAFE_INTEGER) throw new RangeError(`${value} is too large for a varint`);
  let bytes = 1;
  for (let rest = value; rest > 0x7f; rest = Math.floor(rest / 0x80)) bytes++;
  return bytes;
}

/** Returns the size of a length-prefixed string. */
export function fieldBytes(text: string): number {
  return varintBytes(text.length) + text.length;
}

/** Converts 64-bit integers, which the methods of `Buffer` do with slow BigInt arithmetic. */
const int64Scratch = new DataView(new ArrayBuffer(8));

/** Writes numbers and latin1 strings into a buffer whose size is known in advance. */
export class Latin1Writer {
  readonly #bytes: HostBuffer;
  #at = 0;

  /** @param target the array to write into, or the length of a new one. */
  constructor(target: number | Uint8Array) {
    this.#bytes =
      typeof target === 'number'
        ? Buffer.allocUnsafe(target)
        : Buffer.from(target.buffer, target.byteOffset, target.length);
  }

  u8(value: number): this {
    this.#bytes[this.#at++] = value;
    return this;
  }

  varint(value: number): this {
    let rest = value;
    while (rest > 0x7f) {
      this.#bytes[this.#at++] = (rest % 0x80) | 0x80;
      rest = Math.floor(rest / 0x80);
    }
    this.#bytes[this.#at++] = rest;
    return this;
  }

  i64(value: bigint): this {
    if (BigInt.asIntN(64, value) !== value) throw new RangeError(`${value} does not fit in 64 bits`);
    int64Scratch.setBigInt64(0, value, true);
    for (let i = 0; i < 8; i++) this.#bytes[this.#at++] = int64Scratch.getUint8(i);
    return this;
  }

  /** Like {@link i64}, but without the cost of a bigint for a safe integer. */
  integer(value: KvInteger): this {
    if (typeof value === 'bigint' || !Number.isSafeInteger(value)) return this.i64(BigInt(value));
    const high = Math.floor(value / 2 ** 32);
    for (let i = 0; i < 4; i++) {
      this.#bytes[this.#at + i] = value >>> (8 * i);
      this.#bytes[this.#at + 4 + i] = high >>> (8 * i);
    }
    this.#at += 8;
    return this;
  }

  f64(value: number): this {
    this.#at = this.#bytes.writeDoubleLE(value, this.#at);
    return this;
  }

  /** Writes a string without a length prefix. */
  raw(text: string): this {
    writeText(this.#bytes, text, this.#at);
    this.#at += text.length;
    return this;
  }

  field(text: string): this {
    return this.varint(text.length).raw(text);
  }

  /** Writes length-prefixed bytes. */
  part(bytes: Uint8Array): this {
    return this.varint(bytes.length).bytes(bytes);
  }

  /**
   * Like {@link part}, for the bytes that `write` writes for `value`. Their length need not be known in
   * advance.
   */
  prefixed<T>(value: T, write: (writer: this, value: T) => void): this {
    const start = this.#at++;
    write(this, value);
    const length = this.#at - start - 1;
    if (length >= 0x80) this.#bytes.copyWithin(start + varintBytes(length), start + 1, this.#at);
    this.#at = start;
    this.varint(length);
    this.#at += length;
    return this;
  }

  /** Writes bytes without a length prefix. */
  bytes(bytes: Uint8Array): this {
    this.#bytes.set(bytes, this.#at);
    this.#at += bytes.length;
    return this;
  }

  finish(): Uint8Array {
    return this.#bytes;
  }
}

/**
 * Decodes the bytes from `from` up to, but excluding, `to` as a latin1 string, without allocating a reader.
 */
export function latin1Of(bytes: Uint8Array, from: number, to = bytes.length): string {
  return latin1Slice.call(bytes, from, to);
}

/** Writes a latin1 string at the start of any `Uint8Array` that is long enough. */
export function writeLatin1(bytes: Uint8Array, text: string): void {
  const { length } = text;
  if (length > SHORT_TEXT_BYTES) latin1Write.call(bytes, text, 0, length);
  else for (let i = 0; i < length; i++) bytes[i] = text.charCodeAt(i);
}

/** These methods accept any `Uint8Array`, not only a `Buffer`. */
const { copy, latin1Slice, latin1Write } = Buffer.prototype;

/** Up to this many bytes are copied in a loop, which is faster than calling native code. */
const SHORT_COPY_BYTES = 40;

/** Copies a range of `source` to the offset `at`. */
export function copyBytes(
  source: Uint8Array,
  from: number,
  to: number,
  target: Uint8Array,
  at: number,
): void {
  const length = to - from;
  if (length > SHORT_COPY_BYTES) copy.call(source, target, at, from, to);
  else for (let i = 0; i < length; i++) target[at + i] = source[from + i] as number;
}

/** V8 copies a substring up to this length. A longer one would keep its parent in memory. */
const MAX_WORD_LENGTH = 12;
/**
 * Words are sliced from a window of this many decoded bytes, because one native call costs as much as several
 * slices.
 */
const WINDOW_BYTES = 256;
/** The strings that {@link Latin1Reader.word} has last returned, by a hash of their bytes. */
const wordCache = new Array<string>(256).fill('');

/**
 * Reads what {@link Latin1Writer} wrote.
 * @throws DecodeError on anything else.
 */
export class Latin1Reader {
  readonly #bytes: HostBuffer;
  #at = 0;
  #end: number;
  /** The bytes from the offset `#windowAt` on, as a string. */
  #window = '';
  #windowAt = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes =
      'latin1Slice' in bytes
        ? (bytes as HostBuffer)
        : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.#end = bytes.length;
  }

  get remaining(): number {
    return this.#end - this.#at;
  }

  u8(): number {
    this.#requireBytes(1);
    return this.#bytes[this.#at++] ?? 0;
  }

  /** Reads a varint, which must be at most 2^32 - 1 and minimally encoded. */
  varint(): number {
    const start = this.#at;
    let value = this.u8();
    if (value < 0x80) return value;
    value &= 0x7f;
    let scale = 0x80;
    for (let i = 1; i < 5; i++) {
      const byte = this.u8();
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) {
        if (byte === 0) throw new DecodeError('a number has an overlong encoding', start);
        if (value > 0xffff_ffff) break;
        return value;
      }
      scale *= 0x80;
    }
    throw new DecodeError('a number exceeds 2^32 - 1', start);
  }

  i64(): bigint {
    this.#requireBytes(8);
    for (let i = 0; i < 8; i++) int64Scratch.setUint8(i, this.#bytes[this.#at++] ?? 0);
    return int64Scratch.getBigInt64(0, true);
  }

  /** Like {@link i64}, but returns a number if that is exact, and then avoids the cost of a bigint. */
  integer(): KvInteger {
    this.#requireBytes(8);
    const low = this.#i32At(this.#at);
    const high = this.#i32At(this.#at + 4);
    if (Math.abs(high) >= 2 ** 20) return narrowInteger(this.i64());
    this.#at += 8;
    // V8 keeps a result of floating-point arithmetic on the heap, even if it is a small integer.
    return high === low >> 31 ? low : high * 2 ** 32 + (low >>> 0);
  }

  #i32At(at: number): number {
    let value = 0;
    for (let i = 0; i < 4; i++) value |= (this.#bytes[at + i] as number) << (8 * i);
    return value;
  }

  f64(): number {
    this.#requireBytes(8);
    const value = this.#bytes.readDoubleLE(this.#at);
    this.#at += 8;
    return value;
  }

  raw(length: number): string {
    this.#requireBytes(length);
    const at = this.#at;
    this.#at += length;
    if (length > MAX_WORD_LENGTH) return this.#bytes.latin1Slice(at, this.#at);
    if (this.#at > this.#windowAt + this.#window.length) {
      this.#window = this.#bytes.latin1Slice(at, Math.min(at + WINDOW_BYTES, this.#bytes.length));
      this.#windowAt = at;
    }
    return this.#window.slice(at - this.#windowAt, this.#at - this.#windowAt);
  }

  field(): string {
    return this.raw(this.varint());
  }

  /**
   * Like {@link field}, for a string that is likely to recur, such as a property name. A recent short string
   * is not decoded again.
   */
  word(): string {
    const length = this.varint();
    if (length === 0 || length > MAX_WORD_LENGTH) return this.raw(length);
    this.#requireBytes(length);
    const [bytes, at] = [this.#bytes, this.#at];
    const slot = ((bytes[at] as number) * 31 + (bytes[at + length - 1] as number) * 7 + length) & 255;
    const known = wordCache[slot] as string;
    let same = 0;
    if (known.length === length) while (same < length && known.charCodeAt(same) === bytes[at + same]) same++;
    if (same < length) wordCache[slot] = bytes.latin1Slice(at, at + length);
    this.#at += length;
    return wordCache[slot] as string;
  }

  /** Reads `length` bytes, or length-prefixed bytes if no length is given. The bytes are not copied. */
  part(length = this.varint()): Uint8Array {
    this.#requireBytes(length);
    this.#at += length;
    return this.#bytes.subarray(this.#at - length, this.#at);
  }

  /** Calls `read` with the input limited to the next `length` bytes, all of which it must consume. */
  within<T>(length: number, read: (reader: this) => T): T {
    this.#requireBytes(length);
    const end = this.#end;
    this.#end = this.#at + length;
    const value = read(this);
    this.end();
    this.#end = end;
    return value;
  }

  rest(): string {
    return this.raw(this.remaining);
  }

  /** Throws if any bytes are left. */
  end(): void {
    if (this.remaining > 0) throw new DecodeError(`${this.remaining} trailing bytes`, this.#at);
  }

  #requireBytes(length: number): void {
    if (length > this.#end - this.#at) {
      throw new DecodeError(`${length} bytes expected, ${this.remaining} are left`, this.#at);
    }
  }
}
