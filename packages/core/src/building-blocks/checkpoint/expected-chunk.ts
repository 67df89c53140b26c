import type { ChunkName } from '../../contracts/storage/snapshot-store.ts';
import type { Hasher } from '../../ports/hasher.ts';
import { type Chunk, decodeChunk, type Leaf } from './chunk-codec.ts';
import { isNameOf, nameOfChunk } from './chunk-name.ts';
import { DamagedChunk } from './damaged-chunk.ts';
import { type CheckpointFormat, hasKeyedNodes, hasUnkeyedNodes, maxInnerKeyBytes } from './format.ts';
import type { InnerChunk } from './inner-chunk.ts';
import { childLengths, segmentBytes, splitChunkBytes, splitTopBytes } from './split-item.ts';

/** A parent's description of a chunk, against which the chunk is verified. */
export type ExpectedChunk = NodeRef | SplitItemChunk;

/** A parent's description of a leaf or an inner node. */
export interface NodeRef {
  readonly kind: 'node';
  readonly name: ChunkName;
  /** Null for the top node of a tree, which may have any level. */
  readonly level: number | null;
  readonly items: number;
  readonly bytes: number;
  /** The CRC-32 of the subtree's last key, if the parent's entry has a key. */
  readonly lastKeyCrc?: number | undefined;
}

/** A segment of a split item, or a list of segments. */
export interface SplitItemChunk {
  readonly kind: 'split';
  readonly name: ChunkName;
  /** How many bytes of the item this chunk covers. */
  readonly length: number;
}

/** A verified chunk, with the descriptions of its children. */
export interface CheckedChunk {
  readonly chunk: Chunk;
  readonly below: readonly ExpectedChunk[];
}

/** A verified inner node. The descriptions are created on demand, and do not refer to the node's bytes. */
class CheckedInnerChunk implements CheckedChunk {
  readonly chunk: InnerChunk;

  constructor(chunk: InnerChunk) {
    this.chunk = chunk;
  }

  get below(): readonly NodeRef[] {
    return this.chunk.children.map(({ kind, name, level, items, bytes, lastKeyCrc }) => ({
      kind,
      name,
      level,
      items,
      bytes,
      lastKeyCrc,
    }));
  }
}

/** Returns the total size of a chunk and its descendants, in bytes. */
export function subtreeBytes(expected: ExpectedChunk, format: CheckpointFormat): number {
  return expected.kind === 'node' ? expected.bytes : splitChunkBytes(expected.length, format);
}

/**
 * Returns the maximum size of the chunk itself, in bytes. For a chunk of a split item this is the exact size.
 */
export function maxBytesOf(expected: ExpectedChunk, format: CheckpointFormat): number {
  if (expected.kind === 'split') return splitTopBytes(expected.length, format);
  return format.maxBytes;
}

/**
 * Returns true if a chunk may have children. A leaf with a split item (an item too large to store inline) is
 * recognized by a subtree size above `maxBytes`.
 */
export function mayHaveChildren(expected: ExpectedChunk, format: CheckpointFormat): boolean {
  if (expected.kind === 'split') return expected.length > segmentBytes(format);
  return expected.level !== 0 || expected.bytes > format.maxBytes;
}

/**
 * Verifies a chunk against its parent's description: hash, size limit, level, the item and byte totals, and
 * the last key's CRC.
 *
 * @throws DamagedChunk if a check fails.
 */
