import type { KvResult } from '@smalti/keyspace/wire';
import type { Backend, FeedChange, Mirror, MirrorOptions } from '../backend/state-view.ts';
import type { CallOptions, ReadOptions } from '../calls/call-options.ts';
import { badOption, isIterable, listOf } from '../calls/option-checks.ts';
import { type Changed, type Condition, integerOf, valuesOf } from '../calls/results.ts';
import { type Name, texts, toStored, toText } from '../calls/stored-text.ts';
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

interface SetValueChange<T> extends Positioned {
  readonly type: 'add' | 'delete';
  readonly value: T;
}

/** A change of a set, as `watch` yields it. */
export type SetChange<T> = SetValueChange<T> | Cleared | Lagged<ReadonlySet<T>>;

/**
 * A replicated set. Redis clients see it as the set of that name. Its values are strings unless it has a codec, which must encode equal
 * values as equal bytes.
 */
export class ReplicatedSet<T = string> {
  readonly #at: StoredKey;
  readonly #values: Values<T>;

  constructor(client: Backend, name: Name, options: ValueOptions<T> = {}) {
    this.#at = new StoredKey(client, 'set', name);
    this.#values = new Values(this.#at, { codec: texts as never, ...options });
  }

  /** Adds the values atomically. `changed` is true if any of them was new. */
  async add(values: T | readonly T[], options: CallOptions = {}): Promise<Changed> {
    const encoded = this.#values.allToStored(this.#listOf(values));
    const members = encoded instanceof Promise ? await encoded : encoded;
    if (members.length === 0) return await this.#at.nothing(options);
    return await this.#at.change({ op: 'sadd', key: this.#at.key, members }, options);
  }

  /** Deletes one value, or several atomically. */
  async delete(values: T | readonly T[], options: CallOptions = {}): Promise<Changed> {
    const members = this.#listOf(values).map((value) => this.#values.encoded(value));
    if (members.length === 0) return await this.#at.nothing(options);
    return await this.#at.change({ op: 'srem', key: this.#at.key, members }, options);
  }

  /** Deletes all values. */
  clear(options: CallOptions = {}): Promise<Changed> {
    return this.#at.clear(options);
  }

  /** Returns true if the set contains `value`. */
  async has(value: T, options: ReadOptions = {}): Promise<boolean> {
    const query = { op: 'shas', key: this.#at.key, members: [this.#values.encoded(value)] } as const;
    return valuesOf((await this.#at.query(query, options)).result)[0] != null;
  }

  /** Keeps a live local copy of this set that can be listed and listened to. A client needs it for `peek`. Resolves when the copy is complete. */
  mirror(options: MirrorOptions = {}): Promise<Mirror<ReadonlySet<T>>> {
    return this.#at.mirror('set', this.#union, this.#values, options);
  }

  /** Reads the local copy synchronously. The result may be stale. A client must call {@link mirror} first. */
  peek(value: T): boolean {
    const found = this.#at.peek({
      op: 'shas',
      key: this.#at.key,
      members: [this.#values.encoded(value)],
    });
    return valuesOf(found)[0] != null;
  }

  /** Returns the number of values. */
  async size(options: ReadOptions = {}): Promise<number> {
    return integerOf((await this.#at.query({ op: 'size', key: this.#at.key, type: 'set' }, options)).result);
  }

  /** Returns true if the other set contains every value of this set. Both sets are read from the same snapshot. */
  async isSubsetOf(other: Name, options: ReadOptions = {}): Promise<boolean> {
    const keys = [this.#at.key, toStored(other, 'the name of a set')];
    return (
      (await this.#at.firstValue({ op: 'scombine', how: 'diff', keys, limit: 1 }, options)) === undefined
    );
  }

  /** Yields all values from one snapshot, in byte order. A large set is read as the loop advances. */
  values(options: ReadOptions = {}): AsyncIterableIterator<T> {
    return this.#at.iterate(options, (read) => this.#iterate(read));
  }

  async *#iterate(options: ReadOptions): AsyncGenerator<Iterable<T>> {
    for await (const page of this.#at.pages(this.#union, options))
      yield this.#all(valuesOf(page), (read) => [read()]);
  }

  [Symbol.asyncIterator](): AsyncIterableIterator<T> {
    return this.values();
  }

  /**
   * Returns a condition that stops a transaction if the set changes from now on. The condition therefore covers all later reads of the
   * set.
   */
  unchanged(options: ReadOptions = {}): Promise<Condition> {
    return this.#at.unchanged(options);
  }

  /**
   * Yields every change in order, as this process applies it, until the signal aborts or the loop is left. Watchers share the decoded
   * values, so copy a value before you modify it.
   */
  watch(options: WatchOptions = {}): EventStream<SetChange<T>> {
    const { codec } = this.#values;
    return watch(
      this.#at,
      {
        type: 'set',
        codec,
        event: (change, place) => this.#event(change, place),
        content: this.#union,
        state: (pages, decode) => this.#whole(pages, decode),
      },
      options,
    );
  }

  /** Any other iterable than an array is one value, if the codec can store it. JSON would store a `Set` or an iterator as `{}`. */
  #listOf(values: T | readonly T[]): T[] {
    if (isIterable(values) && !Array.isArray(values) && !this.#values.keepsContent(values as T))
      throw badOption(
        this.#at.where,
        'the list of values',
        values,
        'an array, or one value that the codec can store',
      );
    return listOf<T>(values);
  }

  #event({ member, item }: FeedChange, place: Positioned): SetValueChange<T> {
    return { type: item === null ? 'delete' : 'add', ...place, value: this.#read(member ?? '') };
  }

  async #whole(pages: AsyncIterable<KvResult>, decode: Decode): Promise<ReadonlySet<T> | undefined> {
    const state = new Set<T>();
    for await (const page of pages) {
      for (const value of this.#all(valuesOf(page), decode)) state.add(value);
    }
    return state.size === 0 ? undefined : state;
  }

  get #union() {
    return { op: 'scombine', how: 'union', keys: [this.#at.key], limit: 0 } as const;
  }

  *#all(members: readonly (string | null)[], decode: Decode): IterableIterator<T> {
    for (const member of members) yield* decode(() => this.#read(member ?? ''));
  }

  #read(member: string): T {
    return this.#values.fromStored(member, () => toText(member));
  }
}
