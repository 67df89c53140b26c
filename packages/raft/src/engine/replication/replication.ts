import { type Cursor, type Entry, type Index, invariant, type MemberKey } from '@smalti/core';
import { keyOf, memberId } from '@smalti/core/internal';
import { noteSteadyFollower, timeAck, timeHeartbeatReply } from '../elections/slow-leader.ts';
import { advanceTransfer } from '../elections/transfer.ts';
import type { Append, AppendReply, Heartbeat, HeartbeatReply } from '../messages.ts';
import { beginRound, confirmRounds, freshnessFor } from '../reads/freshness.ts';
import { confirmReads, forgetReadsOf, forgetRemoteReads, startRound } from '../reads/reads.ts';
import { type Core, emitLogLine, send } from '../state/core.ts';
import { assertProgress } from '../state/invariants.ts';
import { isObserver } from '../state/quorum.ts';
import { handleCatchUpTicket, isBehindLogBase, sendCatchUp } from '../sync-session/catch-up.ts';
import { recordClockBounds } from '../time/calendar.ts';
import { advanceTimeReference, forgetClock, isClockRequestDue, noteClock } from '../time/group-time.ts';
import { mayAnnounceTime } from '../time/time-jumps.ts';
import { nextQuiescenceCheckAt } from '../timing.ts';
import { advanceCommit } from './commit.ts';
import { suspendDelays, tryDelayCommit, tryDelaySend } from './observers.ts';
import { freeInflight, newProgress, noteInflight, type Progress, probeFrom, streamFrom } from './progress.ts';
import { beginQuiescence, extendQuiescence, mayQuiesce } from './quiescence.ts';

/**
 * Returns the peers to which a leader replicates: all members, including those that an uncommitted change
 * removes. It also returns connected nodes with a member's id but a new incarnation. Such nodes have lost
 * their disk, and count for no quorum.
 */
export function trackedPeers(core: Core): Set<MemberKey> {
  const members = core.log.membersSince(core.commit);
  const ids = new Set(members.map((member) => member.id));
  const keys = new Set(members.map(keyOf));
  for (const key of core.bonded.keys()) if (ids.has(memberId(key))) keys.add(key);
  keys.delete(core.options.self);
  return keys;
}

/** Starts tracking a follower whose log is unknown. */
export function trackPeer(core: Core, key: MemberKey): Progress {
  const progress = newProgress((core.log.last.index + 1) as Index, core.now);
  progress.boot = core.bonded.get(key) ?? null;
  progress.bonded = core.bonded.has(key);
  progress.hasKeepalives = core.keepalivePeers.has(key);
  progress.isObserver = isObserver(core.log.configuration, key);
  core.peers.set(key, progress);
  return progress;
}

/**
 * Handles a new bond (peer connection). A new boot nonce means that the peer has restarted and may have lost
 * entries, so its match index is reset.
 */
export function handlePeerBonded(core: Core, peer: MemberKey, boot: string, hasKeepalives = false): void {
  core.bonded.set(peer, boot);
  if (hasKeepalives) core.keepalivePeers.add(peer);
  else core.keepalivePeers.delete(peer);
  forgetReadsWith(core, peer);
  if (core.role !== 'leader' || !trackedPeers(core).has(peer)) return;
  const progress = core.peers.get(peer) ?? trackPeer(core, peer);
  if (progress.boot !== boot) {
    progress.match = 0 as Index;
    progress.round = 0;
    progress.roundBefore = 0;
    progress.boot = boot;
  }
  progress.bonded = true;
  progress.departed = false;
  progress.hasKeepalives = hasKeepalives;
  progress.isQuiescent = false;
  progress.sentCommit = 0 as Index;
  probeFrom(progress, (core.log.last.index + 1) as Index);
  sendAppends(core, peer, progress);
}

export function handlePeerUnbonded(core: Core, peer: MemberKey, departed = false): void {
  core.bonded.delete(peer);
  core.keepalivePeers.delete(peer);
  forgetReadsWith(core, peer);
  forgetClock(core, peer);
  const progress = core.peers.get(peer);
  if (progress === undefined) return;
  progress.bonded = false;
  progress.departed = departed;
  progress.hasKeepalives = progress.isQuiescent = false;
  probeFrom(progress, (progress.match + 1) as Index);
}

