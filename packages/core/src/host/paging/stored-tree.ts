import type {
  InlineEntry,
  Leaf,
  LeafEntry,
  SplitEntry,
} from '../../building-blocks/checkpoint/chunk-codec.ts';
import { DamagedChunk } from '../../building-blocks/checkpoint/damaged-chunk.ts';
import {
  type CheckedChunk,
  checkChunk,
  type ExpectedChunk,
} from '../../building-blocks/checkpoint/expected-chunk.ts';
import type { CheckpointFormat } from '../../building-blocks/checkpoint/format.ts';
import { decodeSplitItem } from '../../building-blocks/checkpoint/split-item.ts';
import type { Tree } from '../../building-blocks/checkpoint/tree-builder.ts';
import { ByteReader } from '../../codec/byte-reader.ts';
import { ByteWriter } from '../../codec/byte-writer.ts';
import { compareBytes } from '../../codec/compare-bytes.ts';
import type { KeyPosition } from '../../contracts/machine/checkpoint-view.ts';
import type { SnapshotItem } from '../../contracts/machine/state-machine.ts';
import type { ChunkName } from '../../contracts/storage/snapshot-store.ts';
import type { Hasher } from '../../ports/hasher.ts';
import type { ChunkCache } from './chunk-cache.ts';

/** The estimated memory of a cached value, of one child of an inner node, of one entry of a leaf and of a remembered key, besides their bytes. */
const VALUE_COST = 512;
const CHILD_COST = 192;
const ENTRY_COST = 16;
const KEY_COST = 224;
/** A split item starts with the length of its key, in this many bytes. */
const KEY_LENGTH_BYTES = 4;

/** A parent's description of a leaf or an inner node. */
export type NodeRef = Extract<ExpectedChunk, { readonly kind: 'node' }>;

interface DecodedNode {
  readonly name: ChunkName;
  readonly level: number;
  /** The size of the chunk, in bytes. */
  readonly size: number;
  /** The keys that are not in this chunk, once they have been read: the first key of each child, or the key of each split item. */
  readonly keys: (Uint8Array | undefined)[];
}

export interface InnerNode extends DecodedNode {
  readonly children: readonly NodeRef[];
  /** The number of this node's items before each child. */
  readonly starts: readonly number[];
}

export interface LeafNode extends DecodedNode {
  readonly leaf: Leaf;
}

export type TreeNode = InnerNode | LeafNode;

/** Supplies the chunks of the trees that share a cache. */
export interface ChunkSource {
  readonly hasher: Hasher;
  readonly cache: ChunkCache<TreeNode | InlineEntry>;
  /** Returns null if the chunk is missing. */
  read(name: ChunkName): Uint8Array | null;
  /** Called before the error is thrown. */
  damaged(error: DamagedChunk): void;
}

/** Reads a Merkle tree on demand. Every chunk is verified against its parent, and every method that reads can throw {@link DamagedChunk}. */
export class StoredTree {
  readonly format: CheckpointFormat;
  readonly length: number;
  /** Null if there are no items. */
  readonly top: NodeRef | null;
  readonly #source: ChunkSource;
  /** The leaf that a scan read last. Scans do not fill the cache, but they often ask for a leaf's items in several calls. */
  #lastScannedLeaf: LeafNode | null = null;

  constructor({ top, items, bytes }: Tree, format: CheckpointFormat, source: ChunkSource) {
    this.format = format;
    this.length = items;
    this.top = top === null ? null : { kind: 'node', name: top, level: null, items, bytes };
    this.#source = source;
  }

