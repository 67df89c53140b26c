import expressSession, { type Session, type SessionData } from 'express-session';
import { type Callback, type SessionStoreOptions, Sessions, settleRead, settleWrite } from './sessions.ts';
import type { SmaltiMaps } from './smalti.ts';

export type { SessionStoreOptions };

type Request = Parameters<expressSession.Store['createSession']>[0];

/** The id and the cookie's `maxAge` with which a request has loaded or saved its session. */
interface StoredSessionInfo {
  readonly id: string;
  readonly maxAge: number | null;
}

/** A store for express-session: `session({ store: new SmaltiSessionStore(smalti), ... })`. */
export class SmaltiSessionStore extends expressSession.Store {
  readonly #sessions: Sessions<SessionData>;
  /** The sessions that requests have loaded from this store, or saved in it. */
  readonly #storedInfo = new WeakMap<SessionData, StoredSessionInfo>();

  /** @throws TypeError for an invalid argument. */
  constructor(smalti: SmaltiMaps, options: SessionStoreOptions = {}) {
    super();
    this.#sessions = new Sessions(smalti, options);
  }

  /**
   * Builds a request's session from stored data, and records that it was loaded, which `set` and `touch`
   * depend on.
   */
  override createSession(request: Request, data: SessionData): Session & SessionData {
    const session = super.createSession(request, data);
    this.#storedInfo.set(session, { id: session.id, maxAge: maxAgeOf(session) });
    return session;
  }

  override get(id: string, callback: Callback<SessionData | null>): void {
    settleRead(this.#sessions.get(id), callback);
  }

  /**
   * Stores a session. A session that a request has loaded or saved is written only if it still exists in the
   * store, so a slow request cannot undo a logout.
   */
  override set(id: string, session: SessionData, callback?: Callback): void {
    settleWrite(this.#set(id, session), callback);
  }

  /**
   * Renews the TTL of a session that exists, and leaves its data as it is. Without `rolling`, express-session
   * does not renew the browser's cookie.
   */
  override touch(id: string, session: SessionData, callback?: Callback): void {
    settleWrite(this.#touch(id, session), callback);
  }

  override destroy(id: string, callback?: Callback): void {
    settleWrite(this.#sessions.delete(id), callback);
  }

  /** Returns all sessions, keyed by session id. */
  override all(callback: Callback<Record<string, SessionData>>): void {
    settleRead(this.#sessions.all(), callback);
  }

  override length(callback: Callback<number>): void {
    settleRead(this.#sessions.size(), callback);
  }

  override clear(callback?: Callback): void {
    settleWrite(this.#sessions.clear(), callback);
  }

  async #set(id: string, session: SessionData): Promise<void> {
    const condition = this.#storedInfo.get(session)?.id === id ? ({ if: 'present' } as const) : {};
    const stored = { id, maxAge: maxAgeOf(session) };
    await this.#sessions.set(id, session, this.#ttlOf(session), condition);
    // Only the session of a request has `save`. A program may store a plain object again after deleting it.
    if ('save' in session && (session as Partial<Session>).id === id) this.#storedInfo.set(session, stored);
  }

  async #touch(id: string, session: SessionData): Promise<void> {
    const renewal = this.#sessions.expire(id, this.#ttlOf(session));
    const maxAge = this.#storedInfo.get(session)?.maxAge;
    if (maxAge === undefined || !isSameMaxAge(maxAge, maxAgeOf(session))) return await renewal;
    // A concurrent request may have saved another `maxAge`, whose TTL the renewal replaces. The read follows
    // the renewal in call order.
    const [, current] = await Promise.all([renewal, this.#sessions.get(id)]);
    if (current !== null && maxAgeOf(current) !== maxAge)
      await this.#sessions.expire(id, maxAgeOf(current) ?? this.#sessions.defaultTtlMs);
  }

  /**
   * Returns the TTL of a session. For a loaded session it uses `originalMaxAge`, because `touch` does not
   * rewrite the stored `expires`. That date may therefore be in the past until express-session renews it for
   * the response.
   */
  #ttlOf(session: SessionData): number {
    return (this.#storedInfo.has(session) ? maxAgeOf(session) : null) ?? this.#sessions.ttlOf(session);
  }
}

function maxAgeOf({ cookie }: Partial<SessionData>): number | null {
  return typeof cookie?.originalMaxAge === 'number' ? Math.max(0, cookie.originalMaxAge) : null;
}

/**
 * express-session reads the clock twice to renew a cookie, and the time in between is missing from its
 * `originalMaxAge`.
 */
const RENEWAL_DRIFT_MS = 1_000;

function isSameMaxAge(stored: number | null, renewed: number | null): boolean {
  if (stored === null || renewed === null) return stored === renewed;
  return renewed <= stored && stored - renewed < RENEWAL_DRIFT_MS;
}
