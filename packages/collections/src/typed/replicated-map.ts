import { type OptionNames, SmaltiError } from '@smalti/core';
import { type Change, textOf } from '@smalti/keyspace';
import { dequal } from 'dequal';
import {
  CALL_OPTIONS,
  type CallOptions,
  type Changed,
  type Condition,
  type Exchanged,
  type KeyspaceClient,
  type ReadOptions,
  type Seen,
  type ValueOptions,
} from './keyspace-client.ts';
import { integerOf, valuesOf } from './results.ts';
import { StoredKey } from './stored-key.ts';
import { kindOf, type Name, toText } from './texts.ts';
import { Values } from './values.ts';
import { type Cleared, type Lagged, type WatchOptions, watch } from './watch.ts';

/** How an entry of a map is written. */
export interface EntryOptions extends CallOptions {
  /** It is gone after so many milliseconds of the group's time. Default: it stays. */
  readonly ttlMs?: number;
  /** Only where there is nothing yet, or only where there is something. Default: always. */
  readonly if?: 'absent' | 'present';
}

const ENTRY_OPTIONS: OptionNames<EntryOptions> = { ...CALL_OPTIONS, ttlMs: true, if: true };

type MapEntryChange<V> =
  | { readonly type: 'set'; readonly at: number; readonly key: string; readonly value: V }
  | { readonly type: 'delete'; readonly at: number; readonly key: string };

/** What happened in a map. `at` is the place in the log. */
export type MapChange<V> = MapEntryChange<V> | Cleared | Lagged<ReadonlyMap<string, V>>;

/** A map that all members of a group have: the hash of that name, for clients of the Redis protocol. */
export class ReplicatedMap<V> {
  readonly #at: StoredKey;
  readonly #values: Values<V>;

  constructor(client: KeyspaceClient, name: Name, options?: ValueOptions<V>) {
    this.#at = new StoredKey(client, 'map', name);
    this.#values = new Values(this.#at.where, options);
  }

  /** Resolves when a majority has it on disk, and this process in memory. */
  set(key: Name, value: V, options: EntryOptions = {}): Promise<Changed> {
    return this.extend([[key, value]], options);
  }

