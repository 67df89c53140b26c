import type { Cursor, Entry, Index, MemberKey } from '@smalti/core';
import { entryMemoryBytes } from '../log/entry-window.ts';
import { TermTable } from '../log/term-table.ts';
import type { Append, CatchUp } from '../messages.ts';
import { type Core, send } from '../state/core.ts';
import type { SyncSessionState } from '../state/substates.ts';
import { addAnchor, endSessionAfterGapClosed, raiseCeiling } from './session-state.ts';

/*
 * The follower's side of catching up. A sync session is open while this node lacks committed entries that the
 * leader does not have in memory. The session then owns the end of the log: it appends committed entries from
 * any peer, and the leader's appends are buffered. Only the engine's session functions transfer that
 * ownership.
 */

function newSession(core: Core, message: CatchUp, table: TermTable, end: Cursor): SyncSessionState {
  core.syncSessionCount += 1;
  return {
    sessionNumber: core.syncSessionCount,
    ticket: message.ticket,
    term: message.term,
    table,
    since: message.since.index,
    ceiling: ceilingOf(message, table),
    position: message.position,
    end,
    buffered: null,
    anchors: [],
    isRepair: false,
    lacksEntries: true,
  };
}

function ceilingOf(message: CatchUp, table: TermTable): Index {
  return Math.min(message.leaderCommit, table.through) as Index;
}

/**
 * Opens or updates a session for a catch-up request. Returns false if no entries are missing any more, in
 * which case the request's entries can be appended as usual.
 *
 * @param joins true if `since` is in our log. Otherwise the term table cannot show how far our log matches
 * the leader's.
 */
export function acceptCatchUp(core: Core, message: CatchUp, table: TermTable, joins: boolean): boolean {
  const end = joins ? lastMatchingEntry(core, table, ceilingOf(message, table)) : lastCertainEntry(core);
  if (end.index > core.verified) core.verified = end.index;
  const old = core.session;
  // The gap in the log may have been closed in the meantime.
  if (old?.lacksEntries !== true && end.index >= message.position.index) return false;
  if (old === null) {
    // The disk is full, so fetched entries could not be stored anyway. The leader repeats its request until
    // there is space.
    if (core.disk.full) return true;
    core.session = newSession(core, message, table, end);
  } else {
    old.ticket = message.ticket;
    old.term = message.term;
    old.table = mergeTermTables(old, table);
    old.since = message.since.index;
    old.lacksEntries = true;
    old.ceiling = Math.max(old.ceiling, ceilingOf(message, table)) as Index;
    // If no term table covers the old catch-up target, the session cannot reach it, so adopt the new target.
    // The leader will send another request from there.
    const isCovered = old.table.termAt(old.position.index) !== undefined;
    if (message.position.index > old.position.index || !isCovered) old.position = message.position;
    if (end.index > old.end.index) old.end = end;
  }
  const session = core.session as SyncSessionState;
  const { entries } = message;
  session.buffered = { after: message.position, entries: [], bytes: 0 };
  if (message.anchor !== null && message.anchor.at.index <= session.ceiling)
    addAnchor(session, message.anchor);
  const { sessionNumber, position, ceiling } = session;
  if (old === null) core.effects.push({ type: 'session-opened', sessionNumber, position, ceiling, entries });
  else core.effects.push({ type: 'session-moved', sessionNumber });
  bufferEntries(core, session, message.position, entries);
  return true;
}

/**
 * Merges a new term table with the session's table. Entries that the older table showed as committed stay
 * committed.
 */
function mergeTermTables(session: SyncSessionState, table: TermTable): TermTable {
  const older = session.table.truncatedTo(session.ceiling);
  // The new term table ends before the entries already fetched, so it does not cover the entries to fetch
  // next.
  const isBehind = older.since.index > table.through && session.end.index > table.through;
  return isBehind ? older : table.mergedWith(older);
}

/** Returns the last entry that is known to match every leader's log. */
function lastCertainEntry(core: Core): Cursor {
  const { log } = core;
  const index = Math.max(core.verified, log.base.index) as Index;
  return { index, term: log.termAt(index) ?? log.base.term };
}

/**
 * Returns the last entry on which our log and the term table agree. A matching index and term proves that all
 * earlier entries match too. The caller has checked that `since` is in our log.
 */
function lastMatchingEntry(core: Core, table: TermTable, ceiling: Index): Cursor {
  const { log } = core;
  const from = Math.max(core.verified, table.since.index, log.base.index) as Index;
  let end: Cursor = { index: from, term: log.termAt(from) ?? table.since.term };
  for (const [i, row] of table.rows.entries()) {
    const last = Math.min(table.lastIndexOfRow(i), log.last.index, ceiling) as Index;
    if (last <= end.index) continue;
    const ours = log.lastWithTermAtMost(last, row.term);
    if (ours.term !== row.term || ours.index < row.first) break;
    if (ours.index > end.index) end = ours;
    if (ours.index < table.lastIndexOfRow(i)) break;
  }
  return end;
}

/** Buffers the leader's entries up to the limit. The rest is dropped, and resent later. */
function bufferEntries(core: Core, session: SyncSessionState, prev: Cursor, entries: readonly Entry[]): void {
  const { buffered } = session;
  if (buffered === null || entries.length === 0) return;
  const last = buffered.entries.at(-1) ?? buffered.after;
  if (last.index !== prev.index || last.term !== prev.term) return;
  let bytes = 0;
  let count = 0;
  for (const entry of entries) {
    if (buffered.bytes + entryMemoryBytes(entry) > core.options.maxInflightBytes) break;
    buffered.entries.push(entry);
    buffered.bytes += entryMemoryBytes(entry);
    bytes += entry.frame.length;
    count += 1;
  }
  const { sessionNumber } = session;
  if (count > 0) core.effects.push({ type: 'session-buffered', sessionNumber, position: prev, count, bytes });
}

/**
 * Handles an append during a session. Returns false if the append matches our log and must be processed as
 * usual. If such an append also adds entries, replication has closed the gap, and the session stops fetching.
 */
export function appendInSession(core: Core, from: MemberKey, message: Append, joins: boolean): boolean {
  const { session } = core;
  if (session === null) return false;
  raiseCeiling(core, message.term, message.commit);
  if (!session.lacksEntries) return false;
  if (joins) {
    const { log } = core;
    const last = message.entries.at(-1);
    const awaitsVoters =
      last !== undefined && last.index > log.base.index && log.termAt(last.index) !== last.term;
    if (awaitsVoters) endSessionAfterGapClosed(core);
    return false;
  }
  const { buffered } = session;
  const last = buffered?.entries.at(-1) ?? buffered?.after;
  if (last !== undefined && last.index === message.prev.index && last.term === message.prev.term) {
    bufferEntries(core, session, message.prev, message.entries);
    return true;
  }
  send(core, from, {
    type: 'append-reply',
    term: core.term,
    match: Math.min(core.verified, core.disk.durable) as Index,
    refused: { prev: message.prev.index, hint: session.end },
    session: session.ticket,
  });
  return true;
}

/** Returns the term table of a catch-up request. */
export function createTermTable(message: CatchUp): TermTable {
  return new TermTable(message.since, message.rows, message.through ?? Number.POSITIVE_INFINITY);
}
