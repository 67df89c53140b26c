import { ByteReader, DecodeError } from '../../codec/byte-reader.ts';
import { ByteWriter } from '../../codec/byte-writer.ts';
import { fromHex, toHex } from '../../codec/hex.ts';
import { sharedState } from '../../vocabulary/shared-state.ts';

/**
 * The parameters that determine how a state is split into chunks. The checkpoint marker entry carries these
 * parameters, so that all replicas produce the same chunks. The root repeats the parameters, so that a
 * checkpoint is self-describing.
 */
export interface CheckpointFormat {
  /**
   * One version for the chunk encoding, the chunk boundary rule and the hash function (SHA-256): 1 or 2. In
   * version 2, an inner node holds the last key of each child, so a search reads one chunk for each level. An
   * inner node holds at most the first `minBytes / 4` bytes of each key, and never more than 1,024 bytes.
   * Among keys whose common prefix is longer than that, a search reads as many chunks as in version 1.
   */
  readonly version: number;
  /** The size in bytes that a leaf or inner node must reach before a content-defined boundary can end it. */
  readonly minBytes: number;
  /** The approximate average size of a leaf or inner node, in bytes. */
  readonly targetBytes: number;
  /**
   * The maximum size of a leaf, an inner node or a segment list, in bytes. An item too large for a leaf is
   * split into segments, which may be up to {@link SEGMENT_BOUNDS} times this size.
   */
  readonly maxBytes: number;
  /**
   * The runtime sets this field in a format of version 2, while it converts the checkpoints from version 1.
   * Tree nodes whose first key is at least `fromKey` (in lower-case hex) still have version 1, with the sizes
   * in this field.
   */
  readonly unconverted?: {
    /** The first key that is not converted yet, in lower-case hex. */
    readonly fromKey: string;
    /** The minimum size of an unconverted chunk, in bytes. */
    readonly minBytes: number;
    /** The target size of an unconverted chunk, in bytes. */
    readonly targetBytes: number;
  };
}

/** The sizes that decide where a node ends. */
export type NodeSizes = Pick<CheckpointFormat, 'minBytes' | 'targetBytes'>;

/**
 * The maximum size of a segment, as a multiple of `maxBytes`. A value usually changes as a whole, so smaller
 * segments would deduplicate little. Also, fetching and reading a chunk costs about the same whatever its
 * size.
 */
export const SEGMENT_BOUNDS = 4;

/** The version of the default checkpoint format, which every release reads. */
export const CHECKPOINT_VERSION = 1;
/** This release reads and writes all checkpoint format versions up to this one. */
export const NEWEST_CHECKPOINT_VERSION = 2;

/** The maximum length of `unconverted.fromKey`, in bytes. */
export const MAX_FRONTIER_BYTES = 1024;
const MAX_INNER_KEY_BYTES = 1024;

/**
 * The default format has leaves of 2 KiB on average: small enough that changing one item rewrites few bytes,
 * and large enough that hashes take only 2 % of a checkpoint.
 */
export const DEFAULT_CHECKPOINT_FORMAT: CheckpointFormat = Object.freeze({
  version: CHECKPOINT_VERSION,
  minBytes: 1024,
  targetBytes: 2048,
  maxBytes: 4096,
});

/**
 * The default format of `openSmalti` and the server. A group recognizes this object as a default, so pass it
 * on without copying it.
 *
 * Chunks average 16 KiB, and values of up to 32 KiB share a chunk with others. Each chunk has a fixed cost to
 * write, fetch, store and read, equal to that of a few KiB of data. With smaller chunks, a state of small
 * values would have millions of chunks.
 */
export const NODE_CHECKPOINT_FORMAT: CheckpointFormat = sharedState(
  'nodeCheckpointFormat',
  Object.freeze({
    version: CHECKPOINT_VERSION,
    minBytes: 8 * 1024,
    targetBytes: 16 * 1024,
    maxBytes: 32 * 1024,
  }),
);

/**
 * The lower limit for node sizes. At this size an inner node holds at least two entries, so that each tree
 * level has fewer nodes than the level below.
 */
const MIN_NODE_BYTES = 256;
/**
 * Up to this size a segment fits in any message, and the arithmetic of the chunk boundary rule stays within
 * safe integers.
 */
const MAX_NODE_BYTES = 128 * 1024;

/** Returns true if the format has keyed nodes, which are those of version 2. */
export function hasKeyedNodes({ version }: CheckpointFormat): boolean {
  return version !== CHECKPOINT_VERSION;
}

