import { compareBytes } from '../../codec/compare-bytes.ts';
import type { ItemCursor } from '../../contracts/machine/item-cursor.ts';
import type { SnapshotItem } from '../../contracts/machine/state-machine.ts';
import type { ChunkName } from '../../contracts/storage/snapshot-store.ts';
import type { Hasher } from '../../ports/hasher.ts';
import type { Leaf } from './chunk-codec.ts';
import { DamagedChunk } from './damaged-chunk.ts';
import {
  type CheckedChunk,
  checkChunk,
  type ExpectedChunk,
  type NodeRef,
  type SplitItemChunk,
} from './expected-chunk.ts';
import type { CheckpointFormat } from './format.ts';
import type { Child, InnerChunk } from './inner-chunk.ts';
import { decodeSplitItem, mustSplit } from './split-item.ts';
import type { Tree } from './tree-builder.ts';

/**
 * One step of a walk: a request for the bytes of some chunks, or items in canonical order. If the step has a
 * `cursor`, the cursor reads the same items without copying them, and `items` creates them only on demand.
 */
export type WalkStep =
  | { readonly get: readonly ChunkName[] }
  | {
      readonly items: readonly SnapshotItem[];
      /** Returns a cursor that reads the same items in place. */
      cursor?(): ItemCursor;
    };

/**
 * A walk in progress. After a `get`, resume it with the bytes of each chunk in order, using null for a
 * missing chunk. After `items`, resume it without a value.
 */
export type Walk<T = void> = Generator<WalkStep, T, WalkAnswer>;
export type WalkAnswer = readonly (Uint8Array | null)[] | undefined;

/**
 * The number of chunks requested at once. With the tree height and {@link AHEAD_NODES}, this bounds the
 * memory of a walk.
 */
const MAX_BATCH_CHUNKS = 64;
/**
 * The children of this many inner nodes are announced together. A store then needs fewer reads, and a disk
 * thread that is scheduled late does not hold up the walk.
 */
const AHEAD_NODES = 4;
/** The maximum bytes of split items yielded at once, unless a single item is larger. */
const MAX_YIELD_BYTES = 256 * 1024;

/**
 * Walks a tree and yields its items, as views into the chunks' bytes. Each chunk is verified against its
 * parent, including item order and count, so the items yielded so far are valid even if the walk ends early.
 * The walk does no I/O: the caller fetches the chunks and decides when to pause.
 *
 * @throws DamagedChunk naming the chunk that is missing or invalid.
 */
export function* walkTree(tree: Tree, format: CheckpointFormat, hasher: Hasher): Walk {
  yield* observeWalk(tree, format, hasher, {});
}

/** A leaf whose items a walk has yielded. */
export interface WalkedLeaf extends Child {
  /** The key of the leaf's last item. */
  readonly lastKey: Uint8Array;
}

/** Receives what a walk knows besides its steps. */
export interface WalkObserver {
  /** Announces the chunks of a later `get`, so that they can be read while earlier items are processed. */
  readonly onUpcoming?: (names: readonly ChunkName[]) => void;
  /** Receives the leaves in order. */
  readonly onLeaf?: ((leaf: WalkedLeaf) => void) | undefined;
}

/** Walks a tree as {@link walkTree} does, and notifies an observer. */
export function* observeWalk(
  tree: Tree,
  format: CheckpointFormat,
  hasher: Hasher,
  observer: WalkObserver,
): Walk {
  if (tree.top === null) return;
  const walker = new TreeWalker(format, hasher, observer);
  const { top, items, bytes } = tree;
  yield* walker.walk([{ kind: 'node', name: top, level: null, items, bytes }], null);
}

/** The items of a leaf that has no split items. */
class LeafStep {
  readonly #leaf: Leaf;
  #items: readonly SnapshotItem[] | undefined;

  constructor(leaf: Leaf) {
    this.#leaf = leaf;
  }

  get items(): readonly SnapshotItem[] {
    this.#items ??= this.#leaf.entries as readonly SnapshotItem[];
    return this.#items;
  }

  cursor(): ItemCursor {
    return this.#leaf.cursor();
  }
}

class TreeWalker {
  readonly #format: CheckpointFormat;
  readonly #hasher: Hasher;
  readonly #observer: WalkObserver;
  #lastKey: Uint8Array | null = null;

  constructor(format: CheckpointFormat, hasher: Hasher, observer: WalkObserver) {
    this.#observer = observer;
    this.#format = format;
    this.#hasher = hasher;
  }

  /** @param parent the node whose children `nodes` are, or null for the top. */
  *walk(nodes: readonly ExpectedChunk[], parent: InnerChunk | null): Walk {
    for (let at = 0; at < nodes.length; at += MAX_BATCH_CHUNKS) {
      const end = at + MAX_BATCH_CHUNKS;
      const some = nodes.slice(at, end);
      this.#announce(nodes.slice(end, end + MAX_BATCH_CHUNKS));
      const chunks = yield* this.#fetchChunks(some);
      const belows: (readonly ExpectedChunk[])[] = [];
      for (const [i, { chunk }] of chunks.entries()) {
        if (i % AHEAD_NODES === 0) this.#lookAhead(chunks, belows, i + 2 * AHEAD_NODES);
        const below = belows[i] as readonly ExpectedChunk[];
        if (chunk.kind === 'leaf') {
          const leaf = some[i] as NodeRef;
          yield* this.#walkLeaf(leaf, chunk, below);
          const { name, items, bytes } = leaf;
          const lastKey = this.#lastKey as Uint8Array;
          this.#observer.onLeaf?.({ name, items, bytes, last: parent?.childAt(at + i).last, lastKey });
        } else {
          yield* this.walk(below, chunk as InnerChunk);
        }
      }
    }
  }

