import type { PartName } from '@smalti/core';

/** How many names are remembered: about 2 MiB of them. */
const NAME_SLOTS = 16 * 1024;

/**
 * A fixed-size cache of recently written chunk names. It has no false positives, and an evicted chunk is merely written again. Duplicate
 * chunks are usually close together or rare.
 */
export class RecentNames {
  readonly #slots: (PartName | undefined)[] = new Array(NAME_SLOTS);

  has(name: PartName): boolean {
    return this.#slots[slotOf(name)] === name;
  }

  add(name: PartName): void {
    this.#slots[slotOf(name)] = name;
  }
}

function slotOf(name: PartName): number {
  return Number.parseInt(name.slice(0, 8), 16) % NAME_SLOTS;
}