export function checkChunk(
  bytes: Uint8Array,
  expected: ExpectedChunk,
  format: CheckpointFormat,
  hasher: Hasher,
): CheckedChunk {
  const { name } = expected;
  const refuse: (what: string, cause?: unknown) => never = (what, cause) => {
    throw new DamagedChunk(name, what, cause);
  };
  const max = maxBytesOf(expected, format);
  if (bytes.length > max) refuse(`${bytes.length} bytes, but at most ${max} are allowed`);
  if (!isNameOf(name, bytes, hasher))
    refuse(`hash mismatch: its content hashes to ${nameOfChunk(bytes, hasher)}`);
  let chunk: Chunk;
  try {
    chunk = decodeChunk(bytes);
  } catch (error) {
    return refuse((error as Error).message, error);
  }
  if (expected.kind === 'split')
    return { chunk, below: splitItemChildren(chunk, expected.length, format, refuse) };
  if (chunk.kind !== 'leaf' && chunk.kind !== 'inner')
    return refuse(`expected a tree node, but found a ${chunk.kind}`);
  if (expected.level !== null && chunk.level !== expected.level)
    refuse(`expected a tree node of level ${expected.level}, but found level ${chunk.level}`);
  if (expected.lastKeyCrc !== undefined && !mayEndWithKey(chunk, expected.lastKeyCrc, hasher))
    refuse('it does not end with the key that its parent lists');
  if (chunk.kind === 'inner') {
    checkInnerKeys(chunk, format, refuse);
    checkTotals(chunk.items, bytes.length + chunk.bytesBelow, expected, refuse);
    return new CheckedInnerChunk(chunk);
  }
  const below = leafChildren(chunk, format, refuse);
  const all = below.reduce((sum, each) => sum + subtreeBytes(each, format), bytes.length);
  checkTotals(chunk.items, all, expected, refuse);
  return { chunk, below };
}

type Refuse = (what: string) => never;

function checkTotals(items: number, bytes: number, expected: NodeRef, refuse: Refuse): void {
  if (items !== expected.items) refuse(`it contains ${items} items, but its parent lists ${expected.items}`);
  if (bytes !== expected.bytes)
    refuse(`its subtree has ${bytes} bytes, but its parent lists ${expected.bytes}`);
}

/** A leaf does not hold the key of a split item, so such a leaf may end with any key. */
function mayEndWithKey(node: Leaf | InnerChunk, keyCrc: number, hasher: Hasher): boolean {
  if (node.kind === 'inner') return node.lastChild.lastKeyCrc === keyCrc;
  const { lastKey } = node;
  return lastKey === null || hasher.crc32(lastKey) === keyCrc;
}

function checkInnerKeys(node: InnerChunk, format: CheckpointFormat, refuse: Refuse): void {
  if (node.isKeyed && !hasKeyedNodes(format)) refuse(`a keyed node in checkpoint format ${format.version}`);
  if (!hasUnkeyedNodes(format) && node.lastChild.lastKeyCrc === undefined)
    refuse(`an entry without a key in checkpoint format ${format.version}`);
  const max = maxInnerKeyBytes(format);
  if (node.maxKeyBytes > max) refuse(`a key of ${node.maxKeyBytes} bytes, but at most ${max} are allowed`);
  if (node.minTruncatedKeyBytes < max)
    refuse(`a key is truncated to ${node.minTruncatedKeyBytes} bytes instead of ${max}`);
}

function leafChildren(chunk: Leaf, format: CheckpointFormat, refuse: Refuse): ExpectedChunk[] {
  const below: ExpectedChunk[] = [];
  for (const { length, top } of chunk.splits) {
    if (length < format.maxBytes / 2) refuse(`an item of ${length} bytes is split`);
    below.push({ kind: 'split', name: top, length });
  }
  return below;
}

function splitItemChildren(
  chunk: Chunk,
  length: number,
  format: CheckpointFormat,
  refuse: Refuse,
): ExpectedChunk[] {
  if (length <= segmentBytes(format)) {
    if (chunk.kind !== 'segment') return refuse(`expected a segment, but found a ${chunk.kind}`);
    if (chunk.bytes.length !== length)
      refuse(`expected a segment of ${length} bytes, but found ${chunk.bytes.length}`);
    return [];
  }
  if (chunk.kind !== 'segments') return refuse(`expected a list of segments, but found a ${chunk.kind}`);
  const lengths = childLengths(length, format);
  const { names } = chunk;
  if (names.length !== lengths.length)
    refuse(`expected ${lengths.length} segments, but found ${names.length}`);
  return names.map((name, i) => ({ kind: 'split', name, length: lengths[i] as number }));
}
