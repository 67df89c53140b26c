import type { Change } from '@smalti/keyspace';
import type {
  CallOptions,
  Changed,
  Condition,
  KeyspaceClient,
  ReadOptions,
  ValueOptions,
} from './keyspace-client.ts';
import { integerOf, valuesOf } from './results.ts';
import { StoredKey } from './stored-key.ts';
import { type Name, texts, toStored, toText } from './texts.ts';
import { Values } from './values.ts';
import {
  type Cleared,
  type Decode,
  type Lagged,
  type Positioned,
  type WatchOptions,
  watch,
} from './watch.ts';

interface SetValueChange<T> extends Positioned {
  readonly type: 'add' | 'delete';
  readonly value: T;
}

/** What happened in a set. `at` is the place in the log. */
export type SetChange<T> = SetValueChange<T> | Cleared | Lagged<ReadonlySet<T>>;

/**
 * Values, each once, that all members of a group have: the set of that name, for clients of the Redis protocol. They are texts, or what a
 * codec makes of them, which has to give equal bytes for equal values.
 */
export class ReplicatedSet<T = string> {
  readonly #at: StoredKey;
  readonly #values: Values<T>;

  constructor(client: KeyspaceClient, name: Name, options: ValueOptions<T> = {}) {
    this.#at = new StoredKey(client, 'set', name);
    this.#values = new Values(this.#at, { codec: texts as never, ...options });
  }

  /** All at once; `changed` if any of them was not there. */
  async add(values: T | readonly T[], options: CallOptions = {}): Promise<Changed> {
    const encoded = this.#values.allToStored(listOf(values));
    const members = encoded instanceof Promise ? await encoded : encoded;
    if (members.length === 0) return await this.#at.nothing(options);
    return await this.#at.change({ op: 'sadd', key: this.#at.key, members }, options);
  }

  async delete(values: T | readonly T[], options: CallOptions = {}): Promise<Changed> {
    const members = listOf(values).map((value) => this.#values.encoded(value));
    if (members.length === 0) return await this.#at.nothing(options);
    return await this.#at.change({ op: 'srem', key: this.#at.key, members }, options);
  }

  clear(options: CallOptions = {}): Promise<Changed> {
    return this.#at.clear(options);
  }

  async has(value: T, options: ReadOptions = {}): Promise<boolean> {
    const query = { op: 'shas', key: this.#at.key, members: [this.#values.encoded(value)] } as const;
    return valuesOf((await this.#at.query(query, options)).result)[0] != null;
  }

  /** What this process has in memory, at once: another node may know newer. */
  peek(value: T): boolean {
    const found = this.#at.peek({
      op: 'shas',
      key: this.#at.key,
      members: [this.#values.encoded(value)],
    });
    return valuesOf(found)[0] != null;
  }

  async size(options: ReadOptions = {}): Promise<number> {
    return integerOf((await this.#at.query({ op: 'size', key: this.#at.key, type: 'set' }, options)).result);
  }

  /** True if the other set has all that this one has, at one moment. */
  async isSubsetOf(other: Name, options: ReadOptions = {}): Promise<boolean> {
    const keys = [this.#at.key, toStored(other, 'the name of a set')];
    return (
      (await this.#at.firstValue({ op: 'scombine', how: 'diff', keys, limit: 1 }, options)) === undefined
    );
  }

  /** Yields all values from one snapshot, in byte order. A large set is read as the loop advances. */
  async *values(options: ReadOptions = {}): AsyncIterableIterator<T> {
    for await (const page of this.#at.pages(this.#union, options))
      yield* this.#all(valuesOf(page), (read) => [read()]);
  }

  [Symbol.asyncIterator](): AsyncIterableIterator<T> {
    return this.values();
  }

  /** What a transaction can ask for: that the whole set is still as it is now. What is read from now on is covered by it. */
  unchanged(options: ReadOptions = {}): Promise<Condition> {
    return this.#at.unchanged(options);
  }

  /**
   * Yields every change in order, as this process applies it, until the signal aborts or the loop is left. Watchers share the decoded
   * values, so copy a value before you modify it.
   */
  watch(options: WatchOptions = {}): AsyncIterableIterator<SetChange<T>> {
    const { codec } = this.#values;
    return watch(
      this.#at,
      {
        type: 'set',
        codec,
        event: (change, place) => this.#event(change, place),
        state: (decode) => this.#whole(decode),
      },
      options,
    );
  }

  #event({ member, item }: Change, place: Positioned): SetValueChange<T> {
    return { type: item === null ? 'delete' : 'add', ...place, value: this.#read(member ?? '') };
  }

  async #whole(decode: Decode): Promise<ReadonlySet<T> | undefined> {
    const state = new Set<T>();
    for await (const page of this.#at.peekPages(this.#union)) {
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

function listOf<T>(values: T | readonly T[]): readonly T[] {
  return Array.isArray(values) ? values : [values as T];
}