  /** All entries at once, or none. */
  async extend(entries: Iterable<readonly [Name, V]>, options: EntryOptions = {}): Promise<Changed> {
    const call = this.#at.callOf(options, ENTRY_OPTIONS);
    const when = this.#when(options.if);
    const expiry = this.#at.expiryIn(options);
    const items: [string, string][] = [];
    for (const [key, value] of entries) {
      const encoded = this.#values.toStored(value);
      items.push([this.#at.member(key), typeof encoded === 'string' ? encoded : await encoded]);
    }
    if (items.length === 0) return await this.#at.nothing(call);
    const command = { op: 'hset', key: this.#at.key, when, expiry, items } as const;
    const { at, changed } = await this.#at.change(command, call);
    return { at, changed: when === 'always' || changed };
  }

  async delete(keys: Name | readonly Name[], options: CallOptions = {}): Promise<Changed> {
    const fields = this.#at.members(keys);
    if (fields.length === 0) return await this.#at.nothing(options);
    return await this.#at.change({ op: 'hdel', key: this.#at.key, fields }, options);
  }

  clear(options: CallOptions = {}): Promise<Changed> {
    return this.#at.clear(options);
  }

  /**
   * Writes `next` if what is there equals `expected`; `undefined` stands for nothing, in both.
   *
   * @returns what is there now, which may be another's.
   */
  async compareExchange(
    key: Name,
    expected: V | undefined,
    next: V | undefined,
    options: CallOptions = {},
  ): Promise<Exchanged<V>> {
    const { key: map } = this.#at;
    const field = this.#at.member(key);
    const written = next === undefined ? null : await this.#values.toStored(next);
    const step =
      written === null
        ? ({ op: 'hdel', key: map, fields: [field] } as const)
        : ({ op: 'hset', key: map, when: 'always', expiry: 'never', items: [[field, written]] } as const);
    for (;;) {
      const { at, value: current, unchanged } = await this.see(key, options);
      if (!dequal(current, expected)) return { at, exchanged: false, current };
      const done = await this.#at.transact([unchanged], [step], options);
      if (done !== null) return { at: done.at, exchanged: true, current: next };
    }
  }

  /** What is there, and what a transaction can ask for: that it still is. */
  async see(key: Name, options: ReadOptions = {}): Promise<Seen<V>> {
    const { key: map } = this.#at;
    const member = this.#at.member(key);
    const { result, at } = await this.#at.query({ op: 'hget', key: map, fields: [member] }, options);
    // What is stored is compared there: it may have been written in another way, and mean the same.
    const held = valuesOf(result)[0] ?? null;
    return { at: at.index, value: this.#read(held), unchanged: { key: map, member, held } };
  }

  /** What a transaction can ask for: that the whole map is still as it is now. What is read from now on is covered by it. */
  unchanged(options: ReadOptions = {}): Promise<Condition> {
    return this.#at.unchanged(options);
  }

  async get(key: Name, options: ReadOptions = {}): Promise<V | undefined> {
    const query = { op: 'hget', key: this.#at.key, fields: [this.#at.member(key)] } as const;
    return this.#read(valuesOf((await this.#at.query(query, options)).result)[0] ?? null);
  }

  /** What this process has in memory, at once: another node may know newer. */
  peek(key: Name): V | undefined {
    const query = { op: 'hget', key: this.#at.key, fields: [this.#at.member(key)] } as const;
    return this.#read(valuesOf(this.#at.peek(query))[0] ?? null);
  }

  async has(key: Name, options: ReadOptions = {}): Promise<boolean> {
    const query = { op: 'hget', key: this.#at.key, fields: [this.#at.member(key)] } as const;
    return (valuesOf((await this.#at.query(query, options)).result)[0] ?? null) !== null;
  }

  async size(options: ReadOptions = {}): Promise<number> {
    return integerOf((await this.#at.query({ op: 'size', key: this.#at.key, type: 'hash' }, options)).result);
  }

  /** All entries of one moment, in the byte order of their keys: 64 MiB at most. */
  async *entries(options: ReadOptions = {}): AsyncIterableIterator<[string, V]> {
    const { result } = await this.#at.query({ op: 'hall', key: this.#at.key, what: 'both' }, options);
    yield* this.#pairs(valuesOf(result));
  }

  [Symbol.asyncIterator](): AsyncIterableIterator<[string, V]> {
    return this.entries();
  }

  /**
   * Every change from now on, in order, as this process applies it; until the signal is aborted, or the loop is left. All who watch
   * are given the same values: copy what you change.
   */
  watch(options: WatchOptions = {}): AsyncIterableIterator<MapChange<V>> {
    const { codec } = this.#values;
    const change = (each: Change): MapEntryChange<V> => this.#told(each);
    return watch(this.#at, { type: 'hash', codec, change, state: () => this.#whole() }, options);
  }

  #told({ index: at, member, item }: Change): MapEntryChange<V> {
    const key = toText(member ?? '');
    if (item === null) return { type: 'delete', at, key };
    return { type: 'set', at, key, value: this.#values.fromStored(textOf(item)) };
  }

  #whole(): ReadonlyMap<string, V> | undefined {
    const found = this.#at.peekIfThere({ op: 'hall', key: this.#at.key, what: 'both' });
    const state = new Map(found === undefined ? [] : this.#pairs(valuesOf(found)));
    return state.size === 0 ? undefined : state;
  }

  *#pairs(flat: readonly (string | null)[]): IterableIterator<[string, V]> {
    for (let i = 0; i + 1 < flat.length; i += 2) {
      yield [toText(flat[i] ?? ''), this.#values.fromStored(flat[i + 1] ?? '')];
    }
  }

  #when(only: EntryOptions['if']): 'nx' | 'xx' | 'always' {
    if (only === undefined) return 'always';
    if (only === 'absent') return 'nx';
    if (only === 'present') return 'xx';
    const text = `${this.#at.where}: if is ${kindOf(only)}, and has to be absent or present; conditions are for transactions`;
    throw new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied', details: { option: 'if' } });
  }

  #read(stored: string | null): V | undefined {
    return stored === null ? undefined : this.#values.fromStored(stored);
  }
}
