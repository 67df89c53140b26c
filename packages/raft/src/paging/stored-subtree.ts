import type { ChunkName } from '@smalti/core';
import type { NodeRef } from '@smalti/core/internal';
import {
  ChildEntry,
  childBytes,
  INNER_HEADER_BYTES,
  type LastKey,
  maxChildBytes,
  Outline,
  type Subtree,
  sizesOf,
} from '@smalti/core/internal';
import type { InnerNode, StoredTree } from './stored-tree.ts';

/**
 * A subtree of a stored checkpoint, for a cutter to reuse. Its CRC and its lookahead may cost reads, so they
 * are derived on demand. The top of a tree has no entry and so no `last`, but its lookahead is infinite, so
 * it is never grafted.
 */
export class StoredSubtree implements Subtree {
  readonly items: number;
  readonly bytes: number;
  readonly level: number;
  readonly noBoundaryBelow: number;
  readonly keyedEntry: Uint8Array | undefined;
  readonly #tree: StoredTree;
  readonly #ref: NodeRef;
  /** The rank of the first item. */
  readonly #firstRank: number;
  #crc: number | undefined;
  #lookahead: number | undefined;

  constructor(tree: StoredTree, ref: NodeRef, start = 0, noBoundaryBelow = 0) {
    this.items = ref.items;
    this.bytes = ref.bytes;
    this.level = tree.levelOf(ref);
    this.noBoundaryBelow = noBoundaryBelow;
    this.keyedEntry = ref instanceof ChildEntry ? ref.viewKeyedEntry() : undefined;
    this.#tree = tree;
    this.#ref = ref;
    this.#firstRank = start;
  }

  get name(): ChunkName {
    return this.#ref.name;
  }

  get last(): LastKey | undefined {
    return this.#ref instanceof ChildEntry ? this.#ref.last : undefined;
  }

  get crc(): number {
    this.#crc ??= this.#tree.lastKeyCrc(this.#ref);
    return this.#crc;
  }

  /** This is an upper bound, from inner nodes alone. A larger lookahead only makes the cutter reuse less. */
  get lookahead(): number {
    this.#lookahead ??= lookaheadOf(this.#tree, this.#ref, this.#firstRank);
    return this.#lookahead;
  }

  get outline(): Outline | null {
    return this.level === 0 ? null : new StoredOutline(this.#tree, this.#ref, this.#firstRank);
  }
}

class StoredOutline extends Outline {
  readonly #tree: StoredTree;
  readonly #ref: NodeRef;
  readonly #firstRank: number;

  constructor(tree: StoredTree, ref: NodeRef, start: number) {
    super();
    this.#tree = tree;
    this.#ref = ref;
    this.#firstRank = start;
  }

  /**
   * An unkeyed node went on after each child but the last, which proves that a node of at most that size
   * class goes on there too.
   */
  override children(): readonly Subtree[] {
    const { children, starts, isKeyed } = (this.#tree.node(this.#ref) as InnerNode).inner;
    const { minBytes, targetBytes } = sizesOf(this.#tree.format, false);
    let size = INNER_HEADER_BYTES;
    return children.map((child, i) => {
      const start = this.#firstRank + (starts[i] as number);
      if (isKeyed) return new StoredSubtree(this.#tree, child, start);
      size += childBytes(child, false);
      const provesNothing = i === children.length - 1 || size < minBytes;
      const proven = size < targetBytes ? /* mark: boundary-proof */ targetBytes : Number.POSITIVE_INFINITY;
      return new StoredSubtree(this.#tree, child, start, provesNothing ? 0 : proven);
    });
  }
}

function lookaheadOf(tree: StoredTree, ref: NodeRef, start: number): number {
  const end = start + ref.items;
  if (end === tree.length) return Number.POSITIVE_INFINITY;
  if (ref instanceof ChildEntry && ref.isSealed) return 0;
  // A leaf may have ended because the next item did not fit.
  if (tree.levelOf(ref) === 0) return /* mark: leaf-lookahead */ 1;
  const { encoded, isKeyed, lastChild, level } = (tree.node(ref) as InnerNode).inner;
  // Any child would have fitted, so the node ended at a content-defined boundary.
  if (encoded.length + maxChildBytes(tree.format, isKeyed) <= tree.format.maxBytes)
    return lookaheadOf(tree, lastChild, end - lastChild.items);
  const next = tree.nodeAt(end, level - 1).ref;
  return next.items + lookaheadOf(tree, next, end);
}
