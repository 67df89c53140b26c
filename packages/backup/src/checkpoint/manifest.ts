import { ByteReader, ByteWriter, cursor, DecodeError, fromHex, type Manifest, toHex } from '@smalti/core';
import { toChunkName } from '@smalti/core/checkpoint';

const MAX_MANIFEST_BYTES = 1024;

/** Encodes a manifest as both a backup file and an archive store it. */
export function encodeManifest(manifest: Manifest): Uint8Array {
  const { anchor, root, format, bytes, agreed } = manifest;
  const writer = new ByteWriter(128).varint(anchor.index).varint(anchor.term).raw(fromHex(root));
  return writer
    .varint(format)
    .varint(bytes)
    .u8(agreed ? 1 : 0)
    .finish();
}

/** @throws DecodeError. */
export function decodeManifest(bytes: Uint8Array): Manifest {
  if (bytes.length > MAX_MANIFEST_BYTES) throw new DecodeError(`a manifest of ${bytes.length} bytes`, 0);
  const reader = new ByteReader(bytes);
  const [index, term] = [reader.varint(), reader.varint()];
  const root = toChunkName(toHex(reader.raw(32)));
  const manifest = { root, format: reader.varint(), bytes: reader.varint(), agreed: reader.u8() === 1 };
  reader.end();
  return { anchor: cursor(term, index), ...manifest };
}
