import { DecodeError, type ItemCursor } from '@smalti/core';
import { DATA_TYPES, typeWithTag } from '../data-types.ts';
import type { OpenCollection } from '../entries/open-collection.ts';
import type { Type } from '../entries/types.ts';
import type { StateContent } from '../state.ts';
import type { KvInteger } from '../values/integer.ts';
import { Latin1Reader, latin1Of } from '../values/latin1-bytes.ts';
import type { TextRunWriter } from '../values/text-run.ts';
import { entryPrefix, keyOfHead } from './collection-key.ts';
import type { DeadlineLoader } from './deadline-loader.ts';
import { EntryRunLoader } from './entry-run.ts';
import { currentValue, readExpiry, unsortedError } from './value.ts';

/** The collection whose items are being loaded. */
interface LoadingCollection {
  readonly type: Type;
  readonly revision: number;
  /** When the key expires. */
  readonly at: KvInteger | null;
  readonly key: string;
  /** The prefix of the item keys of the collection's entries. */
  readonly prefix: string;
  /** The member of the last entry; null before the first. */
  last: string | null;
  /** Null while all entries received so far have been written to the database that is being loaded. */
  open: OpenCollection | null;
  /** Appends to `open` once that is large; otherwise null. */
  leaves: EntryRunLoader | null;
}

/** Rebuilds the collections of a database from their snapshot items, which must arrive in order. */
export class CollectionLoader {
  readonly #content: StateContent;
  readonly #version: number;
  readonly #keyExpiryLoader: DeadlineLoader;
  readonly #fieldExpiryLoader: DeadlineLoader;
  readonly #runs: TextRunWriter;
  #current: LoadingCollection | null = null;

  /**
   * @param version is the machine version of the checkpoint.
   * @param keyExpiries receives the expiries of keys, and `fieldExpiries` the first expiry of each hash's
   * fields.
   * @param runs receives the entries of large collections.
   */
  constructor(
    content: StateContent,
    version: number,
    keyExpiries: DeadlineLoader,
    fieldExpiries: DeadlineLoader,
    runs: TextRunWriter,
  ) {
    this.#runs = runs;
    this.#keyExpiryLoader = keyExpiries;
    this.#fieldExpiryLoader = fieldExpiries;
    this.#version = version;
    this.#content = content;
  }

  /** True if the last collection has no entries yet, so more items must follow. */
  get lacksEntries(): boolean {
    return this.#current?.open?.size === 0;
  }

  /**
   * Adds the cursor's current item and, if that is an entry, the further entries of its collection. Returns
   * true if the cursor has stopped at another item, and false if it has ended.
   * @throws DecodeError if an item is invalid at this position, or does not sort after all others.
   */
  addFrom(item: ItemCursor): boolean {
    const current = this.#current;
    if (current !== null && keyStartsWith(item, current.prefix)) return this.#addEntries(current, item);
    const head = latin1Of(item.keyBytes, item.keyFrom, item.keyTo);
    if (current !== null && head < current.prefix) throw unsortedError();
    this.flush();
    if (this.lacksEntries) throw new DecodeError('a collection without entries', 0);
    this.#current = this.#beginCollection(head, currentValue(item));
    if (this.#current.at !== null) this.#keyExpiryLoader.add(this.#current.key, this.#current.at);
    return item.next();
  }

  #addEntries(current: LoadingCollection, item: ItemCursor): boolean {
    const { type, prefix } = current;
    if (current.last !== null && currentMember(item, prefix) <= current.last) throw unsortedError();
    const { collections } = this.#content;
    current.open ??= collections.open(type, collections.get(current.key) ?? null, 0);
    const { open } = current;
    for (;;) {
      const { keyBytes, keyTo } = item;
      const memberFrom = item.keyFrom + prefix.length;
      if (current.leaves === null && open.isLarge)
        current.leaves = new EntryRunLoader(type, open, this.#runs);
      if (current.leaves?.add(item, memberFrom) !== true) {
        const member = currentMember(item, prefix);
        open.append(member, DATA_TYPES[type].load(member, item));
      }
      const hasMore = item.next();
      if (hasMore && keyStartsWith(item, prefix)) continue;
      // A cursor's own items are sorted, so only its last member is needed.
      current.last = latin1Of(keyBytes, memberFrom, keyTo);
      return hasMore;
    }
  }

  /** Writes the entries received so far to the database that is being loaded. */
  flush(): void {
    const current = this.#current;
    current?.leaves?.endRun();
    this.#runs.flush();
    const collection = current?.open?.close(current.revision, current.at) ?? null;
    if (current === null || collection === null) return;
    current.open = null;
    current.leaves = null;
    this.#content.collections.append(current.key, collection, this.#fieldExpiryLoader);
  }

  #beginCollection(text: string, value: Uint8Array): LoadingCollection {
    const reader = new Latin1Reader(value);
    const number = reader.u8();
    const type = typeWithTag(number, this.#version);
    if (type === undefined) throw new DecodeError(`unknown collection type ${number}`, 0);
    const revision = Number(reader.i64());
    if (!Number.isSafeInteger(revision) || revision < 0) throw new DecodeError('invalid revision', 1);
    const at = readExpiry(reader);
    reader.end();
    const open = this.#content.collections.open(type, null, 0);
    return {
      type,
      revision,
      at,
      key: keyOfHead(text),
      prefix: entryPrefix(text),
      last: null,
      open,
      leaves: null,
    };
  }
}

function currentMember({ keyBytes, keyFrom, keyTo }: ItemCursor, prefix: string): string {
  return latin1Of(keyBytes, keyFrom + prefix.length, keyTo);
}

function keyStartsWith({ keyBytes, keyFrom, keyTo }: ItemCursor, prefix: string): boolean {
  if (keyTo - keyFrom < prefix.length) return false;
  for (let i = 0; i < prefix.length; i++) if (keyBytes[keyFrom + i] !== prefix.charCodeAt(i)) return false;
  return true;
}