/** Returns true if the format has nodes of version 1. */
export function hasUnkeyedNodes(format: CheckpointFormat): boolean {
  return !hasKeyedNodes(format) || format.unconverted !== undefined;
}

/** Returns the sizes of the format's keyed nodes, or those of its unkeyed nodes. */
export function sizesOf(format: CheckpointFormat, isKeyed: boolean): NodeSizes {
  return isKeyed ? format : (format.unconverted ?? format);
}

/**
 * Returns how many bytes of a key an inner node holds. With this limit, two entries always fit in a node, and
 * one never ends it.
 */
export function maxInnerKeyBytes({ minBytes }: CheckpointFormat): number {
  return Math.min(MAX_INNER_KEY_BYTES, minBytes >> 2);
}

/**
 * Validates a checkpoint format, and returns it.
 *
 * @throws RangeError unless the version is known and the sizes are integers with 256 <= minBytes <
 * targetBytes < maxBytes <= 131072.
 */
export function checkFormat(format: CheckpointFormat): CheckpointFormat {
  const { version, maxBytes, unconverted } = format;
  if (version !== CHECKPOINT_VERSION && version !== NEWEST_CHECKPOINT_VERSION) {
    throw new RangeError(
      `unsupported checkpoint format ${version}; this program supports ${CHECKPOINT_VERSION} and ${NEWEST_CHECKPOINT_VERSION}`,
    );
  }
  checkSizes(format, maxBytes);
  if (unconverted === undefined) return format;
  if (!hasKeyedNodes(format))
    throw new RangeError(`checkpoint format ${version} cannot have unconverted nodes`);
  const { fromKey } = unconverted;
  if (
    typeof fromKey !== 'string' ||
    fromKey.length > 2 * MAX_FRONTIER_BYTES ||
    !/^([0-9a-f]{2})+$/.test(fromKey)
  ) {
    throw new RangeError(
      `invalid unconverted.fromKey ${JSON.stringify(String(fromKey).slice(0, 80))}: must be 1 to ${MAX_FRONTIER_BYTES} bytes in lower-case hex`,
    );
  }
  checkSizes(unconverted, maxBytes);
  return format;
}

function checkSizes({ minBytes, targetBytes }: NodeSizes, maxBytes: number): void {
  const whole = [minBytes, targetBytes, maxBytes].every(Number.isSafeInteger);
  const ordered = MIN_NODE_BYTES <= minBytes && minBytes < targetBytes && targetBytes < maxBytes;
  if (!whole || !ordered || maxBytes > MAX_NODE_BYTES) {
    throw new RangeError(
      `chunk sizes must satisfy ${MIN_NODE_BYTES} <= min < target < max <= ${MAX_NODE_BYTES}, but are ${minBytes}, ${targetBytes}, ${maxBytes}`,
    );
  }
}

/** Writes a format in its canonical encoding. */
export function writeFormat(writer: ByteWriter, format: CheckpointFormat): void {
  const { version, minBytes, targetBytes, maxBytes, unconverted } = format;
  writer.varint(version).varint(minBytes).varint(targetBytes).varint(maxBytes);
  if (hasKeyedNodes(format)) writer.bytes(fromHex(unconverted?.fromKey ?? ''));
  if (unconverted !== undefined) writer.varint(unconverted.minBytes).varint(unconverted.targetBytes);
}

/** @throws DecodeError if the format is unknown or invalid. */
export function readFormat(reader: ByteReader): CheckpointFormat {
  const at = reader.offset;
  let format: CheckpointFormat = {
    version: reader.varint(),
    minBytes: reader.varint(),
    targetBytes: reader.varint(),
    maxBytes: reader.varint(),
  };
  const fromKey = format.version === NEWEST_CHECKPOINT_VERSION ? toHex(reader.bytes(MAX_FRONTIER_BYTES)) : '';
  if (fromKey !== '')
    format = { ...format, unconverted: { fromKey, minBytes: reader.varint(), targetBytes: reader.varint() } };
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

/**
 * Decodes a checkpoint format, which must fill `bytes` exactly.
 *
 * @throws DecodeError if the bytes are not a known, valid format.
 */
export function decodeFormat(bytes: Uint8Array): CheckpointFormat {
  const reader = new ByteReader(bytes);
  const format = readFormat(reader);
  reader.end();
  return format;
}
