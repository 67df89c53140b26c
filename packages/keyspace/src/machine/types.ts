import type { KvItem } from '../storage/values/item.ts';
import type { KvLimits } from './budget.ts';
import type { KvPlainCommand, KvQuery } from './operations.ts';

export type { KvPlainCommand, KvQuery };

/**
 * An atomic change to the state. Keys and values are latin1 strings, with one character per byte. Unless
 * stated otherwise, times are in milliseconds, relative to the group time at which the command is applied.
 */
export type KvCommand = (KvPlainCommand | KvTransaction) & { readonly limits?: KvLimits };

/**
 * Steps that run together, in order, at one group time. Queries see the effects of earlier steps. The result
 * holds the steps' results, or is null if a condition did not hold, in which case no step ran. Requires
 * version 2.
 */
export interface KvTransaction {
  readonly op: 'transaction';
  readonly conditions: readonly KvCondition[];
  readonly steps: readonly KvStep[];
  /**
   * If set, a step that fails rolls the transaction back, and its error is the last result. Otherwise the
   * remaining steps still run, as in Redis. Requires version 3.
   */
  readonly whole?: true;
}

/**
 * A step of a transaction. `scan` is excluded, because a few bytes could make every replica examine many keys
 * repeatedly.
 */
export type KvStep = KvPlainCommand | Exclude<KvQuery, { readonly op: 'scan' }>;

/**
 * A condition that a key has not changed since it was read. `db` is the key's database: the default is 0, and
 * any other requires machine version 4.
 */
export type KvCondition =
  | StringCondition
  /**
   * The collection has the same revision and size. Without a write, only expiry can change the size. Requires
   * version 3.
   */
  | { readonly key: string; readonly revision: number; readonly size: number; readonly db?: number }
  /**
   * A member of a collection of any type has the stored text `held`: the field's value for a hash, or the
   * encoded score and value for a sorted set. Null means that the member is absent. Requires version 3.
   */
  | { readonly key: string; readonly member: string; readonly held: string | null; readonly db?: number }
  /** A lease or job in the system database still has this fencing token. Requires version 3. */
  | { readonly key: string; readonly member: string; readonly token: number; readonly db?: number };

/** The key holds the same string with the same expiry or, if `held` is null, is absent. */
export interface StringCondition {
  readonly key: string;
  readonly held: KvItem | null;
  readonly db?: number;
}
