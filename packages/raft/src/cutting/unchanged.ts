import type { SnapshotItem, SnapshotSpan } from '@smalti/core';
import { invariant } from '@smalti/core';
import type { CheckpointFormat } from '@smalti/core/checkpoint';
import type { Subtree } from '@smalti/core/internal';
import { type ItemSource, readItems } from './item-source.ts';

/** A tree in the store, from which a snapshot takes its unchanged items. */
export interface StoredBase {
  readonly format: CheckpointFormat;
  /** The group time of the tree's checkpoint. */
  readonly time: number;
  readonly isReleased: boolean;
  top(): Subtree;
  seek(key: Uint8Array): { readonly rank: number };
  /** Returns items whose bytes belong to the cache, so they must not be modified or reach a user's code. */
  borrowItems(from: number, to: number): readonly SnapshotItem[];
}

/** Consecutive items of a stored tree. */
export class StoredSpan implements SnapshotSpan {
  readonly base: StoredBase;
  readonly from: number;
  readonly length: number;

  constructor(base: StoredBase, from: number, length: number) {
    this.base = base;
    this.from = from;
    this.length = length;
  }
}

/**
 * The position of each span's first item in a snapshot. Spans hold no data, so this map does not keep the
 * snapshot's items in memory.
 */
export type SpanPositions = ReadonlyMap<SnapshotSpan, number>;

/**
 * Consecutive items that two snapshots have in common. In the earlier snapshot they are at positions `from`
 * to `to`, exclusive. In the later snapshot their positions are shifted by `shift`.
 */
export interface UnchangedRun {
  readonly from: number;
  to: number;
  readonly shift: number;
}

/** Returns the parts of a run outside the earlier snapshot's positions `from` to `to`, exclusive. */
export function clipRun(run: UnchangedRun, from: number, to: number): UnchangedRun[] {
  if (from >= to || run.to <= from || run.from >= to) return [run];
  return [
    { ...run, to: from },
    { ...run, from: to },
  ].filter((part) => part.from < part.to);
}

/**
 * Returns a source that takes the items of `runs` from the stored tree, and only the others from `source`. A
 * paged snapshot would read the same chunks, but copy each item. The items must be requested in ascending
 * order.
 */
export function borrowUnchangedItems(
  source: ItemSource,
  stored: StoredBase,
  runs: readonly UnchangedRun[],
): ItemSource {
  let next = 0;
  /** Reads up to `to`, or to the next start or end of a run. */
  const readPart = (from: number, to: number): readonly SnapshotItem[] => {
    let run = runs[next];
    while (run !== undefined && run.to + run.shift <= from) run = runs[++next];
    if (run !== undefined && run.from + run.shift <= from)
      return stored.borrowItems(from - run.shift, Math.min(to - run.shift, run.to));
    return readItems(source, from, run === undefined ? to : Math.min(to, run.from + run.shift));
  };
  return {
    length: source.length,
    items: (from, to) => {
      const items: SnapshotItem[] = [];
      while (from + items.length < to) items.push(...readPart(from + items.length, to));
      return items;
    },
  };
}

/**
 * Compares the spans of a snapshot, given in order, with those of an earlier snapshot, or with the stored
 * tree that they name.
 */
export class SpanComparison {
  readonly positions = new Map<SnapshotSpan, number>();
  /** The runs of unchanged items, in order. Each run is as long as possible. */
  runs: UnchangedRun[] = [];
  /**
   * The stored tree that the spans name, or null. If there is one, `runs` refers to that tree, and
   * `positions` is empty.
   */
  stored: StoredBase | null = null;
  readonly #earlierPositions: SpanPositions;
  #itemCount = 0;

  constructor(earlier: SpanPositions = new Map()) {
    this.#earlierPositions = earlier;
  }

  add(span: SnapshotSpan): void {
    const at = this.#itemCount;
    this.#itemCount += span.length;
    if (span instanceof StoredSpan) {
      if (span.length > 0) this.#addStoredSpan(span, at);
      return;
    }
    if (this.stored !== null) return;
    this.positions.set(span, at);
    const from = this.#earlierPositions.get(span);
    if (from !== undefined) this.#addRun(span, from, at);
  }

  #addStoredSpan(span: StoredSpan, at: number): void {
    if (this.stored === null) {
      this.stored = span.base;
      this.runs = [];
      this.positions.clear();
    }
    if (span.base.isReleased)
      throw new RangeError('a span of the snapshot belongs to a view that was released');
    if (span.base !== this.stored) throw new RangeError('the spans of the snapshot belong to two views');
    if (span.from < (this.runs.at(-1)?.to ?? 0))
      throw new RangeError(
        `the spans of a view must be in ascending order, but one goes back to item ${span.from}`,
      );
    this.#addRun(span, span.from, at);
  }

  #addRun(span: SnapshotSpan, from: number, at: number): void {
    const last = this.runs.at(-1);
    if (last?.to === from && last.shift === at - from) last.to += span.length;
    else this.runs.push({ from, to: from + span.length, shift: at - from });
  }

  /** @throws InvariantError unless the spans cover exactly `length` items. */
  finish(length: number): void {
    invariant(
      this.#itemCount === length,
      `the spans of a snapshot cover ${this.#itemCount} items instead of ${length}`,
    );
  }
}

/** Rebuilding the nodes between two runs is about as much work as adding this many items. */
const GAP_WORK_ITEMS = 8;

/**
 * Estimates the work of chunking a section, in items. An unchanged run counts the same whatever its length.
 */
export class SectionWork {
  readonly total: number;
  readonly #runs: readonly UnchangedRun[];
  #passedRuns = 0;
  #passedRunItems = 0;

  constructor(runs: readonly UnchangedRun[], length: number) {
    this.#runs = runs;
    this.total = runs.reduce((work, { from, to }) => work - (to - from) + GAP_WORK_ITEMS, length);
  }

  /** Returns the work for the section's first `items` items. The argument must not fall between calls. */
  before(items: number): number {
    let run = this.#runs[this.#passedRuns];
    while (run !== undefined && run.to + run.shift <= items) {
      this.#passedRunItems += run.to - run.from;
      run = this.#runs[++this.#passedRuns];
    }
    const end = run === undefined ? items : Math.min(items, run.from + run.shift);
    return end - this.#passedRunItems + GAP_WORK_ITEMS * this.#passedRuns;
  }
}