/** Drops the reads that were requested over a peer connection, in both directions. */
function forgetReadsWith(core: Core, peer: MemberKey): void {
  forgetReadsOf(core, peer);
  if (peer === core.leader) forgetRemoteReads(core);
}

/** Sends every follower its missing entries, within its limits. */
export function broadcastAppends(core: Core): void {
  // This runs in every event loop turn, and `for...of` would allocate an array per peer.
  core.peers.forEach((progress, key) => {
    sendAppends(core, key, progress);
  });
}

/** Sends the delayed messages to observers. */
export function serveObservers(core: Core): void {
  core.observersAt = Number.POSITIVE_INFINITY;
  for (const [key, progress] of core.peers) if (progress.isObserver) sendDelayed(core, key, progress);
}

/**
 * Handles a peer's read request on the leader. An observer gets its delayed messages now, before the read's
 * heartbeat round.
 */
export function serveReader(core: Core, from: MemberKey): void {
  const progress = core.peers.get(from);
  if (core.role !== 'leader' || progress === undefined) return;
  suspendDelays(core, from);
  if (progress.isObserver) sendDelayed(core, from, progress);
}

function sendDelayed(core: Core, to: MemberKey, progress: Progress): void {
  sendAppends(core, to, progress, true);
  sendCommit(core, to, progress, true);
}

/**
 * Sends one follower its missing entries: a single append in `probe`, and otherwise up to its in-flight
 * limit.
 */
export function sendAppends(core: Core, to: MemberKey, progress: Progress, atOnce = false): void {
  assertProgress(core, progress);
  if (!progress.bonded || progress.pendingReadTicket !== null) return;
  if (progress.mode === 'probe') {
    if (progress.probeIndex === null) sendNextAppend(core, to, progress);
    return;
  }
  if (progress.next > core.log.last.index || (!atOnce && tryDelaySend(core, progress))) return;
  while (
    progress.next <= core.log.last.index &&
    progress.inflightBytes < core.options.maxInflightBytes &&
    progress.pendingReadTicket === null &&
    !(progress.mode === 'catch-up' && progress.awaitsHeartbeat)
  ) {
    if (!sendNextAppend(core, to, progress)) return;
    progress.awaitsHeartbeat = progress.mode === 'catch-up' && progress.next <= core.commit;
  }
}

/** Returns false if nothing can be sent now. */
function sendNextAppend(core: Core, to: MemberKey, progress: Progress): boolean {
  const { log, options } = core;
  const next = Math.max(progress.next, log.base.index + 1) as Index;
  progress.next = next;
  const shared = core.cachedAppend;
  if (shared !== null && shared.next === next) {
    sendAppend(core, to, progress, shared.message);
    return true;
  }
  const entries = log.slice(next, log.last.index, options.maxAppendBytes);
  if (entries === null) {
    if (next <= core.commit) {
      // Other peers can serve committed entries. Only uncommitted ones must come from the leader, even if
      // that needs a disk read.
      if (progress.mode === 'catch-up') return false;
      sendCatchUp(core, to, progress);
      return true;
    }
    core.lastTicket += 1;
    progress.pendingReadTicket = core.lastTicket;
    core.effects.push({
      type: 'read-log',
      ticket: core.lastTicket,
      first: next,
      last: Math.min(log.windowFirst - 1, log.last.index) as Index,
      maxBytes: options.maxAppendBytes,
    });
    return true;
  }
  const message = createAppend(core, next, entries);
  // Followers at the same position share one message object, so that it is encoded once.
  core.cachedAppend = { next, message };
  sendAppend(core, to, progress, message);
  return true;
}

function createAppend(core: Core, next: Index, entries: readonly Entry[]): Append {
  const before = (next - 1) as Index;
  const term = core.log.termAt(before);
  invariant(term !== undefined, `the term before ${next} is known`);
  const prev: Cursor = { index: before, term };
  return { type: 'append', term: core.term, prev, entries, commit: core.commit, logEnd: core.log.last.index };
}

