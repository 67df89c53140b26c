/**
 * The placeholder for a key's eight-digit number in a pre-encoded request. It occurs nowhere else in the
 * request.
 */
const NUMBER_PLACEHOLDER = '########';
/** The size of each key in bytes. Keys sort by number. */
export const KEY_BYTES = 16;
export const KEY = Buffer.from(`key-0000${NUMBER_PLACEHOLDER}`);
/** The distance between consecutively written keys. It is not a multiple of any key count in use. */
export const KEY_STRIDE = 7_919;

/** Creates a value that starts with its key's number, so that no store can deduplicate values. */
export function makeValue(bytes: number): Buffer {
  const value = Buffer.alloc(bytes);
  let state = 0x9e3779b1;
  for (let i = 0; i < bytes; i++) {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    // Digits, letters and the characters between them.
    value[i] = 48 + ((state >>> 8) % 75);
  }
  if (bytes >= NUMBER_PLACEHOLDER.length) value.write(NUMBER_PLACEHOLDER, 'latin1');
  return value;
}

/** A request that is sent repeatedly with different key numbers. */
export class PreparedRequest {
  readonly bytes: Buffer;
  /** The offsets of the key numbers, grouped by command. */
  readonly #numberOffsets: readonly number[];
  readonly #offsetsPerCommand: number;

  constructor(bytes: Buffer, commands: number) {
    this.bytes = bytes;
    const places: number[] = [];
    for (
      let at = bytes.indexOf(NUMBER_PLACEHOLDER);
      at >= 0;
      at = bytes.indexOf(NUMBER_PLACEHOLDER, at + NUMBER_PLACEHOLDER.length)
    )
      places.push(at);
    this.#numberOffsets = places;
    this.#offsetsPerCommand = places.length / commands;
  }

  /** Sets the key number of one command. */
  setKeyNumber(command: number, key: number): void {
    const first = command * this.#offsetsPerCommand;
    for (let i = first; i < first + this.#offsetsPerCommand; i++) {
      let left = key;
      const place = this.#numberOffsets[i] ?? 0;
      for (let digit = NUMBER_PLACEHOLDER.length - 1; digit >= 0; digit--) {
        this.bytes[place + digit] = 48 + (left % 10);
        left = Math.floor(left / 10);
      }
    }
  }
}
