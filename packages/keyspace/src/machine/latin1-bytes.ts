import { DecodeError } from '@smalti/core';

/** What is used of the `Buffer` that Node.js has, and hosts that are like it: nothing else is as fast with latin1. */
export interface HostBuffer extends Uint8Array {
  copy(to: Uint8Array, at: number, from: number, end: number): number;
  write(text: string, at: number, encoding: 'latin1'): number;
  latin1Slice(from: number, to: number): string;
  subarray(from: number, to: number): HostBuffer;
  writeBigInt64LE(value: bigint, at: number): number;
  readBigInt64LE(at: number): bigint;
  writeDoubleLE(value: number, at: number): number;
  readDoubleLE(at: number): number;
}

declare const Buffer: {
  readonly prototype: { latin1Slice(this: Uint8Array, from: number, to: number): string };
  allocUnsafe(length: number): HostBuffer;
  allocUnsafeSlow(length: number): HostBuffer;
  from(memory: ArrayBufferLike, from: number, length: number): HostBuffer;
};

/** Memory of its own, with anything in it, for what stays: that of a short life shares its memory with others. */
export function lastingBytes(length: number): HostBuffer {
  return Buffer.allocUnsafeSlow(length);
}

/** Memory with anything in it, for what has a short life: it may be a part of a larger piece. */
export function passingBytes(length: number): HostBuffer {
  return Buffer.allocUnsafe(length);
}

/** Up to this length a text is written here: other code takes longer to call. */
const SHORT_TEXT = 20;

/** Writes a latin1 string there. */
export function writeText(bytes: HostBuffer, text: string, at: number): void {
  const { length } = text;
  if (length > SHORT_TEXT) bytes.write(text, at, 'latin1');
  else for (let i = 0; i < length; i++) bytes[at + i] = text.charCodeAt(i);
}

/** Bytes that a length takes: 1 up to 127, 2 up to 16,383, and so on. */
export function varintBytes(value: number): number {
  let bytes = 1;
  for (let rest = value; rest > 0x7f; rest = Math.floor(rest / 0x80)) bytes++;
  return bytes;
}

/** Bytes of a string with its length before it. */
export function fieldBytes(text: string): number {
  return varintBytes(text.length) + text.length;
}

/** Writes numbers and latin1 strings into bytes whose number is known. */
export class Latin1Writer {
  readonly #bytes: HostBuffer;
  #at = 0;

  constructor(length: number) {
    this.#bytes = Buffer.allocUnsafe(length);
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
    this.#at = this.#bytes.writeBigInt64LE(value, this.#at);
    return this;
  }

  f64(value: number): this {
    this.#at = this.#bytes.writeDoubleLE(value, this.#at);
    return this;
  }

  /** The characters as bytes; their number is known otherwise. */
  raw(text: string): this {
    this.#at += this.#bytes.write(text, this.#at, 'latin1');
    return this;
  }

  field(text: string): this {
    return this.varint(text.length).raw(text);
  }

  /** Bytes, with their number before them. */
  part(bytes: Uint8Array): this {
    this.varint(bytes.length);
    this.#bytes.set(bytes, this.#at);
    this.#at += bytes.length;
    return this;
  }

  finish(): Uint8Array {
    return this.#bytes;
  }
}

/** Where there is only one string to read, up to the end: nothing is made but that. */
export function latin1Of(bytes: Uint8Array, from: number): string {
  return latin1Slice.call(bytes, from, bytes.length);
}

/** Takes any bytes, and not only those of a `Buffer`. */
const { latin1Slice } = Buffer.prototype;

/** Reads what {@link Latin1Writer} wrote. @throws DecodeError on anything else. */
export class Latin1Reader {
  readonly #bytes: HostBuffer;
  #at = 0;
  #end: number;

  constructor(bytes: Uint8Array) {
    this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.#end = bytes.length;
  }

  get remaining(): number {
    return this.#end - this.#at;
  }

  u8(): number {
    this.#need(1);
    return this.#bytes[this.#at++] ?? 0;
  }

  /** At most 2^32 - 1, and written as short as can be. */
  varint(): number {
    const start = this.#at;
    let value = 0;
    let scale = 1;
    for (let i = 0; i < 5; i++) {
      const byte = this.u8();
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) {
        if (byte === 0 && i > 0)
          throw new DecodeError('a number is written longer than it needs to be', start);
        if (value > 0xffff_ffff) break;
        return value;
      }
      scale *= 0x80;
    }
    throw new DecodeError('a number is beyond 2^32 - 1', start);
  }

  i64(): bigint {
    this.#need(8);
    const value = this.#bytes.readBigInt64LE(this.#at);
    this.#at += 8;
    return value;
  }

  f64(): number {
    this.#need(8);
    const value = this.#bytes.readDoubleLE(this.#at);
    this.#at += 8;
    return value;
  }

  raw(length: number): string {
    this.#need(length);
    const text = this.#bytes.latin1Slice(this.#at, this.#at + length);
    this.#at += length;
    return text;
  }

  field(): string {
    return this.raw(this.varint());
  }

  /** Bytes, with their number before them unless that is known; they are not copied. */
  part(length = this.varint()): Uint8Array {
    this.#need(length);
    this.#at += length;
    return this.#bytes.subarray(this.#at - length, this.#at);
  }

  /** Reads so many bytes as if there were no more. */
  within<T>(length: number, read: (reader: this) => T): T {
    this.#need(length);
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

  /** States that nothing is left. */
  end(): void {
    if (this.remaining > 0) throw new DecodeError(`${this.remaining} bytes too many`, this.#at);
  }

  #need(length: number): void {
    if (length > this.remaining) {
      throw new DecodeError(`${length} bytes expected, ${this.remaining} are left`, this.#at);
    }
  }
}
