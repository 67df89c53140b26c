import type { ChunkName } from '../../contracts/storage/snapshot-store.ts';
import type { Hasher } from '../../ports/hasher.ts';
import { type Child, type Chunk, decodeChunk } from './chunk-codec.ts';
import { isNameOf, nameOfChunk } from './chunk-name.ts';
import { DamagedChunk } from './damaged-chunk.ts';
import type { CheckpointFormat } from './format.ts';
import { childLengths, segmentBytes, splitChunkBytes, splitTopBytes } from './split-item.ts';

/** A parent's description of a chunk, against which the chunk is verified. */
export type ExpectedChunk =
  | {
      readonly kind: 'node';
      readonly name: ChunkName;
      /** Null for the top node of a tree, which may have any level. */
      readonly level: number | null;
      readonly items: number;
      readonly bytes: number;
    }
  | SplitItemChunk;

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

/** Returns the total size of a chunk and its descendants, in bytes. */
export function subtreeBytes(expected: ExpectedChunk, format: CheckpointFormat): number {
  return expected.kind === 'node' ? expected.bytes : splitChunkBytes(expected.length, format);
}

/** Returns the maximum size of the chunk itself, in bytes. For a chunk of a split item this is the exact size. */
export function maxBytesOf(expected: ExpectedChunk, format: CheckpointFormat): number {
  if (expected.kind === 'split') return splitTopBytes(expected.length, format);
  return format.maxBytes;
}

/**
 * Returns true if a chunk may have children. A leaf with a split item (an item too large to store inline) is recognized by a subtree
 * size above `maxBytes`.
 */
export function mayHaveChildren(expected: ExpectedChunk, format: CheckpointFormat): boolean {
  if (expected.kind === 'split') return expected.length > segmentBytes(format);
  return expected.level !== 0 || expected.bytes > format.maxBytes;
}

/**
 * Verifies a chunk against its parent's description: hash, size limit, level, and the item and byte totals.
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
  const below = nodeChildren(chunk, expected.level, format, refuse);
  const items = chunk.kind === 'leaf' ? chunk.items : sum(below, (each) => (each as Child).items);
  if (items !== expected.items) refuse(`it contains ${items} items, but its parent lists ${expected.items}`);
  const all = bytes.length + sum(below, (each) => subtreeBytes(each, format));
  if (all !== expected.bytes) refuse(`its subtree has ${all} bytes, but its parent lists ${expected.bytes}`);
  return { chunk, below };
}

type Refuse = (what: string) => never;

function nodeChildren(
  chunk: Chunk,
  level: number | null,
  format: CheckpointFormat,
  refuse: Refuse,
): ExpectedChunk[] {
  if (chunk.kind !== 'leaf' && chunk.kind !== 'inner')
    return refuse(`expected a tree node, but found a ${chunk.kind}`);
  if (level !== null && chunk.level !== level)
    refuse(`expected a tree node of level ${level}, but found level ${chunk.level}`);
  if (chunk.kind === 'inner') {
    return chunk.children.map((child) => ({ kind: 'node', level: chunk.level - 1, ...child }));
  }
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

function sum<T>(list: readonly T[], of: (each: T) => number): number {
  return list.reduce((total, each) => total + of(each), 0);
}
