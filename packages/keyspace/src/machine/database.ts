import type { Content, Draft, Type } from '../entries/types.ts';
import type { KvCapture } from './capture.ts';
import type { KvInteger } from './integer.ts';
import type { KvItem } from './item.ts';
import { type KvError, type KvResult, OK } from './result.ts';
import type { KeyPage } from './state.ts';

/** Keys and what they hold, as operations see them: what has expired by group time is not there. */
export interface Database {
  /** Group time, in milliseconds. */
  readonly time: number;
  /** Of the entry of the log that is applied; for a query the last one. */
  readonly index: number;

  /** Looks at a collection; null if there is nothing at the key. Gives `WRONGTYPE` by itself. */
  read<Result = KvResult>(key: string, type: Type, look: (found: Content | null) => Result): Result | KvError;

  /**
   * Changes a collection, which is empty if there is nothing at the key. One that is empty in the end is removed. `work` finds
   * out all that can go wrong before it writes: one that gives an error has changed nothing. Gives `WRONGTYPE` by itself, and an
   * error where a collection would be made at a key that is too long; of two keys, change the one that may be made first.
   */
  change(key: string, type: Type, work: (draft: Draft) => KvResult): KvResult;

  /** Looks at a string. Gives `WRONGTYPE` by itself. */
  text(key: string, look: (found: KvItem | undefined) => KvResult): KvResult;

  /** Puts a string in the place of whatever is there. `at` is the group time at which it expires, null for never. */
  put(key: string, value: string, at: KvInteger | null): void;

  /** False if there was nothing. */
  remove(key: string): boolean;

  /** Makes a key that is there expire at that group time, or never; with a time that has passed it is removed. */
  expire(key: string, at: KvInteger | null): void;

  /**
   * Gives what a key holds another name, its expiry included, in the place of whatever is there. Null if it is done, else the error;
   * nothing is changed then.
   */
  rename(from: string, to: string): KvResult | null;

  /** Puts the same at another key, with its expiry, in the place of whatever is there. Null if it is done, else the error, as above. */
  copy(from: string, to: string): KvResult | null;

  /** Returns the string at the key; undefined if the key is absent or holds a collection. */
  item(key: string): KvItem | undefined;

  /** Returns the group time at which the key expires: null for never, undefined if the key is absent. */
  expiry(key: string): KvInteger | null | undefined;

  /** The number of keys. */
  readonly size: number;

  /** Examines `count` keys after `after`, or fewer if they are long. */
  page(after: string | null, count: number): KeyPage;

  /** Returns a snapshot of this database, in O(1). The caller must release it. */
  capture(): KvCapture;

  /** Removes all keys. */
  clear(): void;

  /** What a key holds; null for nothing. */
  typeOf(key: string): Type | 'string' | null;

  /** Another database, that no command of clients names: for locks and queues. It has no strings. */
  readonly system: Database;

  /**
   * True if the entry may answer with so many values as well, which have so many bytes together. Asked before anything is made
   * or removed; if not, the result is `TOO_MUCH`.
   */
  mayAnswer(values: number, bytes: number): boolean;

  /** The same for entries of collections that are looked through without an answer that is as long. */
  mayLook(entries: number): boolean;
}

/** Returns the collection at the key, or null if there is none of that type. It must not be used after the key has been changed. */
export function contentAt(database: Database, key: string, type: Type): Content | null {
  let content: Content | null = null;
  database.read(key, type, (found) => {
    content = found;
    return OK;
  });
  return content;
}
