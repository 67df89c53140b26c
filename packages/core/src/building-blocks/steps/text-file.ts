import { textCodec } from '../../codec/codec.ts';
import type { Hasher } from '../../ports/hasher.ts';

// Small files are stored as text, so that an operator can read them. They end with a CRC-32 of the preceding
// text.

/** Encodes the lines, followed by their checksum. */
export function encodeText(lines: readonly string[], hasher: Hasher): Uint8Array {
  const text = `${lines.join('\n')}\n`;
  return textCodec.encode(`${text}crc ${formatChecksum(text, hasher)}\n`);
}

/**
 * Decodes the output of `encodeText`. Returns the lines, or null if the bytes are malformed or their checksum
 * does not match.
 */
export function decodeText(bytes: Uint8Array, hasher: Hasher): readonly string[] | null {
  let text: string;
  try {
    text = textCodec.decode(bytes);
  } catch {
    return null;
  }
  const [, body, sum] = /^([\s\S]*\n)crc ([0-9a-f]{8})\n$/.exec(text) ?? [];
  if (body === undefined || sum !== formatChecksum(body, hasher)) return null;
  return body.slice(0, -1).split('\n');
}

function formatChecksum(text: string, hasher: Hasher): string {
  return hasher.crc32(textCodec.encode(text)).toString(16).padStart(8, '0');
}
