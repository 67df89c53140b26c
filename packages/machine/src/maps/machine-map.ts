// This file implements the sorted maps that handlers receive as their state. All maps share one store, in
// which each key starts with the name of its map. Values are stored in encoded form, so every read returns a
// copy.
import { isOptionsObject, ServiceReason } from '@smalti/core-internal';
import { PagedState } from '../store/paged-state.ts';
import type { StateDigest } from '../store/state-digest.ts';
import type { Store } from '../store/store.ts';
import { borrowBytes, decodeText, encodeText, fromCharCodes } from '../values/binary-string.ts';
import { decodeStored, encodeStored } from '../values/value-codec.ts';
import { setOwn } from '../values/value-reader.ts';
import {
  type CheckedMethod,
  describeExtraArgument,
  describeInvalidRange,
  isCallbackIndex,
} from './extra-arguments.ts';

/** A value that was read from a map. It is a copy, so changing it would have no effect on the state. */
export type Immutable<V> = V extends string | number | bigint | boolean | Date | Uint8Array
  ? V
  : V extends object
    ? { readonly [K in keyof V]: Immutable<V[K]> }
    : V;

/**
 * Selects the entries of a map to iterate over. Keys are ordered by their UTF-8 bytes.
 *
 * `keys`, `values` and `entries` refuse any other option. For `to` and `limit`, use
 * {@link ReadonlyMachineMap.scan}.
 */
export interface KeyRange {
  /** Selects only the keys that start with this text. */
  readonly prefix?: string;
  /** Starts at this key, which need not exist. */
  readonly from?: string;
  /** Iterates in descending order. */
  readonly reverse?: boolean;
}

/** Selects the entries of a {@link ReadonlyMachineMap.scan}. */
export interface ScanRange {
  /** Selects only the keys that start with this text. */
  readonly prefix?: string | undefined;
  /** Starts at this key, which need not exist. */
  readonly from?: string | undefined;
  /** Stops before this key, which need not exist. With `reverse`, it is the lower bound. */
  readonly to?: string | undefined;
  /** Iterates in descending order, so `from` is the upper bound. */
  readonly reverse?: boolean | undefined;
  /** Stops after this many entries: an integer of at least 0. */
  readonly limit?: number | undefined;
}

/**
 * A sorted map in the state of a machine, as a query sees it. The map and its iterators are valid only until
 * the handler returns.
 *
 * Keys are sorted by their UTF-8 bytes. Values, inputs and results are *plain data*: plain objects, arrays,
 * strings, numbers, bigints, booleans, `null`, `undefined`, `Date` and `Uint8Array`. Values can be nested up
 * to 64 levels deep, and inputs up to 32. In a service, objects keep
 * [the order of their keys](docs/reference/services.md#the-order-of-keys). `defineMachine` sorts them.
 */
export interface ReadonlyMachineMap<V> extends Iterable<[key: string, value: Immutable<V>]> {
  /** The number of keys in the map. */
  readonly size: number;
  /** Returns true if the key exists. */
  has(key: string): boolean;
  /** Returns a new copy of the value, or undefined if the key does not exist. */
  get(key: string): Immutable<V> | undefined;
  /** Iterates lazily over the keys, in the order of their UTF-8 bytes. */
  keys(range?: KeyRange): IterableIterator<string>;
  /** Iterates lazily over copies of the values, in the order of their keys. */
  values(range?: KeyRange): IterableIterator<Immutable<V>>;
  /** Iterates lazily over the `[key, value]` pairs, in the order of the keys. */
  entries(range?: KeyRange): IterableIterator<[key: string, value: Immutable<V>]>;
  /**
   * Iterates like {@link entries}, and also takes `to` and `limit`.
   * @throws TypeError for an unknown or invalid option. In a command of `defineMachine`, that stops the
   * replicas like any other exception.
   */
  scan(range?: ScanRange): IterableIterator<[key: string, value: Immutable<V>]>;
}

/**
 * A sorted map in the state of a machine, as a command sees it. A command may write to it while iterating.
 *
 * Its writes take no options, such as `ttlMs` or `prefix`. An argument that a method does not take rejects
 * the command with the reason `exception`, also with `defineMachine`.
 */
