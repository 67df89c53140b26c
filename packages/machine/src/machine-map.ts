import { binaryToBytes, decodeText, encodeText, stringOf } from './binary-string.ts';
import { PagedState } from './paged-state.ts';
import type { Store } from './store.ts';
import { valueCodec } from './value-codec.ts';

/** A value that was read from a map. It is a copy, so changing it would have no effect on the state. */
export type Immutable<V> = V extends Date | Uint8Array
  ? V
  : V extends object
    ? { readonly [K in keyof V]: Immutable<V[K]> }
    : V;

/** Selects the entries of a map to iterate over. Keys are ordered by their UTF-8 bytes. */
export interface KeyRange {
  /** Selects only the keys that start with this text. */
  readonly prefix?: string;
  /** Starts at this key, which need not exist. */
  readonly from?: string;
  /** Iterates in descending order. */
  readonly reverse?: boolean;
}

/** A sorted map in the state of a machine, as a query sees it. The map and its iterators are valid only until the handler returns. */
export interface ReadonlyMachineMap<V> extends Iterable<[key: string, value: Immutable<V>]> {
  readonly size: number;
  has(key: string): boolean;
  /** Returns a new copy of the value. */
  get(key: string): Immutable<V> | undefined;
  keys(range?: KeyRange): IterableIterator<string>;
  values(range?: KeyRange): IterableIterator<Immutable<V>>;
  entries(range?: KeyRange): IterableIterator<[key: string, value: Immutable<V>]>;
}

/** A sorted map in the state of a machine, as a command sees it. A command may write to it while iterating. */
export interface MachineMap<V> extends ReadonlyMachineMap<V> {
  /** Stores a copy of the value. */
  set(key: string, value: Immutable<V>): void;
  /** Stores and returns the result of `change`, which receives the current value, or undefined if there is none. */
  update(key: string, change: (value: Immutable<V> | undefined) => Immutable<V>): Immutable<V>;
  /** Returns true if the key existed. */
  delete(key: string): boolean;
  /** Deletes all keys. That takes linear time, except for the keys that a paged node has only on disk. */
  clear(): void;
}

/** Gives one handler call access to the store. It records writes, so that they can be rolled back. */
export class HandlerScope {
  #store: Store | PagedState | null;
  readonly #undo: [key: string, previous: string | undefined][] = [];
  /** Undoes the writes to a paged state, whose previous values may be on disk and need not fit in memory. */
  #restore: (() => void) | null = null;

  constructor(store: Store | PagedState) {
    this.#store = store;
  }

  /** @throws TypeError after the handler has returned, because a later write would change only one replica. */
  get store(): Store | PagedState {
    if (this.#store === null) throw new TypeError('the state was used after its handler had returned');
    return this.#store;
  }

  /** Returns true if the key existed. */
  write(key: string, value: string | undefined): boolean {
    const { store } = this;
    if (store instanceof PagedState) return this.#saved(store).put(key, value);
    const previous = store.put(key, value);
    /* mark: records-undo */ this.#undo.push([key, previous]);
    return previous !== undefined;
  }

  /** Deletes the keys `from`, inclusive, to `to`, exclusive. */
  clear(from: string, to: string): void {
    const { store } = this;
    if (store instanceof PagedState) {
      this.#saved(store).clear(from, to);
      return;
    }
    for (const [key] of store.entries(from, false)) {
      if (key >= to) return;
      this.write(key, undefined);
    }
  }

  rollBack(): void {
    this.#restore?.();
    for (const [key, previous] of this.#undo.reverse()) this.store.put(key, previous);
  }

  #saved(state: PagedState): PagedState {
    this.#restore ??= state.savepoint();
    return state;
  }

  close(): void {
    this.#store = null;
  }
}

/** No WTF-8 text contains this byte, so it sorts after every key with a given prefix. */
const AFTER_ALL = '\xff';

/** Reads one map. Its keys in the store are the map's name, a zero byte, and the key in WTF-8. */
export class MapReader implements ReadonlyMachineMap<unknown> {
  protected readonly scope: HandlerScope;
  readonly #name: string;
  readonly #prefix: string;

  constructor(scope: HandlerScope, name: string) {
    this.scope = scope;
    this.#name = name;
    this.#prefix = `${encodeText(name)}\0`;
  }

  get size(): number {
    return this.scope.store.count(this.#prefix, this.#prefix + AFTER_ALL);
  }

  has(key: string): boolean {
    return this.scope.store.get(this.storeKey(key)) !== undefined;
  }

  get(key: string): unknown {
    const stored = this.scope.store.get(this.storeKey(key));
    return stored === undefined ? undefined : decodeValue(stored);
  }

  *keys(range?: KeyRange): IterableIterator<string> {
    for (const [key] of this.scan(range)) yield this.#keyOf(key);
  }

  *values(range?: KeyRange): IterableIterator<unknown> {
    for (const [, value] of this.scan(range)) yield decodeValue(value);
  }

  *entries(range?: KeyRange): IterableIterator<[key: string, value: unknown]> {
    for (const [key, value] of this.scan(range)) yield [this.#keyOf(key), decodeValue(value)];
  }

  [Symbol.iterator](): IterableIterator<[key: string, value: unknown]> {
    return this.entries();
  }

  protected storeKey(key: string): string {
    if (typeof key !== 'string')
      throw new TypeError(`a key of the map ${this.#name} must be a string, but its type is ${typeof key}`);
    return this.#prefix + /* mark: encoded-key */ encodeText(key);
  }

  private *scan({ prefix = '', from, reverse = false }: KeyRange = {}): Iterable<[string, string]> {
    const low = this.storeKey(prefix);
    const high = low + AFTER_ALL;
    const edge = reverse ? high : low;
    const wanted = from === undefined ? edge : this.storeKey(from);
    const isBeforeEdge = reverse ? wanted > edge : wanted < edge;
    const start = isBeforeEdge ? edge : wanted;
    for (const entry of this.scope.store.entries(start, reverse)) {
      if (!entry[0].startsWith(low)) return;
      yield entry;
      // This throws if the iterator is resumed after its handler has returned.
      void this.scope.store;
    }
  }

  #keyOf(storeKey: string): string {
    return decodeText(storeKey.slice(this.#prefix.length));
  }
}

/** Reads and writes one map. */
export class MapWriter extends MapReader implements MachineMap<unknown> {
  set(key: string, value: unknown): void {
    this.scope.write(this.#keptKey(key), stringOf(valueCodec.encode(value)));
  }

  update(key: string, change: (value: unknown) => unknown): unknown {
    const value = change(this.get(key));
    this.set(key, value);
    return value;
  }

  delete(key: string): boolean {
    return this.scope.write(this.#keptKey(key), undefined);
  }

  clear(): void {
    const prefix = this.storeKey('');
    this.scope.clear(prefix, prefix + AFTER_ALL);
  }

  /** The key is copied, because a concatenated or sliced string would keep its sources in memory. */
  #keptKey(key: string): string {
    return stringOf(binaryToBytes(this.storeKey(key)));
  }
}

/**
 * Values are never cached: a handler could detect a cache with `===`, and a replica that installed a checkpoint would not have the
 * cached values.
 */
function decodeValue(stored: string): unknown {
  return valueCodec.decode(binaryToBytes(stored));
}
