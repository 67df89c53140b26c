import type { SnapshotItem } from '@smalti/core';
import { DecodeError } from '@smalti/core';
import { MAX_SESSIONS } from '@smalti/core-internal';
import type { OpenSession } from './open-session.ts';
import type { SessionTableHead } from './session-head.ts';
import { readHead, readSession } from './session-items.ts';
import { SessionTable } from './session-table.ts';

/** Rebuilds a session table from its checkpoint items, which must arrive in key order. */
export class SessionTableReader {
  #head: SessionTableHead | null = null;
  readonly #sessions = new Map<number, OpenSession>();

  /**
   * Reads the next items of the snapshot, which must arrive in order.
   *
   * @throws DecodeError if the items do not come from a snapshot of a session table. The reader is unusable
   * afterwards.
   */
  add(items: readonly SnapshotItem[]): void {
    for (const item of items) {
      if (this.#head === null) this.#head = readHead(item);
      else this.#add(readSession(item));
    }
  }

  #add(session: OpenSession): void {
    if (this.#sessions.size === MAX_SESSIONS) throw new DecodeError(`more than ${MAX_SESSIONS} sessions`, 0);
    if (this.#sessions.has(session.usedAt)) {
      throw new DecodeError(`two sessions have the same last entry, ${session.usedAt}`, 0);
    }
    this.#sessions.set(session.usedAt, session);
  }

  /**
   * Returns the table, once the last item has been added. The table evicts sessions in the same order as the
   * table from which the snapshot was taken.
   */
  finish(): SessionTable {
    if (this.#head === null) throw new DecodeError('the session table has no header', 0);
    const order = Float64Array.from(this.#sessions.keys()).sort();
    const sessions: OpenSession[] = [];
    for (const usedAt of order) sessions.push(this.#sessions.get(usedAt) as OpenSession);
    return new SessionTable(this.#head, sessions);
  }
}
