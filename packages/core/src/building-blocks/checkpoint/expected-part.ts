import type { PartName } from '../../contracts/storage/snapshot-store.ts';
import type { Hasher } from '../../ports/hasher.ts';
import { DamagedPart } from './damaged-part.ts';
import type { CheckpointFormat } from './format.ts';
import { type Child, decodePart, type Part } from './part-codec.ts';
import { isNameOf, nameOfPart } from './part-name.ts';
import { childLengths, segmentBytes, splitPartBytes, splitTopBytes } from './split-item.ts';

/** A parent's description of a chunk, against which the chunk is verified. */
export type ExpectedPart =
  | {
      readonly kind: 'node';
      readonly name: PartName;
      /** Null for the top node of a tree, which may have any level. */
      readonly level: number | null;
      readonly items: number;
      readonly bytes: number;
    }
  | SplitPart;

/** A segment of a split item, or a list of segments. */
export interface SplitPart {
  readonly kind: 'split';
  readonly name: PartName;
  /** How many bytes of the item this chunk covers. */
  readonly length: number;
}

/** A verified chunk, with the descriptions of its children. */
export interface CheckedPart {
  readonly part: Part;
  readonly below: readonly ExpectedPart[];
}

/** Returns the total size of a chunk and its descendants, in bytes. */
export function bytesBelow(expected: ExpectedPart, format: CheckpointFormat): number {
  return expected.kind === 'node' ? expected.bytes : splitPartBytes(expected.length, format);
}

/** Returns the maximum size of the chunk itself, in bytes. For a chunk of a split item this is the exact size. */
export function maxBytesOf(expected: ExpectedPart, format: CheckpointFormat): number {
  if (expected.kind === 'split') return splitTopBytes(expected.length, format);
  return format.maxBytes;
}

/**
 * Returns true if a chunk may have children. A leaf with a split item (an item too large to store inline) is recognized by a subtree
 * size above `maxBytes`.
 */
export function namesOthers(expected: ExpectedPart, format: CheckpointFormat): boolean {
  if (expected.kind === 'split') return expected.length > segmentBytes(format);
  return expected.level !== 0 || expected.bytes > format.maxBytes;
}

/**
 * Verifies a chunk against its parent's description: hash, size limit, level, and the item and byte totals.
 *
 * @throws DamagedPart if a check fails.
 */
export function checkPart(
  bytes: Uint8Array,
  expected: ExpectedPart,
  format: CheckpointFormat,
  hasher: Hasher,
): CheckedPart {
  const { name } = expected;
  const refuse: (what: string, cause?: unknown) => never = (what, cause) => {
    throw new DamagedPart(name, what, cause);
  };
  const most = maxBytesOf(expected, format);
  if (bytes.length > most) refuse(`${bytes.length} bytes, but at most ${most} are allowed`);
  if (!isNameOf(name, bytes, hasher))
    refuse(`hash mismatch: its content hashes to ${nameOfPart(bytes, hasher)}`);
  let part: Part;
  try {
    part = decodePart(bytes);
  } catch (error) {
    return refuse((error as Error).message, error);
  }
  if (expected.kind === 'split') return { part, below: belowSplit(part, expected.length, format, refuse) };
  const below = belowNode(part, expected.level, format, refuse);
  const items = part.kind === 'leaf' ? part.items : sum(below, (each) => (each as Child).items);
  if (items !== expected.items) refuse(`it contains ${items} items, but its parent lists ${expected.items}`);
  const all = bytes.length + sum(below, (each) => bytesBelow(each, format));
  if (all !== expected.bytes) refuse(`its subtree has ${all} bytes, but its parent lists ${expected.bytes}`);
  return { part, below };
}

type Refuse = (what: string) => never;

function belowNode(
  part: Part,
  level: number | null,
  format: CheckpointFormat,
  refuse: Refuse,
): ExpectedPart[] {
  if (part.kind !== 'leaf' && part.kind !== 'inner')
    return refuse(`expected a tree node, but found a ${part.kind}`);
  if (level !== null && part.level !== level)
    refuse(`expected a tree node of level ${level}, but found level ${part.level}`);
  if (part.kind === 'inner') {
    return part.children.map((child) => ({ kind: 'node', level: part.level - 1, ...child }));
  }
  const below: ExpectedPart[] = [];
  for (const { length, top } of part.splits) {
    if (length < format.maxBytes / 2) refuse(`an item of ${length} bytes is split`);
    below.push({ kind: 'split', name: top, length });
  }
  return below;
}

function belowSplit(part: Part, length: number, format: CheckpointFormat, refuse: Refuse): ExpectedPart[] {
  if (length <= segmentBytes(format)) {
    if (part.kind !== 'segment') return refuse(`expected a segment, but found a ${part.kind}`);
    if (part.bytes.length !== length)
      refuse(`expected a segment of ${length} bytes, but found ${part.bytes.length}`);
    return [];
  }
  if (part.kind !== 'segments') return refuse(`expected a list of segments, but found a ${part.kind}`);
  const lengths = childLengths(length, format);
  const { names } = part;
  if (names.length !== lengths.length)
    refuse(`expected ${lengths.length} segments, but found ${names.length}`);
  return names.map((name, i) => ({ kind: 'split', name, length: lengths[i] as number }));
}

function sum<T>(list: readonly T[], of: (each: T) => number): number {
  return list.reduce((total, each) => total + of(each), 0);
}
