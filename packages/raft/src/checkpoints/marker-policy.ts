import type { Index } from '@smalti/core';

/** The thresholds at which a checkpoint marker entry is due. */
export interface MarkerRules {
  readonly everyBytes: number;
  readonly everyEntries: number;
  readonly everyMs: number;
  readonly fullEveryMs: number;
  /** Which thresholds were left at their defaults. These grow with the size of the state. */
  readonly scalesWithState: { readonly bytes: boolean; readonly entries: boolean };
}

/**
 * The inputs from which a leader schedules the next checkpoint marker entry, while no checkpoint awaits
 * agreement.
 */
export interface MarkerView {
  /** The index of the newest checkpoint marker entry, or 0, and its group time. */
  readonly markerIndex: Index;
  readonly markerTime: number;
  /** The index of the newest entry that may have changed the state. */
  readonly lastChangeIndex: Index;
  /** The size of the log since the newest checkpoint marker entry. */
  readonly bytes: number;
  readonly entries: number;
  /**
   * Returns the size of the newest checkpoint, or 0. It asks the store, so it is called only once the log has
   * passed a threshold.
   */
  readonly stateBytes: () => number;
  /** A member has requested a checkpoint at or after this index; 0 if none has. */
  readonly wanted: Index;
  /** When this leader last wrote a checkpoint marker entry, on its monotonic clock; null if never. */
  readonly wroteAt: number | null;
  readonly now: number;
  /** Group time now. */
  readonly groupTime: number;
}

/** The minimum interval between requested checkpoints, in milliseconds. */
export const REQUEST_GAP_MS = 1_000;

/**
 * By default, the log must grow by this share of the state's size between checkpoints. Scattered writes
 * change most chunks, so a fixed interval would rewrite a large state again and again.
 */
const MIN_LOG_SHARE = 1 / 2;

/** A replay below this size is not worth a checkpoint. Each entry adds a fixed cost to its bytes. */
const MIN_REPLAY_BYTES = 8 * 1024 * 1024;
const REPLAY_ENTRY_BYTES = 512;
/**
 * The cost of a checkpoint in bytes of replay, for each byte of the overlay and for each byte that it reads
 * without a view.
 */
const OVERLAY_COST_FACTOR = 8;
const VIEWLESS_COST_SHARE = 1 / 4;

/**
 * Returns the milliseconds until a checkpoint marker entry is due, or 0 if it is due now.
 *
 * Requests are coalesced. Any number of concurrent requests cause one marker, and requests that arrive while
 * that marker awaits agreement cause one more.
 */
export function msUntilMarker(rules: MarkerRules, view: MarkerView): number {
  const { markerIndex, lastChangeIndex, bytes, entries, wanted } = view;
  const hasChanged = lastChangeIndex > markerIndex;
  if (hasChanged && bytes >= rules.everyBytes && (!rules.scalesWithState.bytes || isLogLong(view))) return 0;
  if (hasChanged && entries >= rules.everyEntries && (!rules.scalesWithState.entries || isLogLong(view)))
    return 0;
  // Without changes a new checkpoint should equal the last one. In that case a checkpoint is taken only to
  // find corrupt data, or for a member that lacks the last checkpoint.
  const everyMs = hasChanged ? Math.min(rules.everyMs, rules.fullEveryMs) : rules.fullEveryMs;
  const byTime = Math.max(0, view.markerTime + everyMs - view.groupTime);
  return wanted <= markerIndex ? byTime : Math.min(byTime, msUntilRequestedMarker(view));
}

/**
 * Returns true if a paged node's checkpoint would cost little beside the replay of the log since the last
 * marker. That is the case for writes to a few hot keys, which never fill the overlay.
 *
 * @param viewlessBytes the bytes that the last checkpoint has read if it could not reuse a view, or else 0.
 */
export function isCheckpointCheap(
  log: Pick<MarkerView, 'bytes' | 'entries'>,
  overlayBytes: number,
  viewlessBytes: number,
): boolean {
  const replayBytes = log.bytes + REPLAY_ENTRY_BYTES * log.entries;
  return (
    replayBytes >=
    Math.max(MIN_REPLAY_BYTES, OVERLAY_COST_FACTOR * overlayBytes, VIEWLESS_COST_SHARE * viewlessBytes)
  );
}

function isLogLong({ bytes, stateBytes }: MarkerView): boolean {
  return bytes >= stateBytes() * MIN_LOG_SHARE;
}

function msUntilRequestedMarker({ wroteAt, now }: MarkerView): number {
  return wroteAt === null ? 0 : Math.max(0, wroteAt + REQUEST_GAP_MS - now);
}