  /** Inner nodes hold no keys, so the search goes by the first key of each child. The value is a copy. */
  seek(key: Uint8Array): KeyPosition {
    if (this.top === null) return { rank: 0, value: undefined };
    let node = this.node(this.top, true);
    let rank = 0;
    while ('children' in node) {
      const child = this.#floorIndex(node, node.children.length, key);
      rank += node.starts[child] as number;
      node = this.node(node.children[child] as NodeRef, true);
    }
    const at = this.#floorIndex(node, node.leaf.items, key);
    const order = compareBytes(this.#keyAt(node, at), key);
    if (order !== 0) return { rank: rank + at + (order < 0 ? 1 : 0), value: undefined };
    return { rank: rank + at, value: new Uint8Array(this.readItem(node.leaf.entryAt(at), true).value) };
  }

  /** Returns copies of the items `from`, inclusive, to `to`, exclusive. */
  items(from: number, to: number): SnapshotItem[] {
    const items: SnapshotItem[] = [];
    for (let rank = from; rank < to; ) {
      const { ref, start } = this.nodeAt(rank, 0);
      const { leaf } = this.node(ref) as LeafNode;
      for (const end = Math.min(to, start + leaf.items); rank < end; rank++) {
        const { key, value } = this.readItem(leaf.entryAt(rank - start));
        items.push({ key: new Uint8Array(key), value: new Uint8Array(value) });
      }
    }
    return items;
  }

  /** Returns the node of this level that holds the item `rank`, and the rank of the node's first item. */
  nodeAt(rank: number, level: number): { readonly ref: NodeRef; readonly start: number } {
    let ref = this.top as NodeRef;
    let start = 0;
    while (this.levelOf(ref) > level) {
      const { children, starts } = this.node(ref) as InnerNode;
      const child = starts.findLastIndex((before) => start + before <= rank);
      start += starts[child] as number;
      ref = children[child] as NodeRef;
    }
    return { ref, start };
  }

  levelOf(ref: NodeRef): number {
    return ref.level ?? this.node(ref).level;
  }

  /** Returns the CRC-32 of the last key in a subtree. */
  lastKeyCrc(ref: NodeRef): number {
    const node = this.node(ref);
    if ('children' in node) return this.lastKeyCrc(node.children.at(-1) as NodeRef);
    return this.#source.hasher.crc32(this.#keyAt(node, node.leaf.items - 1));
  }

  /** @param keepsLeaf true to cache a leaf. Inner nodes are always cached. */
  node(ref: NodeRef, keepsLeaf = false): TreeNode {
    const { cache } = this.#source;
    const { name } = ref;
    const cached = cache.get(name) as TreeNode | undefined;
    if (cached !== undefined) return cached;
    if (!keepsLeaf && this.#lastScannedLeaf?.name === name) return this.#lastScannedLeaf;
    const { chunk, below, size } = this.#read(ref);
    if (chunk.kind === 'leaf') {
      const node = { name, level: 0, size, keys: [], leaf: chunk };
      const bytes = VALUE_COST + size + ENTRY_COST * chunk.items + CHILD_COST * below.length;
      if (keepsLeaf) cache.add(name, node, bytes);
      else this.#lastScannedLeaf = node;
      return node;
    }
    const children = below as readonly NodeRef[];
    const starts = [0];
    for (const { items } of children.slice(0, -1)) starts.push((starts.at(-1) as number) + items);
    const level = (children[0]?.level as number) + 1;
    const node = { name, level, size, keys: [], children, starts };
    cache.add(name, node, VALUE_COST + CHILD_COST * children.length);
    return node;
  }

  /** Returns the item of a leaf's entry. Its bytes may be those of the cache. @param keeps true to cache a split item. */
  readItem(entry: LeafEntry, keeps = false): InlineEntry {
    if ('key' in entry) return entry;
    const { cache } = this.#source;
    const cached = cache.get(entry.top) as InlineEntry | undefined;
    if (cached !== undefined) return cached;
    const writer = new ByteWriter(entry.length);
    for (const segment of this.#readSegments({ kind: 'split', name: entry.top, length: entry.length }))
      writer.raw(segment);
    const item = this.#decodeOrFail(entry, () => decodeSplitItem(writer.finish()));
    if (keeps) cache.add(entry.top, item, VALUE_COST + entry.length);
    return item;
  }

  /** Returns the index of the last child or entry whose key is at most `key`, or 0 if there is none. */
  #floorIndex(node: TreeNode, count: number, key: Uint8Array): number {
    let low = 0;
    for (let high = count - 1; low < high; ) {
      const middle = (low + high + 1) >> 1;
      if (compareBytes(this.#keyAt(node, middle), key) <= 0) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  /** Returns the key of a leaf's entry, or the first key of an inner node's child. */
  #keyAt(node: TreeNode, at: number): Uint8Array {
    const remembered = node.keys[at];
    if (remembered !== undefined) return remembered;
    let found: Uint8Array;
    if ('children' in node) {
      found = this.#keyAt(this.node(node.children[at] as NodeRef), 0);
    } else {
      const entry = node.leaf.entryAt(at);
      if ('key' in entry) return entry.key;
      found = this.#readSplitItemKey(entry);
    }
    // A view of the chunk would keep the whole chunk in memory.
    const key = new Uint8Array(found);
    node.keys[at] = key;
    this.#source.cache.grow(node.name, node, KEY_COST + key.length);
    return key;
  }

  /** Reads only the segments that hold the key. */
  #readSplitItemKey(entry: SplitEntry): Uint8Array {
    const writer = new ByteWriter();
    for (const segment of this.#readSegments({ kind: 'split', name: entry.top, length: entry.length })) {
      writer.raw(segment);
      const keyLength = this.#decodeOrFail(entry, () => new ByteReader(writer.finish()).u32());
      if (writer.length >= KEY_LENGTH_BYTES + keyLength) break;
    }
    return this.#decodeOrFail(entry, () => decodeSplitItem(writer.finish()).key);
  }

  *#readSegments(expected: ExpectedChunk): Generator<Uint8Array, void> {
    const { chunk, below } = this.#read(expected);
    if (chunk.kind === 'segment') yield chunk.bytes;
    for (const child of below) yield* this.#readSegments(child);
  }

  #decodeOrFail<T>({ top }: SplitEntry, decode: () => T): T {
    try {
      return decode();
    } catch (error) {
      return this.#fail(new DamagedChunk(top, (error as Error).message, error));
    }
  }

  #read(expected: ExpectedChunk): CheckedChunk & { readonly size: number } {
    const found = this.#source.read(expected.name);
    if (found === null) return this.#fail(new DamagedChunk(expected.name, 'it is missing or damaged'));
    // A cached view of a larger buffer would hold memory that the cache does not count.
    const bytes = found.buffer.byteLength > found.length ? new Uint8Array(found) : found;
    try {
      return { ...checkChunk(bytes, expected, this.format, this.#source.hasher), size: bytes.length };
    } catch (error) {
      if (error instanceof DamagedChunk) this.#fail(error);
      throw error;
    }
  }

  #fail(error: DamagedChunk): never {
    this.#source.damaged(error);
    throw error;
  }
}
