import { type ItemCursor, invariant, type SnapshotSpan } from '@smalti/core';
import {
  currentExpiry,
  currentKey,
  currentSection,
  EXPIRY_HEAD_BYTES,
  PLAIN_HEAD_BYTES,
} from '../items/value.ts';
import { Generation, leavesOf, OrderedTree, textOrder } from '../tree/index.ts';
import type { KvInteger } from '../values/integer.ts';
import { expiryOf, type KvItem, memoryOf, textOf } from '../values/item.ts';
import type { TextRunWriter } from '../values/text-run.ts';
import { Block } from './block.ts';
import { ItemReader } from './item-reader.ts';

/** A block and its key range: `from` is inclusive, and `to` is exclusive, or undefined for the last block. */
interface BlockRange {
  readonly block: Block;
  readonly from: string;
  readonly to: string | undefined;
}

/**
 * A map of latin1 strings (one character per byte), in the unsigned byte order of the keys. Entries are
 * packed into blocks and decoded on each read, so ten million entries take little more memory than their
 * characters, and cost no garbage collection time.
 *
 * Clones take O(1), and share every block that neither side has written since. When all but one are released,
 * the remaining map writes its blocks in place again.
 */
export class PackedMap {
  /**
   * The blocks, by the lower bound of their key range. The first bound is `''`, and that block always exists.
   */
  #tree: OrderedTree<string, Block> | null;
  /**
   * The number of unreleased maps that may share blocks: this map, and all that are related to it by cloning.
   */
  #sharers = { count: 1 };
  #generation = new Generation();
  #size = 0;
  #memoryBytes = 0;
  /** The block of the last lookup, which often holds the next key too. */
  #cachedRange: BlockRange | null = null;
  /** Incremented whenever a key is added or removed, or a block is copied. */
  #changeCount = 0;

  constructor(blocks?: OrderedTree<string, Block>) {
    this.#tree = blocks ?? new OrderedTree<string, Block>(textOrder);
    if (blocks === undefined) this.#blocks.set('', new Block(this.#generation));
  }

  get size(): number {
    return this.#size;
  }

  /** The estimated memory of the map, in bytes. */
  get memory(): number {
    return this.#memoryBytes;
  }

