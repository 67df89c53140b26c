/** Where the number of a key goes, in bytes that are prepared: eight digits, and a text that nothing else holds. */
const NUMBER = '########';
/** Bytes of each key. They are in order. */
export const KEY_BYTES = 16;
export const KEY = Buffer.from(`key-0000${NUMBER}`);
/** Keys that are written one after the other lie so far apart: no multiple of any count of keys that is used. */
export const STRIDE = 7_919;

/** A value like no other: it begins with the number of its key, so that no store keeps two of them as one. */
export function makeValue(bytes: number): Buffer {
  const value = Buffer.alloc(bytes);
  let state = 0x9e3779b1;
  for (let i = 0; i < bytes; i++) {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    // Letters and digits, and what is between.
    value[i] = 48 + ((state >>> 8) % 75);
  }
  if (bytes >= NUMBER.length) value.write(NUMBER, 'latin1');
  return value;
}

/** Bytes that are sent again and again, with other numbers of keys. */
export class Prepared {
  readonly bytes: Buffer;
  /** Places of numbers, those of one command side by side. */
  readonly #places: readonly number[];
  readonly #perCommand: number;

  constructor(bytes: Buffer, commands: number) {
    this.bytes = bytes;
    const places: number[] = [];
    for (let at = bytes.indexOf(NUMBER); at >= 0; at = bytes.indexOf(NUMBER, at + NUMBER.length))
      places.push(at);
    this.#places = places;
    this.#perCommand = places.length / commands;
  }

  /** Makes that command one about the key of that number. */
  number(command: number, key: number): void {
    const first = command * this.#perCommand;
    for (let i = first; i < first + this.#perCommand; i++) {
      let left = key;
      const place = this.#places[i] ?? 0;
      for (let digit = NUMBER.length - 1; digit >= 0; digit--) {
        this.bytes[place + digit] = 48 + (left % 10);
        left = Math.floor(left / 10);
      }
    }
  }
}
