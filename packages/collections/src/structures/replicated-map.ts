import { SmaltiError } from '@smalti/core';
import { isOptionsObject, type OptionNames } from '@smalti/core-internal';
import { type KvQuery, type KvResult, textOf } from '@smalti/keyspace/internal/wire';
import type { Backend, FeedChange, Mirror, MirrorOptions } from '../backend/state-view.ts';
import { CALL_OPTIONS, type CallOptions, pickCallOptions, type ReadOptions } from '../calls/call-options.ts';
import type { Duration } from '../calls/durations.ts';
import { badOption, checkIterable, checkNextGiven, isIterable } from '../calls/option-checks.ts';
import {
  type Changed,
  type Condition,
  type Exchanged,
  integerOf,
  type Seen,
  valuesOf,
} from '../calls/results.ts';
import { addEntry, describeValue, type Name, toText } from '../calls/stored-text.ts';
import { StoredKey } from '../keys/stored-key.ts';
import { type ValueOptions, Values } from '../keys/values.ts';
import {
  type Cleared,
  type Decode,
  type Lagged,
  type Positioned,
  type WatchOptions,
  watch,
} from '../keys/watch.ts';
import type { EventStream } from '../waiting/iterators.ts';
import {
  type IncrementOptions,
  type ReplaceOptions,
  type SeenStored,
  SingleValue,
  type Updated,
  type Updater,
} from './single-value.ts';

/** The options of `set` and `extend` on a map. */
export interface EntryOptions extends CallOptions {
  /**
   * The entry expires after this many milliseconds of [group time](docs/reference/words.md#group-time).
   * Default: no TTL.
   */
  readonly ttlMs?: Duration;
  /**
   * With `absent`, an entry is written only if its key does not exist, and with `present` only if it does. By
   * default it is always written. In a transaction, the write needs a `get` that has shown the same.
   */
  readonly if?: 'absent' | 'present';
}

const PAIRS_HINT = '[key, value], such as Object.entries() returns';
const ENTRY_OPTIONS: OptionNames<EntryOptions> = { ...CALL_OPTIONS, ttlMs: true, if: true };

type MapEntryChange<V> = Positioned &
  (
    | { readonly type: 'set'; readonly key: string; readonly value: V }
    | { readonly type: 'delete'; readonly key: string }
  );

/** A change of a map, as `watch` yields it. */
export type MapChange<V> = MapEntryChange<V> | Cleared | Lagged<ReadonlyMap<string, V>>;

/** A replicated map. Redis clients see it as the hash of that name. */
export class ReplicatedMap<V> {
  readonly #storedKey: StoredKey;
  readonly #codec: Values<V>;

  constructor(client: Backend, name: Name, options?: ValueOptions<V>) {
    this.#storedKey = new StoredKey(client, 'map', name);
    this.#codec = new Values(this.#storedKey, options);
  }

  /**
   * Writes the value, and replaces the entry's TTL with `ttlMs`, or with no TTL if `ttlMs` is omitted.
   * Resolves with `{ changed, at }` when a majority has the write on disk and this process has applied it.
   * `changed` is false if the option `if` has prevented the write.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * await smalti.map<string>('sessions').set('s1', 'ada', { ttlMs: 60_000, if: 'absent' });
   * ```
   */
  set(key: Name, value: V, options: EntryOptions = {}): Promise<Changed> {
    return this.extend([[key, value]], options);
  }

