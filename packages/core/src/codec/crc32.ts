/** The CRC remainder of each byte value. */
const TABLE = Int32Array.from({ length: 256 }, (_, byte) => {
  let rest = byte;
  for (let bit = 0; bit < 8; bit++) rest = rest & 1 ? (rest >>> 1) ^ 0xedb88320 : rest >>> 1;
  return rest;
});

/**
 * Returns the CRC-32 that `zlib` computes, as an unsigned number. For a few dozen bytes, this function is
 * faster than a native call.
 *
 * @param seed the CRC of the preceding bytes.
 */
export function crc32(bytes: Uint8Array, seed = 0): number {
  let sum = ~seed;
  for (let i = 0; i < bytes.length; i++) sum = addToCrc(sum, bytes[i] as number);
  return ~sum >>> 0;
}

/** Returns the CRC-32 of the UTF-8 encoding of a latin1 string, without encoding the string. */
export function crc32OfLatin1(text: string): number {
  let sum = -1;
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code >= 0x80) sum = addToCrc(sum, 0xc0 | (code >> 6));
    sum = addToCrc(sum, code < 0x80 ? code : 0x80 | (code & 0x3f));
  }
  return ~sum >>> 0;
}

function addToCrc(sum: number, byte: number): number {
  return (sum >>> 8) ^ (TABLE[(sum ^ byte) & 0xff] as number);
}
