// This file has what the typed API and the machine share about the open windows of one key of a rate limiter.
import { error } from '../../operation/result.ts';

/**
 * A key has at most this many open windows. That bounds its record, and stops a `windowMs` that is computed
 * for each request, which would otherwise never limit anything.
 */
export const MAX_OPEN_WINDOWS = 8;
export const TOO_MANY_WINDOWS = error(
  `ERR a key of a rate limiter has at most ${MAX_OPEN_WINDOWS} open windows`,
);
/** The `windowMs` of a window that was opened before windows were kept apart. */
export const UNKNOWN_LENGTH = 0;

/** An open window. `end` is a group time. */
export interface RateWindow {
  readonly windowMs: number;
  readonly end: number;
  readonly used: number;
}

/**
 * Returns the window that counts the requests with this `windowMs` at the group time `time`. Without one of
 * its own, a limiter continues a window of unknown length that it could have opened.
 */
export function findWindow(
  open: readonly RateWindow[],
  windowMs: number,
  time: number,
): RateWindow | undefined {
  return (
    open.find((each) => each.windowMs === windowMs) ??
    open.find((each) => each.windowMs === UNKNOWN_LENGTH && each.end - time <= windowMs)
  );
}