  /** Writes all entries atomically. */
  async extend(entries: Iterable<readonly [Name, V]>, options: EntryOptions = {}): Promise<Changed> {
    const read = this.#storedKey.options(options, ENTRY_OPTIONS);
    const call = pickCallOptions(read);
    const when = this.#parseCondition(read.if);
    const expiry = this.#storedKey.ttlOf(read) ?? 'never';
    const items: [string, string][] = [];
    for (const entry of checkIterable(this.#storedKey.where, 'the list of entries', entries, PAIRS_HINT)) {
      const [key, value] = this.#parsePair(entry);
      const field = this.#storedKey.member(key);
      const encoded = this.#codec.toReplacement(value, () => toText(field));
      items.push([field, typeof encoded === 'string' ? encoded : await encoded]);
    }
    if (items.length === 0) return await this.#storedKey.nothing(call);
    const command = { op: 'hset', key: this.#storedKey.key, when, expiry, items } as const;
    const { at, changed } = await this.#storedKey.change(command, call);
    return { at, changed: when === 'always' || changed };
  }

  /** Deletes one entry, or several atomically. `changed` is false if none of them existed. */
  async delete(keys: Name | readonly Name[], options: CallOptions = {}): Promise<Changed> {
    const fields = this.#storedKey.members(keys);
    if (fields.length === 0) return await this.#storedKey.nothing(options);
    return await this.#storedKey.change({ op: 'hdel', key: this.#storedKey.key, fields }, options);
  }

  /** Deletes all entries. */
  clear(options: CallOptions = {}): Promise<Changed> {
    return this.#storedKey.clear('hash', options);
  }

  /**
   * Writes `next` if the stored value equals `expected`; in both arguments, `undefined` means no entry. The
   * entry keeps its TTL.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * const { exchanged } = await smalti.map<string>('orders').compareExchange('o1', 'open', 'paid');
   * ```
   *
   * @returns `{ exchanged, current, at }`. `current` is the value that the entry has now, which another
   * caller may have written.
   */
  async compareExchange(
    key: Name,
    expected: V | undefined,
    next: V | undefined,
    options: ReplaceOptions = {},
  ): Promise<Exchanged<V>> {
    // biome-ignore lint/complexity/noArguments: Only the count distinguishes a missing value from undefined.
    checkNextGiven(this.#storedKey.where, arguments.length >= 3);
    return await this.#singleValueAt(key).compareExchange(expected, next, options);
  }

  /**
   * Replaces a value with the result of `updater`, atomically; `undefined` deletes the entry. An
   * `updater` that modifies its argument must return the value, unless it has emptied it, or the call fails
   * with `BAD_OPTION`. Calls for one key run one at a time in this process, and are retried if another
   * process changes the value, so `updater` must have no side effects. The entry keeps its TTL unless you
   * pass `ttlMs`. The result is `{ value, at }`, with the new value.
   *
   * @example
   * ```ts
   * import type { ReplicatedMap } from 'smalti';
   *
   * async function tag(tags: ReplicatedMap<string[]>): Promise<void> {
   *   await tags.update('ada', (old = []) => [...old, 'admin']);
   * }
   * ```
   */
  async update<Next extends V | undefined = V>(
    key: Name,
    updater: Updater<V, Next>,
    options: ReplaceOptions = {},
  ): Promise<Updated<Next>> {
    return await this.#singleValueAt(key).update(updater, options);
  }

  /**
   * Adds `by` to a number atomically, in one log entry. A missing entry counts as 0. The result is
   * `{ value, at }`, with the sum as `value`. With a `schema`, the sum is validated, and the call runs like
   * {@link update}; a transaction then refuses it.
   *
   * The codec must store numbers as decimal text, as the default does. With another codec the call throws
   * `BAD_OPTION`, so use {@link update}.
   *
   * @example
   * ```ts
   * import type { ReplicatedMap } from 'smalti';
   *
   * async function isAllowed(hits: ReplicatedMap<number>, user: string): Promise<boolean> {
   *   const { value } = await hits.increment(user, 1, { ttlMs: 60_000 });
   *   return value <= 100;
   * }
   * ```
   *
   * @throws SmaltiError `REJECTED` if the entry holds a value that is not a number.
   * @throws SmaltiError `ENCODING` if a number cannot hold the whole sum, which can happen beyond 2^53.
   * Nothing is
   * changed, and `details.sum` has the exact sum as text. A transaction fails likewise, unless the codec
   * reads the digits as text or as a bigint.
   */
  async increment(key: Name, by = 1, options: IncrementOptions = {}): Promise<Updated<number>> {
    return await this.#singleValueAt(key).increment(by, options);
  }

  /**
   * Sets an entry's TTL without rewriting its value. Null removes the TTL, and 0 deletes the entry. `changed`
   * is false if there is no entry.
   */
  async expire(key: Name, ttlMs: Duration | null, options: CallOptions = {}): Promise<Changed> {
    return await this.#storedKey.change(
      {
        op: 'hexpire',
        key: this.#storedKey.key,
        field: this.#storedKey.member(key),
        in: this.#storedKey.newTtl(ttlMs),
      },
      options,
    );
  }

  /**
   * Returns the current value, and a condition that stops a transaction if the stored value differs from it
   * by then: see {@link Seen}.
   */
  async see(key: Name, options: ReadOptions = {}): Promise<Seen<V>> {
    const member = this.#storedKey.member(key);
    const { stored, ...seen } = await this.#seeStored(member, options);
    return { ...seen, value: this.#decode(stored, member) };
  }

  async #seeStored(member: string, options: ReadOptions): Promise<SeenStored> {
    const { key: map } = this.#storedKey;
    const { result, at } = await this.#storedKey.query({ op: 'hget', key: map, fields: [member] }, options);
    // The condition holds the stored bytes, because encoding the value again could give different bytes.
    const held = valuesOf(result)[0] ?? null;
    return { at: at.index, stored: held, unchanged: { key: map, member, held } };
  }

  /**
   * Returns a condition that stops a transaction if the map changes from now on. The condition therefore
   * covers all later reads of the map.
   */
  unchanged(options: ReadOptions = {}): Promise<Condition> {
    return this.#storedKey.unchanged(options);
  }

  /**
   * Returns the value at `key`, or undefined if there is no entry.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * const name = (await smalti.map<string>('sessions').get('s1')) ?? 'guest';
   * ```
   */
  async get(key: Name, options: ReadOptions = {}): Promise<V | undefined> {
    const query = { op: 'hget', key: this.#storedKey.key, fields: [this.#storedKey.member(key)] } as const;
    return this.#decode(
      valuesOf((await this.#storedKey.query(query, options)).result)[0] ?? null,
      query.fields[0],
    );
  }

  /**
   * Keeps a live local copy of this map for `getSnapshot` and `subscribe`. On a client, `peek` needs such a
   * copy. Resolves when the copy is complete.
   */
  mirror(options: MirrorOptions = {}): Promise<Mirror<ReadonlyMap<string, V>>> {
    return this.#storedKey.mirror('hash', this.#entriesQuery, this.#codec, options);
  }

  /**
   * Reads the local copy synchronously. The result may be stale. A client must await {@link mirror} first, or
   * the call throws `BAD_OPTION`.
   */
  peek(key: Name): V | undefined {
    const query = { op: 'hget', key: this.#storedKey.key, fields: [this.#storedKey.member(key)] } as const;
    return this.#decode(valuesOf(this.#storedKey.peek(query))[0] ?? null, query.fields[0]);
  }

  /** Returns true if the map has an entry at `key`. */
  async has(key: Name, options: ReadOptions = {}): Promise<boolean> {
    const query = { op: 'hget', key: this.#storedKey.key, fields: [this.#storedKey.member(key)] } as const;
    return (valuesOf((await this.#storedKey.query(query, options)).result)[0] ?? null) !== null;
  }

  /** Returns the number of entries. */
  async size(options: ReadOptions = {}): Promise<number> {
    return integerOf(
      (await this.#storedKey.query({ op: 'size', key: this.#storedKey.key, type: 'hash' }, options)).result,
    );
  }

  /**
   * Yields all entries from one snapshot, in the byte order of their keys. A large map is read as the loop
   * advances.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * for await (const [key, value] of smalti.map('users').entries()) console.log(key, value);
   * ```
   */
  entries(options: ReadOptions = {}): AsyncIterableIterator<[string, V]> {
    return this.#storedKey.iterate(options, (read) => this.#iterate(read));
  }

  async *#iterate(options: ReadOptions): AsyncGenerator<Iterable<[string, V]>> {
    for await (const page of regroupIntoPairs(this.#storedKey.pages(this.#entriesQuery, options)))
      yield this.#decodePairs(page, (read) => [read()]);
  }

  /** Lets `for await` read the {@link entries}. */
  [Symbol.asyncIterator](): AsyncIterableIterator<[string, V]> {
    return this.entries();
  }

  /**
   * Yields every change in order, as this process applies it, until the signal aborts or the loop is left.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * for await (const change of smalti.map('users').watch()) console.log(change);
   * ```
   */
  watch(options: WatchOptions = {}): EventStream<MapChange<V>> {
    return watch(
      this.#storedKey,
      {
        type: 'hash',
        event: (change, place) => this.#toEvent(change, place),
        content: this.#entriesQuery,
        state: (pages, decode) => this.#readState(pages, decode),
      },
      options,
    );
  }

  /**
   * @throws SmaltiError `BAD_OPTION`, also for a string, whose first two characters would pass for a key and
   * a value.
   */
  #parsePair(entry: readonly [Name, V]): readonly [Name, V] {
    const pair = Array.isArray(entry) ? entry : isIterable(entry) ? Array.from(entry) : [];
    // Like `new Map`, this ignores further columns, but not an object, which would pass for options.
    if (pair.length >= 2 && !isOptionsObject((pair as readonly unknown[])[2])) return pair as [Name, V];
    throw badOption(this.#storedKey.where, 'an entry', entry, 'a pair [key, value]');
  }

  #singleValueAt(name: Name): SingleValue<V> {
    const { key } = this.#storedKey;
    const field = this.#storedKey.member(name);
    return new SingleValue(this.#storedKey, this.#codec, {
      condition: { key, member: field, held: null },
      see: (options) => this.#seeStored(field, options),
      decode: (stored) => this.#decode(stored, field),
      write: (value, when, expiry) => ({ op: 'hset', key, when, expiry, items: [[field, value]] }),
      remove: { op: 'hdel', key, fields: [field] },
      add: (delta) => ({ op: 'hincrbyfloat', key, field, delta }),
    });
  }

  #toEvent({ member, item }: FeedChange, place: Positioned): MapEntryChange<V> {
    const key = toText(member ?? '');
    if (item === null) return { type: 'delete', ...place, key };
    return { type: 'set', ...place, key, value: this.#codec.fromStored(textOf(item), key) };
  }

  async #readState(
    pages: AsyncIterable<KvResult>,
    decode: Decode,
  ): Promise<ReadonlyMap<string, V> | undefined> {
    const state = new Map<string, V>();
    for await (const page of regroupIntoPairs(pages)) {
      for (const [key, value] of this.#decodePairs(page, decode))
        decode(() => addEntry(state, key, value, this.#storedKey.where));
    }
    return state.size === 0 ? undefined : state;
  }

  get #entriesQuery(): KvQuery {
    return { op: 'hall', key: this.#storedKey.key, what: 'both' };
  }

  *#decodePairs(flat: readonly (string | null)[], decode: Decode): IterableIterator<[string, V]> {
    for (let i = 0; i + 1 < flat.length; i += 2) {
      const key = toText(flat[i] ?? '');
      yield* decode((): [string, V] => [key, this.#codec.fromStored(flat[i + 1] ?? '', key)]);
    }
  }

  #parseCondition(only: EntryOptions['if']): 'nx' | 'xx' | 'always' {
    if (only === undefined) return 'always';
    if (only === 'absent') return 'nx';
    if (only === 'present') return 'xx';
    const text = `${this.#storedKey.where}: the option "if" is ${describeValue(only)}, but must be "absent" or "present"; for other conditions, use a transaction`;
    throw new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied', details: { option: 'if' } });
  }

  #decode(stored: string | null, member: string): V | undefined {
    return stored === null ? undefined : this.#codec.fromStored(stored, () => toText(member));
  }
}

/** Regroups pages of alternating keys and values, because a page can end between a key and its value. */
async function* regroupIntoPairs(pages: AsyncIterable<KvResult>): AsyncIterable<readonly (string | null)[]> {
  let unpaired: readonly (string | null)[] = [];
  for await (const page of pages) {
    const flat = unpaired.concat(valuesOf(page));
    unpaired = flat.length % 2 === 0 ? [] : flat.slice(-1);
    yield flat;
  }
}
