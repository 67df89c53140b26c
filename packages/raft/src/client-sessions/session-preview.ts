import type { SessionKey } from '@smalti/core-internal';
import { MAX_SESSIONS, SESSION_IDLE_MS } from '@smalti/core-internal';
import type { SessionPlace } from '../formats/command-envelope.ts';
import type { OpenSession } from './open-session.ts';

/**
 * The part of a session table that a preview reads. The table must not change while the preview is in use.
 */
export interface PreviewedTable {
  readonly sessions: ReadonlyMap<SessionKey, OpenSession>;
  readonly leastRecentlyUsed: OpenSession | null;
  readonly floor: number;
  /** Session time (the clock by which sessions expire) at the timestamp of the previewed entries. */
  readonly time: number;
}

type PreviewedSession = Pick<OpenSession, 'key' | 'next' | 'openedAt'>;

/**
 * Predicts which entries of one batch a `SessionTable` will apply, without changing the table. The entries
 * share one timestamp.
 */
export class SessionPreview {
  readonly #sessions: PreviewedTable['sessions'];
  /** The open sessions that the batch has used, least recently used first. */
  readonly #usedSessions = new Map<SessionKey, PreviewedSession>();
  /** The sessions for which the table is out of date, because the batch has used or removed them. */
  readonly #outdatedKeys = new Set<SessionKey>();
  #oldest: OpenSession | null;
  #minOpenedAt: number;
  #size: number;

  constructor({ sessions, leastRecentlyUsed, floor, time }: PreviewedTable) {
    this.#sessions = sessions;
    this.#oldest = leastRecentlyUsed;
    this.#minOpenedAt = floor;
    this.#size = sessions.size;
    while (this.#oldest !== null && time - this.#oldest.used > SESSION_IDLE_MS) this.#evictOldest();
  }

  /**
   * Records the entry at `index`, which is a command or a fill (a no-op that uses up a sequence number).
   * Returns true if the table's verdict will be `next`, which means that the entry will be applied.
   */
  take({ session: key, sequence, opening }: SessionPlace, index: number): boolean {
    let session = this.#find(key);
    if (session === undefined) {
      if (opening === null || opening < this.#minOpenedAt) return false;
      if (this.#size >= MAX_SESSIONS) this.#evictOldest();
      this.#size += 1;
      session = { key, next: 1, openedAt: index };
    }
    const { next, openedAt } = session;
    this.#outdatedKeys.add(key);
    this.#usedSessions.delete(key);
    this.#usedSessions.set(key, { key, openedAt, next: sequence === next ? next + 1 : next });
    return sequence === next;
  }

  /** Records that a session is closed. */
  close(key: SessionKey): void {
    if (this.#find(key) === undefined) return;
    this.#outdatedKeys.add(key);
    this.#usedSessions.delete(key);
    this.#size -= 1;
  }

  #find(key: SessionKey): PreviewedSession | undefined {
    return (this.#outdatedKeys.has(key) ? this.#usedSessions : this.#sessions).get(key);
  }

  #evictOldest(): void {
    while (this.#oldest !== null && this.#outdatedKeys.has(this.#oldest.key))
      this.#oldest = this.#oldest.after;
    const oldest = this.#oldest ?? this.#usedSessions.values().next().value;
    if (oldest === undefined) return;
    this.#oldest = this.#oldest?.after ?? null;
    this.#minOpenedAt = Math.max(this.#minOpenedAt, oldest.openedAt);
    this.close(oldest.key);
  }
}
