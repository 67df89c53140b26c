import type { KvCapture } from '../storage/capture.ts';
import type { Content, Draft, Type } from '../storage/entries/types.ts';
import type { KeyPage } from '../storage/state.ts';
import type { KvInteger } from '../storage/values/integer.ts';
import type { KvItem } from '../storage/values/item.ts';
import { type KvError, type KvResult, OK } from './result.ts';

/** The keys and values as operations see them. Data that has expired by group time does not exist. */
export interface Database {
  /** The number of the database, from 0 to 15. It is 0 for the system database too. */
  readonly number: number;
  /** Group time, in milliseconds. */
  readonly time: number;
  /** The machine version that is active at the command being applied. A query must not read it. */
  readonly version: number;
  /** The activation that is in force at the entry being applied, or 0. A query must not read it. */
  readonly activation: number;
  /**
   * The index of the log entry being applied. A query must not use it, because it is not part of a
   * checkpoint.
   */
  readonly index: number;

  /**
   * Calls `visit` with the collection, or with null if the key is absent. Returns `WRONGTYPE` if the key
   * holds another type.
   */
  read<Result = KvResult>(
    key: string,
    type: Type,
    visit: (found: Content | null) => Result,
  ): Result | KvError;

  /**
   * Calls `work` to modify a collection, which starts empty if the key is absent and is removed if it ends up
   * empty. `work` must do all its checks before it writes, because an error result means that nothing
   * changed.
   *
   * Returns `WRONGTYPE` if the key holds another type, and an error if a new collection's key is too long. An
   * operation on two keys must therefore first change the key that it may create.
   */
  change(key: string, type: Type, work: (draft: Draft) => KvResult): KvResult;

  /** Calls `visit` with the string at the key. Returns `WRONGTYPE` if the key holds a collection. */
  text(key: string, visit: (found: KvItem | undefined) => KvResult): KvResult;

  /**
   * Stores a string, replacing any value at the key. `at` is the group time at which it expires, or null for
   * never.
   */
  put(key: string, value: string, at: KvInteger | null): void;

  /** Removes the key. Returns false if the key did not exist. */
  remove(key: string): boolean;

  /** Sets the expiry of an existing key to a group time, or to never. A time in the past removes the key. */
  expire(key: string, at: KvInteger | null): void;

  /**
   * Renames a key, keeping its expiry and replacing any value at `to`. Returns null on success, or else an
   * error, in which case nothing has changed.
   */
  rename(from: string, to: string): KvResult | null;

  /**
   * Copies a key with its expiry, replacing any value at `to` in the database `target`, by default this one.
   * Returns null or an error, as `rename` does.
   */
  copy(from: string, to: string, target?: number): KvResult | null;

  /** Returns the string at the key; undefined if the key is absent or holds a collection. */
  item(key: string): KvItem | undefined;

  /** Returns the group time at which the key expires: null for never, undefined if the key is absent. */
  expiry(key: string): KvInteger | null | undefined;

  /** Returns the key's share of the machine's memory estimate, in bytes; null if the key is absent. */
  memoryOf(key: string): number | null;

  /** The number of keys. */
  readonly size: number;

  /** Examines `count` keys after `after`, or fewer if the keys are long. */
  page(after: string | null, count: number): KeyPage;

  /** Returns a snapshot of this database, in O(1). The caller must release it. */
  capture(): KvCapture;

  /** Removes all keys. */
  clear(): void;

  /** Returns the database with that number. */
  sibling(db: number): Database;

  /** Removes all keys of all numbered databases. */
  clearAll(): void;

  /** Exchanges all keys with those of another database, in O(1). */
  swapWith(db: number): void;

  /** Returns the type of the value at the key; null if the key is absent. */
  typeOf(key: string): Type | 'string' | null;

  /** The database for locks and queues, which client commands cannot name. It holds no strings. */
  readonly system: Database;

  /**
   * Reserves space for `values` more values, `bytes` in total, in the size-limited result of the current log
   * entry. Call it before changing anything. If it returns false, the operation's result must be
   * `ANSWER_TOO_LARGE`.
   */
  mayAnswer(values: number, bytes: number): boolean;

  /** Like `mayAnswer`, but reserves budget for collection entries that are examined and not returned. */
  mayLook(entries: number): boolean;
}

/**
 * Returns the collection at the key, or null if there is none of that type. The returned collection must not
 * be used after the key has been changed.
 */
export function contentAt(database: Database, key: string, type: Type): Content | null {
  let content: Content | null = null;
  database.read(key, type, (found) => {
    content = found;
    return OK;
  });
  return content;
}