function sendAppend(core: Core, to: MemberKey, progress: Progress, message: Append): void {
  const last = message.entries.at(-1);
  if (progress.mode === 'probe') {
    progress.probeIndex = { end: last?.index ?? message.prev.index };
  } else if (last !== undefined) {
    noteInflight(progress, message.entries);
    progress.next = (last.index + 1) as Index;
  }
  progress.sentCommit = message.commit;
  // The group is active, so resume heartbeat rounds, which keep the staleness bounds current.
  progress.isQuiescent = false;
  scheduleHeartbeat(core);
  send(core, to, message);
}

/** Sends old entries that were read from disk to the follower whose pending read has this ticket. */
export function handleLogRead(core: Core, ticket: number, entries: readonly Entry[] | null): void {
  for (const [key, progress] of core.peers) {
    if (progress.pendingReadTicket !== ticket) continue;
    progress.pendingReadTicket = null;
    const first = entries?.[0];
    // The log knows the term of its base, although that entry is compacted.
    const isInLog = ({ index, term }: Entry) =>
      index > core.log.base.index && core.log.termAt(index) === term;
    // A failed read is retried after the next heartbeat reply.
    if (entries === null || first === undefined || !entries.every(isInLog)) return;
    // The follower may have acknowledged some of these entries in the meantime.
    if (first.index === progress.next)
      sendAppend(core, key, progress, createAppend(core, first.index, entries));
    sendAppends(core, key, progress);
    return;
  }
}

export function handleAppendReply(core: Core, from: MemberKey, message: AppendReply): void {
  const progress = core.peers.get(from);
  if (progress === undefined) return;
  progress.lastContactAt = core.now;
  noteMatch(core, from, progress, message.match);
  const { refused } = message;
  if (refused !== null && isBehindLogBase(core, progress, refused.prev, message.session)) {
    sendCatchUp(core, from, progress, true);
  } else if (handleCatchUpTicket(progress, message.session)) {
    // During catch-up, a rejection only means that the follower could not buffer the entries.
  } else if (refused !== null) {
    const { prev, hint } = refused;
    const stale = progress.mode === 'probe' ? prev !== progress.next - 1 : prev <= progress.match;
    if (stale) return;
    // Fast backtracking (Raft §5.3). The hint only suggests where to probe next, and proves no match.
    const join = core.log.lastWithTermAtMost(hint.index, hint.term);
    const next = Math.min(prev, join.index + 1);
    probeFrom(progress, Math.max(next, progress.match + 1) as Index);
  } else {
    // A match index below the end of the probe acknowledges earlier writes, and does not answer the probe.
    const answered = message.match >= (progress.probeIndex?.end ?? 0);
    if (progress.mode === 'probe' && answered) streamFrom(progress, (progress.match + 1) as Index);
  }
  sendAppends(core, from, progress);
}

function noteMatch(core: Core, from: MemberKey, progress: Progress, match: Index): void {
  if (match > core.log.last.index) {
    emitLogLine(
      core,
      'warn',
      `rejected match index ${match} from ${from}: this node's log ends at ${core.log.last.index}`,
    );
    return;
  }
  if (match <= progress.match) return;
  progress.match = match;
  progress.matchedAt = core.now;
  if (progress.next <= match) progress.next = (match + 1) as Index;
  freeInflight(progress, match);
  timeAck(core, from, match);
  // An acknowledgement of committed entries cannot advance the commit index.
  if (match > core.commit) advanceCommit(core);
  advanceTransfer(core);
}

/** Ensures that a heartbeat follows within one interval, even if the group was quiescent. */
function scheduleHeartbeat(core: Core): void {
  core.heartbeatAt = Math.min(core.heartbeatAt, core.now + core.options.heartbeatMs);
}

/** Sends the periodic heartbeats to all followers that are not quiescent. */
export function heartbeatOrQuiesce(core: Core): void {
  core.heartbeatAt = core.now + core.options.heartbeatMs;
  if (startRound(core) || core.reads.asked !== null || isClockRequestDue(core)) {
    broadcastHeartbeats(core);
    return;
  }
  const peers = [...core.peers].filter(([, progress]) => progress.bonded);
  const awake = peers.filter(([key, progress]) => !extendQuiescence(core, key, progress));
  // A leader without followers also starts rounds, because its staleness bound comes from them.
  if (awake.length > 0 || peers.length === 0) broadcastHeartbeats(core, awake);
  else core.heartbeatAt = nextQuiescenceCheckAt(core.options, core.now);
}

