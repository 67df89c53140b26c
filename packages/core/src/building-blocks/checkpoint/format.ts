import { ByteReader, DecodeError } from '../../codec/byte-reader.ts';
import { ByteWriter } from '../../codec/byte-writer.ts';

/**
 * The parameters that determine how a state is split into chunks. The checkpoint marker entry carries these parameters, so that all
 * replicas produce the same chunks. The root repeats the parameters, so that a checkpoint is self-describing.
 */
export interface CheckpointFormat {
  /** One version for the chunk encoding, the chunk boundary rule and the hash function (SHA-256). */
  readonly version: number;
  /** The size in bytes that a leaf or inner node must reach before a content-defined boundary can end it. */
  readonly minBytes: number;
  /** The approximate average size of a leaf or inner node, in bytes. */
  readonly targetBytes: number;
  /**
   * The maximum size of a leaf, an inner node or a segment list, in bytes. An item too large for a leaf is split into segments, which may
   * be up to {@link SEGMENT_BOUNDS} times this size.
   */
  readonly maxBytes: number;
}

/**
 * The maximum size of a segment, as a multiple of `maxBytes`. A value usually changes as a whole, so smaller segments would deduplicate
 * little. Also, fetching and reading a chunk costs about the same whatever its size.
 */
export const SEGMENT_BOUNDS = 4;

/** The checkpoint format version that this release writes. It reads no other version. */
export const CHECKPOINT_VERSION = 1;

/**
 * The default format has leaves of 2 KiB on average: small enough that changing one item rewrites few bytes, and large enough that
 * hashes take only 2 % of a checkpoint.
 */
export const DEFAULT_CHECKPOINT_FORMAT: CheckpointFormat = Object.freeze({
  version: CHECKPOINT_VERSION,
  minBytes: 1024,
  targetBytes: 2048,
  maxBytes: 4096,
});

/**
 * The lower limit for node sizes. At this size an inner node holds at least two entries, so that each tree level has fewer nodes than
 * the level below.
 */
const MIN_NODE_BYTES = 256;
/** Up to this size a segment fits in any message, and the arithmetic of the chunk boundary rule stays within safe integers. */
const MAX_NODE_BYTES = 128 * 1024;

/** @throws RangeError unless the version is known and the sizes are integers with 256 <= minBytes < targetBytes < maxBytes <= 131072. */
export function checkFormat(format: CheckpointFormat): CheckpointFormat {
  const { version, minBytes, targetBytes, maxBytes } = format;
  if (version !== CHECKPOINT_VERSION) {
    throw new RangeError(
      `unsupported checkpoint format ${version}; this program supports ${CHECKPOINT_VERSION}`,
    );
  }
  const whole = [minBytes, targetBytes, maxBytes].every(Number.isSafeInteger);
  const ordered = MIN_NODE_BYTES <= minBytes && minBytes < targetBytes && targetBytes < maxBytes;
  if (!whole || !ordered || maxBytes > MAX_NODE_BYTES) {
    throw new RangeError(
      `chunk sizes must satisfy ${MIN_NODE_BYTES} <= min < target < max <= ${MAX_NODE_BYTES}, but are ${minBytes}, ${targetBytes}, ${maxBytes}`,
    );
  }
  return format;
}

/** Writes a format in its canonical encoding. */
export function writeFormat(writer: ByteWriter, format: CheckpointFormat): void {
  const { version, minBytes, targetBytes, maxBytes } = format;
  writer.varint(version).varint(minBytes).varint(targetBytes).varint(maxBytes);
}

/** @throws DecodeError if the format is unknown or invalid. */
export function readFormat(reader: ByteReader): CheckpointFormat {
  const at = reader.offset;
  const format = {
    version: reader.varint(),
    minBytes: reader.varint(),
    targetBytes: reader.varint(),
    maxBytes: reader.varint(),
  };
  try {
    return checkFormat(format);
  } catch (error) {
    throw new DecodeError((error as Error).message, at);
  }
}

/** Encodes a format as it appears in a checkpoint marker entry. */
export function encodeFormat(format: CheckpointFormat): Uint8Array {
  const writer = new ByteWriter(16);
  writeFormat(writer, checkFormat(format));
  return writer.finish();
}

/** @throws DecodeError if the bytes are not a known, valid format. */
export function decodeFormat(bytes: Uint8Array): CheckpointFormat {
  const reader = new ByteReader(bytes);
  const format = readFormat(reader);
  reader.end();
  return format;
}