export interface MachineMap<V> extends ReadonlyMachineMap<V> {
  /**
   * Stores a copy of the value. The key of a new row, and each indexed string, may have up to 4,096 bytes in
   * UTF-8. A longer one rejects the command with the reason `too-large`.
   * @throws TypeError if the key is not a string, or the value is not plain data.
   */
  set(key: string, value: Immutable<V>): void;
  /**
   * Stores and returns the result of `change`, which receives the current value, or undefined if there is
   * none. If `change` returns undefined, as it does without a `return`, the command is rejected.
   */
  update(key: string, change: (value: Immutable<V> | undefined) => Immutable<V>): Immutable<V>;
  /** Deletes the key, and returns true if it existed. */
  delete(key: string): boolean;
  /**
   * Deletes all keys. That takes linear time, not counting the keys that a node with `paging` has only on
   * disk.
   */
  clear(): void;
}

/** Receives the keys of the store on which the result of a live query depends, whether or not they exist. */
export interface ReadRecorder {
  addKey(key: string): void;
  /** `to` is exclusive. */
  addRange(from: string, to: string): void;
}

/** Gives one handler call access to the store. It records writes, so that they can be rolled back. */
export class HandlerScope {
  reads: ReadRecorder | null = null;
  /** False for a logged command from before `has` and `delete` could be callbacks of an iterator. */
  ignoresCallbackIndex = true;
  /** Is set where every replica runs the handler. */
  digest: StateDigest | null = null;
  /** The first exception for a use of this scope after its handler had returned, caught or not. */
  lateUse: { readonly thrown: unknown } | null = null;
  /** Logs a warning, once for each subject and replica. */
  readonly warn: (subject: string, text: string) => void;
  /**
   * Handles a call that would have another effect than its caller meant, or that exceeds a limit. Where every
   * replica runs the handler, an exception would stop them all, so the machine replaces this function.
   * @param reason the reason of the rejection, if it is not `exception`.
   */
  refuse: (mistake: string, reason?: string) => void = throwTypeError;
  readonly #beforeRead: (() => void) | undefined;
  #store: Store | PagedState | null;
  readonly #undoLog: [key: string, previous: string | undefined][] = [];
  /** Undoes the writes to a paged state, whose previous values may be on disk and need not fit in memory. */
  #restoreSavepoint: (() => void) | null = null;

  constructor(store: Store | PagedState, warn: HandlerScope['warn'], beforeRead?: () => void) {
    this.#store = store;
    this.warn = warn;
    this.#beforeRead = beforeRead;
  }

  /**
   * @throws TypeError after the handler has returned, because a later write would change only one replica.
   */
  get store(): Store | PagedState {
    if (this.#store === null)
      this.throwLate(new TypeError('the state was used after its handler had returned'));
    this.#beforeRead?.();
    return this.#store;
  }

  /**
   * Encodes a value for a map. The error's text is fixed, because a logged command of `defineMachine` may
   * have caught and stored it.
   */
  encode(value: unknown, _map: string, _key: string): string {
    return encodeStored(value);
  }

  /** Refuses the call if there is a mistake. */
  check(mistake: string | null): void {
    if (mistake !== null) this.refuse(mistake);
  }

  /** Returns true if the key existed. */
  write(key: string, value: string | undefined): boolean {
    return this.#put(key, value);
  }

  #put(key: string, value: string | undefined): boolean {
    const { store } = this;
    if (store instanceof PagedState) return this.#ensureSavepoint(store).put(key, value, this.digest);
    const previous = store.put(key, value);
    this.digest?.replace(key, previous, value);
    /* mark: records-undo */ this.#undoLog.push([key, previous]);
    return previous !== undefined;
  }

  /** Deletes the keys `from`, inclusive, to `to`, exclusive. */
  clear(from: string, to: string): void {
    const { store } = this;
    if (store instanceof PagedState) {
      const { length } = store;
      this.#ensureSavepoint(store).clear(from, to);
      // The rows may be too many to read, so the digest takes their number instead.
      this.digest?.replace(from, `${length - store.length} rows`, '0 rows');
      return;
    }
    for (const [key] of store.entries(from, false)) {
      if (key >= to) return;
      this.#put(key, undefined);
    }
  }

  rollBack(): void {
    this.digest?.rollBack();
    this.#restoreSavepoint?.();
    for (const [key, previous] of this.#undoLog.splice(0).reverse()) this.#store?.put(key, previous);
  }

  #ensureSavepoint(state: PagedState): PagedState {
    this.#restoreSavepoint ??= state.savepoint();
    return state;
  }

  close(): void {
    this.#store = null;
  }

  protected get isClosed(): boolean {
    return this.#store === null;
  }

