import { SmaltiError } from '@smalti/core';
import type { OptionNames } from '@smalti/core-internal';
import {
  decodeScored,
  encodeScored,
  type KvPlainCommand,
  type KvQuery,
  type KvResult,
  type KvScored,
  type KvStep,
} from '@smalti/keyspace/internal/wire';
import type { Backend, FeedChange } from '../backend/state-view.ts';
import { CALL_OPTIONS, type CallOptions, READ_OPTIONS, type ReadOptions } from '../calls/call-options.ts';
import { badOption, checkIterable, checkNextGiven } from '../calls/option-checks.ts';
import {
  type Changed,
  type Condition,
  type Exchanged,
  integerOf,
  type Seen,
  scoredOf,
} from '../calls/results.ts';
import { describeValue, type Name, toText } from '../calls/stored-text.ts';
import { StoredKey } from '../keys/stored-key.ts';
import { VALUE_OPTIONS, type ValueOptions, Values } from '../keys/values.ts';
import {
  type Cleared,
  type Decode,
  type Lagged,
  type Positioned,
  type WatchOptions,
  watch,
} from '../keys/watch.ts';
import { createReadIterator, type EventStream } from '../waiting/iterators.ts';
import type { Taken } from './replicated-vec.ts';

/** An entry of a priority queue. */
export interface QueueEntry<V> {
  readonly key: string;
  readonly priority: number;
  readonly value: V;
}

/** The options of a priority queue. */
export interface QueueOptions<V> extends ValueOptions<V> {
  /**
   * The maximum number of entries. A write that exceeds the capacity removes the entries with the lowest
   * priorities, which may include the entries just written. Default: no limit.
   */
  readonly capacity?: number;
}

export const QUEUE_OPTIONS: OptionNames<QueueOptions<unknown>> = { ...VALUE_OPTIONS, capacity: true };

/** The options of `compareExchange` on a priority queue. */
interface ExchangeOptions extends CallOptions {
  /** The entry gets this priority. By default it keeps its current one. */
  readonly priority?: number;
}

const EXCHANGE_OPTIONS: OptionNames<ExchangeOptions> = { ...CALL_OPTIONS, priority: true };

/** The options of `entries`. */
interface EntriesOptions extends ReadOptions {
  /** With `up`, the default, the lowest priority comes first, and with `down` the highest. */
  readonly order?: 'up' | 'down';
}

const ENTRIES_OPTIONS: OptionNames<EntriesOptions> = { ...READ_OPTIONS, order: true };

type QueueEntryChange<V> = Positioned &
  (
    | { readonly type: 'set'; readonly entry: QueueEntry<V> }
    | { readonly type: 'delete'; readonly key: string }
  );

/** A change of a priority queue, as `watch` yields it. */
export type QueueChange<V> = QueueEntryChange<V> | Cleared | Lagged<readonly QueueEntry<V>[]>;

type AddItem = readonly [score: number, member: string, value: string | null];

const ENTRY_SHAPE = '{ key, priority, value }';
const ALWAYS = { nx: false, xx: false, gt: false, lt: false };
const IF_PRESENT = { ...ALWAYS, xx: true };

/**
 * A replicated priority queue, with one value and one priority for each key. Redis clients see it as the
 * sorted set of that name.
 */
export class ReplicatedPriorityQueue<V> {
  readonly #storedKey: StoredKey;
  readonly #codec: Values<V>;
  readonly #capacity: number | null;

  constructor(client: Backend, name: Name, options: QueueOptions<V> = {}) {
    const { capacity = null } = options;
    this.#storedKey = new StoredKey(client, 'priority queue', name);
    this.#codec = new Values(this.#storedKey, options);
    if (capacity !== null && !(Number.isSafeInteger(capacity) && capacity > 0))
      throw badArgument(
        `the capacity of ${this.#storedKey.where} is ${capacity}, but must be a whole number of at least 1`,
      );
    this.#capacity = capacity;
  }

