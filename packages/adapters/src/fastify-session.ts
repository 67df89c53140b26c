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
interface Internals extends FastifySession {
  readonly __fastifySessionMetadata?: { readonly generation?: string };
  isModified?(): boolean;
}

/**
 * A store for @fastify/session: `app.register(fastifySession, { store: new SmaltiSessionStore(smalti), ... })`. Pass Fastify's `Session`
 * as the type argument to type the results of `get` and `all`.
 */
export class SmaltiSessionStore<Session extends FastifySession = FastifySession> {
  readonly #sessions: Sessions<Session>;

  /** @throws TypeError for an invalid argument. */
  constructor(smalti: SmaltiMaps, options: SessionStoreOptions = {}) {
    this.#sessions = new Sessions(smalti, options);
  }

  get(id: string, callback: Callback<Session | null>): void {
    settleRead(this.#sessions.get(id), callback);
  }

  set(id: string, session: Session, callback?: Callback): void {
    settleWrite(this.#sessions.set(id, session), callback);
  }

  /**
   * Replaces a session atomically, or fails with the code `ENOENT` if it was destroyed or regenerated. Fastify has no `touch`, and saves
   * a rolling session with every response. If the request has not modified the session, only the cookie is written, so that newer
   * session data is not overwritten.
   */
  compareAndSet(id: string, expectedGeneration: string, session: Session, callback?: Callback): void {
    settleWrite(this.#replace(id, expectedGeneration, session), callback);
  }

  destroy(id: string, callback?: Callback): void {
    settleWrite(this.#sessions.map.delete(id), callback);
  }

  /** Returns all sessions, keyed by session id. */
  all(callback: Callback<Record<string, Session>>): void {
    settleRead(this.#sessions.all(), callback);
  }

  length(callback: Callback<number>): void {
    settleRead(this.#sessions.map.size(), callback);
  }

  clear(callback?: Callback): void {
    settleWrite(this.#sessions.map.clear(), callback);
  }

  async #replace(id: string, expectedGeneration: string, session: Session & Internals): Promise<void> {
    const isExpected = (each: Internals) =>
      (each.__fastifySessionMetadata?.generation ?? id) === expectedGeneration;
    const isTouch = isExpected(session) && session.isModified?.() === false;
    const ttlMs = this.#sessions.ttlOf(session);
    const replace = (stored: Session | undefined): Session | undefined => {
      if (stored === undefined || !isExpected(stored))
        throw Object.assign(new Error('the session has expired, or was destroyed or regenerated'), {
          code: 'ENOENT',
        });
      if (ttlMs === 0) return undefined;
      return isTouch ? { ...stored, cookie: session.cookie } : session;
    };
    await this.#sessions.map.update(id, replace, ttlMs === 0 ? {} : { ttlMs });
  }
}
