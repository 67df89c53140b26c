import type { KvResult } from '@smalti/keyspace/internal/wire';
import type { Backend, FeedChange, Mirror, MirrorOptions } from '../backend/state-view.ts';
import type { CallOptions, ReadOptions } from '../calls/call-options.ts';
import { badOption, isIterable, toList } from '../calls/option-checks.ts';
import { type Changed, type Condition, integerOf, valuesOf } from '../calls/results.ts';
import { type Name, toStored, toText, utf8Codec } from '../calls/stored-text.ts';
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

/** A value was added to the set, or deleted from it. */
type SetValueChange<T> = Positioned & {
  readonly type: 'add' | 'delete';
  readonly value: T;
};

/** A change of a set, as `watch` yields it. */
export type SetChange<T> = SetValueChange<T> | Cleared | Lagged<ReadonlySet<T>>;

/**
 * A replicated set. Redis clients see it as the set of that name. Its values are strings unless it has a
 * codec, which must encode equal values as equal bytes.
 */
export class ReplicatedSet<T = string> {
  readonly #storedKey: StoredKey;
  readonly #codec: Values<T>;

  constructor(client: Backend, name: Name, options: ValueOptions<T> = {}) {
    this.#storedKey = new StoredKey(client, 'set', name);
    this.#codec = new Values(this.#storedKey, { codec: utf8Codec as never, ...options });
  }

  /** Adds the values atomically. `changed` is true if any of them was new. */
  async add(values: T | readonly T[], options: CallOptions = {}): Promise<Changed> {
    const encoded = this.#codec.allToStored(this.#toList(values));
    const members = encoded instanceof Promise ? await encoded : encoded;
    if (members.length === 0) return await this.#storedKey.nothing(options);
    return await this.#storedKey.change({ op: 'sadd', key: this.#storedKey.key, members }, options);
  }

  /** Deletes one value, or several atomically. `changed` is false if none of them existed. */
  async delete(values: T | readonly T[], options: CallOptions = {}): Promise<Changed> {
    const members = this.#toList(values).map((value) => this.#codec.encoded(value));
    if (members.length === 0) return await this.#storedKey.nothing(options);
    return await this.#storedKey.change({ op: 'srem', key: this.#storedKey.key, members }, options);
  }

  /** Deletes all values. */
  clear(options: CallOptions = {}): Promise<Changed> {
    return this.#storedKey.clear('set', options);
  }

  /** Returns true if the set contains `value`. */
  async has(value: T, options: ReadOptions = {}): Promise<boolean> {
    const query = { op: 'shas', key: this.#storedKey.key, members: [this.#codec.encoded(value)] } as const;
    return valuesOf((await this.#storedKey.query(query, options)).result)[0] != null;
  }

  /**
   * Keeps a live local copy of this set for `getSnapshot` and `subscribe`. On a client, `peek` needs such a
   * copy. Resolves when the copy is complete.
   */
  mirror(options: MirrorOptions = {}): Promise<Mirror<ReadonlySet<T>>> {
    return this.#storedKey.mirror('set', this.#membersQuery, this.#codec, options);
  }

  /**
   * Returns true if the local copy contains `value`. The result may be stale. A client must await
   * {@link mirror} first, or the call throws `BAD_OPTION`.
   */
  peek(value: T): boolean {
    const found = this.#storedKey.peek({
      op: 'shas',
      key: this.#storedKey.key,
      members: [this.#codec.encoded(value)],
    });
    return valuesOf(found)[0] != null;
  }

  /** Returns the number of values. */
  async size(options: ReadOptions = {}): Promise<number> {
    return integerOf(
      (await this.#storedKey.query({ op: 'size', key: this.#storedKey.key, type: 'set' }, options)).result,
    );
  }

  /**
   * Returns true if the set with the name `other` contains every value of this set. Both sets are read from
   * the same snapshot.
   */
  async isSubsetOf(other: Name, options: ReadOptions = {}): Promise<boolean> {
    const keys = [this.#storedKey.key, toStored(other, 'the name of a set')];
    return (
      (await this.#storedKey.firstValue({ op: 'scombine', how: 'diff', keys, limit: 1 }, options)) ===
      undefined
    );
  }

  /** Yields all values from one snapshot, in byte order. A large set is read as the loop advances. */
  values(options: ReadOptions = {}): AsyncIterableIterator<T> {
    return this.#storedKey.iterate(options, (read) => this.#iterate(read));
  }

  async *#iterate(options: ReadOptions): AsyncGenerator<Iterable<T>> {
    for await (const page of this.#storedKey.pages(this.#membersQuery, options))
      yield this.#decodeAll(valuesOf(page), (read) => [read()]);
  }

  /** Lets `for await` read the {@link values}. */
  [Symbol.asyncIterator](): AsyncIterableIterator<T> {
    return this.values();
  }

  /**
   * Returns a condition that stops a transaction if the set changes from now on. The condition therefore
   * covers all later reads of the set.
   */
  unchanged(options: ReadOptions = {}): Promise<Condition> {
    return this.#storedKey.unchanged(options);
  }

  /**
   * Yields every change in order, as this process applies it, until the signal aborts or the loop is left.
   */
  watch(options: WatchOptions = {}): EventStream<SetChange<T>> {
    return watch(
      this.#storedKey,
      {
        type: 'set',
        event: (change, place) => this.#toEvent(change, place),
        content: this.#membersQuery,
        state: (pages, decode) => this.#readState(pages, decode),
      },
      options,
    );
  }

  /**
   * Any other iterable than an array is one value, if the codec can store it. JSON would store a `Set` or an
   * iterator as `{}`.
   */
  #toList(values: T | readonly T[]): T[] {
    if (isIterable(values) && !Array.isArray(values) && !this.#codec.keepsContent(values as T))
      throw badOption(
        this.#storedKey.where,
        'the list of values',
        values,
        'an array, or one value that the codec can store',
      );
    return toList<T>(values);
  }

  #toEvent({ member, item }: FeedChange, place: Positioned): SetValueChange<T> {
    return { type: item === null ? 'delete' : 'add', ...place, value: this.#decode(member ?? '') };
  }

  async #readState(pages: AsyncIterable<KvResult>, decode: Decode): Promise<ReadonlySet<T> | undefined> {
    const state = new Set<T>();
    for await (const page of pages) {
      for (const value of this.#decodeAll(valuesOf(page), decode)) state.add(value);
    }
    return state.size === 0 ? undefined : state;
  }

  get #membersQuery() {
    return { op: 'scombine', how: 'union', keys: [this.#storedKey.key], limit: 0 } as const;
  }

  *#decodeAll(members: readonly (string | null)[], decode: Decode): IterableIterator<T> {
    for (const member of members) yield* decode(() => this.#decode(member ?? ''));
  }

  #decode(member: string): T {
    return this.#codec.fromStored(member, () => toText(member));
  }
}
