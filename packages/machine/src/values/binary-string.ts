// These functions convert between bytes, text and binary strings. A binary string has one byte in each
// character. The store keeps its keys and values in this form, which is immutable, needs far less memory than
// a `Uint8Array`, and lets `<` compare the bytes.
import { latin1Of, writeLatin1 } from '@smalti/keyspace/internal/wire';

/** The number of characters that one call of `String.fromCharCode` receives, which must fit on the stack. */
const CHUNK_LENGTH = 4096;
/**
 * Node.js keeps a string outside the heap if it decodes more than about a megabyte at once. The guard against
 * a command that fills the heap would not see such strings.
 */
const CHUNK_BYTES = 1_000_000;
const NON_ASCII = /[\u0080-\uffff]/;
/** Up to this length, a string is built faster without native code. */
const MAX_SHORT_LENGTH = 16;
const SCRATCH_BYTES = 16 * 1024;
const scratch = new ArrayBuffer(SCRATCH_BYTES);
/** The views of the scratch memory are kept up to this length, because each costs more than a small value. */
const MAX_VIEW_BYTES = 256;
const scratchViews: (Uint8Array | undefined)[] = Array.from({ length: MAX_VIEW_BYTES + 1 });
/**
 * One reused array for each short length. Spreading a plain array is several times as fast as spreading a
 * typed one.
 */
const argumentsByLength: (number[] | undefined)[] = Array.from({ length: MAX_SHORT_LENGTH + 1 });

/**
 * Returns the bytes, or UTF-16 code units, at the offsets `from`, inclusive, to `to`, exclusive, as a string.
 */
export function fromCharCodes(units: Uint8Array | Uint16Array, from = 0, to = units.length): string {
  const length = to - from;
  if (length <= MAX_SHORT_LENGTH) {
    argumentsByLength[length] ??= Array.from({ length }, () => 0);
    const codes = argumentsByLength[length];
    for (let i = 0; i < length; i++) codes[i] = units[from + i] as number;
    return String.fromCharCode.apply(null, codes);
  }
  const isBytes = units.BYTES_PER_ELEMENT === 1;
  const chunkLength = isBytes ? CHUNK_BYTES : CHUNK_LENGTH;
  if (length <= chunkLength)
    return isBytes
      ? latin1Of(units as Uint8Array, from, to)
      : Reflect.apply(String.fromCharCode, null, units.subarray(from, to));
  const chunks: string[] = [];
  for (let at = from; at < to; at += chunkLength)
    chunks.push(fromCharCodes(units, at, Math.min(to, at + chunkLength)));
  return chunks.join('');
}

/**
 * Returns the bytes of a binary string.
 * @param bytes receives them, and is a new array by default.
 */
export function binaryToBytes(binary: string, bytes: Uint8Array = new Uint8Array(binary.length)): Uint8Array {
  writeLatin1(bytes, binary);
  return bytes;
}

/** Returns the bytes of a binary string in memory that the next call may overwrite. */
export function borrowBytes(binary: string): Uint8Array {
  const { length } = binary;
  if (length > SCRATCH_BYTES) return binaryToBytes(binary);
  if (length > MAX_VIEW_BYTES) return binaryToBytes(binary, new Uint8Array(scratch, 0, length));
  scratchViews[length] ??= new Uint8Array(scratch, 0, length);
  return binaryToBytes(binary, scratchViews[length]);
}

/**
 * Encodes text as a binary string in WTF-8. That is UTF-8, except that a lone surrogate keeps its own three
 * bytes instead of becoming U+FFFD, so different strings always have different bytes.
 */
export function encodeText(text: string): string {
  if (!NON_ASCII.test(text)) return text;
  const bytes = new Uint8Array(3 * text.length);
  let length = 0;
  for (let i = 0; i < text.length; i++) {
    const point = text.codePointAt(i) as number;
    if (point < 0x80) {
      bytes[length++] = point;
      continue;
    }
    const following = point < 0x800 ? 1 : point < 0x1_0000 ? 2 : 3;
    bytes[length++] = (0xff80 >> following) | (point >> (6 * following));
    for (let shift = 6 * (following - 1); shift >= 0; shift -= 6)
      bytes[length++] = 0x80 | ((point >> shift) & 0x3f);
    if (following === 3) i++;
  }
  return fromCharCodes(bytes, 0, length);
}

/**
 * Decodes the result of {@link encodeText}.
 * @throws RangeError for any other binary string.
 */
export function decodeText(binary: string): string {
  if (!NON_ASCII.test(binary)) return binary;
  const units = new Uint16Array(binary.length);
  let length = 0;
  for (let i = 0; i < binary.length;) {
    const first = binary.charCodeAt(i++);
    const following = first < 0x80 ? 0 : first < 0xe0 ? 1 : first < 0xf0 ? 2 : 3;
    let point = following === 0 ? first : first & (0x3f >> following);
    for (let n = 0; n < following; n++) point = (point << 6) | (binary.charCodeAt(i++) & 0x3f);
    if (point > 0xffff) {
      units[length++] = 0xd7c0 + (point >> 10);
      point = 0xdc00 | (point & 0x3ff);
    }
    units[length++] = point;
  }
  const text = fromCharCodes(units, 0, length);
  // Re-encoding and comparing detects truncated and overlong sequences, and surrogate pairs that were encoded
  // separately.
  if (encodeText(text) !== binary) throw new RangeError('the text is not valid WTF-8');
  return text;
}
