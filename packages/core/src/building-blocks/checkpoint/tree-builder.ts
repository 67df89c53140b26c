import { ByteWriter, varintBytes } from '../../codec/byte-writer.ts';
import { compareBytes } from '../../codec/compare-bytes.ts';
import { toHex } from '../../codec/hex.ts';
import type { SnapshotItem } from '../../contracts/machine/state-machine.ts';
import type { ChunkName } from '../../contracts/storage/snapshot-store.ts';
import { invariant } from '../../errors/invariant.ts';
import type { Hasher } from '../../ports/hasher.ts';
import { boundaryHash, isBoundaryAfter } from './boundary.ts';
import { ChunkKind, inlineBytes, LEAF_HEADER_BYTES, writeEntry } from './chunk-codec.ts';
import { type ChunkMemory, unpooledMemory } from './chunk-memory.ts';
import { NAME_BYTES, nameNewChunk } from './chunk-name.ts';
import { decodeFrontier, isBeforeFrontier } from './conversion.ts';
import { type CheckpointFormat, maxInnerKeyBytes, type NodeSizes, sizesOf } from './format.ts';
import { childBytes, type LastKey, writeChild } from './inner-chunk.ts';
import { Outline, type Subtree } from './outline.ts';
import { type CutChunk, cutSplitItem, splitChunkBytes, splitLength } from './split-item.ts';

/** A tree of chunks, as described in the root. */
export interface Tree {
  /** The name of the top node, or null if there are no items. */
  readonly top: ChunkName | null;
  readonly items: number;
  /**
   * The size of all chunks of the tree, in bytes. A chunk that occurs in several places counts once for each.
   */
  readonly bytes: number;
}

/** A node that is still being filled. */
interface OpenNode {
  readonly writer: ByteWriter;
  /**
   * True for a leaf whose first key is before the frontier, and for an inner node whose first entry has a
   * key.
   */
  readonly isKeyed: boolean;
  readonly sizes: NodeSizes;
  /** The number of children, or of items in a leaf. */
  count: number;
  items: number;
  /** The size of the node's descendants, in bytes. */
  below: number;
  /** The child that was added last, for inner nodes. */
  child: Subtree | null;
  /** Null for a leaf, and for a node with a child from a tree on disk. */
  outline: Outline | null;
  /** The number of items in the tree up to the end of this node. */
  end: number;
  /** A leaf's last key, and its CRC-32. */
  lastKey: Uint8Array | null;
  crc: number;
}

/**
 * Builds a Merkle tree bottom-up from items in canonical order. It emits each chunk as soon as it is
 * complete, children before parents, and holds only the open node of each level. The output depends only on
 * the items and the format.
 */
export class TreeBuilder {
  readonly #format: CheckpointFormat;
  readonly #frontier: Uint8Array | null;
  readonly #hasher: Hasher;
  readonly #memory: ChunkMemory;
  readonly #emit: (chunk: CutChunk) => void;
  readonly #openNodes: (OpenNode | undefined)[] = [];
  /** One writer per level, reused for each node of that level. */
  readonly #writers: ByteWriter[] = [];
  /** The number of levels, from the leaves up, that have a completed node. */
  #closedLevels = 0;
  #lastKey: Uint8Array | null = null;
  #itemCount = 0;
  /** How many items, counted from the start, have influenced the chunk boundaries so far. */
  #lookaheadEnd = 0;
  #top: Subtree | null = null;

  /** `emit` is called synchronously with each completed chunk. */
  constructor(
    format: CheckpointFormat,
    hasher: Hasher,
    emit: (chunk: CutChunk) => void,
    memory: ChunkMemory = unpooledMemory,
  ) {
    this.#format = format;
    this.#frontier = decodeFrontier(format);
    this.#hasher = hasher;
    this.#memory = memory;
    this.#emit = emit;
  }

  /** The number of items added so far. */
  get items(): number {
    return this.#itemCount;
  }

  /**
   * After `finish`, the top node, whose subtrees a later builder can reuse with `graft`. Null if there are no
   * items.
   */
  get top(): Subtree | null {
    return this.#top;
  }

