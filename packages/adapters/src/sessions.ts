import { checkOptions, checkSmalti, MILLISECONDS, NAME } from './arguments.ts';
import type { SmaltiMap, SmaltiMaps } from './smalti.ts';

/** The options of a session store. */
export interface SessionStoreOptions {
  /** The name of the map that holds the sessions. Default `sessions`. */
  readonly name?: string;
  /** How long a session is kept after its last use if its cookie has no expiry, in milliseconds. Default one day. */
  readonly ttlMs?: number;
}

/** The part of a session that decides its TTL. `expires` is a string once the session has been stored. */
export interface SessionWithCookie {
  readonly cookie?: { readonly expires?: Date | string | null | undefined };
}

const DEFAULT_TTL_MS = 24 * 60 * 60 * 1_000;

/** Stores the sessions of Express or Fastify. Each session is one JSON entry in a map, and expires with its cookie. */
export class Sessions<Session extends SessionWithCookie> {
  readonly map: SmaltiMap<Session>;
  readonly #defaultTtlMs: number;

  constructor(smalti: SmaltiMaps, options: SessionStoreOptions) {
    checkSmalti('SmaltiSessionStore', smalti, 'map');
    checkOptions('SmaltiSessionStore', options, { name: NAME, ttlMs: MILLISECONDS });
    this.map = smalti.map(options.name ?? 'sessions');
    this.#defaultTtlMs = options.ttlMs ?? DEFAULT_TTL_MS;
  }

  /** Returns the milliseconds until the session's cookie expires, or 0 if it has expired. */
  ttlOf({ cookie }: Session): number {
    return cookie?.expires
      ? Math.max(0, new Date(cookie.expires).getTime() - Date.now())
      : this.#defaultTtlMs;
  }

  async get(id: string): Promise<Session | null> {
    return (await this.map.get(id)) ?? null;
  }

  /** Stores a session, or deletes it if it has expired. */
  async set(
    id: string,
    session: Session,
    ttlMs = this.ttlOf(session),
    condition: { if?: 'present' } = {},
  ): Promise<void> {
    await (ttlMs <= 0 ? this.map.delete(id) : this.map.set(id, session, { ttlMs, ...condition }));
  }

  async all(): Promise<Record<string, Session>> {
    const entries: [string, Session][] = [];
    for await (const entry of this.map.entries()) entries.push(entry);
    return Object.fromEntries(entries);
  }
}

/** A callback in the style of Node.js. */
export type Callback<T = never> = (error: Error | null, value?: T) => void;

/** Passes the outcome of a read to a callback. An exception in the callback is uncaught, as with any callback API. */
export function settleRead<T>(read: Promise<T>, callback: Callback<T>): void {
  read.then(
    (value) => process.nextTick(callback, null, value),
    (error) => process.nextTick(callback, error),
  );
}

/** Passes the outcome of a write to a callback. Without a callback, a failure becomes a process warning. */
export function settleWrite(write: Promise<unknown>, callback: Callback | undefined): void {
  settleRead(write, (error) => {
    if (callback !== undefined) callback(error);
    else if (error !== null) process.emitWarning(error);
  });
}
