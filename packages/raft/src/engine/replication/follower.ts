import { type Cursor, type Entry, type Index, type MemberKey, sameCursor, type Term } from '@smalti/core';
import { recordLeaderLogEnd } from '../elections/doubt.ts';
import { becomeFollower } from '../elections/election.ts';
import { isSteady, judgeSilence } from '../elections/steady-follower.ts';
import type { TermTable } from '../log/term-table.ts';
import type { Append, CatchUp, Heartbeat } from '../messages.ts';
import { assertMajorityKeptData, stageEntries, stageTruncation } from '../persistence.ts';
import { recordRound } from '../reads/freshness.ts';
import { type Core, emitLogLine, resetElectionTimer, send } from '../state/core.ts';
import { acceptCatchUp, appendInSession, createTermTable } from '../sync-session/session.ts';
import { raiseCeiling } from '../sync-session/session-state.ts';
import { recordLeaderTime } from '../time/group-time.ts';
import { followCommit } from './commit.ts';
import { agreesToQuiesce } from './quiescence.ts';

/** Accepts the sender of an append, a catch-up request or a heartbeat as the leader of our term. */
function acceptLeader(core: Core, from: MemberKey, term: Term, logEnd: Index): void {
  const other = core.role === 'leader' ? core.options.self : core.leader;
  assertMajorityKeptData(
    other === null || other === from,
    `there are two leaders in term ${term}, ${other} and ${from}`,
  );
  if (core.leader === from) judgeSilence(core, term);
  becomeFollower(core, term, from);
  core.leaderContactAt = core.now;
  resetElectionTimer(core);
  recordLeaderLogEnd(core, term, logEnd);
}

/** Raft §5.3. The log is truncated only from an index at which the leader's entry has another term. */
export function handleAppend(core: Core, from: MemberKey, message: Append): void {
  if (!hasConsecutiveEntries(message)) {
    emitLogLine(core, 'warn', `rejected non-consecutive entries from ${from} after ${message.prev.index}`);
    return;
  }
  acceptLeader(core, from, message.term, message.logEnd);
  const join = findConflictHint(core, message.prev);
  if (appendInSession(core, from, message, join === null)) return;
  if (join === null) acceptAppend(core, message);
  else rejectAppend(core, from, message.prev.index, join);
}

function rejectAppend(core: Core, to: MemberKey, prev: Index, hint: Cursor): void {
  send(core, to, {
    type: 'append-reply',
    term: core.term,
    match: Math.min(core.verified, core.disk.durable) as Index,
    refused: { prev, hint },
    session: core.session?.ticket ?? 0,
  });
}

/** Accepts an append whose `prev` entry is in our log. */
function acceptAppend(core: Core, message: Pick<Append, 'prev' | 'entries' | 'commit'>): void {
  if (!appendNewEntries(core, message)) {
    emitLogLine(core, 'warn', `rejected entries from ${core.leader} that do not continue this node's log`);
    return;
  }
  const end = (message.prev.index + message.entries.length) as Index;
  if (end > core.verified) core.verified = end;
  core.ackOwed = true;
  if (message.commit > core.matchedCommit) core.matchedCommit = message.commit;
  if (message.commit > core.leaderCommit) core.leaderCommit = message.commit;
  followCommit(core);
}

function hasConsecutiveEntries(message: Pick<Append, 'prev' | 'entries' | 'term'>): boolean {
  let { index, term } = message.prev;
  for (const entry of message.entries) {
    if (entry.index !== index + 1 || entry.term < term || entry.term > message.term) return false;
    index = entry.index;
    term = entry.term;
  }
  return message.prev.term <= message.term;
}

/**
 * Returns null if `prev` is in our log. Otherwise returns the last position at which the logs may match, as a
 * hint for the leader.
 */
function findConflictHint(core: Core, prev: Cursor): Cursor | null {
  if (prev.index < core.log.base.index) return null;
  if (prev.index > core.log.last.index) return core.log.last;
  if (core.log.termAt(prev.index) === prev.term) return null;
  assertMajorityKeptData(
    prev.index > core.commit,
    `the leader, ${core.leader}, contradicts committed entry ${prev.index}`,
  );
  return core.log.lastWithTermAtMost((prev.index - 1) as Index, prev.term);
}

/**
 * Returns false if the first new entry does not follow ours. A `prev` entry that is compacted here could not
 * be checked earlier.
 */
