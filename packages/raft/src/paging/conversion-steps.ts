import { decodeFrontier } from '@smalti/core/internal';
import { fitFrontier, keysToConvert } from '../cutting/conversion-ranges.ts';
import type { StoredTree } from './stored-tree.ts';

/** The growth of the state lengthens a step up to this factor. */
const MAX_STEP_FACTOR = 4;

/** Chooses how far the next checkpoint should convert a paged state to format 2. */
export class ConversionSteps {
  readonly #probe: (read: () => void) => void;
  #tree: StoredTree | null = null;
  /** The size of the tree in which the frontier last moved, in bytes. */
  #bytesAtMove = 0;
  #growthBytes = 0;
  /** Undefined until it has been computed for the current tree. */
  #next: Uint8Array | 'all' | null | undefined;

  /** @param probe runs reads, and swallows their errors. */
  constructor(probe: (read: () => void) => void) {
    this.#probe = probe;
  }

  /** Records the tree from which the state machine reads. */
  follow(tree: StoredTree): void {
    const bytes = tree.top?.bytes ?? 0;
    const before = this.#tree;
    this.#growthBytes = before === null ? 0 : Math.max(0, bytes - this.#bytesAtMove);
    if (before === null || keysToConvert(before.format, tree.format) !== 'none') this.#bytesAtMove = bytes;
    this.#tree = tree;
    this.#next = undefined;
  }

  /** The step includes the tree's growth, because appends could otherwise outrun the frontier. */
  nextFrontier(stepBytes: number): Uint8Array | 'all' | null {
    const tree = this.#tree;
    if (tree === null) return null;
    if (this.#next === undefined) {
      this.#next = null;
      this.#probe(() => {
        const bytes = Math.min(stepBytes + this.#growthBytes, MAX_STEP_FACTOR * stepBytes);
        this.#next = advanceFrontier(tree, bytes) ?? 'all';
      });
    }
    return this.#next;
  }
}

function advanceFrontier(tree: StoredTree, bytes: number): Uint8Array | null {
  const current = decodeFrontier(tree.format);
  if (current === null) return null;
  const key = tree.findKeyAfter(current, bytes);
  return key === null ? null : fitFrontier(key, current);
}
