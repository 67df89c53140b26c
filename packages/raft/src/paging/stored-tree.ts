import type { ChunkName, Hasher, KeyPosition, SnapshotItem } from '@smalti/core';
import { ByteReader, ByteWriter, compareBytes } from '@smalti/core';
import type { CheckpointFormat, Tree } from '@smalti/core/checkpoint';
import { DamagedChunk } from '@smalti/core/checkpoint';
import type { ChildEntry, InlineEntry, InnerChunk, Leaf, LeafEntry, SplitEntry } from '@smalti/core/internal';
import {
  type CheckedChunk,
  checkChunk,
  decodeSplitItem,
  type ExpectedChunk,
  type NodeRef,
} from '@smalti/core/internal';
import type { ChunkCache } from './chunk-cache.ts';

/**
 * The estimated memory of a cached value, of a decoded reference to a child, of one entry of a node and of a
 * remembered key, besides their bytes.
 */
const VALUE_COST = 512;
const CHILD_COST = 192;
const ENTRY_COST = 16;
const KEY_COST = 224;
/** A split item starts with the length of its key, in this many bytes. */
const KEY_LENGTH_BYTES = 4;

/** A node, and the rank of its first item. */
interface NodePlace {
  readonly ref: NodeRef;
  readonly start: number;
}

interface DecodedNode {
  readonly name: ChunkName;
  readonly level: number;
  /**
   * The keys that are not in this chunk, once they have been read: the last key of each child, or the key of
   * each split item.
   */
  readonly keys: (Uint8Array | undefined)[];
}

export interface InnerNode extends DecodedNode {
  readonly inner: InnerChunk;
  /** The children that searches have visited, so that their names are decoded only once. */
  readonly visited: (ChildEntry | undefined)[];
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

/**
 * Reads a Merkle tree on demand. Every chunk is verified against its parent, and every method that reads can
 * throw {@link DamagedChunk}.
 */
export class StoredTree {
  readonly format: CheckpointFormat;
  readonly length: number;
  /** Null if there are no items. */
  readonly top: NodeRef | null;
  readonly #source: ChunkSource;
  /**
   * The leaf that a scan read last. Scans do not fill the cache, but they often ask for a leaf's items in
   * several calls.
   */
  #lastScannedLeaf: LeafNode | null = null;
  #lastScannedPlace: NodePlace | null = null;

  constructor({ top, items, bytes }: Tree, format: CheckpointFormat, source: ChunkSource) {
    this.format = format;
    this.length = items;
    this.top = top === null ? null : { kind: 'node', name: top, level: null, items, bytes };
    this.#source = source;
  }

