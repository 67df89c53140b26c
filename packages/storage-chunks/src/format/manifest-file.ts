import { cursor, type Hasher, type Index, type Manifest } from '@smalti/core';
import { toChunkName } from '@smalti/core/checkpoint';
import { decodeText, encodeText } from '@smalti/core/steps';

/** The temporary name of a manifest while it is being written. */
export const UNFINISHED_MANIFEST = 'manifest.new';

const INDEX_DIGITS = 16;

export function manifestPath(index: Index): string {
  return `manifest-${String(index).padStart(INDEX_DIGITS, '0')}`;
}

/** Returns the log index in a manifest's file name, or null for any other name. */
export function indexOfManifest(name: string): Index | null {
  const [, digits] = /^manifest-(\d{16})$/.exec(name) ?? [];
  return digits === undefined ? null : (Number(digits) as Index);
}

export function encodeManifest(
  { anchor, root, format, bytes, agreed }: Manifest,
  hasher: Hasher,
): Uint8Array {
  const lines = [
    'smalti manifest 1',
    `index ${anchor.index}`,
    `term ${anchor.term}`,
    `root ${root}`,
    `format ${format}`,
    `bytes ${bytes}`,
    `agreed ${agreed ? 'yes' : 'no'}`,
  ];
  return encodeText(lines, hasher);
}

const MANIFEST_PATTERN =
  /^smalti manifest 1\nindex (\d{1,16})\nterm (\d{1,16})\nroot ([0-9a-f]{64})\nformat (\d{1,9})\nbytes (\d{1,16})\nagreed (yes|no)$/;

/** Decodes a manifest. Returns null if it is damaged or has an unknown version. */
export function decodeManifest(bytes: Uint8Array, hasher: Hasher): Manifest | null {
  const text = decodeText(bytes, hasher)?.join('\n');
  const [, index, term, root, format, all, agreed] = MANIFEST_PATTERN.exec(text ?? '') ?? [];
  if (root === undefined) return null;
  try {
    return {
      anchor: cursor(Number(term), Number(index)),
      root: toChunkName(root),
      format: Number(format),
      bytes: Number(all),
      agreed: agreed === 'yes',
    };
  } catch {
    return null;
  }
}
