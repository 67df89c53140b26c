import type { SnapshotItem } from '@smalti/core';
import type { Block } from './block.ts';

/** Reads the entries of blocks as snapshot items, in order. The blocks must not be written meanwhile. */
export class ItemReader {
  readonly #blocks: Iterator<Block, undefined>;
  #block: Block | undefined;
  /** The number of items already read from the current block. */
  #readInBlock = 0;
  #itemIndex = 0;

  constructor(blocks: Iterator<Block, undefined>, skipped: number) {
    this.#blocks = blocks;
    this.#block = blocks.next().value;
    this.skip(skipped);
  }

  /** The number of items already read or skipped. */
  get at(): number {
    return this.#itemIndex;
  }

  /** Skips `count` items. */
  skip(count: number): void {
    this.#itemIndex += count;
    this.#readInBlock += count;
    while (this.#block !== undefined && this.#readInBlock >= this.#block.size) {
      this.#readInBlock -= this.#block.size;
      this.#block = this.#blocks.next().value;
    }
  }

  /** Appends up to `max` items to `found`. */
  read(max: number, found: SnapshotItem[]): void {
    let left = max;
    while (left > 0 && this.#block !== undefined) {
      const end = Math.min(this.#block.size, this.#readInBlock + left);
      this.#block.addItems(this.#readInBlock, end, found);
      left -= end - this.#readInBlock;
      this.#itemIndex += end - this.#readInBlock;
      this.#readInBlock = end;
      if (end < this.#block.size) return;
      this.#block = this.#blocks.next().value;
      this.#readInBlock = 0;
    }
  }
}
