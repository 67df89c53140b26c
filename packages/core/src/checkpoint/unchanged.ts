import { invariant } from '../errors/invariant.ts';
import type { SnapshotSpan } from '../machine/state-machine.ts';

/** The position of each span's first item in a snapshot. Spans hold no data, so this map does not keep the snapshot's items in memory. */
export type SpanPositions = ReadonlyMap<SnapshotSpan, number>;

/**
 * Consecutive items that two snapshots have in common. In the earlier snapshot they are at positions `from` to `to`, exclusive. In the
 * later snapshot their positions are shifted by `shift`.
 */
export interface UnchangedRun {
  readonly from: number;
  to: number;
  readonly shift: number;
}

/** Compares the spans of a snapshot, given in order, with those of an earlier snapshot. */
export class SpanComparison {
  readonly positions = new Map<SnapshotSpan, number>();
  /** The runs of unchanged items, in order. Each run is as long as possible. */
  readonly runs: UnchangedRun[] = [];
  readonly #earlier: SpanPositions;
  #items = 0;

  constructor(earlier: SpanPositions = new Map()) {
    this.#earlier = earlier;
  }

  add(span: SnapshotSpan): void {
    const at = this.#items;
    this.#items += span.length;
    this.positions.set(span, at);
    const from = this.#earlier.get(span);
    if (from === undefined) return;
    const last = this.runs.at(-1);
    if (last?.to === from && last.shift === at - from) last.to += span.length;
    else this.runs.push({ from, to: from + span.length, shift: at - from });
  }

  /** @throws InvariantError unless the spans cover exactly `length` items. */
  finish(length: number): void {
    invariant(
      this.#items === length,
      `the spans of a snapshot cover ${this.#items} items instead of ${length}`,
    );
  }
}