  /** Writes the priority and the value of `key`. */
  set(key: Name, priority: number, value: V, options: CallOptions = {}): Promise<Changed> {
    return this.extend([{ key, priority, value }], options);
  }

  /** Writes all entries atomically. */
  async extend(
    entries: Iterable<{ readonly key: Name; readonly priority: number; readonly value: V }>,
    options: CallOptions = {},
  ): Promise<Changed> {
    const items: AddItem[] = [];
    const { where } = this.#storedKey;
    for (const entry of checkIterable(where, 'the list of entries', entries, ENTRY_SHAPE)) {
      if (typeof entry !== 'object' || entry === null || !('key' in entry && 'priority' in entry))
        throw badOption(where, 'an entry', entry, ENTRY_SHAPE);
      const [priority, member] = [this.#checkPriority(entry.priority), this.#storedKey.member(entry.key)];
      const encoded = this.#codec.toReplacement(entry.value, () => toText(member));
      items.push([priority, member, typeof encoded === 'string' ? encoded : await encoded]);
    }
    if (items.length === 0) return await this.#storedKey.nothing(options);
    return await this.#storedKey.change(this.#buildAdd(items), options, this.#trimSteps);
  }

  /**
   * Changes the priority of an existing key. For a missing key, nothing is written, and `changed` is false.
   */
  async updatePriority(key: Name, priority: number, options: CallOptions = {}): Promise<Changed> {
    const item = [this.#checkPriority(priority), this.#storedKey.member(key), null] as const;
    return await this.#storedKey.change(this.#buildAdd([item], IF_PRESENT), options);
  }

  /** Changes the value of an existing key. For a missing key, nothing is written, and `changed` is false. */
  async updateValue(key: Name, value: V, options: CallOptions = {}): Promise<Changed> {
    const member = this.#storedKey.member(key);
    const encoded = this.#codec.toReplacement(value, () => toText(member));
    const item = [0, member, typeof encoded === 'string' ? encoded : await encoded] as const;
    return await this.#storedKey.change(this.#buildAdd([item], IF_PRESENT, true), options);
  }

  /**
   * Writes `next` if the stored value equals `expected`; in both arguments, `undefined` means no entry. The
   * priority is unchanged unless `options.priority` is given. A new key needs a priority.
   *
   * @returns `{ exchanged, current, at }`. `current` is the value that the key has now, which another caller
   * may have written.
   */
  async compareExchange(
    key: Name,
    expected: V | undefined,
    next: V | undefined,
    options: ExchangeOptions = {},
  ): Promise<Exchanged<V>> {
    // biome-ignore lint/complexity/noArguments: Only the count distinguishes a missing value from undefined.
    checkNextGiven(this.#storedKey.where, arguments.length >= 3);
    const member = this.#storedKey.member(key);
    const call = this.#storedKey.callOf(options, EXCHANGE_OPTIONS);
    const basis = expected === undefined ? undefined : { value: expected, isDerived: true };
    const written = next === undefined ? null : await this.#codec.toStored(next, basis);
    for (;;) {
      const { at, value: entry, unchanged } = await this.see(key, call);
      const current = entry?.value;
      if (!this.#codec.matches(current, expected)) return { at, exchanged: false, current };
      const priority = options.priority ?? entry?.priority;
      if (priority === undefined && written !== null)
        throw badArgument(
          `${this.#storedKey.where} does not contain ${toText(member)} yet: give a priority for the new entry`,
        );
      const steps: readonly KvStep[] =
        written === null
          ? [{ op: 'zrem', key: this.#storedKey.key, members: [member] }]
          : [this.#buildAdd([[this.#checkPriority(priority ?? 0), member, written]]), ...this.#trimSteps];
      const done = await this.#storedKey.transact([unchanged], steps, call);
      if (done !== null)
        return {
          at: done.at,
          exchanged: true,
          current: written === null ? undefined : this.#codec.fromStored(written),
        };
    }
  }

  /** Deletes one entry, or several atomically. `changed` is false if none of them existed. */
  async delete(keys: Name | readonly Name[], options: CallOptions = {}): Promise<Changed> {
    const members = this.#storedKey.members(keys);
    if (members.length === 0) return await this.#storedKey.nothing(options);
    return await this.#storedKey.change({ op: 'zrem', key: this.#storedKey.key, members }, options);
  }

  /** Deletes all entries with a priority from `min` to `max`, inclusive. */
  async deleteRange(min: number, max: number, options: CallOptions = {}): Promise<Changed> {
    const ends = { min: this.#checkPriority(min), max: this.#checkPriority(max) };
    const range = { by: 'score', ...ends, open: { min: false, max: false } } as const;
    return await this.#storedKey.change({ op: 'zremrange', key: this.#storedKey.key, range }, options);
  }

  /** Deletes all entries. */
  clear(options: CallOptions = {}): Promise<Changed> {
    return this.#storedKey.clear('zset', options);
  }

  /**
   * Removes the entry with the lowest priority, and returns `{ value, at }`. `value` is the entry, or
   * undefined if the queue is empty.
   */
  popMin(options: CallOptions = {}): Promise<Taken<QueueEntry<V>>> {
    return this.#pop('min', options);
  }

  /**
   * Removes the entry with the highest priority, and returns `{ value, at }`. `value` is the entry, or
   * undefined if the queue is empty.
   */
  popMax(options: CallOptions = {}): Promise<Taken<QueueEntry<V>>> {
    return this.#pop('max', options);
  }

  /** Returns the entry with the lowest priority, or undefined if the queue is empty. */
  min(options: ReadOptions = {}): Promise<QueueEntry<V> | undefined> {
    return this.#peek('up', options);
  }

  /** Returns the entry with the highest priority, or undefined if the queue is empty. */
  max(options: ReadOptions = {}): Promise<QueueEntry<V> | undefined> {
    return this.#peek('down', options);
  }

  /** Returns the entry at `key`, or undefined if there is none. */
  async get(key: Name, options: ReadOptions = {}): Promise<QueueEntry<V> | undefined> {
    return (await this.see(key, options)).value;
  }

  /**
   * Returns the current entry, and a condition that stops a transaction if the entry has another value or
   * priority by then.
   */
  async see(key: Name, options: ReadOptions = {}): Promise<Seen<QueueEntry<V>>> {
    const { key: queue } = this.#storedKey;
    const member = this.#storedKey.member(key);
    const { result, at } = await this.#storedKey.query(
      { op: 'zget', key: queue, members: [member] },
      options,
    );
    const found = scoredOf(result)[0] ?? null;
    const held = found === null ? null : encodeScored(found.score, found.value);
    return { at: at.index, value: this.#decode(found), unchanged: { key: queue, member, held } };
  }

  /** Returns the number of entries. */
  async size(options: ReadOptions = {}): Promise<number> {
    return integerOf(
      (await this.#storedKey.query({ op: 'size', key: this.#storedKey.key, type: 'zset' }, options)).result,
    );
  }

  /**
   * Yields all entries from one snapshot, ordered by priority. A large queue is read as the loop advances.
   */
  entries(options: EntriesOptions = {}): AsyncIterableIterator<QueueEntry<V>> {
    const check = () => this.#storedKey.options(options, ENTRIES_OPTIONS);
    return createReadIterator(this.#storedKey.client, check, (read) => this.#iterate(read));
  }

  async *#iterate({ order = 'up', ...read }: EntriesOptions): AsyncGenerator<Iterable<QueueEntry<V>>> {
    if (order !== 'up' && order !== 'down')
      throw badArgument(
        `${this.#storedKey.where}: order is ${describeValue(order)}, but must be "up" or "down"`,
      );
    for await (const page of this.#storedKey.pages(this.#rangeQuery(order, null), read))
      yield this.#decodeAll(page, (decode) => [decode()]);
  }

  /** Lets `for await` read the {@link entries}. */
  [Symbol.asyncIterator](): AsyncIterableIterator<QueueEntry<V>> {
    return this.entries();
  }

  /**
   * Returns a condition that stops a transaction if the queue changes from now on. The condition therefore
   * covers all later reads of the queue.
   */
  unchanged(options: ReadOptions = {}): Promise<Condition> {
    return this.#storedKey.unchanged(options);
  }

  /**
   * Yields every change in order, as this process applies it, until the signal aborts or the loop is left.
   */
  watch(options: WatchOptions = {}): EventStream<QueueChange<V>> {
    return watch(
      this.#storedKey,
      {
        type: 'zset',
        event: (change, place) => this.#toEvent(change, place),
        content: this.#rangeQuery('up', null),
        state: (pages, decode) => this.#readState(pages, decode),
      },
      options,
    );
  }

  #toEvent({ member, item }: FeedChange, place: Positioned): QueueEntryChange<V> {
    const key = member ?? '';
    if (item === null) return { type: 'delete', ...place, key: toText(key) };
    return { type: 'set', ...place, entry: this.#toEntry(decodeScored(key, item)) };
  }

  async #readState(
    pages: AsyncIterable<KvResult>,
    decode: Decode,
  ): Promise<readonly QueueEntry<V>[] | undefined> {
    const state: QueueEntry<V>[] = [];
    for await (const page of pages) {
      for (const entry of this.#decodeAll(page, decode)) state.push(entry);
    }
    return state.length === 0 ? undefined : state;
  }

  /** @param keep if true, leaves the priorities of existing keys unchanged. */
  #buildAdd(items: readonly AddItem[], when = ALWAYS, keep = false): KvPlainCommand {
    return { op: 'zadd', key: this.#storedKey.key, when, options: { changed: true, keep }, items };
  }

  /** The steps that enforce the capacity after a write. */
  get #trimSteps(): readonly KvStep[] {
    if (this.#capacity === null) return [];
    const range = { by: 'rank', from: 0, to: -1 - this.#capacity } as const;
    return [{ op: 'zremrange', key: this.#storedKey.key, range }];
  }

  async #pop(side: 'min' | 'max', options: CallOptions): Promise<Taken<QueueEntry<V>>> {
    const command = { op: 'zpop', keys: [this.#storedKey.key], side, count: 1 } as const;
    const { result, at } = await this.#storedKey.execute(command, options);
    return { at: at.index, value: this.#decode(scoredOf(result)[0]) };
  }

  async #peek(direction: 'up' | 'down', options: ReadOptions): Promise<QueueEntry<V> | undefined> {
    return this.#decode(
      scoredOf((await this.#storedKey.query(this.#rangeQuery(direction, 1), options)).result)[0],
    );
  }

  #rangeQuery(direction: 'up' | 'down', count: number | null): KvQuery {
    const range = { by: 'rank', from: 0, to: -1 } as const;
    return { op: 'zrange', key: this.#storedKey.key, range, direction, offset: 0, count };
  }

  *#decodeAll(result: KvResult, decode: Decode): IterableIterator<QueueEntry<V>> {
    for (const each of scoredOf(result)) if (each !== null) yield* decode(() => this.#toEntry(each));
  }

  #decode(found: KvScored | null | undefined): QueueEntry<V> | undefined {
    return found == null ? undefined : this.#toEntry(found);
  }

  #toEntry({ member, score, value }: KvScored): QueueEntry<V> {
    // A sorted set member that was added by a Redis client has no value.
    const read = value === null ? (undefined as V) : this.#codec.fromStored(value, () => toText(member));
    return { key: toText(member), priority: score, value: read };
  }

  #checkPriority(priority: number): number {
    if (typeof priority !== 'number' || Number.isNaN(priority))
      throw badArgument(
        `invalid priority ${String(priority)} for ${this.#storedKey.where}: must be a number`,
      );
    return priority;
  }
}

function badArgument(text: string): SmaltiError {
  return new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied' });
}
