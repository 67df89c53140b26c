/*
 * A new leader deletes nothing at once, because it may be a copy whose idle original has not shown itself
 * yet. A program that runs only briefly would then never delete anything. So such a leader notes what has
 * expired, and a later leader deletes what is still expired once the note's epoch has been visible for long
 * enough.
 *
 * That is safe for a copy too. If the note is older than the copy, the original's own retention has given up
 * those objects. If the copy has made the note, the original has had time to upload a newer state.
 */
import type { Segment } from '../archive/log-layout.ts';
import type { ExpiredObjects } from './retention.ts';

/** The objects that retention had given up while their leader was in `epoch`. */
export interface ExpiryNote {
  readonly epoch: string;
  /** The names of the generations. */
  readonly generations: readonly string[];
  /** The first and the last index of each run of segments. */
  readonly log: readonly (readonly [first: number, last: number])[];
}

/** Keeps one note beyond the end of the process. A note that is lost only delays the deletion. */
export interface ExpiryMemory {
  expiry: ExpiryNote | null;
}

/** Returns null if nothing has expired. */
export function toExpiryNote(epoch: string, { generations, segments }: ExpiredObjects): ExpiryNote | null {
  if (generations.length + segments.length === 0) return null;
  const log: [number, number][] = [];
  for (const { first, last } of segments) {
    const run = log.at(-1);
    if (run !== undefined && first <= run[1] + 1) run[1] = Math.max(run[1], last);
    else log.push([first, last]);
  }
  return { epoch, generations: generations.map(({ generation }) => generation), log };
}

/** Returns those of the expired objects that the note names too. */
export function onlyNoted({ generations, segments }: ExpiredObjects, note: ExpiryNote): ExpiredObjects {
  const isNoted = ({ first, last }: Segment) => note.log.some(([from, to]) => from <= first && last <= to);
  return {
    generations: generations.filter(({ generation }) => note.generations.includes(generation)),
    segments: segments.filter(isNoted),
  };
}
