import type { OptionNames } from '@smalti/core-internal';
import type { KvPlainCommand, KvResult } from '@smalti/keyspace/internal/wire';
import { textOf } from '@smalti/keyspace/internal/wire';
import type { Backend, FeedChange, Mirror, MirrorOptions } from '../backend/state-view.ts';
import { CALL_OPTIONS, type CallOptions, pickCallOptions, type ReadOptions } from '../calls/call-options.ts';
import type { Duration } from '../calls/durations.ts';
import { checkNextGiven } from '../calls/option-checks.ts';
import {
  type Changed,
  type Condition,
  type Exchanged,
  type Seen,
  textIn,
  toChanged,
} from '../calls/results.ts';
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
import {
  type IncrementOptions,
  type ReplaceOptions,
  type SeenStored,
  SingleValue,
  type Updated,
  type Updater,
} from './single-value.ts';

/** The options of `set` on a cell. */
export interface CellOptions extends CallOptions {
  /**
   * The value expires after this many milliseconds of [group time](docs/reference/words.md#group-time).
   * Default: no TTL.
   */
  readonly ttlMs?: Duration;
}

const MAX_SHORT_VALUE_BYTES = 256;

const CELL_OPTIONS: OptionNames<CellOptions> = { ...CALL_OPTIONS, ttlMs: true };

/** The cell has a new value. */
type CellSetEvent<V> = Positioned & {
  readonly type: 'set';
  readonly value: V;
};

/** A change of a cell, as `watch` yields it. */
export type CellChange<V> = CellSetEvent<V> | Cleared | Lagged<V>;

/** A single replicated value. Redis clients see it as the string of that name. */
export class ReplicatedCell<V> {
  readonly #storedKey: StoredKey;
  readonly #codec: Values<V>;

  constructor(client: Backend, name: Name, options?: ValueOptions<V>) {
    this.#storedKey = new StoredKey(client, 'cell', name);
    this.#codec = new Values(this.#storedKey, options);
  }

