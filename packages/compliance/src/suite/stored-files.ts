/* This file finds values in the files of a store, whose format the suite does not know, and damages them. */
import { Buffer } from 'node:buffer';
import type { StoreFiles } from './refusal.ts';
import { skip } from './skip.ts';

const QUOTE = 0x22;

export interface StoredFile {
  readonly path: string;
  readonly bytes: Buffer;
}

/** One byte of a file. */
export interface Place {
  readonly path: string;
  readonly offset: number;
}

/** Returns the files that are not empty. Skips the case if there are none. */
export async function readStoredFiles(access: Required<StoreFiles>): Promise<StoredFile[]> {
  const files = [...(await access.readFiles())]
    .map(([path, bytes]) => ({ path, bytes: Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length) }))
    .filter(({ bytes }) => bytes.length > 0);
  if (files.length === 0) skip('the store keeps no files in its directory');
  return files;
}

/** Flips a bit at each place. Skips the case if there is none. */
export async function flipAll(
  access: Required<StoreFiles>,
  places: readonly Place[],
  name: string,
): Promise<void> {
  if (places.length === 0)
    skip(`${name} was not found in the store's files, which may be compressed or encrypted`);
  for (const { path, offset } of places) await access.flipBit(path, offset);
}

/**
 * Finds a byte in each copy of an id, which is stored as `text` or as `bytes`. It prefers the quote or length
 * before the text, whose damage makes a parser fail even without a checksum. Any other byte there is left
 * alone, because it may belong to a database key.
 */
export function findText(files: readonly StoredFile[], text: string, bytes: Buffer): Place[] {
  const prefixed = [QUOTE, text.length].flatMap((prefix) =>
    find(files, Buffer.from(String.fromCharCode(prefix) + text), 0),
  );
  return prefixed.length > 0 ? prefixed : findBytes(files, bytes, 8);
}

/** Finds the byte at `offset` in each copy of `value`, whether it is stored as bytes, in hex or in base64. */
export function findBytes(files: readonly StoredFile[], value: Buffer, offset: number): Place[] {
  const inBase64 = [0, 1, 2].flatMap((shift) => {
    const text = value.subarray(shift).toString('base64').slice(0, -4);
    return find(files, Buffer.from(text), Math.ceil(((offset - shift) * 4) / 3));
  });
  const inHex = find(files, Buffer.from(value.toString('hex')), 2 * offset + 1);
  return [...find(files, value, offset), ...inHex, ...inBase64];
}

/** Finds the byte at `offset` in each copy of `pattern`. */
export function find(files: readonly StoredFile[], pattern: Buffer, offset: number): Place[] {
  const places: Place[] = [];
  for (const { path, bytes } of files) {
    for (let at = bytes.indexOf(pattern); at >= 0; at = bytes.indexOf(pattern, at + pattern.length))
      places.push({ path, offset: at + offset });
  }
  return places;
}
