import type { KvResult } from '@smalti/keyspace/internal/wire';
import type { Backend, Mirror, MirrorOptions } from '../backend/state-view.ts';
import type { CallOptions, ReadOptions } from '../calls/call-options.ts';
import { type Changed, type Condition, integerOf, valuesOf } from '../calls/results.ts';
import type { Name } from '../calls/stored-text.ts';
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

/** The result of removing a value. */
export interface Taken<V> {
  readonly at: number;
  /** Undefined if there was no value. */
  readonly value: V | undefined;
}

/** One or more writes have changed the vec. */
type VecSomeChange = Positioned & {
  readonly type: 'changed';
};

/** A change of a vec, as `watch` yields it. */
export type VecChange<V> = VecSomeChange | Cleared | Lagged<readonly V[]>;

/**
 * A replicated list. Redis clients see it as the list of that name. Indices count from 0, or from the end if
 * they are negative.
 */
export class ReplicatedVec<V> {
  readonly #storedKey: StoredKey;
  readonly #codec: Values<V>;

  constructor(client: Backend, name: Name, options?: ValueOptions<V>) {
    this.#storedKey = new StoredKey(client, 'vec', name);
    this.#codec = new Values(this.#storedKey, options);
  }

  /** Adds one value to the end. */
  push(value: V, options: CallOptions = {}): Promise<Changed> {
    return this.extend([value], options);
  }

  /** Appends the values atomically, in order. */
  async extend(values: Iterable<V>, options: CallOptions = {}): Promise<Changed> {
    const encoded = this.#codec.allToStored(values);
    const stored = encoded instanceof Promise ? await encoded : encoded;
    if (stored.length === 0) return await this.#storedKey.nothing(options);
    return await this.#storedKey.change(
      { op: 'push', key: this.#storedKey.key, side: 'right', when: 'always', values: stored },
      options,
    );
  }

  /** Adds one value at the start. */
  async pushFront(value: V, options: CallOptions = {}): Promise<Changed> {
    const encoded = this.#codec.allToStored([value]);
    const values = encoded instanceof Promise ? await encoded : encoded;
    return await this.#storedKey.change(
      { op: 'push', key: this.#storedKey.key, side: 'left', when: 'always', values },
      options,
    );
  }

  /** Removes the last value, and returns `{ value, at }`. `value` is undefined if the vec is empty. */
  pop(options: CallOptions = {}): Promise<Taken<V>> {
    return this.#pop('right', options);
  }

  /** Removes the first value, and returns `{ value, at }`. `value` is undefined if the vec is empty. */
  popFront(options: CallOptions = {}): Promise<Taken<V>> {
    return this.#pop('left', options);
  }

  /**
   * Inserts values before the index.
   * @throws SmaltiError `REJECTED` if the index is beyond the end.
   */
  async insert(index: number, values: Iterable<V>, options: CallOptions = {}): Promise<Changed> {
    const place = this.#storedKey.whole('the index', index);
    const encoded = this.#codec.allToStored(values);
    const stored = encoded instanceof Promise ? await encoded : encoded;
    if (stored.length === 0) return await this.#storedKey.nothing(options);
    const { at } = await this.#storedKey.execute(
      { op: 'splice', key: this.#storedKey.key, index: place, remove: 0, values: stored },
      options,
    );
    return { at: at.index, changed: true };
  }

