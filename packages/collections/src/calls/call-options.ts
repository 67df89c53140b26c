import type { OptionNames } from '@smalti/core-internal';
import type { Duration } from './durations.ts';
import type { Checked } from './option-checks.ts';

/** The timeout and the abort signal of a call. */
export interface CallOptions {
  /**
   * Aborting this signal makes the call fail with `ABORTED`. The error's `outcome` shows whether a write may
   * still be applied.
   */
  readonly signal?: AbortSignal;
  /**
   * The call times out after this many milliseconds, or by default after ten seconds without progress. The
   * error's `outcome` shows whether a write may still be applied. A call that waits for a lock, a job, a
   * job's result or the value of a `once` has no default timeout.
   */
  readonly timeoutMs?: Duration;
}

export const CALL_OPTIONS: OptionNames<CallOptions> = { signal: true, timeoutMs: true };

/**
 * The consistency decides how fresh a read must be.
 *
 * - `strong` is linearizable: the read sees every write that was acknowledged anywhere before the call.
 * - `weak` reads the state of this member, or of the client's node, however stale it is.
 * - `{ maxAgeMs }` reads that same state if it is known to be at most `maxAgeMs` milliseconds out of date,
 *   and otherwise behaves like `strong`.
 */
export type ReadConsistency = 'strong' | 'weak' | { readonly maxAgeMs: Duration };

/** The options of a read. */
export interface ReadOptions extends CallOptions {
  /**
   * Decides how fresh the read must be: `strong`, `weak` or `{ maxAgeMs }`. The default is `strong`, which is
   * linearizable.
   */
  readonly consistency?: ReadConsistency;
}

export const READ_OPTIONS: OptionNames<ReadOptions> = { ...CALL_OPTIONS, consistency: true };

/** The options of a call as they are passed on to the group. */
export type Call = Checked<CallOptions>;

/** The consistency of a read as it is passed on to the group. */
export type Consistency = NonNullable<Checked<ReadOptions>['consistency']>;

/** Picks the options that are passed on to the group. */
export function pickCallOptions({ signal, timeoutMs }: Call): Call {
  return {
    ...(signal === undefined ? {} : { signal }),
    ...(timeoutMs === undefined ? {} : { timeoutMs }),
  };
}
