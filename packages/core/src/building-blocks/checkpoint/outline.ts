import { decodeChunk } from './chunk-codec.ts';
import type { Child } from './inner-chunk.ts';

/**
 * A completed node of a Merkle tree, with everything that a later tree needs to reuse it without reading its
 * items.
 */
export interface Subtree extends Child {
  /** 0 for a leaf. */
  readonly level: number;
  /** The CRC-32 of the subtree's last key, which decides whether the parent node ends after this subtree. */
  readonly crc: number;
  /**
   * The number of items after the subtree that influenced where the subtree ends. The value is 0 if the
   * subtree ends at a content-defined boundary. It is greater if a node ended because the next entry did not
   * fit, and infinite if a node ended at the end of the tree.
   */
  readonly lookahead: number;
  /** Null for a leaf, and for a node whose children are not remembered. */
  readonly outline: Outline | null;
  /**
   * Present for a subtree on disk, whose `crc` may cost a read. An unkeyed parent that has fewer than this
   * many bytes with this subtree is known not to end after it, so the CRC is not needed.
   */
  readonly noBoundaryBelow?: number;
}

/**
 * The children of an inner node, kept in memory between checkpoints so that reusing them needs no I/O. It
 * takes about 60 bytes per child besides the keys, and successive trees share the outlines of their common
 * subtrees.
 */
export class Outline {
  /** The encoded node, which holds the children's names and sizes. */
  #chunk = new Uint8Array(0);
  readonly #crcs: number[] = [];
  readonly #lookaheads: number[] = [];
  readonly #outlines: (Outline | null)[] = [];

  add({ level, crc, lookahead, outline }: Subtree): void {
    this.#crcs.push(crc);
    this.#lookaheads.push(lookahead);
    if (level > 0) this.#outlines.push(outline);
  }

  /** Completes the outline with a copy of the encoded node. */
  close(chunk: Uint8Array): void {
    this.#chunk = new Uint8Array(chunk);
  }

  children(): readonly Subtree[] {
    const chunk = decodeChunk(this.#chunk);
    if (chunk.kind !== 'inner') return [];
    return chunk.children.map(({ name, items, bytes, last }, i) => ({
      name,
      items,
      bytes,
      last,
      level: chunk.level - 1,
      crc: this.#crcs[i] as number,
      lookahead: this.#lookaheads[i] as number,
      outline: this.#outlines[i] ?? null,
    }));
  }
}
