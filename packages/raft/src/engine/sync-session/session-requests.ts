import { type Cursor, type Entry, type Index, sameCursor } from '@smalti/core';
import { stageEntries, stageTruncation } from '../persistence.ts';
import { followCommit, raiseCommit } from '../replication/commit.ts';
import { type Core, emitLogLine } from '../state/core.ts';
import type { SyncSessionState } from '../state/substates.ts';

/*
 * Requests from sync sessions. Each is validated against the leaders' announcements and the disk. A refused
 * request changes nothing.
 */

/** Returns the open session with this number, or the reason why there is none. */
export function findOpenSession(core: Core, sessionNumber: number): SyncSessionState | string {
  const { session } = core;
  if (session !== null && session.sessionNumber === sessionNumber) return session;
  return session === null
    ? `session ${sessionNumber} has ended`
    : `session ${sessionNumber} has ended, and session ${session.sessionNumber} is open`;
}

/** Appends committed entries for a session. Returns the reason for a refusal, or null. */
export function appendCommitted(core: Core, sessionNumber: number, entries: readonly Entry[]): string | null {
  const session = findOpenSession(core, sessionNumber);
  if (typeof session === 'string') return session;
  if (!session.lacksEntries) return 'the session is repairing the state: the log has no missing entries';
  const refusal = refuseRun(core, session, entries);
  if (refusal !== null) return refusal;
  const { log } = core;
  const fresh = entries.filter((entry) => entry.index > session.end.index && entry.index > log.base.index);
  for (const [i, entry] of fresh.entries()) {
    if (entry.index <= log.last.index) {
      if (log.termAt(entry.index) === entry.term) continue;
      // The term table shows another term at this index, so our entry was never committed and never will be.
      stageTruncation(core, entry.index);
    }
    stageEntries(core, fresh.slice(i));
    break;
  }
  const last = fresh.at(-1);
  if (last === undefined) return null;
  session.end = { index: last.index, term: last.term };
  if (last.index > core.verified) core.verified = last.index;
  return null;
}

function refuseRun(core: Core, session: SyncSessionState, entries: readonly Entry[]): string | null {
  const [first] = entries;
  if (first === undefined) return 'no entries were given';
  if (first.index > session.end.index + 1) {
    return `entry ${first.index} does not follow ${session.end.index}, where the verified entries end`;
  }
  let index = first.index - 1;
  for (const entry of entries) {
    if (entry.index !== index + 1) return `entry ${entry.index} does not follow ${index}`;
    index = entry.index;
    if (index > session.ceiling) return `entry ${index} is above the ceiling ${session.ceiling}`;
    // Entries that we already hold are skipped if their terms match.
    const term = index > session.end.index ? session.table.termAt(entry.index) : core.log.termAt(entry.index);
    if (term === undefined && index < core.log.base.index) continue;
    if (term === undefined) return `the leader gave no term for entry ${index}`;
    if (term !== entry.term)
      return `entry ${index} has term ${entry.term}, but the committed entry has term ${term}`;
  }
  return null;
}

/** Raises the commit index for a session. Returns the reason for a refusal, or null. */
export function commitInSession(core: Core, sessionNumber: number, at: Cursor): string | null {
  const session = findOpenSession(core, sessionNumber);
  if (typeof session === 'string') return session;
  const max = Math.min(session.end.index, session.ceiling, core.disk.durable);
  if (at.index > max) return `${at.index} is beyond the last verified, announced and durable entry, ${max}`;
  const term = core.log.termAt(at.index);
  if (term !== at.term) return `entry ${at.index} has term ${term ?? 'unknown'}, not ${at.term}`;
  raiseCommit(core, at.index);
  return null;
}

/**
 * Ends a session and appends the buffered entries from the leader, if they fit. Returns the reason for a
 * refusal, or null.
 */
export function finishSession(core: Core, sessionNumber: number, at: Cursor): string | null {
  const session = findOpenSession(core, sessionNumber);
  if (typeof session === 'string') return session;
  const { log, disk } = core;
  if (session.isRepair) return 'the state is corrupt: a checkpoint must be installed';
  if (!session.lacksEntries) return finishRepair(core, session, at);
  if (!sameCursor(at, log.last)) return `the log ends at ${log.last.index} of term ${log.last.term}`;
  if (!sameCursor(at, session.end)) return `entries are verified only up to ${session.end.index}`;
  if (disk.durable < at.index) return `the log is durable only up to ${disk.durable}`;
  if (at.index < session.position.index) return `the position to reach is ${session.position.index}`;
  const { buffered } = session;
  core.session = null;
  core.ackOwed = true;
  const joinsAt = ({ index, term }: Cursor): boolean => index < log.base.index || log.termAt(index) === term;
  if (buffered !== null && joinsAt(buffered.after)) {
    const fresh = buffered.entries.filter((entry) => entry.index > log.last.index);
    const joins = buffered.entries.every((entry) => entry.index > log.last.index || joinsAt(entry));
    if (joins) {
      stageEntries(core, fresh);
      core.verified = Math.max(core.verified, log.last.index) as Index;
    } else {
      emitLogLine(
        core,
        'warn',
        `discarding the entries that the leader sent during the session: they do not follow ${at.index}`,
      );
    }
  }
  followCommit(core);
  return null;
}

/** Ends a repair session. Replication has continued throughout. */
function finishRepair(core: Core, session: SyncSessionState, at: Cursor): string | null {
  const { log, disk } = core;
  const term = log.termAt(at.index);
  if (term !== at.term) return `entry ${at.index} has term ${term ?? 'unknown'}, not ${at.term}`;
  if (disk.durable < at.index) return `the log is durable only up to ${disk.durable}`;
  if (at.index < session.position.index) return `the position to reach is ${session.position.index}`;
  core.session = null;
  return null;
}
