/** `String.fromCharCode` takes its characters as arguments, and engines limit their number. */
const MAX_ARGUMENTS = 8_192;

/** Implements the part of `Buffer` that this package uses, for hosts that lack it, such as browsers. */
export class PortableBuffer extends Uint8Array<ArrayBuffer> {
  override subarray(from?: number, to?: number): PortableBuffer {
    return super.subarray(from, to) as PortableBuffer;
  }

  copy(to: Uint8Array, at: number, from: number, end: number): number {
    to.set(this.subarray(from, end), at);
    return end - from;
  }

  write(text: string, at: number, _encoding: 'latin1'): number {
    return this.latin1Write(text, at, text.length);
  }

  /**
   * `TextDecoder('latin1')` is no alternative: it decodes windows-1252, which changes the bytes 0x80 to 0x9f.
   */
  latin1Slice(from: number, to: number): string {
    let text = '';
    for (let at = from; at < to; at += MAX_ARGUMENTS)
      text += Reflect.apply(String.fromCharCode, null, this.subarray(at, Math.min(to, at + MAX_ARGUMENTS)));
    return text;
  }

  latin1Write(text: string, at: number, length: number): number {
    for (let i = 0; i < length; i++) this[at + i] = text.charCodeAt(i);
    return length;
  }

  writeBigInt64LE(value: bigint, at: number): number {
    this.#view.setBigInt64(at, value, true);
    return at + 8;
  }

  readBigInt64LE(at: number): bigint {
    return this.#view.getBigInt64(at, true);
  }

  writeDoubleLE(value: number, at: number): number {
    this.#view.setFloat64(at, value, true);
    return at + 8;
  }

  readDoubleLE(at: number): number {
    return this.#view.getFloat64(at, true);
  }

  get #view(): DataView {
    return new DataView(this.buffer, this.byteOffset, this.byteLength);
  }
}
