// This file holds the changes of a paged state, most of whose data stays on disk. A *view* reads one
// checkpoint on demand, and the *overlay* keeps the later writes and deletions in memory. A change in the
// overlay takes precedence over the view's item with the same key.
import type { CheckpointView } from '@smalti/core';
import { CHECK_HEAP } from '@smalti/core-internal';
import { OrderedTree, textOrder } from '@smalti/keyspace/internal/tree';
import { binaryToBytes, fromCharCodes } from '../values/binary-string.ts';
import type { StateDigest } from './state-digest.ts';

/** The memory of a change besides its bytes: its record, two string headers and its slots in the trees. */
const CHANGE_OVERHEAD_BYTES = 160;
/**
 * A cleared range counts as this much memory. Ranges are searched one by one, so this also keeps them few.
 */
const RANGE_BYTES = 64 * 1024;

/** The last write of a key. */
export interface Change {
  /** Undefined if the key was deleted. */
  readonly value: string | undefined;
  /** The number of the view's items before the key. */
  readonly rank: number;
  readonly isInView: boolean;
  /** The overlay's `serial` after this write. */
  readonly serial: number;
}

/**
 * The keys `from`, inclusive, to `to`, exclusive, whose items in the view are all deleted, and the ranks of
 * those items.
 */
interface ClearedRange {
  readonly from: string;
  readonly to: string;
  readonly fromRank: number;
  readonly toRank: number;
}

/** Consecutive items of a state, from its item `at` on: unchanged items of the view, or one changed item. */
export type Piece = { readonly at: number; readonly length: number } & (
  | { readonly rank: number }
  | { readonly key: string; readonly value: string }
);

/**
 * A view and the changes made to it since, with keys and values as binary strings. A clone takes O(1).
 *
 * Each change records its place in the view when it is written. So counting, capturing and moving to a newer
 * view read nothing from disk.
 */
export class Overlay {
  /** Null stands for an empty view. The overlay does not release it. */
  readonly view: (CheckpointView & { [CHECK_HEAP]?(): void }) | null;
  /** The number of writes so far. It continues in clones. */
  serial = 0;
  /** An estimate of the memory of the changes. */
  bytes = 0;
  /** A deletion is recorded only if it hides an item of the view. */
  #changes = new OrderedTree<string, Change>(textOrder);
  /**
   * The changed keys that make the state one item longer than the view without its cleared ranges, and those
   * that make it one shorter.
   */
  #addedKeys = new OrderedTree<string, true>(textOrder);
  #removedKeys = new OrderedTree<string, true>(textOrder);
  /** Sorted and disjoint. Changes within a range were made after it was cleared. */
  #clearedRanges: readonly ClearedRange[] = [];

  constructor(view: CheckpointView | null) {
    this.view = view;
  }

  get length(): number {
    const viewLength = this.view?.length ?? 0;
    return viewLength - this.#countClearedBefore(viewLength) + this.#addedKeys.size - this.#removedKeys.size;
  }

  clone(): Overlay {
    const copy = new Overlay(this.view);
    copy.serial = this.serial;
    copy.bytes = this.bytes;
    copy.#changes = this.#changes.clone();
    copy.#addedKeys = this.#addedKeys.clone();
    copy.#removedKeys = this.#removedKeys.clone();
    copy.#clearedRanges = this.#clearedRanges;
    return copy;
  }

  get(key: string): string | undefined {
    const change = this.#changes.get(key);
    if (change !== undefined) return change.value;
    const value = this.#isCleared(key) ? undefined : this.view?.seek(binaryToBytes(key)).value;
    return value === undefined ? undefined : fromCharCodes(value);
  }

