import { EventEmitter } from 'node:events';
import { checkOptions, checkSmalti, NAME } from './arguments.ts';
import type { SmaltiMap, SmaltiMaps } from './smalti.ts';

/** The options of a Keyv store. */
export interface KeyvStoreOptions {
  /** The entries are in the map `<name>:<namespace>`, or in `<name>` if Keyv has no namespace. Default `keyv`. */
  readonly name?: string;
}

/** A longer TTL is treated as no TTL, because the expiry time must be a safe integer. */
const MAX_TTL_MS = 2 ** 52;

type Listener = (...args: unknown[]) => void;

/** The methods that versions 5 and 6 of Keyv share. Failures are thrown, and Keyv turns them into its `error` event. */
abstract class KeyvStore extends EventEmitter {
  /** Keyv sets this field, so each Keyv instance needs its own store. */
  namespace: string | undefined = undefined;
  /** Node.js declares `Function[]` as the return type of these two methods, and the store type of Keyv 6 rejects that return type. */
  declare listeners: (event: string | symbol) => Listener[];
  declare rawListeners: (event: string | symbol) => Listener[];
  readonly #smalti: SmaltiMaps;
  readonly #name: string;

  /** @throws TypeError for an invalid argument. */
  constructor(smalti: SmaltiMaps, options: KeyvStoreOptions = {}) {
    super();
    checkSmalti(new.target.name, smalti, 'map');
    checkOptions(new.target.name, options, { name: NAME });
    this.#smalti = smalti;
    this.#name = options.name ?? 'keyv';
  }

  /** Returns the value as Keyv has serialized it. */
  async get<Value = string>(key: string): Promise<Value | undefined> {
    return (await this.#map.get(key)) as Value | undefined;
  }

  async getMany<Value = string>(keys: string[]): Promise<(Value | undefined)[]> {
    return await Promise.all(keys.map((key) => this.get<Value>(key)));
  }

  async has(key: string): Promise<boolean> {
    return await this.#map.has(key);
  }

  async hasMany(keys: string[]): Promise<boolean[]> {
    return await Promise.all(keys.map((key) => this.has(key)));
  }

  async delete(key: string): Promise<boolean> {
    return (await this.#map.delete(key)).changed;
  }

  /** Deletes the entries of this namespace, in one write. */
  async clear(): Promise<void> {
    await this.#map.clear();
  }

  /** Yields the keys and values of this namespace, from one snapshot. */
  async *iterator(): AsyncGenerator<[string, string], void> {
    yield* this.#map.entries() as AsyncIterable<[string, string]>;
  }

  /** Stores a value, or deletes it if its TTL has passed. */
  protected async write(key: string, value: unknown, ttlMs = Number.POSITIVE_INFINITY): Promise<boolean> {
    if (ttlMs <= 0) await this.delete(key);
    else await this.#map.set(key, value, ttlMs <= MAX_TTL_MS ? { ttlMs } : {});
    return true;
  }

  get #map(): SmaltiMap<unknown> {
    return this.#smalti.map(this.namespace ? `${this.#name}:${this.namespace}` : this.#name);
  }
}

/** A store for Keyv 6: `new Keyv(new SmaltiKeyvStore(smalti), { namespace: 'users' })`. */
export class SmaltiKeyvStore extends KeyvStore {
  /**
   * This capability makes Keyv pass expiry times instead of TTLs. Keyv's type for `capabilities` lists more fields, but Keyv does not
   * read them.
   */
  readonly capabilities = { expires: true } as never;

  /** @param expires the expiry time, in milliseconds since the epoch. */
  async set(key: string, value: unknown, expires?: number): Promise<boolean> {
    return await this.write(key, value, typeof expires === 'number' ? expires - Date.now() : undefined);
  }

  async setMany(entries: { key: string; value: unknown; expires?: number }[]): Promise<boolean[]> {
    return await Promise.all(entries.map(({ key, value, expires }) => this.set(key, value, expires)));
  }

  async deleteMany(keys: string[]): Promise<boolean[]> {
    return await Promise.all(keys.map((key) => this.delete(key)));
  }

  /**
   * Only Keyv 5 reads `opts`, so this getter rejects that version. Keyv 5 would pass TTLs to `set`, and every entry with a TTL would
   * silently expire at once.
   */
  protected get opts(): never {
    throw new TypeError('SmaltiKeyvStore needs Keyv 6; with Keyv 5, use SmaltiKeyv5Store');
  }
}

/** A store for Keyv 5. It leaves `setMany` and `deleteMany` to Keyv, which calls `set` or `delete` for all keys concurrently. */
export class SmaltiKeyv5Store extends KeyvStore {
  /** Keyv 5 offers its iterator only if the store's `dialect` is on a hard-coded list. */
  readonly opts = { dialect: 'redis' };

  async set(key: string, value: unknown, ttlMs?: number): Promise<boolean> {
    return await this.write(key, value, ttlMs ?? undefined);
  }
}
