import {
  type Callback,
  type SessionStoreOptions,
  Sessions,
  type SessionWithCookie,
  settleRead,
  settleWrite,
} from './sessions.ts';
import type { SmaltiMaps } from './smalti.ts';

export type { SessionStoreOptions };

/** The session type of @fastify/session, without the fields that an application adds. */
export interface FastifySession extends SessionWithCookie {
  cookie: { originalMaxAge: number | null; expires?: Date | null };
}

/** The members that @fastify/session adds to its sessions at run time. */
interface SessionInternals extends FastifySession {
  readonly __fastifySessionMetadata?: { readonly generation?: string };
  isModified?(): boolean;
  isPersisted?(): boolean;
  regenerate?: unknown;
}

/** `originalExpires` is the expiry with which the request has loaded the cookie. */
type Cookie = FastifySession['cookie'] & { readonly originalExpires?: Date };

/**
 * A renewal can move an expiry back by this much, because the clock of the replica that wrote it was ahead.
 */
const MAX_CLOCK_SKEW_MS = 5_000;

/** Ends an update that has nothing to write. */
const ALREADY_RENEWED = new Error('a concurrent request has renewed the session');

/**
 * A store for @fastify/session:
 * `app.register(fastifySession, { store: new SmaltiSessionStore(smalti), ... })`. Pass Fastify's `Session` as
 * the type argument to type the results of `get` and `all`.
 */
export class SmaltiSessionStore<Session extends FastifySession = FastifySession> {
  readonly #sessions: Sessions<Session>;

  /** @throws TypeError for an invalid argument. */
  constructor(smalti: SmaltiMaps, options: SessionStoreOptions = {}) {
    this.#sessions = new Sessions(smalti, options);
  }

  /** Passes the session to `callback`, or null if it does not exist or has expired. */
  get(id: string, callback: Callback<Session | null>): void {
    settleRead(this.#sessions.get(id), callback);
  }

  /**
   * Stores a session until its cookie expires, or for `ttlMs` if the cookie has no expiry. It fails for a
   * session of a @fastify/session older than 11.2.
   */
  set(id: string, session: Session, callback?: Callback): void {
    settleWrite(this.#set(id, session), callback);
  }

  /**
   * Replaces a session atomically, or fails with the code `ENOENT` if it was destroyed or regenerated. The
   * Fastify plugin has no `touch`, and saves a rolling session with every response. If the request has not
   * modified the session, only the cookie is written, so newer session data is not overwritten. If a
   * concurrent request has set a later expiry, that expiry is kept.
   */
  compareAndSet(id: string, expectedGeneration: string, session: Session, callback?: Callback): void {
    settleWrite(this.#replace(id, expectedGeneration, session), callback);
  }

  /** Deletes a session. A missing session is not an error. */
  destroy(id: string, callback?: Callback): void {
    settleWrite(this.#sessions.delete(id), callback);
  }

  /** Returns all sessions, keyed by session id. */
  all(callback: Callback<Record<string, Session>>): void {
    settleRead(this.#sessions.all(), callback);
  }

  /** Passes the number of stored sessions to `callback`. */
  length(callback: Callback<number>): void {
    settleRead(this.#sessions.size(), callback);
  }

  /** Deletes all sessions, in one write. */
  clear(callback?: Callback): void {
    settleWrite(this.#sessions.clear(), callback);
  }

  async #set(id: string, session: Session): Promise<void> {
    if (isOfOlderPlugin(session))
      throw new Error(
        'SmaltiSessionStore: the installed @fastify/session is older than 11.2, and would let a running request undo a logout; run npm install @fastify/session@latest',
      );
    await this.#sessions.set(id, session);
  }

  async #replace(id: string, expectedGeneration: string, session: Session & SessionInternals): Promise<void> {
    const isExpected = (each: SessionInternals) =>
      (each.__fastifySessionMetadata?.generation ?? id) === expectedGeneration;
    const isTouch = isExpected(session) && session.isModified?.() === false;
    const replace = (stored: Session | undefined): Session => {
      if (stored === undefined || !isExpected(stored))
        throw Object.assign(new Error('the session has expired, or was destroyed or regenerated'), {
          code: 'ENOENT',
        });
      if (!isTouch) return session;
      if (storedCookieOutlasts(stored.cookie, session.cookie)) throw ALREADY_RENEWED;
      return { ...stored, cookie: session.cookie };
    };
    try {
      await this.#sessions.replace(id, this.#sessions.ttlOf(session), replace);
    } catch (error) {
      if (error !== ALREADY_RENEWED) throw error;
    }
  }
}

/**
 * Before 11.2, the plugin saves every session with `set`, so the store cannot tell a new session from one
 * that was destroyed. Its methods identify it, because it copies the fields of a session that 11.2 has
 * stored. A plain object from the program has neither method.
 */
function isOfOlderPlugin(session: SessionInternals): boolean {
  return typeof session.regenerate === 'function' && typeof session.isPersisted !== 'function';
}

/**
 * Returns true if the stored cookie expires later than a request's cookie, unless the request has shortened
 * or removed the expiry itself. Fastify computes the expiry when a request begins, so that of a slow request
 * may even have passed.
 */
function storedCookieOutlasts(stored: Cookie, { expires, originalExpires, originalMaxAge }: Cookie): boolean {
  if (!stored.expires) return false;
  if (!expires) return !originalExpires;
  const [storedAt, ownAt] = [new Date(stored.expires).getTime(), new Date(expires).getTime()];
  const loadedAt = originalExpires?.getTime() ?? Number.NEGATIVE_INFINITY;
  const isShortened = ownAt < loadedAt - MAX_CLOCK_SKEW_MS || (originalMaxAge ?? 1) <= 0;
  return storedAt !== loadedAt && storedAt > ownAt && !isShortened;
}
