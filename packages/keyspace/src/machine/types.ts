import type { KvLimits } from './budget.ts';
import type { KvItem } from './item.ts';
import type { KvPlainCommand, KvQuery } from './operations.ts';

export type { KvPlainCommand, KvQuery };

/**
 * What changes the state. Keys and values are latin1 strings: one character a byte. Times are milliseconds from the
 * group time at which the command is applied, if nothing else is said. Each is atomic.
 */
export type KvCommand = (KvPlainCommand | KvTransaction) & { readonly limits?: KvLimits };

/**
 * Steps that are carried out together, in order, at one group time: queries see what commands before them have done. The
 * result has theirs; or it is null, and nothing was carried out, as one of the conditions did not hold. From version 2 on.
 */
export interface KvTransaction {
  readonly op: 'transaction';
  readonly conditions: readonly KvCondition[];
  readonly steps: readonly KvStep[];
  /**
   * If a step ends with an error, nothing is carried out, and the results end with it. Left out, the others are carried out, as Redis
   * has it. From version 3 on.
   */
  readonly whole?: true;
}

/** One of a transaction. A scan is none: it can make every replica look at many keys, again and again, for a few bytes. */
export type KvStep = KvPlainCommand | Exclude<KvQuery, { readonly op: 'scan' }>;

/** That a key holds the same as when it was looked at. */
export type KvCondition =
  | StringCondition
  /** A collection that was not written since, and has as many entries: without a write they can only expire. From version 3 on. */
  | { readonly key: string; readonly revision: number; readonly size: number }
  /**
   * A collection of whatever type that keeps this of a member: of a hash the value of the field, of a sorted set what its entries
   * have; null if it is not there. From version 3 on.
   */
  | { readonly key: string; readonly member: string; readonly held: string | null }
  /** A lease, or a job, of the system database that still has that token. From version 3 on. */
  | { readonly key: string; readonly member: string; readonly token: number };

/** The same string, which expires at the same time, or null for nothing. */
export interface StringCondition {
  readonly key: string;
  readonly held: KvItem | null;
}