  /**
   * Adds an item. If the item is split, yields after each of its chunks, so that a large item can be
   * processed in steps.
   *
   * @throws InvariantError if its key is not greater than the previous key, which is a bug in the item
   * source.
   */
  *add(item: SnapshotItem): Generator<number, void> {
    if (this.addShort(item)) return;
    const crc = this.#acceptKey(item.key);
    const length = splitLength(item);
    const chunks = cutSplitItem(item, this.#format, this.#hasher, this.#memory);
    let next = chunks.next();
    while (next.done !== true) {
      this.#emit(next.value);
      yield next.value.bytes.length;
      next = chunks.next();
    }
    const bytes = 1 + varintBytes(length) + NAME_BYTES;
    const node = this.#leafFor(item.key, bytes);
    writeEntry(node.writer, { length, top: next.value });
    this.#onItemAdded(node, bytes, splitChunkBytes(length, this.#format), crc);
  }

  /**
   * Adds an item that fits in a leaf, as most items do. This fast path needs no generator. Returns false, and
   * adds nothing, if the item does not fit.
   *
   * @throws InvariantError as {@link add} does.
   */
  addShort(item: SnapshotItem): boolean {
    const bytes = inlineBytes(item);
    if (bytes > this.#format.maxBytes - LEAF_HEADER_BYTES) return false;
    const crc = this.#acceptKey(item.key);
    const node = this.#leafFor(item.key, bytes);
    writeEntry(node.writer, item);
    this.#onItemAdded(node, bytes, 0, crc);
    return true;
  }

  /**
   * Adds a subtree of an earlier tree, as if its items had been added, but emits none of its chunks. The
   * formats of both trees must split those items into the same chunks. The subtree's items must be the next
   * items to add, and the `subtree.lookahead` items after the subtree must be the same as in the earlier tree
   * too. Returns false, and adds nothing, unless the next item would start a new tree node at the subtree's
   * level.
   */
  graft(subtree: Subtree): boolean {
    for (let level = 0; level <= subtree.level; level++)
      if (this.#openNodes[level] !== undefined) return false;
    this.#itemCount += subtree.items;
    this.#lookaheadEnd = Math.max(this.#lookaheadEnd, this.#itemCount + subtree.lookahead);
    this.#addToParent(subtree, this.#itemCount);
    return true;
  }

  /** Counts an item, checks that its key is greater than the previous key, and returns the key's CRC-32. */
  #acceptKey(key: Uint8Array): number {
    if (this.#lastKey !== null && compareBytes(this.#lastKey, key) >= 0) {
      const [shown, before] = [toHex(key.subarray(0, 40)), toHex(this.#lastKey.subarray(0, 40))];
      invariant(false, `snapshot items must be sorted by key, but ${shown} came after ${before}`);
    }
    this.#lastKey = key;
    this.#itemCount += 1;
    this.#lookaheadEnd = Math.max(this.#lookaheadEnd, this.#itemCount);
    return this.#hasher.crc32(key);
  }

  /** Closes the open nodes and returns the tree. Call it once, after the last item. */
  finish(): Tree {
    this.#lookaheadEnd = Number.POSITIVE_INFINITY;
    for (let level = 0; level <= this.#openNodes.length; level++) {
      const node = this.#openNodes[level];
      if (level > 0 && node?.count === 1 && level >= this.#closedLevels) {
        this.#top = node.child as Subtree;
        const { name, items, bytes } = this.#top;
        return { top: name, items, bytes };
      }
      if (node !== undefined) this.#closeNode(level, node, false);
    }
    return { top: null, items: 0, bytes: 0 };
  }

  /** Returns the open leaf, starting a new one if an entry of `bytes` would not fit. */
  #leafFor(key: Uint8Array, bytes: number): OpenNode {
    return this.#closeIfFull(0, bytes) ?? this.#openNode(0, isBeforeFrontier(key, this.#frontier));
  }

  /**
   * Closes the open node of a level if an entry of `bytes` would not fit. Returns the node if it stays open.
   */
  #closeIfFull(level: number, bytes: number): OpenNode | undefined {
    const open = this.#openNodes[level];
    if (open === undefined || open.writer.length + bytes <= this.#format.maxBytes) return open;
    this.#closeNode(level, open, false);
    return undefined;
  }

  #openNode(level: number, isKeyed: boolean): OpenNode {
    this.#writers[level] ??= new ByteWriter(this.#format.maxBytes);
    const writer = this.#writers[level].reset();
    if (level === 0) writer.u8(ChunkKind.leaf);
    else writer.u8(isKeyed ? ChunkKind.keyedInner : ChunkKind.inner).u8(level);
    const outline = level === 0 ? null : new Outline();
    const node = {
      writer,
      isKeyed,
      sizes: sizesOf(this.#format, isKeyed),
      count: 0,
      items: 0,
      below: 0,
      child: null,
      outline,
      end: 0,
      lastKey: null,
      crc: 0,
    };
    this.#openNodes[level] = node;
    return node;
  }

  #onItemAdded(leaf: OpenNode, bytes: number, below: number, crc: number): void {
    leaf.count += 1;
    leaf.items += 1;
    leaf.below += below;
    leaf.lastKey = this.#lastKey;
    leaf.crc = crc;
    leaf.end = this.#itemCount;
    if (isBoundaryAfter(boundaryHash(crc, 0), bytes, leaf.writer.length, leaf.sizes))
      this.#closeNode(0, leaf, true);
  }

  #closeNode(level: number, node: OpenNode, isAtBoundary: boolean): void {
    this.#openNodes[level] = undefined;
    const { length: size } = node.writer;
    invariant(size > LEAF_HEADER_BYTES && size <= this.#format.maxBytes, 'a node is within its bounds');
    const bytes = this.#memory.take(size);
    bytes.set(node.writer.finish());
    const name = nameNewChunk(bytes, this.#hasher);
    this.#emit({ name, bytes });
    const { items, below, outline, end } = node;
    const { crc } = node.child ?? node;
    outline?.close(bytes);
    const lookahead = this.#lookaheadEnd - end;
    const last = node.isKeyed ? this.#describeLastKey(node, isAtBoundary) : undefined;
    this.#addToParent({ name, items, bytes: below + size, last, level, crc, lookahead, outline }, end);
  }

  /**
   * `isSealed` is stored, so it must not come from the lookahead, which is only an upper bound after a graft.
   */
  #describeLastKey({ child, lastKey, crc }: OpenNode, isAtBoundary: boolean): LastKey | undefined {
    if (lastKey === null) {
      const last = child?.last;
      return last && { ...last, isSealed: isAtBoundary && last.isSealed };
    }
    const maxBytes = maxInnerKeyBytes(this.#format);
    const isTruncated = lastKey.length > maxBytes;
    // The key is copied, because the parent may close many batches of items later.
    const key = new Uint8Array(isTruncated ? lastKey.subarray(0, maxBytes) : lastKey);
    return { key, crc, isTruncated, isSealed: isAtBoundary };
  }

  #addToParent(child: Subtree, end: number): void {
    const level = child.level + 1;
    this.#closedLevels = Math.max(this.#closedLevels, level);
    const parent =
      this.#closeIfFull(level, childBytes(child, this.#openNodes[level]?.isKeyed === true)) ??
      this.#openNode(level, child.last !== undefined);
    const { writer, isKeyed, sizes } = parent;
    const sizeBefore = writer.length;
    writeChild(writer, child, isKeyed);
    parent.child = child;
    parent.count += 1;
    parent.items += child.items;
    parent.below += child.bytes;
    parent.end = end;
    const { noBoundaryBelow } = child;
    if (noBoundaryBelow === undefined) parent.outline?.add(child);
    else parent.outline = null;
    const size = writer.length;
    const provenBytes = isKeyed ? 0 : (noBoundaryBelow ?? 0);
    if (size < Math.max(sizes.minBytes, provenBytes)) return;
    if (isBoundaryAfter(boundaryHash(child.crc, level), size - sizeBefore, size, sizes))
      this.#closeNode(level, parent, true);
  }
}
