/** The encoding of a text, as far as its first bytes reveal it. */
export type TextEncoding = 'utf-8' | 'utf-8 with a byte order mark' | 'utf-16le' | 'utf-16be';

/** Detects the encoding of a text that starts with an ASCII character or a byte order mark. */
export function detectEncoding(bytes: Uint8Array): TextEncoding {
  const [first, second, third, fourth] = bytes;
  if (first === 0xef && second === 0xbb && third === 0xbf) return 'utf-8 with a byte order mark';
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0 && third !== 0 && fourth === 0))
    return 'utf-16le';
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0 && third === 0 && fourth !== 0))
    return 'utf-16be';
  return 'utf-8';
}

/**
 * Decodes a text as editors and shells save it: Windows PowerShell writes UTF-16, and other programs add a
 * byte order mark.
 */
export function decodeText(bytes: Uint8Array): string {
  const encoding = detectEncoding(bytes);
  return new TextDecoder(encoding.startsWith('utf-16') ? encoding : 'utf-8').decode(bytes);
}