function appendNewEntries(core: Core, { prev, entries }: Pick<Append, 'prev' | 'entries'>): boolean {
  const { log } = core;
  for (const [i, entry] of entries.entries()) {
    if (entry.index <= log.base.index) continue;
    if (entry.index <= log.last.index && log.termAt(entry.index) === entry.term) continue;
    const before = i === 0 ? prev : (entries[i - 1] as Entry);
    if (log.termAt(before.index) !== before.term) {
      assertMajorityKeptData(
        before.index > Math.max(core.commit, log.base.index),
        `the leader, ${core.leader}, contradicts committed entry ${before.index}`,
      );
      return false;
    }
    if (entry.index <= log.last.index) stageTruncation(core, entry.index);
    stageEntries(core, entries.slice(i));
    break;
  }
  return true;
}

/** Opens or continues a sync session for committed entries that the leader does not have in memory. */
export function handleCatchUp(core: Core, from: MemberKey, message: CatchUp): void {
  const table = createTermTable(message);
  const fault = validateCatchUp(message, table);
  if (fault !== null) {
    emitLogLine(core, 'warn', `rejected a catch-up request from ${from}: ${fault}`);
    return;
  }
  acceptLeader(core, from, message.term, message.logEnd);
  const join = findConflictHint(core, message.since);
  if (join !== null && !checkpointBridgesGap(message)) {
    rejectAppend(core, from, message.since.index, join);
    return;
  }
  if (message.leaderCommit > core.leaderCommit) core.leaderCommit = message.leaderCommit;
  raiseCeiling(core, message.term, message.leaderCommit);
  if (acceptCatchUp(core, message, table, join === null)) return;
  const { position, entries, leaderCommit } = message;
  acceptAppend(core, { prev: position, entries, commit: leaderCommit });
}

/**
 * Returns true if the announced checkpoint lies between the term table's start and the catch-up target, so
 * that installing it can close the gap in the log.
 */
function checkpointBridgesGap({ anchor, since, position }: CatchUp): boolean {
  return anchor !== null && anchor.at.index >= since.index && anchor.at.index <= position.index;
}

function validateCatchUp(message: CatchUp, table: TermTable): string | null {
  const { since, position, leaderCommit, entries, term, anchor } = message;
  // A follower that installs the checkpoint at the leader's base may have nothing to fetch after that
  // checkpoint.
  const min = anchor !== null && sameCursor(anchor.at, since) ? since.index : since.index + 1;
  if (message.ticket === 0) return 'the catch-up message has no ticket';
  if (position.index < min || position.index > leaderCommit) {
    return `the catch-up range from ${since.index} to ${position.index} is empty or exceeds the commit index ${leaderCommit}`;
  }
  if (!hasConsecutiveEntries({ prev: position, entries, term }))
    return `the entries of the message are not contiguous with index ${position.index}`;
  const fault = table.findDefect(term);
  if (fault !== null) return fault;
  if (table.termAt(position.index) !== position.term)
    return "the leader's list of terms contradicts the term of the catch-up target";
  if (anchor === null) return null;
  if (anchor.at.index > leaderCommit)
    return `the leader's checkpoint at ${anchor.at.index} is beyond the commit index`;
  const there = table.termAt(anchor.at.index);
  return there === undefined || there === anchor.at.term
    ? null
    : "the leader's list of terms contradicts the term of its checkpoint";
}

/** A heartbeat identifies the leader and carries the commit index. It never truncates the log. */
export function handleHeartbeat(core: Core, from: MemberKey, message: Heartbeat): void {
  acceptLeader(core, from, message.term, message.logEnd);
  if (message.commit > core.matchedCommit) core.matchedCommit = message.commit;
  if (message.leaderCommit > core.leaderCommit) core.leaderCommit = message.leaderCommit;
  raiseCeiling(core, message.term, message.leaderCommit);
  followCommit(core);
  recordRound(core, message);
  if (message.time !== undefined) recordLeaderTime(core, message.time);
  const quiesces = core.keepalivePeers.has(from) && agreesToQuiesce(core, message);
  if (quiesces) core.effects.push({ type: 'quiesce', under: from });
  send(core, from, {
    type: 'heartbeat-reply',
    term: core.term,
    round: message.round,
    match: Math.min(core.verified, core.disk.durable) as Index,
    received: core.verified,
    session: core.session?.ticket ?? 0,
    ...(quiesces ? { rest: quiesces } : {}),
    ...(isSteady(core) ? { steady: true } : {}),
  });
}

/**
 * Acknowledges durable entries at the end of a step, if the match index has grown or the leader awaits a
 * reply.
 */
export function acknowledge(core: Core): void {
  if (core.role !== 'follower' || core.leader === null) return;
  const match = Math.min(core.verified, core.disk.durable) as Index;
  const answered = core.ackOwed && match === core.verified;
  if (match <= core.acked && !answered) return;
  core.acked = match;
  if (answered) core.ackOwed = false;
  const session = core.session?.ticket ?? 0;
  send(core, core.leader, { type: 'append-reply', term: core.term, match, refused: null, session });
}
