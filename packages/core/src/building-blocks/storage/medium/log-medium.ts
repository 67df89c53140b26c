import type { HardState, LogExtent, StoreIdentity } from '../../../contracts/storage/log-store.ts';
import type { Entry } from '../../../formats/entry.ts';
import type { Cursor, Index } from '../../../vocabulary/cursor.ts';
import type { GroupId } from '../../../vocabulary/ids.ts';
import { bringsConfiguration, LogIndex } from '../log-index.ts';

/** One change to the data in a {@link LogMedium}. */
export type LogChange =
  /** Records the medium's owner. This is the very first change, and it occurs only once. */
  | { readonly kind: 'identity'; readonly identity: StoreIdentity }
  /** Replaces the node's rollback-detection record, a few kilobytes. */
  | { readonly kind: 'record'; readonly bytes: Uint8Array }
  /**
   * Moves the start of the group's log to just after `base`, removing any entries up to and including it.
   * `configuration` is the one in effect at the base, and must be stored beside the entries. This is the
   * first change of each group.
   */
  | {
      readonly kind: 'base';
      readonly group: GroupId;
      readonly base: Cursor;
      readonly configuration: Entry | null;
    }
  /** Appends entries that continue the log. */
  | { readonly kind: 'append'; readonly group: GroupId; readonly entries: readonly Entry[] }
  /** Removes the entries from index `from` on. */
  | { readonly kind: 'truncate'; readonly group: GroupId; readonly from: Index }
  /** Replaces the hard state. */
  | { readonly kind: 'hard-state'; readonly group: GroupId; readonly hardState: HardState };

/** The stored state of a group's log, apart from its entries. */
export interface LogHead {
  readonly group: GroupId;
  readonly base: Cursor;
  /** The configuration entry that was stored by the last `LogChange` of kind `base`. */
  readonly configuration: Entry | null;
  /** The value of the last `hard-state` change, or `NO_HARD_STATE` if there was none. */
  readonly hardState: HardState;
}

/**
 * The in-memory metadata of a log whose entries are in a storage backend (`LogMedium`). It is plain data, so
 * it can be sent between threads.
 */
export interface LogOutline extends LogExtent<Entry> {
  readonly group: GroupId;
  readonly hardState: HardState;
  /** The frame size of each entry, in bytes. */
  readonly lengths: readonly number[];
}

/** The contents of a storage backend (`LogMedium`), as returned by `load`. */
export interface KeptLogs {
  readonly identity: StoreIdentity;
  /** The node's rollback-detection record, or empty if none was ever written. */
  readonly record: Uint8Array;
  readonly logs: readonly LogOutline[];
}

/**
 * A durable backend for logs, such as a database. It only commits changes and reads entries back: `storeOver`
 * builds the rest of a `LogStore` on top of it. The store makes one call at a time, and waits for each
 * promise to settle.
 *
 * Errors:
 * - A `DiskError` with code `full` rejects the changes. The medium must then have stored none of them, and
 *   the store keeps running.
 * - Any other error is fatal, even a plain `ENOSPC`, which may have left half a write behind. A `SmaltiError`
 *   is passed on unchanged. An `InvariantError` or `DecodeError` is reported as corruption.
 */
export interface LogMedium {
  /** The medium's location, as shown in messages, e.g. a file path. */
  readonly location: string;
  /**
   * Reads and verifies the stored data. Resolves to null if nothing was ever committed. This is the first
   * call.
   */
  load(): Promise<KeptLogs | null>;
  /**
   * Applies the changes in order, atomically: after a crash, all or none are stored. They must be durable
   * when the promise resolves.
   */
  commit(changes: readonly LogChange[]): Promise<void>;
  /** Reads entries `first` to `last`, inclusive. The store requests only entries that exist. */
  read(group: GroupId, first: Index, last: Index): Promise<readonly Entry[]>;
  /**
   * Checks that `bytes` more would fit, freeing space if possible. Called while the medium is full, to find
   * out when writing can resume.
   */
  makeRoom(bytes: number): Promise<void>;
  /** Releases all resources, including locks. This is the last call, and it is also made after an error. */
  close(): Promise<void>;
}

/**
 * Builds the outline of a log, for use in `load`. Pass all entries after the base, in order. They are not
 * retained.
 *
 * @throws InvariantError if the entries are not consecutive, which means that some are lost.
 */
export function outlineOf(head: LogHead, entries: Iterable<Entry>): LogOutline;
/**
 * Builds the outline from entries that are read asynchronously, as from a database cursor. It rejects with
 * `InvariantError` if the entries are not consecutive.
 */
export function outlineOf(head: LogHead, entries: AsyncIterable<Entry>): Promise<LogOutline>;
export function outlineOf(
  { group, base, configuration, hardState }: LogHead,
  entries: Iterable<Entry> | AsyncIterable<Entry>,
): LogOutline | Promise<LogOutline> {
  const log = new LogIndex<Entry>((entry) => (bringsConfiguration(entry) ? entry : null));
  log.rebase(base, configuration);
  const lengths: number[] = [];
  const add = (entry: Entry): void => {
    log.check({ entries: [entry] });
    log.append([entry]);
    lengths.push(entry.frame.length);
  };
  const outline = (): LogOutline => {
    const { last, terms, configurations } = log;
    return { group, base, last, terms, configurations, hardState, lengths };
  };
  if (!(Symbol.iterator in entries)) return forEachEntry(entries, add).then(outline);
  for (const entry of entries) add(entry);
  return outline();
}

async function forEachEntry(entries: AsyncIterable<Entry>, visit: (entry: Entry) => void): Promise<void> {
  for await (const entry of entries) visit(entry);
}
