import type { OptionNames } from '@smalti/core';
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
import { textIn } from './results.ts';
import { StoredKey } from './stored-key.ts';
import type { Name } from './texts.ts';
import { Values } from './values.ts';
import { type Cleared, type Lagged, type WatchOptions, watch } from './watch.ts';

/** How a cell is written. */
export interface CellOptions extends CallOptions {
  /** The value is gone after so many milliseconds of the group's time. Default: it stays. */
  readonly ttlMs?: number;
}

const CELL_OPTIONS: OptionNames<CellOptions> = { ...CALL_OPTIONS, ttlMs: true };

interface CellWritten<V> {
  readonly type: 'set';
  readonly at: number;
  readonly value: V;
}

/** What happened to a cell. `at` is the place in the log. */
export type CellChange<V> = CellWritten<V> | Cleared | Lagged<V>;

/** One value that all members of a group have: the string of that name, for clients of the Redis protocol. */
export class ReplicatedCell<V> {
  readonly #at: StoredKey;
  readonly #values: Values<V>;

  constructor(client: KeyspaceClient, name: Name, options?: ValueOptions<V>) {
    this.#at = new StoredKey(client, 'cell', name);
    this.#values = new Values(this.#at.where, options);
  }

  /** Resolves when a majority has it on disk, and this process in memory. */
  async set(value: V, options: CellOptions = {}): Promise<Changed> {
    const call = this.#at.callOf(options, CELL_OPTIONS);
    const expiry = this.#at.expiryIn(options);
    const encoded = this.#values.toStored(value);
    const stored = typeof encoded === 'string' ? encoded : await encoded;
    const command = {
      op: 'set',
      key: this.#at.key,
      value: stored,
      when: 'always',
      expiry,
      get: false,
    } as const;
    return { at: (await this.#at.execute(command, call)).at.index, changed: true };
  }

  clear(options: CallOptions = {}): Promise<Changed> {
    return this.#at.clear(options);
  }

  /** Writes `next` if the value equals `expected`; `undefined` stands for none, in both. */
  async compareExchange(
    expected: V | undefined,
    next: V | undefined,
    options: CallOptions = {},
  ): Promise<Exchanged<V>> {
    const { key } = this.#at;
    const written = next === undefined ? null : await this.#values.toStored(next);
    const step =
      written === null
        ? ({ op: 'del', keys: [key] } as const)
        : ({ op: 'set', key, value: written, when: 'always', expiry: 'never', get: false } as const);
    for (;;) {
      const { at, value: current, unchanged } = await this.see(options);
      if (!dequal(current, expected)) return { at, exchanged: false, current };
      const done = await this.#at.transact([unchanged], [step], options);
      if (done !== null) return { at: done.at, exchanged: true, current: next };
    }
  }

  /** What is there, and what a transaction can ask for: that it still is. */
  async see(options: ReadOptions = {}): Promise<Seen<V>> {
    const { key, client } = this.#at;
    const { at } = await this.#at.query({ op: 'get', key }, options);
    // What this process has by now, which may be newer: it is read, and named as the condition, in one go.
    return { at: at.index, value: this.peek(), unchanged: client.conditionOn(key) };
  }

  /** What a transaction can ask for: that the value is still what it is now. */
  unchanged(options: ReadOptions = {}): Promise<Condition> {
    return this.#at.unchanged(options);
  }

  /**
   * Every value from now on, in order, as this process applies it; until the signal is aborted, or the loop is left. All who watch
   * are given the same one: copy what you change.
   */
  watch(options: WatchOptions = {}): AsyncIterableIterator<CellChange<V>> {
    const { codec } = this.#values;
    const change = ({ index: at, item }: Change): CellWritten<V> => {
      return { type: 'set', at, value: this.#values.fromStored(item === null ? '' : textOf(item)) };
    };
    return watch(this.#at, { type: 'string', codec, change, state: () => this.#ifThere() }, options);
  }

  async get(options: ReadOptions = {}): Promise<V | undefined> {
    return this.#read(textIn((await this.#at.query({ op: 'get', key: this.#at.key }, options)).result));
  }

  /** What this process has in memory, at once: another node may know newer. */
  peek(): V | undefined {
    return this.#read(textIn(this.#at.peek({ op: 'get', key: this.#at.key })));
  }

  #ifThere(): V | undefined {
    const found = this.#at.peekIfThere({ op: 'get', key: this.#at.key });
    return found === undefined ? undefined : this.#read(textIn(found));
  }

  #read(stored: string | null): V | undefined {
    return stored === null ? undefined : this.#values.fromStored(stored);
  }
}