  /**
   * Writes the value, and replaces the cell's TTL with `ttlMs`, or with no TTL if `ttlMs` is omitted.
   * Resolves with `{ changed, at }` when a majority has the write on disk and this process has applied it.
   */
  async set(value: V, options: CellOptions = {}): Promise<Changed> {
    const read = this.#storedKey.options(options, CELL_OPTIONS);
    const call = pickCallOptions(read);
    const expiry = this.#storedKey.ttlOf(read) ?? 'never';
    const encoded = this.#codec.toReplacement(value);
    const stored = typeof encoded === 'string' ? encoded : await encoded;
    // With `get`, the command itself refuses a key of another type. That is cheaper than a separate check,
    // but returns the old value, which is probably as long as the new one.
    const get = stored.length <= MAX_SHORT_VALUE_BYTES && !this.#storedKey.client.isTransaction;
    const command = {
      op: 'set',
      key: this.#storedKey.key,
      value: stored,
      when: 'always',
      expiry,
      get,
    } as const;
    const { at } = await (get
      ? this.#storedKey.execute(command, call)
      : this.#storedKey.executeOn('string', command, call));
    return { at: at.index, changed: true };
  }

  /** Empties the cell. */
  clear(options: CallOptions = {}): Promise<Changed> {
    return this.#storedKey.clear('string', options);
  }

  /**
   * Writes `next` if the stored value equals `expected`; in both arguments, `undefined` means no value. The
   * cell keeps its TTL.
   */
  async compareExchange(
    expected: V | undefined,
    next: V | undefined,
    options: ReplaceOptions = {},
  ): Promise<Exchanged<V>> {
    // biome-ignore lint/complexity/noArguments: Only the count distinguishes a missing value from undefined.
    checkNextGiven(this.#storedKey.where, arguments.length >= 2);
    return await this.#singleValue.compareExchange(expected, next, options);
  }

  /**
   * Replaces the value with the result of `updater`, atomically; `undefined` clears the cell. An
   * `updater` that modifies its argument must return the value, unless it has emptied it, or the call fails
   * with `BAD_OPTION`. Calls run one at a time in this process, and are retried if another process changes
   * the value, so `updater` must have no side effects. The cell keeps its TTL unless you pass `ttlMs`. The
   * result is `{ value, at }`, with the new value.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * await smalti.cell<string[]>('hosts').update((hosts = []) => [...hosts, 'n4']);
   * ```
   */
  async update<Next extends V | undefined = V>(
    updater: Updater<V, Next>,
    options: ReplaceOptions = {},
  ): Promise<Updated<Next>> {
    return await this.#singleValue.update(updater, options);
  }

  /**
   * Adds `by` to the number in the cell atomically, in one log entry. An empty cell counts as 0. The result
   * is `{ value, at }`, with the sum as `value`. With a `schema`, the sum is validated, and the call runs
   * like {@link update}; a transaction then refuses it.
   *
   * The codec must store numbers as decimal text, as the default does. With another codec the call throws
   * `BAD_OPTION`, so use {@link update}.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * const { value: id } = await smalti.cell<number>('next-id').increment();
   * ```
   *
   * @throws SmaltiError `REJECTED` if the cell holds a value that is not a number.
   * @throws SmaltiError `ENCODING` if a number cannot hold the whole sum, which can happen beyond 2^53.
   * Nothing is
   * changed, and `details.sum` has the exact sum as text. A transaction fails likewise, unless the codec
   * reads the digits as text or as a bigint.
   */
  increment(by = 1, options: IncrementOptions = {}): Promise<Updated<number>> {
    return this.#singleValue.increment(by, options);
  }

  /**
   * Sets the TTL without rewriting the value. Null removes the TTL, and 0 clears the cell. `changed` is false
   * if the cell is empty.
   */
  async expire(ttlMs: Duration | null, options: CallOptions = {}): Promise<Changed> {
    const { key } = this.#storedKey;
    const ms = this.#storedKey.newTtl(ttlMs);
    const command: KvPlainCommand =
      ms === null ? { op: 'persist', key } : { op: 'expire', key, in: ms, when: 'always' };
    return toChanged(await this.#storedKey.executeOn('string', command, options));
  }

  /**
   * Returns the current value, and a condition that stops a transaction if the stored value differs from it
   * by then: see {@link Seen}.
   */
  async see(options: ReadOptions = {}): Promise<Seen<V>> {
    const { stored, ...seen } = await this.#seeStored(options);
    return { ...seen, value: this.#decode(stored) };
  }

  async #seeStored(options: ReadOptions): Promise<SeenStored> {
    const { result, at, conditions } = await this.#storedKey.look(
      { op: 'get', key: this.#storedKey.key },
      options,
    );
    return { at, stored: textIn(result), unchanged: conditions[0] as Condition };
  }

  /**
   * Returns a condition that stops a transaction if, by then, the cell's value or expiry differs from the
   * current one.
   */
  unchanged(options: ReadOptions = {}): Promise<Condition> {
    return this.#storedKey.unchanged(options);
  }

  /**
   * Yields every change in order, as this process applies it, until the signal aborts or the loop is left.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * for await (const change of smalti.cell('config').watch()) console.log(change);
   * ```
   */
  watch(options: WatchOptions = {}): EventStream<CellChange<V>> {
    const event = ({ item }: FeedChange, place: Positioned): CellSetEvent<V> => {
      return { type: 'set', ...place, value: this.#codec.fromStored(item === null ? '' : textOf(item)) };
    };
    return watch(
      this.#storedKey,
      {
        type: 'string',
        event,
        content: { op: 'get', key: this.#storedKey.key },
        state: (pages, decode) => this.#readState(pages, decode),
      },
      options,
    );
  }

  /** Returns the value, or undefined if the cell is empty. */
  async get(options: ReadOptions = {}): Promise<V | undefined> {
    return this.#decode(
      textIn((await this.#storedKey.query({ op: 'get', key: this.#storedKey.key }, options)).result),
    );
  }

  /**
   * Keeps a live local copy of this cell for `getSnapshot` and `subscribe`. On a client, `peek` needs such a
   * copy. Resolves when the copy is complete.
   */
  mirror(options: MirrorOptions = {}): Promise<Mirror<V | undefined>> {
    return this.#storedKey.mirror('string', { op: 'get', key: this.#storedKey.key }, this.#codec, options);
  }

  /**
   * Reads the local copy synchronously. The result may be stale. A client must await {@link mirror} first, or
   * the call throws `BAD_OPTION`.
   */
  peek(): V | undefined {
    return this.#decode(textIn(this.#storedKey.peek({ op: 'get', key: this.#storedKey.key })));
  }

  get #singleValue(): SingleValue<V> {
    const { key } = this.#storedKey;
    return new SingleValue(this.#storedKey, this.#codec, {
      condition: { key, held: null },
      see: (options) => this.#seeStored(options),
      decode: (stored) => this.#decode(stored),
      write: (value, when, expiry) => ({ op: 'set', key, value, when, expiry, get: false }),
      remove: { op: 'del', keys: [key] },
      add: (delta) => ({ op: 'incrbyfloat', key, delta }),
    });
  }

  async #readState(pages: AsyncIterable<KvResult>, decode: Decode): Promise<V | undefined> {
    for await (const page of pages) return decode(() => this.#decode(textIn(page)))[0];
    return undefined;
  }

  #decode(stored: string | null): V | undefined {
    return stored === null ? undefined : this.#codec.fromStored(stored);
  }
}
