import { MAX_COLLECTION_KEY_BYTES } from '../limits.ts';
import type { KvInteger } from './integer.ts';

/** What a command or a query gives. An error is a result like another: it left the state as it was. */
export type KvResult =
  | { readonly kind: 'ok' }
  | { readonly kind: 'value'; readonly value: string | null }
  | { readonly kind: 'values'; readonly values: readonly (string | null)[] }
  | { readonly kind: 'integer'; readonly value: KvInteger }
  /** The group time at which the key expires, and that of the answer. `at` is null if it never does. */
  | { readonly kind: 'expiry'; readonly at: KvInteger | null; readonly time: number }
  /** Of the steps of a transaction. */
  | { readonly kind: 'results'; readonly results: readonly KvResult[] }
  /** Keys; `next` is what the next scan comes after, or null if there are no more. */
  | { readonly kind: 'page'; readonly keys: readonly string[]; readonly next: string | null }
  /**
   * In the words of Redis, `ERR …`. Those about an expiry that is beyond 64 bits lack the end, ` in '…' command`: the
   * same command of the machine has more than one name.
   */
  | { readonly kind: 'error'; readonly message: string }
  /** Never NaN. */
  | { readonly kind: 'float'; readonly value: number }
  /** Members of a sorted set, null for those that are not there; with the key, where several were named. */
  | { readonly kind: 'scored'; readonly key: string | null; readonly members: readonly (KvScored | null)[] }
  /** Taken from a queue of work. */
  | { readonly kind: 'jobs'; readonly jobs: readonly KvJob[] };

/** A result that is an error. */
export type KvError = Extract<KvResult, { readonly kind: 'error' }>;

/** A member of a sorted set, and the value that is kept with it, if there is one. */
export interface KvScored {
  readonly member: string;
  readonly score: number;
  readonly value: string | null;
}

/** Work that was taken, for the first time or another. */
export interface KvJob {
  readonly id: string;
  /** What says that it is still this one's: whoever takes it next has a greater one. */
  readonly token: number;
  /** From 1 on. */
  readonly attempt: number;
  readonly value: string;
}

export const OK: KvResult = Object.freeze({ kind: 'ok' });
export const NONE: KvResult = Object.freeze({ kind: 'value', value: null });
export const NO: KvResult = Object.freeze({ kind: 'integer', value: 0 });
export const YES: KvResult = Object.freeze({ kind: 'integer', value: 1 });

export const WRONG_TYPE = error('WRONGTYPE Operation against a key holding the wrong kind of value');
export const NOT_AN_INTEGER = error('ERR value is not an integer or out of range');
export const NOT_A_FLOAT = error('ERR value is not a valid float');
export const NO_FLOAT = error('ERR increment would produce NaN or Infinity');
export const OVERFLOW = error('ERR increment or decrement would overflow');
export const TOO_LATE = error('ERR invalid expire time');
export const TOO_LONG = error('ERR string exceeds maximum allowed size (proto-max-bulk-len)');
/** In the place of an answer that `mayAnswer` refuses. */
export const TOO_MUCH = error('ERR the answer would have more than 64 MiB of values: ask for less at a time');
export const KEY_TOO_LONG = error(
  `ERR the key of a collection has at most ${MAX_COLLECTION_KEY_BYTES} bytes`,
);
export const NO_KEY = error('ERR no such key');
export const NO_INDEX = error('ERR index out of range');

export function error(message: string): KvError {
  return Object.freeze({ kind: 'error', message });
}
