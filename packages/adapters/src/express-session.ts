import expressSession, { type Session, type SessionData } from 'express-session';
import { type Callback, type SessionStoreOptions, Sessions, settleRead, settleWrite } from './sessions.ts';
import type { SmaltiMaps } from './smalti.ts';

export type { SessionStoreOptions };

type Request = Parameters<expressSession.Store['createSession']>[0];

/** A store for express-session: `session({ store: new SmaltiSessionStore(smalti), ... })`. */
export class SmaltiSessionStore extends expressSession.Store {
  readonly #sessions: Sessions<SessionData>;
  /** The sessions that requests have loaded from this store, with their ids. */
  readonly #loaded = new WeakMap<SessionData, string>();

  /** @throws TypeError for an invalid argument. */
  constructor(smalti: SmaltiMaps, options: SessionStoreOptions = {}) {
    super();
    this.#sessions = new Sessions(smalti, options);
  }

  override createSession(request: Request, data: SessionData): Session & SessionData {
    const session = super.createSession(request, data);
    this.#loaded.set(session, session.id);
    return session;
  }

  override get(id: string, callback: Callback<SessionData | null>): void {
    settleRead(this.#sessions.get(id), callback);
  }

  /** Stores a session. A session that a request has loaded is written only if it still exists, so a slow request cannot undo a logout. */
  override set(id: string, session: SessionData, callback?: Callback): void {
    const condition = this.#loaded.get(session) === id ? ({ if: 'present' } as const) : {};
    settleWrite(this.#sessions.set(id, session, this.#ttlOf(session), condition), callback);
  }

  /** Renews the TTL of a session that exists, and leaves its data as it is. */
  override touch(id: string, session: SessionData, callback?: Callback): void {
    settleWrite(this.#sessions.map.expire(id, this.#ttlOf(session)), callback);
  }

  override destroy(id: string, callback?: Callback): void {
    settleWrite(this.#sessions.map.delete(id), callback);
  }

  /** Returns all sessions, keyed by session id. */
  override all(callback: Callback<Record<string, SessionData>>): void {
    settleRead(this.#sessions.all(), callback);
  }

  override length(callback: Callback<number>): void {
    settleRead(this.#sessions.map.size(), callback);
  }

  override clear(callback?: Callback): void {
    settleWrite(this.#sessions.map.clear(), callback);
  }

  /**
   * Returns the TTL of a session. For a loaded session it uses `originalMaxAge`, because `touch` does not rewrite the stored `expires`.
   * That date may therefore be in the past until express-session renews it for the response.
   */
  #ttlOf(session: SessionData): number {
    const maxAge = this.#loaded.has(session) ? session.cookie.originalMaxAge : null;
    return typeof maxAge === 'number' ? Math.max(0, maxAge) : this.#sessions.ttlOf(session);
  }
}
