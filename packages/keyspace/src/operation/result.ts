import { MAX_COLLECTION_KEY_BYTES } from '../storage/limits.ts';
import type { KvInteger } from '../storage/values/integer.ts';

/**
 * The result of a command or query. An error is an ordinary result, and means that the state is unchanged.
 */
export type KvResult =
  | { readonly kind: 'ok' }
  | { readonly kind: 'value'; readonly value: string | null }
  | { readonly kind: 'values'; readonly values: readonly (string | null)[] }
  | { readonly kind: 'integer'; readonly value: KvInteger }
  /** `at` is the group time at which the key expires, or null for never. `time` is the current group time. */
  | { readonly kind: 'expiry'; readonly at: KvInteger | null; readonly time: number }
  /** The results of a transaction's steps. */
  | { readonly kind: 'results'; readonly results: readonly KvResult[] }
  /** A page of keys. `next` is the `after` of the next scan, or null if there are no more keys. */
  | { readonly kind: 'page'; readonly keys: readonly string[]; readonly next: string | null }
  /**
   * An error in Redis's wording, `ERR …`. Errors about an expiry beyond 64 bits omit the suffix
   * ` in '…' command`, because several Redis commands map to the same machine command.
   */
  | { readonly kind: 'error'; readonly message: string }
  /** Never NaN. */
  | { readonly kind: 'float'; readonly value: number }
  /**
   * Members of a sorted set, with null for absent ones. `key` is set if the command chose among several keys.
   */
  | { readonly kind: 'scored'; readonly key: string | null; readonly members: readonly (KvScored | null)[] }
  /** Jobs taken from a queue. */
  | { readonly kind: 'jobs'; readonly jobs: readonly KvJob[] };

/** A result that is an error. */
export type KvError = Extract<KvResult, { readonly kind: 'error' }>;

/** A member of a sorted set, with its score and its optional value. */
export interface KvScored {
  readonly member: string;
  readonly score: number;
  readonly value: string | null;
}

/** A job that a worker has taken. */
export interface KvJob {
  readonly id: string;
  /** The fencing token of this lease. The next worker to take the job gets a greater one. */
  readonly token: number;
  /** The attempt number, starting at 1. */
  readonly attempt: number;
  readonly value: string;
}

export const OK: KvResult = /* @__PURE__ */ Object.freeze({ kind: 'ok' });
export const NONE: KvResult = /* @__PURE__ */ Object.freeze({ kind: 'value', value: null });
export const NO: KvResult = /* @__PURE__ */ Object.freeze({ kind: 'integer', value: 0 });
export const YES: KvResult = /* @__PURE__ */ Object.freeze({ kind: 'integer', value: 1 });

export const WRONG_TYPE = /* @__PURE__ */ error(
  'WRONGTYPE Operation against a key holding the wrong kind of value',
);
export const NOT_AN_INTEGER = /* @__PURE__ */ error('ERR value is not an integer or out of range');
export const NOT_A_FLOAT = /* @__PURE__ */ error('ERR value is not a valid float');
export const NAN_OR_INFINITY = /* @__PURE__ */ error('ERR increment would produce NaN or Infinity');
export const OVERFLOW = /* @__PURE__ */ error('ERR increment or decrement would overflow');
export const INVALID_EXPIRY = /* @__PURE__ */ error('ERR invalid expire time');
export const STRING_TOO_LONG = /* @__PURE__ */ error(
  'ERR string exceeds maximum allowed size (proto-max-bulk-len)',
);
/** The error that is returned instead of a result that is too large for `mayAnswer`. */
export const ANSWER_TOO_LARGE = /* @__PURE__ */ error(
  'ERR the answer would have more than 64 MiB of values: ask for less at a time',
);
export const KEY_TOO_LONG = /* @__PURE__ */ error(
  `ERR the key of a collection has at most ${MAX_COLLECTION_KEY_BYTES} bytes`,
);
export const NO_KEY = /* @__PURE__ */ error('ERR no such key');
export const NO_INDEX = /* @__PURE__ */ error('ERR index out of range');

export function error(message: string): KvError {
  return Object.freeze({ kind: 'error', message });
}
