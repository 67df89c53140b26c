/** Encodes non-negative safe integers with seven bits in each character, and strings with a length prefix. */
export function packedText(...parts: readonly (number | string)[]): string {
  let text = '';
  for (const part of parts) {
    let rest = typeof part === 'string' ? part.length : part;
    for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) text += String.fromCharCode(0x80 + (rest % 0x80));
    text += String.fromCharCode(rest);
    if (typeof part === 'string') text += part;
  }
  return text;
}

/** Reads the parts of a {@link packedText} in order. Beyond the end, numbers are 0 and texts are empty. */
export class PackedReader {
  readonly #text: string;
  #at: number;

  constructor(text: string, from = 0) {
    this.#text = text;
    this.#at = from;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#text.length;
  }

  number(): number {
    for (let [value, unit] = [0, 1]; ; unit *= 0x80) {
      const code = this.#text.charCodeAt(this.#at++) || 0;
      value += (code & 0x7f) * unit;
      if (code < 0x80) return value;
    }
  }

  text(length = this.number()): string {
    this.#at += length;
    return this.#text.slice(this.#at - length, this.#at);
  }

  rest(): string {
    return this.#text.slice(this.#at);
  }
}