  /**
   * Removes the value at the index, and returns it in `{ value, at }`.
   *
   * @throws SmaltiError `REJECTED` if there is no such index.
   */
  async remove(index: number, options: CallOptions = {}): Promise<Taken<V>> {
    const place = this.#storedKey.whole('the index', index);
    const command = { op: 'splice', key: this.#storedKey.key, index: place, remove: 1, values: [] } as const;
    const { result, at } = await this.#storedKey.execute(command, options);
    return { at: at.index, value: this.#decode(valuesOf(result)[0]) };
  }

  /**
   * Replaces the value at the index.
   * @throws SmaltiError `REJECTED` if there is no such index.
   */
  async set(index: number, value: V, options: CallOptions = {}): Promise<Changed> {
    const place = this.#storedKey.whole('the index', index);
    const encoded = this.#codec.toReplacement(value, place);
    const stored = typeof encoded === 'string' ? encoded : await encoded;
    const command = { op: 'lset', key: this.#storedKey.key, index: place, value: stored } as const;
    const { at } = await this.#storedKey.execute(command, options);
    return { at: at.index, changed: true };
  }

  /**
   * Swaps the values at two indices.
   *
   * @throws SmaltiError `REJECTED` if either index does not exist.
   */
  async swap(a: number, b: number, options: CallOptions = {}): Promise<Changed> {
    const places = { a: this.#storedKey.whole('the index', a), b: this.#storedKey.whole('the index', b) };
    const { at } = await this.#storedKey.execute(
      { op: 'lswap', key: this.#storedKey.key, ...places },
      options,
    );
    return { at: at.index, changed: a !== b };
  }

  /** Keeps the first `length` values. */
  async truncate(length: number, options: CallOptions = {}): Promise<Changed> {
    if (this.#storedKey.whole('the length', length, 0) === 0) return await this.clear(options);
    const { at } = await this.#storedKey.execute(
      { op: 'ltrim', key: this.#storedKey.key, from: 0, to: length - 1 },
      options,
    );
    return { at: at.index, changed: true };
  }

  /** Deletes all values. */
  clear(options: CallOptions = {}): Promise<Changed> {
    return this.#storedKey.clear('list', options);
  }

  /** Returns the value at `index`, or undefined if there is none. */
  async get(index: number, options: ReadOptions = {}): Promise<V | undefined> {
    return this.#decode(
      valuesOf((await this.#storedKey.query(this.#elementQuery(index), options)).result)[0],
      index,
    );
  }

  /**
   * Keeps a live local copy of this vec for `getSnapshot` and `subscribe`. On a client, `peek` needs such a
   * copy. Resolves when the copy is complete. Each change transfers the whole vec.
   */
  mirror(options: MirrorOptions = {}): Promise<Mirror<readonly V[]>> {
    return this.#storedKey.mirror('list', this.#allQuery, this.#codec, options);
  }

  /**
   * Reads the local copy synchronously. The result may be stale. A client must await {@link mirror} first, or
   * the call throws `BAD_OPTION`.
   */
  peek(index: number): V | undefined {
    return this.#decode(valuesOf(this.#storedKey.peek(this.#elementQuery(index)))[0], index);
  }

  /**
   * Returns the index of the first element whose stored bytes equal the encoding of `value`, or -1 if there
   * is none.
   */
  async indexOf(value: V, options: ReadOptions = {}): Promise<number> {
    const stored = this.#codec.isOutput(value)
      ? this.#codec.encoded(value)
      : await this.#codec.toStored(value);
    const query = {
      op: 'lfind',
      key: this.#storedKey.key,
      value: stored,
      rank: 1,
      count: 1,
      most: 0,
    } as const;
    return Number((await this.#storedKey.firstValue(query, options)) ?? -1);
  }

  /** Returns the number of values. */
  async size(options: ReadOptions = {}): Promise<number> {
    return integerOf(
      (await this.#storedKey.query({ op: 'size', key: this.#storedKey.key, type: 'list' }, options)).result,
    );
  }

  /** Yields all values from one snapshot, in order. A large vec is read as the loop advances. */
  values(options: ReadOptions = {}): AsyncIterableIterator<V> {
    return this.#storedKey.iterate(options, (call) =>
      this.#decodePages(this.#storedKey.pages(this.#allQuery, call), (read) => [read()]),
    );
  }

  /** Lets `for await` read the {@link values}. */
  [Symbol.asyncIterator](): AsyncIterableIterator<V> {
    return this.values();
  }

  /**
   * Returns a condition that stops a transaction if the vec changes from now on. The condition therefore
   * covers all later reads of the vec.
   */
  unchanged(options: ReadOptions = {}): Promise<Condition> {
    return this.#storedKey.unchanged(options);
  }

  /**
   * Yields an event after the vec has changed, until the signal aborts or the loop is left. Changes that
   * arrive together produce a single event.
   */
  watch(options: WatchOptions = {}): EventStream<VecChange<V>> {
    const event = (_: unknown, place: Positioned): VecSomeChange => ({ type: 'changed', ...place });
    return watch(
      this.#storedKey,
      {
        type: 'list',
        event,
        content: this.#allQuery,
        state: (pages, decode) => this.#readState(pages, decode),
        merges: true,
      },
      options,
    );
  }

  async #readState(pages: AsyncIterable<KvResult>, decode: Decode): Promise<readonly V[] | undefined> {
    const state: V[] = [];
    for await (const page of this.#decodePages(pages, decode)) {
      for (const value of page) state.push(value);
    }
    return state.length === 0 ? undefined : state;
  }

  #elementQuery(index: number) {
    const place = this.#storedKey.whole('the index', index);
    return { op: 'lrange', key: this.#storedKey.key, from: place, to: place } as const;
  }

  get #allQuery() {
    return { op: 'lrange', key: this.#storedKey.key, from: 0, to: -1 } as const;
  }

  /**
   * Decodes each page lazily. The index continues across pages, so that an error reports the value's index in
   * the whole vec.
   */
  async *#decodePages(pages: AsyncIterable<KvResult>, decode: Decode): AsyncIterable<Iterable<V>> {
    const values = this.#codec;
    let index = 0;
    function* valuesIn(page: KvResult): Iterable<V> {
      for (const value of valuesOf(page)) yield* decode(() => values.fromStored(value ?? '', index++));
    }
    for await (const page of pages) yield valuesIn(page);
  }

  async #pop(side: 'left' | 'right', options: CallOptions): Promise<Taken<V>> {
    const { result, at } = await this.#storedKey.execute(
      { op: 'pop', keys: [this.#storedKey.key], side, count: null },
      options,
    );
    // The result lists the key first, and then the popped value.
    return { at: at.index, value: this.#decode(valuesOf(result)[1]) };
  }

  #decode(stored: string | null | undefined, index?: number): V | undefined {
    return stored == null ? undefined : this.#codec.fromStored(stored, index);
  }
}
