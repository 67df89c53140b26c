import type { Index, MemberKey } from '@smalti/core';
import type { Heartbeat } from '../messages.ts';
import type { Progress } from '../replication/progress.ts';
import type { Core } from '../state/core.ts';
import { quorumValue } from '../state/quorum.ts';
import { type Freshness, newFreshness } from '../state/substates.ts';
import { renewLease } from './lease.ts';

/*
 * Bounds the staleness of a state by this node's clock alone. A bound is a time and an index: every write
 * acknowledged anywhere before that time is at or before that index.
 *
 * A leader gets a bound from each heartbeat round that a quorum answers. The answers prove that it was the
 * leader when the round began, so its commit index was current then (Thesis §6.4). A follower cannot use the
 * time at which it received the heartbeat, because the round began earlier. It uses the time of one of its
 * own replies instead: if the leader received that reply before it began a round, then the round began after
 * the reply was sent, on any clock. Each heartbeat therefore names the receiver's last reply before the
 * round, and the newest confirmed round.
 */

/** The maximum number of pending heartbeat rounds that each list keeps. */
const MAX_KEPT_ROUNDS = 64;

/**
 * Round numbers restart in each term. Within a term the history must be kept: a follower that reconnects
 * could otherwise mistake its second reply to a round for its first, and underestimate its staleness.
 */
function freshnessInTerm(core: Core): Freshness {
  if (core.freshness.term !== core.term) {
    core.freshness = { ...newFreshness(), newest: core.freshness.newest, term: core.term };
  }
  return core.freshness;
}

export function recordStalenessBound(core: Core, at: number, index: Index): void {
  const { newest } = core.freshness;
  if (newest === null || at > newest.at) core.freshness.newest = { at, index };
}

/**
 * Records the start of a heartbeat round. The commit index may be stale until an entry of this term is
 * committed (Raft §8).
 */
export function beginRound(core: Core): void {
  for (const progress of core.peers.values()) progress.roundBefore = progress.round;
  if (core.commit < core.termStart) return;
  appendBounded(freshnessInTerm(core).begun, { round: core.round, at: core.now, index: core.commit });
}

/** Confirms the heartbeat rounds that a quorum has answered. Called after a follower's reply. */
export function confirmRounds(core: Core): void {
  const freshness = freshnessInTerm(core);
  const oldest = freshness.begun[0];
  if (oldest === undefined) return;
  const { self } = core.options;
  const reached = quorumValue(core.log.configuration, (key: MemberKey) =>
    key === self ? core.round : (core.peers.get(key)?.round ?? 0),
  );
  if (oldest.round > reached) return;
  for (
    let next = freshness.begun[0];
    next !== undefined && next.round <= reached;
    next = freshness.begun[0]
  ) {
    freshness.begun.shift();
    freshness.confirmed = next.round;
    recordStalenessBound(core, next.at, next.index);
    renewLease(core, next.at);
  }
}

/** Returns the freshness fields of a heartbeat. */
export function freshnessFor(core: Core, progress: Progress): Pick<Heartbeat, 'heard' | 'confirmed'> {
  return { heard: progress.roundBefore, confirmed: freshnessInTerm(core).confirmed };
}

/** Records a heartbeat that this follower is about to answer. */
export function recordRound(core: Core, message: Heartbeat): void {
  const freshness = freshnessInTerm(core);
  const { answered, since } = freshness;
  if (message.round > (since.at(-1)?.round ?? 0)) {
    // If the reply that the leader names was not recorded, an earlier one is a lower bound too.
    while (answered[1] !== undefined && answered[1].round <= message.heard) answered.shift();
    const answer = answered.find(({ round }) => round <= message.heard);
    if (answer !== undefined) appendBounded(since, { round: message.round, at: answer.at });
  }
  const known = since.findLast(({ round }) => round <= message.confirmed);
  if (known !== undefined) {
    freshness.since = since.filter(({ round }) => round > message.confirmed);
    // The leader's current commit index is at least what it was when the confirmed heartbeat round began.
    recordStalenessBound(core, known.at, message.leaderCommit);
  }
  // Record only the first reply to a heartbeat round, because that may be the reply that the leader has
  // counted.
  if (message.round <= freshness.lastAnswered) return;
  freshness.lastAnswered = message.round;
  // Strong reads can start hundreds of rounds within the round trip of a distant follower. A full list keeps
  // its oldest replies, because the leader names those next.
  if (answered.length <= MAX_KEPT_ROUNDS) answered.push({ round: message.round, at: core.now });
}

/** Drops the oldest item of a full list. These lists fill only if no quorum replies. */
function appendBounded<T>(list: T[], item: T): void {
  list.push(item);
  if (list.length > MAX_KEPT_ROUNDS) list.shift();
}