/** Starts a new heartbeat round, which asserts leadership and asks the followers to confirm it. */
export function broadcastHeartbeats(core: Core, to: Iterable<[MemberKey, Progress]> = core.peers): void {
  core.round += 1;
  beginRound(core);
  if (mayAnnounceTime(core, core.now, core.wall)) advanceTimeReference(core);
  for (const [key, progress] of to) {
    if (!progress.bonded) continue;
    progress.pendingHeartbeat ??= {
      round: core.round,
      at: core.now,
      next: progress.next,
      asked: progress.probeIndex,
    };
    sendHeartbeat(core, key, progress, mayQuiesce(core, progress));
  }
  confirmRounds(core);
}

/**
 * Sends the new commit index to followers that have the entries, unless an append has carried it.
 *
 * @param isLast true if no further append will follow.
 */
export function broadcastCommit(core: Core, isLast = false): void {
  const isDue = isLast || core.now >= core.commitAt;
  if (isDue) core.commitAt = Number.POSITIVE_INFINITY;
  core.peers.forEach((progress, key) => {
    sendCommit(core, key, progress, isDue && !progress.isObserver);
  });
}

function sendCommit(core: Core, to: MemberKey, progress: Progress, atOnce = false): void {
  if (!progress.bonded || progress.sentCommit >= Math.min(core.commit, progress.match)) return;
  if (atOnce || !tryDelayCommit(core, progress)) sendHeartbeat(core, to, progress);
}

function sendHeartbeat(core: Core, to: MemberKey, progress: Progress, quiesces = false): void {
  const commit = Math.min(core.commit, progress.match) as Index;
  progress.sentCommit = commit;
  scheduleHeartbeat(core);
  const heartbeat: Heartbeat = {
    type: 'heartbeat',
    term: core.term,
    commit,
    leaderCommit: core.commit,
    round: core.round,
    logEnd: core.log.last.index,
    ...freshnessFor(core, progress),
    ...(quiesces ? { rest: quiesces } : {}),
  };
  send(core, to, heartbeat);
}

export function handleHeartbeatReply(core: Core, from: MemberKey, message: HeartbeatReply): void {
  noteClock(core, from, message.clock);
  const progress = core.peers.get(from);
  if (progress === undefined) return;
  progress.lastContactAt = core.now;
  if (message.round > progress.round) {
    timeHeartbeatReply(core, from, message.round, message.clock);
    progress.round = message.round;
    confirmRounds(core);
    confirmReads(core);
  }
  noteMatch(core, from, progress, message.match);
  if (message.steady === true) noteSteadyFollower(core, from);
  if (message.rest === true && progress.hasKeepalives) beginQuiescence(core, from, progress);
  const { pendingHeartbeat } = progress;
  if (pendingHeartbeat === null || message.round < pendingHeartbeat.round) {
    handleCatchUpTicket(progress, message.session);
    return;
  }
  recordClockBounds(core, from, message.clock, pendingHeartbeat.at);
  progress.pendingHeartbeat = null;
  progress.awaitsHeartbeat = false;
  if (handleCatchUpTicket(progress, message.session)) {
    // The follower missed the catch-up request, or its sync session ended with a gap. Start again.
    if (message.session !== progress.catchUp?.ticket) probeFrom(progress, (progress.match + 1) as Index);
  } else if (progress.mode === 'probe') {
    const { probeIndex } = progress;
    if (probeIndex !== null && probeIndex === pendingHeartbeat.asked) {
      // The probe either arrived before this heartbeat and is waiting for the disk, or was lost and must be
      // resent. The follower's figure only suggests where to go on, so an impossible one is limited to what
      // is known.
      const received = Math.max(progress.match, Math.min(message.received, core.log.last.index));
      if (message.received >= probeIndex.end) streamFrom(progress, (received + 1) as Index);
      else progress.probeIndex = null;
    }
  } else if (message.received + 1 < pendingHeartbeat.next) {
    probeFrom(progress, (progress.match + 1) as Index);
  }
  sendAppends(core, from, progress);
}
