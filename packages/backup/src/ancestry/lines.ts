/*
 * This file decides to which history each archived object belongs, in layout 2. Every epoch (a range of
 * entries from one leader) names its parent, so the epochs of a cluster form a tree, which branches where the
 * cluster was copied or rolled back.
 *
 * A *line* is the path from the root of that tree to one entry, the line's *tip*. An object lies on a line if
 * the line includes the object's epoch at least up to the object's index. A *history* is a line that no other
 * line contains.
 */
import { type ArchivedCheckpoint, byIndex } from '../archive/layout.ts';
import type { Segment } from '../archive/log-layout.ts';
import type { ArchivedEpoch, ObjectListing, Position } from './epoch-objects.ts';

/** An object of layout 2, or its position. A segment has the position of its last entry. */
export type Placed = Position | ArchivedCheckpoint | Segment;

/** A line is the chain of epochs that leads to one log entry. */
export class Line {
  readonly tip: Position;
  /** The known epochs, oldest first. */
  readonly epochs: readonly ArchivedEpoch[];
  /** The id of the epoch at which the ancestry breaks off because the archive lacks it, or null. */
  readonly lostEpoch: string | null;
  readonly #lastIndexes = new Map<string, number>();

  constructor(tip: Position, known: ReadonlyMap<string, ArchivedEpoch>) {
    const epochs: ArchivedEpoch[] = [];
    let id: string | null = tip.epoch;
    while (id !== null && !this.#lastIndexes.has(id)) {
      this.#lastIndexes.set(id, (epochs.at(-1)?.first ?? tip.index + 1) - 1);
      const epoch = known.get(id);
      if (epoch === undefined) break;
      epochs.push(epoch);
      id = epoch.parent;
    }
    this.tip = tip;
    this.epochs = epochs.reverse();
    this.lostEpoch = id;
  }

  /** The first index whose epoch is known. */
  get firstIndex(): number {
    return this.epochs[0]?.first ?? this.tip.index + 1;
  }

  /** Returns the index of this line's last entry in an epoch, or -1 if it has none. */
  lastIndexIn(epoch: string): number {
    return this.#lastIndexes.get(epoch) ?? -1;
  }

  /** Returns the epoch of an entry, or undefined if the index lies outside the known part of the line. */
  epochAt(index: number): ArchivedEpoch | undefined {
    return index > this.tip.index ? undefined : this.epochs.findLast(({ first }) => first <= index);
  }

  contains(object: Placed): boolean {
    const { epoch, index } = positionOf(object);
    const isInEpoch = index <= this.lastIndexIn(epoch);
    return index <= this.tip.index && /* mark: epoch-matches */ isInEpoch;
  }

  /**
   * Returns true if this line contains the object, and none of the others contains it or may do so behind a
   * lost epoch.
   */
  hasExclusively(object: Placed, others: readonly Line[]): boolean {
    const { index } = positionOf(object);
    const isExclusive = !others.some(
      (other) => other.contains(object) || (this.isCutOffFrom(other) && index < other.firstIndex),
    );
    return this.contains(object) && /* mark: object-is-exclusive */ isExclusive;
  }

  /** Returns true if a lost epoch hides where the other line has branched from this one. */
  isCutOffFrom({ lostEpoch }: Line): boolean {
    return lostEpoch !== null && this.lastIndexIn(lostEpoch) < 0;
  }
}

export function startOf({ id, first, time }: ArchivedEpoch): Position {
  return { epoch: id, index: first, time };
}

export function objectsOf({ checkpoints, segments, bridges, ends }: ObjectListing): Placed[] {
  return [...checkpoints, ...segments, ...bridges, ...ends];
}

/**
 * Returns the lines that no other line contains, in descending order of their last index. An epoch counts
 * even without objects.
 */
export function findHistories(epochs: Iterable<ArchivedEpoch>, objects: readonly Placed[]): Line[] {
  const known = new Map([...epochs].map((each) => [each.id, each]));
  const tips = new Map([...known].map(([id, epoch]) => [id, startOf(epoch)]));
  for (const position of objects.map(positionOf)) {
    const tip = tips.get(position.epoch);
    if (tip === undefined || position.index > tip.index) tips.set(position.epoch, { ...tip, ...position });
  }
  for (const { parent, first } of known.values())
    if (parent !== null && (tips.get(parent)?.index ?? first) < first) tips.delete(parent);
  return [...tips.values()]
    .sort((a, b) => byIndex(b, a) || (a.epoch < b.epoch ? -1 : 1))
    .map((tip) => new Line(tip, known));
}

/**
 * Divides the segments of one line into runs without a gap, in ascending order. Each segment of a run ends
 * later than the one before.
 */
export function joinSegments(segments: readonly Segment[]): Segment[][] {
  const runs: Segment[][] = [];
  for (const segment of segments.toSorted((a, b) => a.first - b.first || b.last - a.last)) {
    const last = runs.at(-1)?.at(-1)?.last ?? -Infinity;
    if (segment.first > last + 1) runs.push([segment]);
    else if (segment.last > last) runs.at(-1)?.push(segment);
  }
  return runs;
}

/** Returns true if the run has the entry after `index`. */
export function continuesFrom(run: readonly Segment[], index: number): boolean {
  return (run[0] as Segment).first <= index + 1 && index < (run.at(-1) as Segment).last;
}

export function positionOf(object: Placed): Position {
  return 'last' in object
    ? { epoch: object.parent, index: object.last, time: object.lastTime }
    : (object as Position);
}
