import { EventEmitter } from 'node:events';
import { inspect, types } from 'node:util';
import { checkList, checkOptions, checkSmalti, MILLISECONDS_RULE, NAME_RULE } from './arguments.ts';
import { storedTtl } from './durations.ts';
import { JSON_CODEC } from './json-codec.ts';
import type { SmaltiMap, SmaltiMaps } from './smalti.ts';
import { StoreCalls, type TimeoutOption } from './store-calls.ts';

/** The options of a Keyv store. */
export interface KeyvStoreOptions extends TimeoutOption {
  /**
   * The entries are in the map `<name>:<namespace>`, or in `<name>` if Keyv has no namespace. Default `keyv`.
   */
  readonly name?: string;
}

/** A longer TTL is treated as no TTL, because the expiry time must be a safe integer. */
const MAX_TTL_MS = 2 ** 52;

const isKey = (key: unknown): boolean => typeof key === 'string' || types.isUint8Array(key);

/**
 * A cache key may be user text that was cut inside a character, which a map refuses. JSON escapes the lone
 * surrogate, and no UTF-8 text starts with this byte.
 */
function storedKey(key: string): string | Uint8Array {
  if (typeof key !== 'string' || key.isWellFormed()) return key;
  return Buffer.concat([Buffer.of(0xff), Buffer.from(JSON.stringify(key))]);
}

/** Reverses {@link storedKey} for a key that a map has read as text, in which the first byte is replaced. */
function keyOf(text: string): string {
  if (!text.startsWith('\ufffd"')) return text;
  try {
    const key: string = JSON.parse(text.slice(1));
    return key.isWellFormed() ? text : key;
  } catch {
    return text;
  }
}

type Listener = (...args: unknown[]) => void;

/**
 * The methods that versions 5 and 6 of Keyv share. Failures are thrown, and Keyv turns them into its `error`
 * event.
 *
 * The methods for several keys send their calls concurrently, and are not atomic. Keyv's `disconnect` leaves
 * Smalti open.
 */
abstract class KeyvStore extends EventEmitter {
  /**
   * Returns the listeners of an event. It is declared again because Keyv 6 rejects the return type
   * `Function[]` of Node.js.
   */
  declare listeners: (event: string | symbol) => Listener[];
  /** Works like {@link listeners}, but includes the wrappers of `once`. */
  declare rawListeners: (event: string | symbol) => Listener[];
  readonly #smalti: SmaltiMaps;
  readonly #name: string;
  readonly #calls: StoreCalls;
  #namespace: string | undefined;
  /** The namespace that the program has assigned itself. A Keyv 6 without a namespace may use it. */
  #presetNamespace: string | undefined;
  /**
   * The number of Keyv instances that use this store. Each has added a listener for `error` just before it
   * set the namespace.
   */
  #keyvCount = 0;
  #errorListenerCount = 0;
  /** True while Keyv 6 adopts this store. If that Keyv has no namespace, it only reads the store's. */
  protected isBeingAdopted = false;
  /** True if Keyv begins each key with its namespace. Different namespaces can then share this store. */
  protected readonly hasPrefixedKeys: boolean = false;
  /** The namespaces that share this store, if they differ. */
  readonly #sharingNamespaces = new Set<string | undefined>();
  #hasWritten = false;

  /** @throws TypeError for an invalid argument. */
  constructor(smalti: SmaltiMaps, options: KeyvStoreOptions = {}) {
    super();
    checkSmalti(new.target.name, smalti, 'map');
    checkOptions(new.target.name, options, { name: NAME_RULE, timeoutMs: MILLISECONDS_RULE });
    this.#smalti = smalti;
    this.#name = options.name ?? 'keyv';
    this.#calls = new StoreCalls(smalti, options);
  }

