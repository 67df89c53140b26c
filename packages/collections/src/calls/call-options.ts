import type { OptionNames } from '@smalti/core';

/** The timeout and the abort signal of a call. */
export interface CallOptions {
  readonly signal?: AbortSignal;
  /** In milliseconds. By default a call times out after ten seconds without progress. */
  readonly timeoutMs?: number;
}

export const CALL_OPTIONS: OptionNames<CallOptions> = { signal: true, timeoutMs: true };

/** How fresh a read must be: see `Consistency` of `@smalti/raft`. */
export type ReadConsistency = 'strong' | 'weak' | { readonly maxAgeMs: number };

/** The options of a read. */
export interface ReadOptions extends CallOptions {
  /** Default `strong`, which is linearizable: the read sees every write that was acknowledged anywhere before the call. */
  readonly consistency?: ReadConsistency;
}

export const READ_OPTIONS: OptionNames<ReadOptions> = { ...CALL_OPTIONS, consistency: true };

/** Picks the options that are passed on to the group. */
export function pickCallOptions({ signal, timeoutMs }: CallOptions): CallOptions {
  return {
    ...(signal === undefined ? {} : { signal }),
    ...(timeoutMs === undefined ? {} : { timeoutMs }),
  };
}