  /** Returns a copy-on-write clone. Writes to either map do not affect the other. */
  clone(): PackedMap {
    // The blocks that this map has created are shared from now on.
    this.#generation = new Generation();
    const copy = new PackedMap(this.#blocks.clone());
    copy.#sharers = this.#sharers;
    this.#sharers.count++;
    copy.#size = this.#size;
    copy.#memoryBytes = this.#memoryBytes;
    return copy;
  }

  /**
   * Releases the map: it and its iterators throw afterwards. Until it is released, its clones never write a
   * shared block in place.
   */
  release(): void {
    if (this.#tree === null) return;
    this.#tree = null;
    this.#cachedRange = null;
    this.#changeCount++;
    this.#sharers.count--;
  }

  get(key: string): KvItem | undefined {
    const { block } = this.#findRange(key);
    const at = block.find(key);
    return at < 0 ? undefined : block.itemAt(at);
  }

  /** Returns the key's expiry: null for never, undefined if the key is absent. */
  expiry(key: string): KvInteger | null | undefined {
    const { block } = this.#findRange(key);
    const at = block.find(key);
    return at < 0 ? undefined : block.expiryAt(at);
  }

  /**
   * Stores the item, and returns the key's previous {@link expiry}.
   * @param spareHeap the heap bytes available for pending writes, which avoid copying shared blocks, and
   * likewise for overwritten values, which avoid decoding the other loaded values of their block.
   */
  set(key: string, item: KvItem, spareHeap = 0): KvInteger | null | undefined {
    const range = this.#writableBlock(this.#findRange(key), spareHeap);
    const { block } = range;
    const at = block.find(key);
    this.#memoryBytes += memoryOf(key.length, textOf(item).length, expiryOf(item) !== null);
    if (at < 0) {
      this.#insert(range, -1 - at, key, item);
      return undefined;
    }
    const before = block.expiryAt(at);
    this.#memoryBytes -= memoryOf(key.length, block.lengthAt(at), before !== null);
    block.replace(at, item);
    block.limitDeadBytes(spareHeap / this.#blocks.size);
    return before;
  }

  /**
   * Removes the key, and returns its previous {@link expiry}.
   * @param spareHeap as for {@link set}.
   */
  delete(key: string, spareHeap = 0): KvInteger | null | undefined {
    const found = this.#findRange(key);
    const at = found.block.find(key);
    if (at < 0) return undefined;
    const range = this.#writableBlock(found);
    const { block } = range;
    const before = block.expiryAt(at);
    this.#memoryBytes -= memoryOf(key.length, block.lengthAt(at), before !== null);
    block.remove(at);
    block.limitDeadBytes(spareHeap / this.#blocks.size);
    this.#size--;
    this.#changeCount++;
    this.#dropOrMerge(range);
    return before;
  }

  /** Returns true if all keys sort before the cursor's current key. */
  precedes(item: ItemCursor): boolean {
    return this.#lastRange().block.precedes(item);
  }

  /**
   * Appends the cursor's current item, which all keys must {@link precedes | precede}, and the further items
   * of its section. Returns true if the cursor has stopped at an item of another section, and false if it has
   * ended.
   *
   * @param expiries receives the expiring keys.
   * @param runs receives the long values.
   * @throws DecodeError if a value is invalid. The map is then unusable.
   */
  appendFrom(
    item: ItemCursor,
    expiries: { add(key: string, at: KvInteger): void },
    runs: TextRunWriter,
  ): boolean {
    const section = currentSection(item);
    let { block } = this.#writableBlock(this.#lastRange());
    let [count, memory, hasMore] = [0, 0, true];
    for (; hasMore && currentSection(item) === section; hasMore = item.next()) {
      const at = currentExpiry(item);
      if (at !== null) expiries.add(currentKey(item), at);
      if (block.isFull) {
        block.indexKeys();
        block = this.#addBlockAfter(this.#lastRange(), currentKey(item));
      }
      const textFrom = item.valueFrom + (at === null ? PLAIN_HEAD_BYTES : EXPIRY_HEAD_BYTES);
      block.appendCurrent(item, textFrom, runs);
      memory += memoryOf(item.keyTo - item.keyFrom - 1, item.valueTo - textFrom, at !== null);
      count++;
    }
    block.indexKeys();
    this.#size += count;
    this.#memoryBytes += memory;
    this.#changeCount++;
    return hasMore;
  }

  /**
   * Iterates from `from`, which need not exist. Concurrent writes are allowed: a key is yielded if it exists
   * when it is reached.
   */
  entries(from = ''): IterableIterator<[key: string, item: KvItem]> {
    return this.#walk(from, (key, block, at) => [key, block.itemAt(at)]);
  }

  /** Like `entries`, without the values. */
  keys(from = ''): IterableIterator<string> {
    return this.#walk(from, (key) => key);
  }

  /**
   * Returns a key that is about `share` of the way through the map, from 0 to below 1. Every key has some
   * `share`.
   */
  keyNear(share: number): string {
    const place = share * this.#blocks.size;
    const [from, block] = this.#blocks.at(Math.floor(place)) as [string, Block];
    return block.size === 0 ? from : block.keyAt(Math.floor((place % 1) * block.size));
  }

  /**
   * Returns a reader of snapshot items that skips the first `skipped`. The map must not be written while the
   * reader is in use.
   */
  reader(skipped = 0): ItemReader {
    return new ItemReader(this.#allBlocks(), skipped);
  }

  /**
   * Yields the snapshot spans of the blocks, for the items of that section. The map must not be written
   * meanwhile.
   */
  *spans(section: number): Generator<SnapshotSpan, void> {
    for (const block of this.#allBlocks()) {
      const parts = block.partSpans(section);
      if (parts !== null) yield* parts;
      else if (block.size > 0) yield block.span(section);
    }
  }

  *#allBlocks(): Generator<Block, undefined> {
    for (const { size, items } of leavesOf(this.#blocks)) {
      for (let i = 0; i < size; i++) yield items[i] as Block;
    }
  }

  get #blocks(): OrderedTree<string, Block> {
    invariant(this.#tree !== null, 'strings are not used after they were released');
    return this.#tree;
  }

  *#walk<T>(from: string, give: (key: string, block: Block, at: number) => T): Generator<T, undefined> {
    let { block, to } = this.#findRange(from);
    let at = lowerBound(block, from);
    for (;;) {
      while (at === block.size) {
        if (to === undefined) return;
        const next: string = to;
        ({ block, to } = this.#findRange(next));
        at = lowerBound(block, next);
      }
      const changes = this.#changeCount;
      const key = block.keyAt(at);
      yield give(key, block, at);
      at++;
      if (changes === this.#changeCount) continue;
      ({ block, to } = this.#findRange(key));
      at = lowerBound(block, key) + (block.find(key) < 0 ? 0 : 1);
    }
  }

  #findRange(key: string): BlockRange {
    const near = this.#cachedRange;
    if (near !== null && near.from <= key && (near.to === undefined || key < near.to)) return near;
    const { leaf, at, edge } = this.#blocks.seek(key, false, true);
    const to = at < leaf.size ? leaf.keys[at] : edge;
    if (at > 0) {
      this.#cachedRange = { block: leaf.items[at - 1] as Block, from: leaf.keys[at - 1] as string, to };
      return this.#cachedRange;
    }
    // A tree leaf's first keys may have been deleted. The block for this key is then the last one in the
    // previous leaf.
    const [from, block] = this.#blocks.entries(key, true).next().value as [string, Block];
    this.#cachedRange = { block, from, to };
    return this.#cachedRange;
  }

  #lastRange(): BlockRange {
    if (this.#cachedRange !== null && this.#cachedRange.to === undefined) return this.#cachedRange;
    const [from, block] = this.#blocks.entries(undefined, true).next().value as [string, Block];
    this.#cachedRange = { block, from, to: undefined };
    return this.#cachedRange;
  }

  #writableBlock(range: BlockRange, spareHeap = 0): BlockRange {
    const { block } = range;
    if (this.#sharers.count === 1) block.own();
    else if (block.era !== this.#generation) {
      const allowance = Math.floor(spareHeap / this.#blocks.size);
      return this.#setBlock(range, block.copy(this.#generation, this.#changeCount, allowance));
    }
    return range;
  }

  /** Sets the block for a key range. */
  #setBlock({ from, to }: BlockRange, block: Block): BlockRange {
    this.#blocks.set(from, block);
    this.#changeCount++;
    this.#cachedRange = { block, from, to };
    return this.#cachedRange;
  }

  /** Adds a block after the given one, for the keys starting at `from`. */
  #addBlockAfter({ block, to }: BlockRange, from: string): Block {
    return this.#setBlock({ block, from, to }, new Block(this.#generation, block.bytes)).block;
  }

  #insert(range: BlockRange, at: number, key: string, item: KvItem): void {
    const { block } = range;
    this.#size++;
    this.#changeCount++;
    if (!block.isFull) {
      block.insert(at, key, item);
    } else if (at === block.size) {
      // Start a new block instead of splitting, so that keys inserted in order leave full blocks.
      this.#addBlockAfter(range, key).insert(0, key, item);
    } else {
      const middle = block.size >> 1;
      const [low, high] = [
        block.part(0, middle, this.#generation),
        block.part(middle, block.size, this.#generation),
      ];
      this.#blocks.set(high.keyAt(0), high);
      this.#setBlock({ ...range, to: high.keyAt(0) }, low);
      if (at <= middle) low.insert(at, key, item);
      else high.insert(at - middle, key, item);
    }
  }

  /** After a removal, drops the block if it is empty, or merges it with the next one if it is small. */
  #dropOrMerge(range: BlockRange): void {
    const { block, from, to } = range;
    if (!block.isSmall) return;
    if (block.size === 0 && from !== '') {
      this.#blocks.delete(from);
      this.#cachedRange = null;
      return;
    }
    const next = to === undefined ? undefined : this.#blocks.get(to);
    if (to === undefined || next === undefined || !block.takes(next)) return;
    this.#blocks.delete(to);
    this.#setBlock(range, block.joined(next, this.#generation));
    // The cached key range is stale, because the block's range has grown.
    this.#cachedRange = null;
  }
}

/** Returns the number of keys in the block that sort before `key`. */
function lowerBound(block: Block, key: string): number {
  const at = block.find(key);
  return at < 0 ? -1 - at : at;
}
