import { childBytes } from '../../building-blocks/checkpoint/chunk-codec.ts';
import { Outline, type Subtree } from '../../building-blocks/checkpoint/outline.ts';
import type { ChunkName } from '../../contracts/storage/snapshot-store.ts';
import type { InnerNode, NodeRef, StoredTree } from './stored-tree.ts';

/** The size of an inner node's header, and the maximum size of its entry for one child, in bytes. */
const INNER_HEAD_BYTES = 2;
const MAX_CHILD_BYTES = 48;

/** A subtree of a stored checkpoint, for a cutter to reuse. The CRC and the lookahead are not stored, so they are derived on demand. */
export class StoredSubtree implements Subtree {
  readonly name: ChunkName;
  readonly items: number;
  readonly bytes: number;
  readonly level: number;
  readonly noBoundaryBelow: number;
  readonly #tree: StoredTree;
  readonly #ref: NodeRef;
  /** The rank of the first item. */
  readonly #firstRank: number;
  #crc: number | undefined;
  #lookahead: number | undefined;

  constructor(tree: StoredTree, ref: NodeRef, start = 0, noBoundaryBelow = 0) {
    this.name = ref.name;
    this.items = ref.items;
    this.bytes = ref.bytes;
    this.level = tree.levelOf(ref);
    this.noBoundaryBelow = noBoundaryBelow;
    this.#tree = tree;
    this.#ref = ref;
    this.#firstRank = start;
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

  /** The stored node went on after each child but the last, which proves that a node of at most that size class goes on there too. */
  override children(): readonly Subtree[] {
    const { children, starts } = this.#tree.node(this.#ref) as InnerNode;
    const { minBytes, targetBytes } = this.#tree.format;
    let size = INNER_HEAD_BYTES;
    return children.map((child, i) => {
      size += childBytes(child);
      const provesNothing = i === children.length - 1 || size < minBytes;
      const proven = size < targetBytes ? /* mark: boundary-proof */ targetBytes : Number.POSITIVE_INFINITY;
      const start = this.#firstRank + (starts[i] as number);
      return new StoredSubtree(this.#tree, child, start, provesNothing ? 0 : proven);
    });
  }
}

function lookaheadOf(tree: StoredTree, ref: NodeRef, start: number): number {
  const end = start + ref.items;
  if (end === tree.length) return Number.POSITIVE_INFINITY;
  // A leaf may have ended because the next item did not fit.
  if (tree.levelOf(ref) === 0) return /* mark: leaf-lookahead */ 1;
  const { children, starts, size, level } = tree.node(ref) as InnerNode;
  // Any child would have fitted, so the node ended at a content-defined boundary.
  if (size + /* mark: inner-lookahead */ MAX_CHILD_BYTES <= tree.format.maxBytes)
    return lookaheadOf(tree, children.at(-1) as NodeRef, start + (starts.at(-1) as number));
  const next = tree.nodeAt(end, level - 1).ref;
  return next.items + lookaheadOf(tree, next, end);
}
