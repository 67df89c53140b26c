import type { PeerId } from '@smalti/core';
import { holesOf, type Span } from './span.ts';

/** Consecutive items from one peer. */
export interface Run<Item> {
  /** The index of the first item. */
  readonly first: number;
  /** The items, in order and without gaps. */
  readonly items: readonly Item[];
  /** The peer that sent the items. */
  readonly source: PeerId;
}

interface BufferedRun<Item> extends Run<Item> {
  readonly last: number;
  readonly bytes: number;
}

/**
 * A reorder buffer with a byte limit, for runs (sequences of consecutive items) that arrive in any order.
 * Buffered runs start at or after `next` and never overlap. Items at the same position are assumed to be
 * equal, so the caller must verify them first.
 *
 * The limit counts buffered items, and items taken but not yet released. To guarantee progress, one item at
 * `next` may exceed the limit if no other item counts towards the limit.
 */
export class RunAssembler<Item> {
  readonly #budgetBytes: number;
  readonly #sizeOf: (item: Item) => number;
  /** The buffered runs, in ascending order. */
  #bufferedRuns: BufferedRun<Item>[] = [];
  #nextIndex: number;
  #heldBytes = 0;
  #takenBytes = 0;
  #peakBytes = 0;

  /** @param budget in bytes, as `sizeOf` counts them. */
  constructor(next: number, budget: number, sizeOf: (item: Item) => number) {
    this.#nextIndex = next;
    this.#budgetBytes = budget;
    this.#sizeOf = sizeOf;
  }

  /** The position that is taken next. */
  get next(): number {
    return this.#nextIndex;
  }

  /** The bytes that are buffered, plus the bytes that were taken and not yet released. */
  get bytes(): number {
    return this.#heldBytes + this.#takenBytes;
  }

  /** The peak value of `bytes`. */
  get mostBytes(): number {
    return this.#peakBytes;
  }

  /** Bytes taken and not yet released. */
  get takenBytes(): number {
    return this.#takenBytes;
  }

  /** The buffered ranges, in ascending order. */
  get spans(): readonly Span[] {
    return this.#bufferedRuns.map(({ first, last }) => ({ first, last }));
  }

  /** Returns the item at `position`, if it is buffered. */
  at(position: number): Item | undefined {
    const run = this.#bufferedRuns.find(({ first, last }) => position >= first && position <= last);
    return run?.items[position - run.first];
  }

  /**
   * Buffers the new items of a run, lowest position first, as far as they fit. Runs at higher positions are
   * dropped to make space. Returns the number of items added.
   */
  offer({ first, items, source }: Run<Item>): number {
    const whole = { first: Math.max(first, this.#nextIndex), last: first + items.length - 1 };
    let added = 0;
    for (const hole of holesOf(whole, this.spans)) {
      const wanted = items.slice(hole.first - first, hole.last - first + 1);
      const fitting = this.#prefixThatFits(hole.first, wanted);
      if (fitting.items.length > 0) this.#insert({ ...fitting, first: hole.first, source });
      added += fitting.items.length;
      if (fitting.items.length < wanted.length) break;
    }
    return added;
  }

  /** Returns the run at `next`, if it is buffered. */
  peek(): Run<Item> | undefined {
    const run = this.#bufferedRuns[0];
    return run?.first === this.#nextIndex ? run : undefined;
  }

  /** Takes the run at `next`; its bytes count towards the limit until they are released. */
  take(): { readonly run: Run<Item>; readonly bytes: number } | undefined {
    const run = this.#bufferedRuns[0];
    if (run?.first !== this.#nextIndex) return undefined;
    this.#bufferedRuns.shift();
    this.#heldBytes -= run.bytes;
    this.#takenBytes += run.bytes;
    this.#nextIndex = run.last + 1;
    return { run, bytes: run.bytes };
  }

  /** Drops the run at `next`, for example because it has turned out to be invalid. */
  discard(): void {
    const run = this.#bufferedRuns[0];
    if (run?.first !== this.#nextIndex) return;
    this.#bufferedRuns.shift();
    this.#heldBytes -= run.bytes;
  }

  /**
   * Stops counting the bytes of a taken run towards the limit. Call it once the run is stored or abandoned.
   */
  release(bytes: number): void {
    this.#takenBytes -= bytes;
  }

  /**
   * Sets `next`. Moving forwards drops the items before it. Move backwards to refetch after a rejected
   * append.
   */
  moveTo(next: number): void {
    this.#nextIndex = next;
    const held = this.#bufferedRuns;
    this.#bufferedRuns = [];
    this.#heldBytes = 0;
    for (const run of held) {
      if (run.last < next) continue;
      const items = run.first < next ? run.items.slice(next - run.first) : run.items;
      this.#insert({
        first: Math.max(run.first, next),
        items,
        bytes: this.#totalBytes(items),
        source: run.source,
      });
    }
  }

  /** Returns the longest prefix of the items that fits. */
  #prefixThatFits(
    first: number,
    items: readonly Item[],
  ): { readonly items: readonly Item[]; readonly bytes: number } {
    const all = this.#totalBytes(items);
    this.#evictToFit(first, all);
    if (this.bytes + all <= this.#budgetBytes) return { items, bytes: all };
    let count = 0;
    let bytes = 0;
    for (const item of items) {
      const size = this.#sizeOf(item);
      const alone = first === this.#nextIndex && count === 0 && this.bytes === 0;
      if (this.bytes + bytes + size > this.#budgetBytes && !alone) break;
      count++;
      bytes += size;
    }
    return { items: items.slice(0, count), bytes };
  }

  #evictToFit(first: number, bytes: number): void {
    for (
      let last = this.#bufferedRuns.at(-1);
      last !== undefined && last.first > first;
      last = this.#bufferedRuns.at(-1)
    ) {
      if (this.bytes + bytes <= this.#budgetBytes) return;
      this.#bufferedRuns.pop();
      this.#heldBytes -= last.bytes;
    }
  }

  #insert(run: Omit<BufferedRun<Item>, 'last'>): void {
    const after = this.#bufferedRuns.findIndex(({ first }) => first > run.first);
    const held = { ...run, last: run.first + run.items.length - 1 };
    this.#bufferedRuns.splice(after === -1 ? this.#bufferedRuns.length : after, 0, held);
    this.#heldBytes += run.bytes;
    this.#peakBytes = Math.max(this.#peakBytes, this.bytes);
  }

  #totalBytes(items: readonly Item[]): number {
    return items.reduce((sum, item) => sum + this.#sizeOf(item), 0);
  }
}