  /** Stores the value, or deletes the key if the value is undefined. Returns true if the key existed. */
  put(key: string, value: string | undefined, digest?: StateDigest | null): boolean {
    const earlier = this.#changes.get(key);
    if (earlier !== undefined) this.view?.[CHECK_HEAP]?.();
    const found = earlier === undefined ? this.view?.seek(binaryToBytes(key)) : undefined;
    const place = earlier ?? { rank: found?.rank ?? 0, isInView: found?.value !== undefined };
    const existed = this.#has(key, place);
    digest?.replace(key, existed && found?.value ? fromCharCodes(found.value) : earlier?.value, value);
    this.#recordChange(key, { value, rank: place.rank, isInView: place.isInView, serial: ++this.serial });
    return existed;
  }

  /**
   * Deletes the keys `from`, inclusive, to `to`, exclusive. The cost does not grow with the view's items
   * between them.
   */
  clear(from: string, to: string): void {
    if (from >= to) return;
    const range = { from, to, fromRank: this.seekInView(from).rank, toRank: this.seekInView(to).rank };
    this.serial += 1;
    for (const [key] of this.#changes.entries(from)) {
      if (key >= to) break;
      this.#forgetChange(key);
    }
    this.#addClearedRange(range);
  }

  /** Returns the number of keys that sort before `key`. */
  rankOf(key: string, viewRank = this.seekInView(key).rank): number {
    return (
      viewRank -
      this.#countClearedBefore(viewRank) +
      this.#addedKeys.rankOf(key) -
      this.#removedKeys.rankOf(key)
    );
  }

  /** Looks a key up in the view. */
  seekInView(key: string): Pick<Change, 'rank' | 'isInView'> {
    const { rank = 0, value } = this.view?.seek(binaryToBytes(key)) ?? {};
    return { rank, isInView: value !== undefined };
  }

