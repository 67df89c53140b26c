import type { Index } from '@smalti/core';

/** The thresholds at which a marker is due. */
export interface MarkerRules {
  readonly everyBytes: number;
  readonly everyEntries: number;
  readonly everyMs: number;
}

/** The inputs from which a leader schedules the next marker, while none is open. */
export interface MarkerView {
  /** The index of the newest marker, or 0, and its group time. */
  readonly markerIndex: Index;
  readonly markerTime: number;
  /** The index of the newest entry that may have changed the state. */
  readonly newsAt: Index;
  /** The size of the log since the newest marker. */
  readonly bytes: number;
  readonly entries: number;
  /** A member has requested a checkpoint at or after this index; 0 if none has. */
  readonly wanted: Index;
  /** When this leader last wrote a marker, on its monotonic clock; null if never. */
  readonly wroteAt: number | null;
  readonly now: number;
  /** Group time now. */
  readonly groupTime: number;
}

/** The minimum interval between requested markers, in milliseconds. */
export const REQUEST_GAP_MS = 1_000;

/**
 * Returns the milliseconds until a marker is due: 0 if now, or infinity if only a new entry or request can make it due.
 *
 * Requests are coalesced. Any number of concurrent requests cause one marker, and those that arrive while it is open cause one more.
 */
export function markerIn(rules: MarkerRules, view: MarkerView): number {
  const { markerIndex, newsAt, bytes, entries, wanted } = view;
  // Without changes a new checkpoint would equal the last one, so it is written only for a member that lacks that one.
  if (Math.max(newsAt, wanted) <= markerIndex) return Number.POSITIVE_INFINITY;
  if (newsAt <= markerIndex) return byRequestIn(view);
  if (bytes >= rules.everyBytes || entries >= rules.everyEntries) return 0;
  const byTime = Math.max(0, view.markerTime + rules.everyMs - view.groupTime);
  return wanted <= markerIndex ? byTime : Math.min(byTime, byRequestIn(view));
}

function byRequestIn({ wroteAt, now }: MarkerView): number {
  return wroteAt === null ? 0 : Math.max(0, wroteAt + REQUEST_GAP_MS - now);
}