  /** Extends `belows` to the children of the chunks before `end`, and announces those of inner nodes. */
  #lookAhead(chunks: readonly CheckedChunk[], belows: (readonly ExpectedChunk[])[], end: number): void {
    for (const { chunk, below } of chunks.slice(belows.length, end)) {
      belows.push(below);
      if (chunk.kind !== 'leaf') this.#announce(below.slice(0, MAX_BATCH_CHUNKS));
    }
  }

  #announce(chunks: readonly ExpectedChunk[]): void {
    if (chunks.length > 0) this.#observer.onUpcoming?.(chunks.map(({ name }) => name));
  }

  /**
   * Yields a leaf's items in groups. Yielding all items at once could hold many large items in memory, and
   * yielding them singly would mean a separate wait for each item.
   */
  *#walkLeaf(leaf: ExpectedChunk, chunk: Leaf, below: readonly ExpectedChunk[]): Walk {
    if (below.length === 0) {
      // Decoding has checked the order within the leaf, so only its first key needs checking.
      const [first, last] = chunk.keyRange;
      this.#checkKeyOrder(leaf, first);
      this.#lastKey = last;
      yield new LeafStep(chunk);
      return;
    }
    const split = (below as readonly SplitItemChunk[])[Symbol.iterator]();
    let group: (SnapshotItem | SplitItemChunk)[] = [];
    let bytes = 0;
    for (const entry of chunk.entries) {
      const one = 'key' in entry ? entry : (split.next().value as SplitItemChunk);
      const length = 'length' in one ? one.length : 0;
      if (bytes > 0 && bytes + length > MAX_YIELD_BYTES) {
        yield* this.#yieldEntries(leaf, group);
        group = [];
        bytes = 0;
      }
      group.push(one);
      bytes += length;
    }
    yield* this.#yieldEntries(leaf, group);
  }

  *#yieldEntries(leaf: ExpectedChunk, group: readonly (SnapshotItem | SplitItemChunk)[]): Walk {
    const tops = group.filter((one) => 'kind' in one);
    const joined = (yield* this.#readSplitItems(tops))[Symbol.iterator]();
    const items = group.map((one) => ('kind' in one ? (joined.next().value as SnapshotItem) : one));
    for (const item of items) {
      this.#checkKeyOrder(leaf, item.key);
      this.#lastKey = item.key;
    }
    yield { items };
  }

  #checkKeyOrder(leaf: ExpectedChunk, key: Uint8Array): void {
    if (this.#lastKey === null || compareBytes(this.#lastKey, key) < 0) return;
    throw new DamagedChunk(leaf.name, 'its items are not sorted by key');
  }

  /**
   * Reassembles split items from their top chunks. Each segment has a known offset, so segments can be read
   * in any order.
   */
  *#readSplitItems(tops: readonly SplitItemChunk[]): Walk<SnapshotItem[]> {
    const items: Uint8Array[] = [];
    // The chunks still to read, each with its item and offset. A list is replaced by its children.
    let left = tops.map((chunk, of) => ({ chunk, of, at: 0 }));
    while (left.length > 0) {
      const now = left.slice(0, MAX_BATCH_CHUNKS);
      const got = yield* this.#fetchChunks(now.map(({ chunk }) => chunk));
      const more: typeof left = [];
      for (const [i, { of, at }] of now.entries()) {
        const { chunk, below } = got[i] as CheckedChunk;
        const { length } = tops[of] as SplitItemChunk;
        if (chunk.kind !== 'segment') {
          let from = at;
          for (const each of below as readonly SplitItemChunk[]) {
            more.push({ chunk: each, of, at: from });
            from += each.length;
          }
        } else if (chunk.bytes.length === length) {
          items[of] = chunk.bytes;
        } else {
          items[of] ??= new Uint8Array(length);
          items[of].set(chunk.bytes, at);
        }
      }
      left = [...more, ...left.slice(MAX_BATCH_CHUNKS)];
    }
    return tops.map((top, of) => this.#decodeSplitItem(top, items[of] as Uint8Array));
  }

  #decodeSplitItem(top: SplitItemChunk, bytes: Uint8Array): SnapshotItem {
    let item: SnapshotItem;
    try {
      item = decodeSplitItem(bytes);
    } catch (error) {
      throw new DamagedChunk(top.name, (error as Error).message, error);
    }
    if (!mustSplit(item, this.#format))
      throw new DamagedChunk(top.name, 'an item is split although it is small enough');
    return item;
  }

  *#fetchChunks(chunks: readonly ExpectedChunk[]): Walk<CheckedChunk[]> {
    const answer = yield { get: chunks.map(({ name }) => name) };
    return chunks.map((expected, i) => {
      const bytes = answer?.[i] ?? null;
      if (bytes === null) throw new DamagedChunk(expected.name, 'it is missing');
      return checkChunk(bytes, expected, this.#format, this.#hasher);
    });
  }
}