  /**
   * Searches by the last key of each child. A key that the parent does not hold costs reads below that child.
   * The value is a copy.
   */
  seek(key: Uint8Array): KeyPosition {
    if (this.top === null) return { rank: 0, value: undefined };
    let node = this.node(this.top, true);
    let rank = 0;
    while ('inner' in node) {
      const child = this.#ceilingIndex(node, node.inner.count, key);
      rank += node.inner.starts[child] as number;
      node = this.node(this.#visitChild(node, child), true);
    }
    const at = this.#ceilingIndex(node, node.leaf.items, key);
    const order = this.#compareKeyAt(node, at, key);
    if (order !== 0) return { rank: rank + at + (order < 0 ? 1 : 0), value: undefined };
    return { rank: rank + at, value: new Uint8Array(this.readItem(node.leaf.entryAt(at), true).value) };
  }

  /** Returns the items `from`, inclusive, to `to`, exclusive. Their bytes may be those of the cache. */
  borrowItems(from: number, to: number): SnapshotItem[] {
    const items: SnapshotItem[] = [];
    for (let rank = from; rank < to;) {
      const { ref, start } = this.#findScannedLeaf(rank);
      const { leaf } = this.node(ref) as LeafNode;
      for (const end = Math.min(to, start + leaf.items); rank < end; rank++)
        items.push(this.readItem(leaf.entryAt(rank - start)));
    }
    return items;
  }

  /** Returns the node of this level that holds the item `rank`, and the rank of the node's first item. */
  nodeAt(rank: number, level: number): NodePlace {
    let ref = this.top as NodeRef;
    let start = 0;
    while (this.levelOf(ref) > level) {
      const { inner } = this.node(ref) as InnerNode;
      const child = inner.indexOfRank(rank - start);
      start += inner.starts[child] as number;
      ref = inner.childAt(child);
    }
    return { ref, start };
  }

  /**
   * Returns the first key of the first leaf that starts more than `bytes` after the leaf of `key`, or null if
   * there is no such leaf.
   */
  findKeyAfter(key: Uint8Array, bytes: number): Uint8Array | null {
    const { rank } = this.seek(key);
    if (rank === this.length) return null;
    const offset = this.#measureToLeaf('items', rank).bytes;
    const { items, leaf } = this.#measureToLeaf('bytes', offset + bytes);
    const end = items + leaf.items;
    return end === this.length ? null : this.#keyAt(this.node(this.nodeAt(end, 0).ref), 0);
  }

  levelOf(ref: NodeRef): number {
    return ref.level ?? this.node(ref).level;
  }

  /** Returns the CRC-32 of the last key in a subtree. */
  lastKeyCrc(ref: NodeRef): number {
    const { lastKeyCrc } = ref;
    if (lastKeyCrc !== undefined) return lastKeyCrc;
    const node = this.node(ref);
    if ('inner' in node) return this.lastKeyCrc(node.inner.lastChild);
    return this.#source.hasher.crc32(this.#keyAt(node, node.leaf.items - 1));
  }

  /** @param keepsLeaf true to cache a leaf. Inner nodes are always cached. */
  node(ref: NodeRef, keepsLeaf = false): TreeNode {
    const { cache } = this.#source;
    const { name } = ref;
    const cached = cache.get(name) as TreeNode | undefined;
    if (cached !== undefined) return cached;
    if (!keepsLeaf && this.#lastScannedLeaf?.name === name) return this.#lastScannedLeaf;
    const { checked, size } = this.#read(ref);
    const chunk = checked.chunk as Leaf | InnerChunk;
    if (chunk.kind === 'leaf') {
      const node = { name, level: 0, keys: [], leaf: chunk };
      const bytes = VALUE_COST + size + ENTRY_COST * chunk.items + CHILD_COST * chunk.splits.length;
      if (keepsLeaf) cache.add(name, node, bytes);
      else this.#lastScannedLeaf = node;
      return node;
    }
    const node = { name, level: chunk.level, keys: [], inner: chunk, visited: [] };
    cache.add(name, node, VALUE_COST + size + 2 * ENTRY_COST * chunk.count);
    return node;
  }

  /**
   * Returns the item of a leaf's entry. Its bytes may be those of the cache.
   * @param keeps true to cache a split item.
   */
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

  #findScannedLeaf(rank: number): NodePlace {
    const last = this.#lastScannedPlace;
    if (last !== null && last.start <= rank && rank < last.start + last.ref.items) return last;
    this.#lastScannedPlace = this.nodeAt(rank, 0);
    return this.#lastScannedPlace;
  }

  /**
   * Returns the leaf at a position in the tree, or else the last leaf, with the totals of the subtrees before
   * it.
   */
  #measureToLeaf(unit: 'items' | 'bytes', position: number): { leaf: NodeRef; items: number; bytes: number } {
    const before = { items: 0, bytes: 0 };
    let ref = this.top as NodeRef;
    while (this.levelOf(ref) > 0) {
      const { inner } = this.node(ref) as InnerNode;
      ref = inner.childAt(0);
      for (let next = 1; next < inner.count && before[unit] + ref[unit] <= position; next++) {
        before.items += ref.items;
        before.bytes += ref.bytes;
        ref = inner.childAt(next);
      }
    }
    return { leaf: ref, ...before };
  }

  #visitChild(node: InnerNode, at: number): ChildEntry {
    let child = node.visited[at];
    if (child === undefined) {
      child = node.inner.childAt(at);
      node.visited[at] = child;
      this.#source.cache.grow(node.name, node, CHILD_COST);
    }
    return child;
  }

  /**
   * Returns the index of the first child or entry whose key is at least `key`, or the last index if there is
   * none.
   */
  #ceilingIndex(node: TreeNode, count: number, key: Uint8Array): number {
    let low = 0;
    for (let high = count - 1; low < high;) {
      const middle = (low + high) >> 1;
      if (this.#compareKeyAt(node, middle, key) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #compareKeyAt(node: TreeNode, at: number, key: Uint8Array): number {
    const chunk = 'inner' in node ? node.inner : node.leaf;
    return chunk.compareKeyAt(at, key) ?? compareBytes(this.#keyAt(node, at), key);
  }

  /** Returns the key of a leaf's entry, or the last key of an inner node's child. */
  #keyAt(node: TreeNode, at: number): Uint8Array {
    const remembered = node.keys[at];
    if (remembered !== undefined) return remembered;
    let found: Uint8Array;
    if ('inner' in node) {
      const child = this.node(node.inner.childAt(at));
      found = this.#keyAt(child, ('inner' in child ? child.inner.count : child.leaf.items) - 1);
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
    const { chunk, below } = this.#read(expected).checked;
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

  #read(expected: ExpectedChunk): { readonly checked: CheckedChunk; readonly size: number } {
    const found = this.#source.read(expected.name);
    if (found === null) return this.#fail(new DamagedChunk(expected.name, 'it is missing or damaged'));
    // A cached view of a larger buffer would hold memory that the cache does not count.
    const bytes = found.buffer.byteLength > found.length ? new Uint8Array(found) : found;
    try {
      return { checked: checkChunk(bytes, expected, this.format, this.#source.hasher), size: bytes.length };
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