  /**
   * Returns the nearest change from `key` on, in the given direction.
   * @param isPast true to exclude `key` itself.
   */
  nextChange(key: string, isPast: boolean, reverse: boolean): readonly [string, Change] | undefined {
    for (const entry of this.#changes.entries(key, reverse)) if (!isPast || entry[0] !== key) return entry;
    return undefined;
  }

  /**
   * Returns the last key, and its rank in the view, of the run of deleted neighbours that starts at the
   * deleted `key`. The search is binary, reads nothing and keeps no state, so it is as fast on a new clone as
   * on the original.
   */
  endOfDeletedRun(key: string, reverse: boolean): { readonly key: string; readonly rank: number } {
    const { rank } = this.#changes.get(key) as Change;
    const [changeIndex, removedIndex] = [this.#changes.rankOf(key), this.#removedKeys.rankOf(key)];
    let end = { key, rank };
    for (let low = 0, high = this.#removedKeys.size - 1; low < high;) {
      // The distance at most doubles, so a short run takes few steps.
      const distance = Math.min(2 * low + 1, (low + high + 1) >> 1);
      const offset = reverse ? -distance : distance;
      const entry = this.#changes.at(changeIndex + offset);
      // No key is left in between if the entry is equally far away among the view's items, the changes and
      // the deletions.
      if (
        entry?.[1].rank === rank + offset &&
        entry[0] === this.#removedKeys.at(removedIndex + offset)?.[0]
      ) {
        low = distance;
        end = { key: entry[0], rank: rank + offset };
      } else high = distance - 1;
    }
    return end;
  }

  /**
   * Returns the nearest rank of the view from `rank` on, in the given direction, that is in no cleared range.
   */
  skipCleared(rank: number, reverse: boolean): number {
    let next = rank;
    for (const { fromRank, toRank } of reverse ? this.#clearedRanges.toReversed() : this.#clearedRanges)
      if (fromRank <= next && next < toRank) next = reverse ? fromRank - 1 : toRank;
    return next;
  }

  /** Describes all items in order. */
  pieces(): Piece[] {
    const pieces: Piece[] = [];
    let [at, rank] = [0, 0];
    const keep = (end: number): void => {
      if (end <= rank) return;
      pieces.push({ at, length: end - rank, rank });
      at += end - rank;
      rank = end;
    };
    const advance = (end: number): void => {
      for (const { fromRank, toRank } of this.#clearedRanges) {
        if (fromRank >= end || toRank <= rank) continue;
        keep(fromRank);
        rank = toRank;
      }
      keep(end);
    };
    for (const [key, change] of this.#changes.entries()) {
      advance(change.rank);
      if (change.isInView) rank = Math.max(rank, change.rank + 1);
      if (change.value !== undefined) pieces.push({ at: at++, length: 1, key, value: change.value });
    }
    advance(this.view?.length ?? 0);
    return pieces;
  }

  /**
   * Returns the same state as an overlay of `view`, which has the items of `stored`. That must be this
   * overlay at an earlier time, on the same view.
   */
  rebasedOn(view: CheckpointView, stored: Overlay): Overlay {
    const moved = new Overlay(view);
    const { serial } = this;
    moved.serial = serial;
    if (serial === stored.serial) return moved;
    for (const { from, to, fromRank, toRank } of this.#clearedRanges) {
      if (stored.#clearedRanges.some((range) => range.from <= from && to <= range.to)) continue;
      moved.#addClearedRange({
        from,
        to,
        fromRank: stored.rankOf(from, fromRank),
        toRank: stored.rankOf(to, toRank),
      });
    }
    const keep = (key: string, change: Change): void =>
      moved.#recordChange(key, {
        ...change,
        rank: stored.rankOf(key, change.rank),
        isInView: stored.#has(key, change),
      });
    for (const [key, change] of this.#changes.entries())
      if (change.serial > /* mark: keeps-later-changes */ stored.serial || moved.#isCleared(key))
        keep(key, change);
    // These keys were deleted without a record, because the old view did not have them.
    for (const [key, change] of stored.#changes.entries())
      if (this.#changes.get(key) === undefined) keep(key, { ...change, value: undefined, serial });
    return moved;
  }

  #has(key: string, { isInView }: Pick<Change, 'isInView'>): boolean {
    const change = this.#changes.get(key);
    return change === undefined ? isInView && !this.#isCleared(key) : change.value !== undefined;
  }

  #recordChange(key: string, change: Change): void {
    const hidesItem = change.isInView && !this.#isCleared(key);
    const isDeleted = change.value === undefined;
    if (isDeleted && !hidesItem) {
      this.#forgetChange(key);
      return;
    }
    this.bytes += memoryOf(key, change) - memoryOf(key, this.#changes.set(key, change));
    if (!hidesItem) this.#addedKeys.set(key, true);
    else if (isDeleted) this.#removedKeys.set(key, true);
    else if (this.#removedKeys.size > 0) this.#removedKeys.delete(key);
  }

  #forgetChange(key: string): void {
    this.bytes -= memoryOf(key, this.#changes.delete(key));
    this.#addedKeys.delete(key);
    this.#removedKeys.delete(key);
  }

  /** Merges the range with those that it overlaps. */
  #addClearedRange(range: ClearedRange): void {
    if (range.fromRank === range.toRank) return;
    const before = this.#clearedRanges.filter(({ to }) => to <= range.from);
    const after = this.#clearedRanges.filter(({ from }) => from >= range.to);
    const overlapping = this.#clearedRanges.slice(before.length, this.#clearedRanges.length - after.length);
    const [first = range, last = range] = [overlapping[0], overlapping.at(-1)];
    const { from, fromRank } = first.from < range.from ? first : range;
    const { to, toRank } = last.to > range.to ? last : range;
    this.#clearedRanges = [...before, { from, to, fromRank, toRank }, ...after];
    this.bytes += RANGE_BYTES * (1 - overlapping.length);
  }

  #isCleared(key: string): boolean {
    return this.#clearedRanges.some(({ from, to }) => from <= key && key < to);
  }

  /** Returns the number of the view's items before `rank` that are in a cleared range. */
  #countClearedBefore(rank: number): number {
    let count = 0;
    for (const { fromRank, toRank } of this.#clearedRanges)
      count += Math.max(0, Math.min(toRank, rank) - fromRank);
    return count;
  }
}

function memoryOf(key: string, change: Change | undefined): number {
  return change === undefined ? 0 : key.length + (change.value?.length ?? 0) + CHANGE_OVERHEAD_BYTES;
}
