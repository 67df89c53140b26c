import { ByteReader, ByteWriter, DecodeError } from '@smalti/core';
import { type CheckpointFormat, checkFormat } from '@smalti/core/checkpoint';
import { readFormat, writeFormat } from '@smalti/core/internal';

/**
 * The payload of a checkpoint marker entry, which makes every replica take a checkpoint at the entry's index.
 * The payload holds all checkpoint parameters that cannot be derived from the preceding log. The state
 * machine version can be derived, so it is not included. A node that does not support these parameters
 * reports no root hash, so that it never reports one that differs from its peers'.
 */
export interface Marker {
  /** The format version and the chunking parameters of this checkpoint. */
  readonly format: CheckpointFormat;
}

const FORMAT_VERSION = 1;

/** Encodes the payload of the log entry at which all replicas capture their state. */
export function encodeMarker({ format }: Marker): Uint8Array {
  const writer = new ByteWriter(24).u8(FORMAT_VERSION);
  writeFormat(writer, checkFormat(format));
  return writer.finish();
}

/**
 * Decodes the payload of the log entry at which all replicas capture their state.
 *
 * @throws DecodeError if the bytes are not the payload of a checkpoint marker entry, or name an unknown
 * format.
 */
export function decodeMarker(bytes: Uint8Array): Marker {
  const reader = new ByteReader(bytes);
  const layout = reader.u8();
  if (layout !== FORMAT_VERSION)
    throw new DecodeError(`unsupported marker layout ${layout}; expected ${FORMAT_VERSION}`, 0);
  const marker = { format: readFormat(reader) };
  reader.end();
  return marker;
}
