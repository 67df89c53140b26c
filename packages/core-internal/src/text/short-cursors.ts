// A listing continues after the last key of its previous page, and that key travels in a URL. A key can be
// longer than a request may be, so these functions replace a long one with its start and its checksum. Keys
// and cursors are binary strings.
import { crc32OfLatin1 } from '@smalti/core/internal';

/** With percent-encoding, a cursor of this length takes three quarters of a request's 64 KiB. */
const MAX_PREFIX_BYTES = 16 * 1024;
const CHECKSUM_PATTERN = /![0-9a-f]{16}$/;
const CHECKSUM_BYTES = 17;
/** The last bytes of a key have a checksum of their own, so that a search need not read each whole key. */
const TAIL_BYTES = 64;
/** A character of UTF-8 has at most this many bytes after its first. */
const MAX_CONTINUATION_BYTES = 3;

/** Returns the cursor for a key. It is valid UTF-8 if the key is, and a cursor is returned unchanged. */
export function toShortCursor(key: string): string {
  if (key.length <= MAX_PREFIX_BYTES || isShortened(key)) return key;
  let end = MAX_PREFIX_BYTES;
  while (end > MAX_PREFIX_BYTES - MAX_CONTINUATION_BYTES && (key.charCodeAt(end) & 0xc0) === 0x80) end--;
  return `${key.slice(0, end)}!${checksumOf(key)}${checksumOf(key.slice(-TAIL_BYTES))}`;
}

/**
 * Returns the key after which a listing continues. If the cursor's key has been deleted, the listing repeats
 * the keys with the same start, so that it skips none.
 *
 * @param keysFrom iterates in ascending order over the keys that follow a prefix, at least while they have
 * it.
 * @param reverse true if the listing descends. Its keys must not contain the byte 0xff.
 */
export function resolveShortCursor(
  cursor: string,
  keysFrom: (prefix: string) => Iterable<string>,
  reverse = false,
): string {
  if (!isShortened(cursor)) return cursor;
  const prefix = cursor.slice(0, -CHECKSUM_BYTES);
  for (const key of keysFrom(prefix)) {
    if (key.slice(0, prefix.length) !== prefix) break;
    if (key === cursor) return key;
    if (cursor.endsWith(checksumOf(key.slice(-TAIL_BYTES))) && toShortCursor(key) === cursor) return key;
  }
  return reverse ? `${prefix}\xff` : prefix;
}

function checksumOf(bytes: string): string {
  return crc32OfLatin1(bytes).toString(16).padStart(8, '0');
}

function isShortened(cursor: string): boolean {
  const { length } = cursor;
  return (
    length > MAX_PREFIX_BYTES && length <= MAX_PREFIX_BYTES + CHECKSUM_BYTES && CHECKSUM_PATTERN.test(cursor)
  );
}
