const DIGITS = '0123456789abcdef';

/** The character code of each digit. */
const DIGIT_CODES = Uint8Array.from(DIGITS, (digit) => digit.charCodeAt(0));
const decoder = new TextDecoder();
/** A scratch buffer for the hex of a hash, which is the most common input. */
const HASH_SCRATCH = new Uint8Array(64);

/** Lower-case hex of the bytes. */
export function toHex(bytes: Uint8Array): string {
  const length = 2 * bytes.length;
  const text = length === HASH_SCRATCH.length ? HASH_SCRATCH : new Uint8Array(length);
  for (let i = 0; i < bytes.length; i++) {
    const byte = bytes[i] as number;
    text[2 * i] = DIGIT_CODES[byte >> 4] as number;
    text[2 * i + 1] = DIGIT_CODES[byte & 15] as number;
  }
  // Decode in one call. Concatenation would build a V8 rope string for every chunk name, and the rope would
  // be retained until the string is used as a key.
  return decoder.decode(text);
}

/** The digit value of each character code up to `f`, or -1 if it is not a digit. */
const DIGIT_VALUES = Int8Array.from({ length: 103 }, (_, code) => DIGITS.indexOf(String.fromCharCode(code)));

/**
 * Decodes lower-case hex digits to bytes.
 * @throws RangeError if the text is not an even number of lower-case hex digits.
 */
export function fromHex(text: string): Uint8Array {
  if (text.length % 2 !== 0) throw new RangeError('not lower-case hex');
  const bytes = new Uint8Array(text.length / 2);
  // This runs for every chunk of a checkpoint, so avoid creating substrings.
  for (let i = 0; i < bytes.length; i++) {
    const high = DIGIT_VALUES[text.charCodeAt(2 * i)] ?? -1;
    const low = DIGIT_VALUES[text.charCodeAt(2 * i + 1)] ?? -1;
    if (high < 0 || low < 0) throw new RangeError('not lower-case hex');
    bytes[i] = (high << 4) | low;
  }
  return bytes;
}
