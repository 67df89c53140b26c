import { DecodeError, type ItemCursor } from '@smalti/core';
import { DATA_TYPES, typeWithTag } from '../data-types.ts';
import type { OpenCollection } from '../entries/open-collection.ts';
import type { Type } from '../entries/types.ts';
import type { StateContent } from '../state.ts';
import type { KvInteger } from '../values/integer.ts';
import { Latin1Reader, latin1Of } from '../values/latin1-bytes.ts';
import { entryPrefix, keyOfHead } from './collection-key.ts';
import type { DeadlineLoader } from './deadline-loader.ts';
import { currentValue, readExpiry } from './value.ts';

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
}

/** Rebuilds the collections of a database from their snapshot items, which must arrive in order. */
export class CollectionLoader {
  readonly #content: StateContent;
  readonly #version: number;
  readonly #keyExpiryLoader: DeadlineLoader;
  readonly #fieldExpiryLoader: DeadlineLoader;
  #current: LoadingCollection | null = null;

  /**
   * @param version is the machine version of the checkpoint.
   * @param keyExpiries receives the expiries of keys, and `fieldExpiries` the first expiry of each hash's
   * fields.
   */
  constructor(
    content: StateContent,
    version: number,
    keyExpiries: DeadlineLoader,
    fieldExpiries: DeadlineLoader,
  ) {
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
   * Adds the cursor's current item. Returns false, and changes nothing, if its key does not sort after all
   * others.
   * @throws DecodeError if the item is invalid at this position.
   */
  add(item: ItemCursor): boolean {
    const current = this.#current;
    if (current !== null && keyStartsWith(item, current.prefix)) {
      const member = latin1Of(item.keyBytes, item.keyFrom + current.prefix.length, item.keyTo);
      if (current.last !== null && member <= current.last) return false;
      current.last = member;
      const { collections } = this.#content;
      current.open ??= collections.open(current.type, collections.get(current.key) ?? null, 0);
      current.open.append(member, DATA_TYPES[current.type].load(member, item));
      return true;
    }
    const head = latin1Of(item.keyBytes, item.keyFrom, item.keyTo);
    if (current !== null && head < current.prefix) return false;
    this.flush();
    if (this.lacksEntries) throw new DecodeError('a collection without entries', 0);
    this.#current = this.#beginCollection(head, currentValue(item));
    if (this.#current.at !== null) this.#keyExpiryLoader.add(this.#current.key, this.#current.at);
    return true;
  }

  /** Writes the entries received so far to the database that is being loaded. */
  flush(): void {
    const current = this.#current;
    const collection = current?.open?.close(current.revision, current.at) ?? null;
    if (current === null || collection === null) return;
    current.open = null;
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
    return { type, revision, at, key: keyOfHead(text), prefix: entryPrefix(text), last: null, open };
  }
}

function keyStartsWith({ keyBytes, keyFrom, keyTo }: ItemCursor, prefix: string): boolean {
  if (keyTo - keyFrom < prefix.length) return false;
  for (let i = 0; i < prefix.length; i++) if (keyBytes[keyFrom + i] !== prefix.charCodeAt(i)) return false;
  return true;
}
