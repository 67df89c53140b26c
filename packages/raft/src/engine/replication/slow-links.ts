import type { MemberKey } from '@smalti/core';
import { type Core, resetElectionTimer } from '../state/core.ts';
import { isVoter } from '../state/quorum.ts';

/*
 * A large message on a slow link holds up the heartbeats, or their replies, behind it. If only the leader's
 * link is slow, an election is the remedy, so voters at first treat this as silence. If it happens again in a
 * later term, elections do not help, and the message would never be committed. Its bytes then count as
 * contact. Like keepalives, they never confirm a read or extend a leader lease.
 */

/** For how many election timeouts a node remembers a slow message. */
const SLOW_LINK_EXPIRY_TIMEOUTS = 60;

/** Handles the arrival of more bytes of a slow message. */
export function handleBytesArriving(core: Core, from: MemberKey): void {
  const progress = core.role === 'leader' ? core.peers.get(from) : undefined;
  const isFromLeader = core.role === 'follower' && core.leader === from;
  const contactAt = isFromLeader ? core.leaderContactAt : progress?.lastContactAt;
  const hasElectionFailed = recordSlowMessage(core, core.now - (contactAt ?? core.now));
  if (progress !== undefined && hasElectionFailed) progress.lastContactAt = core.now;
  if (isFromLeader && (hasElectionFailed || !isVoter(core.log.configuration, core.options.self))) {
    core.leaderContactAt = core.now;
    resetElectionTimer(core);
    // The acknowledgement takes the place of a heartbeat reply in the leader's quorum check.
    core.ackOwed = true;
  }
}

/** Returns true if slow messages have already held up heartbeats in an earlier term. */
function recordSlowMessage(core: Core, silentMs: number): boolean {
  const { now, slowLink } = core;
  const { electionMinMs } = core.options;
  const isRemembered = slowLink !== null && now < slowLink.until;
  if (!isRemembered && silentMs < electionMinMs / 2) return false;
  const term = isRemembered ? slowLink.term : core.term;
  // Once bytes count as contact, `silentMs` does not show how long they have been arriving. A short delay
  // must not renew the memory.
  const since =
    isRemembered && now < slowLink.arrivedAt + electionMinMs / 2 ? slowLink.since : now - silentMs;
  const isSlow = !isRemembered || now >= since + electionMinMs / 2;
  const until = isSlow ? now + SLOW_LINK_EXPIRY_TIMEOUTS * electionMinMs : slowLink.until;
  core.slowLink = { term, until, since, arrivedAt: now };
  return term < core.term;
}
