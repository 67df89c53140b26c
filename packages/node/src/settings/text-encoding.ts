import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';

/**
 * Decodes a text file as UTF-8, unless its byte order mark names another encoding. Windows PowerShell writes
 * UTF-16 with such a mark.
 */
export function decodeText(bytes: Uint8Array): string {
  return legacyHookDecode(bytes);
}
