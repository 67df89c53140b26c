/*
 * The parts of the typed API that the adapters call. They are declared here, because the classes of
 * `@smalti/collections` have private members, and TypeScript would reject the copies of those classes that
 * are bundled in the all-in-one package `smalti`.
 */

export interface CallOptions {
  readonly timeoutMs?: number;
}

/** A member from `openSmalti` or a client from `connectSmalti`, as the session and Keyv stores use it. */
export interface SmaltiMaps {
  /** Returns the map in which a store keeps its entries. */
  map<V>(
    name: string,
    options: {
      /** The store passes a codec that writes JSON. */
      codec: Codec<V>;
    },
  ): SmaltiMap<V>;
}

export interface SmaltiMap<V> {
  get(key: string | Uint8Array, options?: CallOptions): Promise<V | undefined>;
  has(key: string | Uint8Array, options?: CallOptions): Promise<boolean>;
  size(options?: CallOptions): Promise<number>;
  entries(options?: CallOptions): AsyncIterable<[string, V]>;
  set(
    key: string | Uint8Array,
    value: V,
    options: CallOptions & { ttlMs?: number; if?: 'present' },
  ): Promise<unknown>;
  update(
    key: string,
    updater: (current: V | undefined) => V | undefined,
    options: CallOptions & { ttlMs?: number },
  ): Promise<unknown>;
  expire(key: string, ttlMs: number, options?: CallOptions): Promise<unknown>;
  delete(key: string | Uint8Array, options?: CallOptions): Promise<{ readonly changed: boolean }>;
  clear(options?: CallOptions): Promise<unknown>;
}

/** A member or a client, as the rate limit store uses it. */
export interface SmaltiRateLimiters {
  /** Returns the rate limiter in which a store counts its hits. */
  rateLimiter(name: string, rate: { limit: number; windowMs: number }): SmaltiRateLimiter;
}

export interface SmaltiRateLimiter {
  consume(key: string, options?: CallOptions): Promise<RateLimitState>;
  get(key: string, options?: CallOptions): Promise<RateLimitState>;
  refund(key: string, options?: CallOptions): Promise<unknown>;
  reset(key: string, options?: CallOptions): Promise<void>;
}

export interface RateLimitState {
  readonly used: number;
  readonly resetAfterMs: number;
}

/** A member or a client, as the Socket.IO adapter uses it. */
export interface SmaltiTopics {
  /** Only a client has a connection. */
  readonly connection?: { readonly state: string };
  /** Returns a topic on which the servers exchange messages. */
  topic<T>(
    name: string,
    options: {
      /** The adapter passes a codec that keeps binary values. */
      codec: Codec<T>;
    },
  ): SmaltiTopic<T>;
}

/** A codec converts between bytes and the values of a map or the messages of a topic. */
export interface Codec<T> {
  /** Returns the bytes to publish for a message. */
  encode(value: T): Uint8Array;
  /** Restores a message from the bytes that `encode` has returned. */
  decode(bytes: Uint8Array): T;
}

export interface SmaltiTopic<T> {
  publish(value: T): Promise<number>;
  subscribe(options: { signal: AbortSignal }): Promise<AsyncIterable<TopicEvent<T>>>;
}

export type TopicEvent<T> = { readonly type: 'message'; readonly value: T } | { readonly type: 'lagged' };
