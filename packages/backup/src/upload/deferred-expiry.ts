/*
 * This file lets a later leader delete the archived objects that have expired under an earlier one.
 *
 * A new leader waits some minutes before it deletes anything. It may run on a copy of the cluster's data
 * directories, while the original cluster still needs those objects and has not uploaded lately. A program
 * that always exits sooner would therefore never delete anything. So a waiting leader saves a list of the
 * expired objects, the *pending expiry*, together with its epoch (its period of leadership, which the archive
 * records). Once that epoch has been in the archive for the whole waiting time, a later leader deletes the
 * objects that are on the list and are still expired.
 *
 * That is safe for a copy too. If the list was saved before the copy was made, the objects have expired for
 * the original as well. If the copy has saved it, the original has had the waiting time to upload a newer
 * state.
 */
import type { Segment } from '../archive/log-layout.ts';
import type { ExpiredObjects } from './retention.ts';

/**
 * The objects that had expired under the retention policy, and that a leader was not yet allowed to delete.
 */
export interface PendingExpiry {
  /** The epoch of the leader that saved this list. */
  readonly epoch: string;
  /** The names of the expired generations. A generation is a set of checkpoints that share their chunks. */
  readonly generations: readonly string[];
  /** The ranges of log indexes that the expired log segments cover. */
  readonly log: readonly (readonly [first: number, last: number])[];
}

/** Persists the pending expiry across restarts. If it is lost, the deletion is only delayed. */
export interface ExpiryMemory {
  expiry: PendingExpiry | null;
}

/** Returns the list of these expired objects, or null if there are none. */
export function toPendingExpiry(
  epoch: string,
  { generations, segments }: ExpiredObjects,
): PendingExpiry | null {
  if (generations.length + segments.length === 0) return null;
  const log: [number, number][] = [];
  for (const { first, last } of segments) {
    const range = log.at(-1);
    if (range !== undefined && first <= range[1] + 1) range[1] = Math.max(range[1], last);
    else log.push([first, last]);
  }
  return { epoch, generations: generations.map(({ generation }) => generation), log };
}

/** Returns those of the currently expired objects that the pending expiry lists too. */
export function filterByPendingExpiry(
  { generations, segments }: ExpiredObjects,
  pending: PendingExpiry,
): ExpiredObjects {
  const isListed = ({ first, last }: Segment) =>
    pending.log.some(([from, to]) => from <= first && last <= to);
  return {
    generations: generations.filter(({ generation }) => pending.generations.includes(generation)),
    segments: segments.filter(isListed),
  };
}