  protected throwLate(thrown: Error): never {
    this.lateUse ??= { thrown };
    throw thrown;
  }
}

function throwTypeError(mistake: string): never {
  throw new TypeError(mistake);
}

/** No WTF-8 text contains this byte, so it sorts after every key with a given prefix. */
export const PREFIX_END = '\xff';

/**
 * The limit on the key of a new row, and on an indexed string. Every replica of a machine from
 * `defineMachine` checks it, so a change of the limit or of its message needs a new activation.
 */
export const MAX_KEY_BYTES = 4096;

const SCAN_OPTION_TYPES = new Map([
  ['prefix', 'string'],
  ['from', 'string'],
  ['to', 'string'],
  ['reverse', 'boolean'],
  ['limit', 'number'],
]);

/** Reads one map. Its keys in the store are the map's name, a zero byte, and the key in WTF-8. */
export class MapReader implements ReadonlyMachineMap<unknown> {
  protected readonly scope: HandlerScope;
  readonly #name: string;
  #encodedPrefix: string | null = null;

  constructor(scope: HandlerScope, name: string) {
    this.scope = scope;
    this.#name = name;
  }

  /** Each call gets a reader for every map, and uses few of them, so the first use encodes the name. */
  get #prefix(): string {
    this.#encodedPrefix ??= `${encodeText(this.#name)}\0`;
    return this.#encodedPrefix;
  }

  get size(): number {
    this.scope.reads?.addRange(this.#prefix, this.#prefix + PREFIX_END);
    return this.scope.store.count(this.#prefix, this.#prefix + PREFIX_END);
  }

  has(key: string, extra?: unknown, next?: unknown): boolean {
    this.checkExtra('has', extra, next);
    return this.#read(key) !== undefined;
  }

  get(key: string, extra?: unknown, next?: unknown): unknown {
    this.checkExtra('get', extra, next);
    const stored = this.#read(key);
    return stored === undefined ? undefined : decodeStored(stored);
  }

  *keys(range?: KeyRange, extra?: unknown): IterableIterator<string> {
    for (const [key] of this.#entriesInRange('keys', range, extra)) yield this.#decodeKey(key);
  }

  *values(range?: KeyRange, extra?: unknown): IterableIterator<unknown> {
    for (const entry of this.#entriesInRange('values', range, extra)) yield decodeStored(entry[1]);
  }

  *entries(range?: KeyRange, extra?: unknown): IterableIterator<[key: string, value: unknown]> {
    for (const [key, value] of this.#entriesInRange('entries', range, extra))
      yield [this.#decodeKey(key), decodeStored(value)];
  }

  scan(range: ScanRange = {}, extra?: unknown): IterableIterator<[key: string, value: unknown]> {
    this.checkExtra('scan', extra);
    const mistake = validateScan(range);
    if (mistake !== null) throw new TypeError(`invalid range for ${this.#name}.scan: ${mistake}`);
    return this.#scan(range);
  }

  [Symbol.iterator](): IterableIterator<[key: string, value: unknown]> {
    return this.entries();
  }

  protected checkExtra(method: CheckedMethod, extra: unknown, next?: unknown, name: string = method): void {
    if (extra === undefined || (this.scope.ignoresCallbackIndex && isCallbackIndex(method, extra))) return;
    this.scope.check(describeExtraArgument(`${this.#name}.${name}`, method, extra, next));
  }

  protected storeKey(key: string): string {
    if (typeof key !== 'string')
      throw new TypeError(`a key of the map ${this.#name} must be a string, but its type is ${typeof key}`);
    return this.#prefix + /* mark: encoded-key */ encodeText(key);
  }

  #read(key: string): string | undefined {
    const { store, reads } = this.scope;
    const storeKey = this.storeKey(key);
    /* mark: records-key */ reads?.addKey(storeKey);
    return store.get(storeKey);
  }

  *#scan({
    prefix,
    from,
    to,
    reverse,
    limit = Number.POSITIVE_INFINITY,
  }: ScanRange): IterableIterator<[string, unknown]> {
    if (limit === 0) return;
    const end = to === undefined ? null : this.storeKey(to);
    let count = 0;
    for (const [key, value] of this.#storedEntries({ prefix, from, reverse }, end)) {
      yield [this.#decodeKey(key), decodeStored(value)];
      if (++count === limit) return;
    }
  }

  #entriesInRange(method: string, range?: KeyRange, extra?: unknown): Iterable<[string, string]> {
    this.checkExtra('scan', extra, undefined, method);
    const entries = this.#storedEntries(range === undefined ? {} : range);
    if (range !== undefined) this.scope.check(describeInvalidRange(`${this.#name}.${method}`, range));
    return entries;
  }

  *#storedEntries(
    { prefix = '', from, reverse = false }: ScanRange,
    end: string | null = null,
  ): Iterable<[string, string]> {
    const low = this.storeKey(prefix);
    const high = low + PREFIX_END;
    const edge = reverse ? high : low;
    const wanted = from === undefined ? edge : this.storeKey(from);
    const isBeforeEdge = reverse ? wanted > edge : wanted < edge;
    const start = isBeforeEdge ? edge : wanted;
    const { store, reads } = this.scope;
    for (const entry of store.entries(start, reverse)) {
      const key = entry[0];
      if (!key.startsWith(low) || (end !== null && (reverse ? key <= end : key >= end))) break;
      // Each step is recorded, because a handler may drop the iterator without closing it.
      reads?.addRange(reverse ? key : start, `${reverse ? start : key}\0`);
      yield entry;
      // This throws if the iterator is resumed after its handler has returned, or if a query has run out of
      // time.
      void this.scope.store;
    }
    if (reverse) reads?.addRange(end !== null && end >= low ? `${end}\0` : low, `${start}\0`);
    else reads?.addRange(start, end !== null && end < high ? end : high);
  }

  #decodeKey(storeKey: string): string {
    return decodeText(storeKey.slice(this.#prefix.length));
  }
}

/** Reads and writes one map. */
export class MapWriter extends MapReader implements MachineMap<unknown> {
  readonly #name: string;

  constructor(scope: HandlerScope, name: string) {
    super(scope, name);
    this.#name = name;
  }

  set(key: string, value: unknown, extra?: unknown): void {
    this.checkExtra('set', extra);
    const storeKey = this.#copyStoreKey(key);
    this.#checkKeyLength(storeKey);
    this.scope.write(storeKey, this.scope.encode(value, this.#name, key));
  }

  update(key: string, change: (value: unknown) => unknown, extra?: unknown): unknown {
    this.checkExtra('update', extra);
    const value = change(this.get(key));
    if (value === undefined)
      this.scope.refuse(
        `the function of ${this.#name}.update returned undefined, which would replace the row: return the new value, or call delete to remove the row`,
      );
    this.set(key, value);
    return value;
  }

  delete(key: string, extra?: unknown, next?: unknown): boolean {
    this.checkExtra('delete', extra, next);
    return this.scope.write(this.#copyStoreKey(key), undefined);
  }

  clear(extra?: unknown): void {
    this.checkExtra('clear', extra);
    const prefix = this.storeKey('');
    this.scope.clear(prefix, prefix + PREFIX_END);
  }

  /** Release 0.8.0 had no limit, so a row that exists may be changed whatever its key is. */
  #checkKeyLength(storeKey: string): void {
    const bytes = storeKey.length - (storeKey.indexOf('\0') + 1);
    if (bytes <= MAX_KEY_BYTES || this.scope.store.get(storeKey) !== undefined) return;
    this.scope.refuse(
      `the key of a new row of ${this.#name} is too long: it has ${bytes} bytes, but the limit is ${MAX_KEY_BYTES}. Use a hash or an id as the key, and store the text in the value`,
      ServiceReason.tooLarge,
    );
  }

  /** The key is copied, because a concatenated or sliced string would keep its sources in memory. */
  #copyStoreKey(key: string): string {
    return fromCharCodes(borrowBytes(this.storeKey(key)));
  }
}

/** Returns the first argument of a handler. */
export function createState(maps: readonly string[], View: typeof MapReader, scope: HandlerScope): object {
  const state = {};
  for (const name of maps) setOwn(state, name, new View(scope, name));
  return state;
}

function validateScan(range: unknown): string | null {
  if (!isOptionsObject(range)) return 'it must be an object, such as { prefix }';
  for (const [key, value] of Object.entries(range)) {
    const type = SCAN_OPTION_TYPES.get(key);
    if (type === undefined)
      return `${key} is unknown; the options are ${[...SCAN_OPTION_TYPES.keys()].join(', ')}`;
    if (value !== undefined && typeof value !== type)
      return `${key} must be a ${type}, but its type is ${typeof value}`;
  }
  const { limit = 0 } = range as ScanRange;
  return limit >= 0 && Math.floor(limit) === limit
    ? null
    : `limit is ${limit}, but must be an integer from 0`;
}
