/** The CRC of each byte value. */
const TABLE = Int32Array.from({ length: 256 }, (_, byte) => {
  let rest = byte;
  for (let bit = 0; bit < 8; bit++) rest = rest & 1 ? (rest >>> 1) ^ 0xedb88320 : rest >>> 1;
  return rest;
});

/** Returns zlib's CRC-32 of the UTF-8 encoding of a latin1 string, as an unsigned 32-bit number. */
export function crc32(text: string): number {
  let sum = -1;
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code >= 0x80) sum = updateCrc(sum, 0xc0 | (code >> 6));
    sum = updateCrc(sum, code < 0x80 ? code : 0x80 | (code & 0x3f));
  }
  return (sum ^ -1) >>> 0;
}

function updateCrc(sum: number, byte: number): number {
  return (sum >>> 8) ^ (TABLE[(sum ^ byte) & 0xff] as number);
}