  /**
   * The namespace of the Keyv instance that uses this store. Keyv sets this property, so give each namespace
   * its own store.
   *
   * @throws TypeError if Keyv instances with different namespaces would share this store, and could not be
   * kept apart.
   */
  get namespace(): string | undefined {
    if (this.isBeingAdopted && this.listenerCount('error') > this.#errorListenerCount)
      this.namespace = this.#presetNamespace;
    return this.#namespace;
  }

  set namespace(namespace: string | undefined) {
    const keyvs = this.#keyvCount + Number(this.listenerCount('error') > this.#errorListenerCount);
    if (!this.isBeingAdopted) this.#presetNamespace = namespace;
    this.#errorListenerCount = this.listenerCount('error');
    this.isBeingAdopted = false;
    if (keyvs > 1 && (namespace || '') !== (this.#namespace || '')) {
      // The map is that of the last namespace, so entries that were written already would be lost.
      if (!this.hasPrefixedKeys || this.#hasWritten) throw this.#sharingError([this.#namespace, namespace]);
      this.#sharingNamespaces.add(this.#namespace).add(namespace);
    }
    this.#keyvCount = keyvs;
    this.#namespace = namespace;
  }

  /** Returns the value as Keyv has serialized it, or undefined if the key is missing or has expired. */
  async get<Value = string>(key: string): Promise<Value | undefined> {
    return await this.#read(key);
  }

  /** Returns the values in the order of `keys`, with undefined for each missing one. */
  async getMany<Value = string>(keys: string[]): Promise<(Value | undefined)[]> {
    checkList('getMany', keys, 'keys', isKey);
    return await Promise.all(keys.map((key) => this.#read<Value>(key)));
  }

  /** Returns true if the key exists and has not expired. */
  async has(key: string): Promise<boolean> {
    return await this.#calls.read((options) => this.#mapFor(key).has(storedKey(key), options));
  }

  /** Returns for each key whether it exists. */
  async hasMany(keys: string[]): Promise<boolean[]> {
    checkList('hasMany', keys, 'keys', isKey);
    return await Promise.all(keys.map((key) => this.has(key)));
  }

  /** Deletes an entry, and returns true if it existed. */
  async delete(key: string): Promise<boolean> {
    return (await this.#mapFor(key).delete(storedKey(key), this.#calls.options)).changed;
  }

  /** Deletes the entries of this namespace, in one write. */
  async clear(): Promise<void> {
    await this.#mapFor(null).clear(this.#calls.options);
  }

  /** Yields the keys and values of this namespace, from one snapshot. */
  async *iterator(): AsyncGenerator<[string, string], void> {
    for await (const [text, value] of this.#mapFor(null).entries(this.#calls.options))
      yield [keyOf(text), value as string];
  }

  /** Stores a value, or deletes it if its TTL has passed. */
  protected async write(key: string, value: unknown, ttlMs = Number.POSITIVE_INFINITY): Promise<boolean> {
    this.#hasWritten = true;
    if (ttlMs <= 0) await this.delete(key);
    else
      await this.#mapFor(key).set(storedKey(key), value, {
        ...this.#calls.options,
        // The map refuses a TTL that is not a number.
        ...(ttlMs > MAX_TTL_MS ? {} : { ttlMs: storedTtl(ttlMs) }),
      });
    return true;
  }

  async #read<Value>(key: string): Promise<Value | undefined> {
    return (await this.#calls.read((options) => this.#mapFor(key).get(storedKey(key), options))) as
      | Value
      | undefined;
  }

  /**
   * @param key null for a call that covers a whole namespace.
   * @throws TypeError if namespaces share this store, and the key does not show which of them is meant.
   */
  #mapFor(key: string | null): SmaltiMap<unknown> {
    const shared = [...this.#sharingNamespaces];
    if (shared.length > 0 && !shared.some((each) => key?.startsWith(each ? `${each}:` : '')))
      throw this.#sharingError(shared);
    const name = this.#namespace ? `${this.#name}:${this.#namespace}` : this.#name;
    return this.#smalti.map(name, { codec: JSON_CODEC });
  }

  #sharingError(namespaces: readonly unknown[]): TypeError {
    return new TypeError(
      `${this.constructor.name}: Keyv instances with the namespaces ${namespaces.map((each) => inspect(each)).join(' and ')} share one store, and would read and clear each other's entries; create a store for each Keyv`,
    );
  }
}

/** A store for Keyv 6: `new Keyv(new SmaltiKeyvStore(smalti), { namespace: 'users' })`. */
export class SmaltiKeyvStore extends KeyvStore {
  /**
   * This capability makes Keyv pass expiry times instead of TTLs. Keyv's type for `capabilities` lists more
   * fields, but Keyv does not read them. Keyv reads this property when it adopts a store.
   */
  get capabilities(): never {
    this.isBeingAdopted = true;
    return { expires: true } as never;
  }

  /**
   * Stores a value, or deletes the entry if `expires` has passed. It returns true in both cases.
   *
   * @param expires the expiry time, in milliseconds since the epoch.
   */
  async set(key: string, value: unknown, expires?: number): Promise<boolean> {
    return await this.write(key, value, typeof expires === 'number' ? expires - Date.now() : undefined);
  }

  /** Calls {@link set} for each entry, and returns the results. */
  async setMany(entries: { key: string; value: unknown; expires?: number }[]): Promise<boolean[]> {
    checkList('setMany', entries, '{ key, value }', (entry) => isKey(entry?.key));
    return await Promise.all(entries.map(({ key, value, expires }) => this.set(key, value, expires)));
  }

  /** Deletes the entries, and returns for each key whether it existed. */
  async deleteMany(keys: string[]): Promise<boolean[]> {
    checkList('deleteMany', keys, 'keys', isKey);
    return await Promise.all(keys.map((key) => this.delete(key)));
  }

  /**
   * Only Keyv 5 reads `opts`, so this getter rejects that version. Keyv 5 would pass TTLs to `set`, and every
   * entry with a TTL would silently expire at once.
   */
  protected get opts(): never {
    throw new TypeError('SmaltiKeyvStore needs Keyv 6; with Keyv 5, use SmaltiKeyv5Store');
  }
}

/**
 * A store for Keyv 5. It leaves `setMany` and `deleteMany` to Keyv, which calls `set` or `delete` for all
 * keys concurrently.
 *
 * Keyv 5 prefixes its keys, so several namespaces can share one store if all are set up before the first
 * write. All entries then go into the map of the namespace that was set last. On such a shared store, `clear`
 * and `iterator` fail, and so does a call whose key has no prefix.
 */
export class SmaltiKeyv5Store extends KeyvStore {
  /** Keyv 5 offers its iterator only if the store's `dialect` is on a hard-coded list. */
  readonly opts = { dialect: 'redis' };
  protected override readonly hasPrefixedKeys = true;

  /**
   * Returns the stored value. If the read fails, it emits an `error` event and then throws, because Keyv 5
   * would silently treat the exception as a cache miss.
   */
  override async get<Value = string>(key: string): Promise<Value | undefined> {
    try {
      return await super.get(key);
    } catch (error) {
      this.emit('error', error);
      throw error;
    }
  }

  /**
   * Stores a value for `ttlMs` milliseconds, by default without expiry, and returns true. A TTL of 0 or less
   * deletes the entry.
   */
  async set(key: string, value: unknown, ttlMs?: number): Promise<boolean> {
    return await this.write(key, value, ttlMs ?? undefined);
  }
}
