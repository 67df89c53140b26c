import type { ArchivedCheckpoint, Generation, LogPoint } from '../archive/layout.ts';
import type { Segment } from '../archive/log-layout.ts';
import type { ContiguousLog, HistoryPart } from '../download/history-part.ts';
import type { Bridge, ObjectListing, OldLayoutEnd } from './epoch-objects.ts';
import { continuesFrom, joinSegments, type Line } from './lines.ts';

const NAME_DIGITS = 8;

/**
 * Presents one history of an archive in layout 2 to restores and listings. From all objects of the cluster,
 * it selects those that lie on the history's {@link Line}, which is its chain of epochs. The history is named
 * after the first digits of its last epoch's id.
 */
export class EpochHistory implements HistoryPart {
  readonly name: string;
  readonly line: Line;
  /** The lines of the cluster's other histories. */
  readonly others: readonly Line[];
  readonly generations: readonly Generation[];
  readonly checkpoints: readonly ArchivedCheckpoint[];
  readonly segments: readonly Segment[];
  readonly bridges: readonly Bridge[];
  readonly ends: readonly OldLayoutEnd[];

  constructor(listing: ObjectListing, line: Line, lines: readonly Line[]) {
    this.name = line.tip.epoch.slice(0, NAME_DIGITS);
    this.line = line;
    this.others = lines.filter((each) => each !== line);
    this.generations = listing.generations;
    this.checkpoints = listing.checkpoints.filter((each) => line.contains(each));
    this.segments = listing.segments.filter((each) => line.contains(each));
    this.bridges = listing.bridges.filter((each) => line.contains(each));
    this.ends = listing.ends.filter((each) => line.contains(each));
  }

  /** The last entry after which this history left another one, with the date of its own next entry. */
  get branchedAt(): LogPoint | null {
    const branch = this.line.epochs.findLast(({ id, parent, first }) =>
      this.others.some((other) => other.lastIndexIn(id) < 0 && other.lastIndexIn(parent ?? '') >= first - 1),
    );
    return branch === undefined ? null : { index: branch.first - 1, time: branch.time - branch.leadMs };
  }

  /**
   * Returns true if `name` selects this history. The name changes with each epoch, so the name of an earlier
   * epoch stays valid: it selects the history that stayed in that epoch longest, or several after a tie.
   */
  isNamed(name: string): boolean {
    const { line, others } = this;
    return (
      name === this.name ||
      line.epochs.some(
        ({ id }) =>
          id.slice(0, NAME_DIGITS) === name &&
          others.every((other) => other.lastIndexIn(id) <= line.lastIndexIn(id)),
      )
    );
  }

  pointOf({ index, time, leadMs = 0 }: ArchivedCheckpoint): LogPoint {
    return { index, time: time - leadMs };
  }

  contiguousLogs(checkpoints: readonly ArchivedCheckpoint[], storage: 'warm' | 'any'): ContiguousLog[] {
    const warm = this.segments.filter(({ isCold }) => !isCold);
    // A restore takes the last run that fits, so it avoids a cold segment whose entries were uploaded again.
    return (storage === 'warm' ? [warm] : [this.segments, warm]).flatMap(joinSegments).map((segments) => ({
      segments,
      checkpoints: checkpoints.filter(
        (each) => this.line.contains(each) && continuesFrom(segments, each.index),
      ),
    }));
  }

  hasLostSegmentAfter(index: number): boolean {
    const starts = new Set(this.segments.flatMap(({ first, isStart }) => (isStart ? [first] : [])));
    return joinSegments(this.segments).some(
      ([head]) => head !== undefined && head.first > index + 1 && !starts.has(head.first),
    );
  }
}
