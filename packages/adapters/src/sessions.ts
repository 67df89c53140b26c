import { checkOptions, checkSmalti, MILLISECONDS_RULE, NAME_RULE } from './arguments.ts';
import { type Duration, millisecondsOf, storedTtl } from './durations.ts';
import { JSON_CODEC } from './json-codec.ts';
import type { Codec, SmaltiMap, SmaltiMaps } from './smalti.ts';
import { StoreCalls, type TimeoutOption } from './store-calls.ts';

/** The options of a session store. */
export interface SessionStoreOptions extends TimeoutOption {
  /** The name of the map that holds the sessions, as JSON. Default `sessions`. */
  readonly name?: string;
  /**
   * How long a session is kept after its last use if its cookie has no expiry, in milliseconds. Default one
   * day.
   */
  readonly ttlMs?: Duration;
}

/** The part of a session that decides its TTL. `expires` is a string once the session has been stored. */
export interface SessionWithCookie {
  readonly cookie?: { readonly expires?: Date | string | null | undefined };
}

const DEFAULT_TTL_MS = 24 * 60 * 60 * 1_000;

/**
 * Stores the sessions of Express or Fastify. Each session is one JSON entry in a map, and expires with its
 * cookie.
 */
export class Sessions<Session extends SessionWithCookie> {
  /** The TTL of a session whose cookie has no expiry. */
  readonly defaultTtlMs: number;
  readonly #map: SmaltiMap<Session>;
  readonly #calls: StoreCalls;

  constructor(smalti: SmaltiMaps, options: SessionStoreOptions) {
    checkSmalti('SmaltiSessionStore', smalti, 'map');
    checkOptions('SmaltiSessionStore', options, {
      name: NAME_RULE,
      ttlMs: MILLISECONDS_RULE,
      timeoutMs: MILLISECONDS_RULE,
    });
    this.#map = smalti.map(options.name ?? 'sessions', { codec: JSON_CODEC as Codec<Session> });
    this.#calls = new StoreCalls(smalti, options);
    this.defaultTtlMs = millisecondsOf(options.ttlMs ?? DEFAULT_TTL_MS);
  }

  /** Returns the milliseconds until the session's cookie expires, or 0 if it has expired. */
  ttlOf({ cookie }: Session): number {
    if (!cookie?.expires) return this.defaultTtlMs;
    return Math.max(0, new Date(cookie.expires).getTime() - Date.now());
  }

  async get(id: string): Promise<Session | null> {
    return (await this.#calls.read((options) => this.#map.get(id, options))) ?? null;
  }

  /** Stores a session, or deletes it if it has expired. */
  async set(
    id: string,
    session: Session,
    ttlMs = this.ttlOf(session),
    condition: { if?: 'present' } = {},
  ): Promise<void> {
    if (ttlMs <= 0) await this.delete(id);
    else await this.#map.set(id, session, { ...this.#calls.options, ttlMs: storedTtl(ttlMs), ...condition });
  }

  /**
   * Replaces a session atomically with the result of `replace`, or deletes it if `ttlMs` is 0. `replace`
   * throws to write nothing.
   */
  async replace(id: string, ttlMs: number, replace: (stored: Session | undefined) => Session): Promise<void> {
    const update = (stored: Session | undefined): Session | undefined => {
      const session = replace(stored);
      return ttlMs === 0 ? undefined : session;
    };
    await this.#map.update(id, update, {
      ...this.#calls.options,
      ...(ttlMs !== 0 && { ttlMs: storedTtl(ttlMs) }),
    });
  }

  async expire(id: string, ttlMs: number): Promise<void> {
    await this.#map.expire(id, storedTtl(ttlMs), this.#calls.options);
  }

  async delete(id: string): Promise<void> {
    await this.#map.delete(id, this.#calls.options);
  }

  async clear(): Promise<void> {
    await this.#map.clear(this.#calls.options);
  }

  size(): Promise<number> {
    return this.#calls.read((options) => this.#map.size(options));
  }

  all(): Promise<Record<string, Session>> {
    return this.#calls.read(async (options) => {
      const entries: [string, Session][] = [];
      for await (const entry of this.#map.entries(options)) entries.push(entry);
      return Object.fromEntries(entries);
    });
  }
}

/** A callback in the style of Node.js. */
export type Callback<T = never> = (error: Error | null, value?: T) => void;

/**
 * Passes the outcome of a read to a callback. An exception in the callback is uncaught, as with any callback
 * API. A test cluster runs microtasks, but not `process.nextTick`, before it moves its clock.
 */
export function settleRead<T>(read: Promise<T>, callback: Callback<T>): void {
  // Only an exception goes through `queueMicrotask`, which the fake timers of Jest stop.
  read
    .then(
      (value) => void callback(null, value),
      (error) => void callback(error),
    )
    .catch((error) =>
      queueMicrotask(() => {
        throw error;
      }),
    );
}

/** Passes the outcome of a write to a callback. Without a callback, a failure becomes a process warning. */
export function settleWrite(write: Promise<unknown>, callback: Callback | undefined): void {
  settleRead(write, (error) => {
    if (callback !== undefined) callback(error);
    else if (error !== null) process.emitWarning(error);
  });
}
