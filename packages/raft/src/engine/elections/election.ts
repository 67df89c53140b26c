import type { Cursor, Index, MemberKey, Term } from '@smalti/core';
import { memberId } from '@smalti/core/internal';
import type { PreVote, Vote, VoteReply } from '../messages.ts';
import { stageElection } from '../persistence.ts';
import { isBoundByLease, leaderIsAlive } from '../reads/lease.ts';
import { forgetReads } from '../reads/reads.ts';
import { beginCommitSamples } from '../replication/lag.ts';
import { broadcastAppends, trackedPeers, trackPeer } from '../replication/replication.ts';
import {
  type Core,
  diskIsStalled,
  emitLogLine,
  isSelfVoter,
  isVoteStored,
  resetElectionTimer,
  send,
  type Votes,
} from '../state/core.ts';
import { hasQuorum, quorumIsLost, votersOf } from '../state/quorum.ts';
import { dropBufferedEntries, endSession } from '../sync-session/session-state.ts';
import { recordClockBounds } from '../time/calendar.ts';
import { forgetClocks, noteClock } from '../time/group-time.ts';
import { allowUnloggedDowntime, noteAppended } from '../time/time-jumps.ts';
import { ballotLifetimeMs, stepDownBackoffMs } from '../timing.ts';
import { isDoubtful, nodesAskedForVotes, shouldCampaignAsStandIn } from './doubt.ts';
import { beginMeasuring, noteSuccession } from './slow-leader.ts';
import { isResponsive, rankSuccessors } from './transfer.ts';

/**
 * How long an install that reads no chunk may keep a sole voter from campaigning, in milliseconds. It must
 * end before the sync session's own limit for an install (630 s), or each retry of a hung install would
 * postpone the campaign again.
 */
const MAX_INSTALL_PAUSE_MS = 600_000;

/** Becomes a follower in `term`. `leader` is the leader of that term, if it is known (Raft §5.1). */
export function becomeFollower(core: Core, term: Term, leader: MemberKey | null): void {
  const newTerm = term > core.term;
  if (newTerm) {
    core.term = term;
    core.vote = null;
    core.disk.hardDirty = true;
  }
  if (newTerm || leader !== core.leader || core.role !== 'follower') {
    if (core.role === 'leader') core.peers.clear();
    core.transfer = null;
    core.role = 'follower';
    core.leader = leader;
    core.ballot = core.preVotes = null;
    // Entries that a sync session fetched, and those up to the log's base, are committed, so every leader has
    // them.
    const fetched = core.session?.end.index ?? 0;
    core.verified = Math.max(core.commit, core.log.base.index, fetched) as Index;
    dropBufferedEntries(core);
    core.matchedCommit = 0 as Index;
    core.leaderCommit = 0 as Index;
    // Committed entries always match, so acknowledging them would not answer the leader's first probe.
    core.acked = core.commit;
    core.ackOwed = false;
    core.heartbeatAt = core.observersAt = core.commitAt = Number.POSITIVE_INFINITY;
    forgetReads(core);
    resetElectionTimer(core);
  }
}

/** Gives up leadership or a campaign, without a successor and without changing the term. */
export function stepDown(core: Core, why: string, level: 'info' | 'warn' = 'warn'): void {
  const action = core.role === 'leader' ? 'stepping down as leader of' : 'not campaigning in';
  emitLogLine(core, level, `${action} term ${core.term}: ${why}`);
  becomeFollower(core, core.term, null);
  // Let other nodes campaign first, because the reason for stepping down may persist.
  core.electionAt = Math.max(core.electionAt, core.now + stepDownBackoffMs(core.options));
}

/** Stops this node from leading and campaigning, or lets it campaign again if `reason` is null. */
export function suspend(core: Core, reason: string | null): void {
  core.suspended = reason !== null;
  if (reason !== null && core.role !== 'follower') stepDown(core, reason);
}

/**
 * Records a member's stall, or its end. This node need not let others campaign first once its own stall is
 * over.
 */
export function handleStall(core: Core, member: MemberKey, stalled: boolean): void {
  if (stalled) {
    core.stalled.add(member);
  } else if (core.stalled.delete(member) && member === core.options.self) {
    const { electionAt } = core;
    resetElectionTimer(core);
    core.electionAt = Math.min(core.electionAt, electionAt);
  }
}

/** Lets the current election timeout run again from now, which never brings a campaign forward. */
function restartElectionTimer(core: Core): void {
  core.electionAt = Math.max(core.electionAt, core.now + core.electionTimeoutMs);
}

/**
 * Keeps a sole voter from campaigning during its session's install, or else for as long as after a step-down.
 */
export function postponeCampaign(core: Core, sessionNumber: number, isInstalling: boolean): void {
  if (core.session?.sessionNumber !== sessionNumber) return;
  core.session.busyUntil = core.now + (isInstalling ? MAX_INSTALL_PAUSE_MS : stepDownBackoffMs(core.options));
}

/** The configuration may have changed since the campaign was postponed, so it is checked here. */
function isCampaignPostponed({ now, session, log, options }: Core): boolean {
  return (
    now < (session?.busyUntil ?? now) && votersOf(log.configuration).every((key) => key === options.self)
  );
}

/**
 * Steps down for lack of a quorum. No warning is logged if the missing voters were stopped cleanly, as when
 * the whole group stops.
 */
export function loseQuorum(core: Core): void {
  const hasDeparted = (key: MemberKey): boolean => core.peers.get(key)?.departed === true;
  const isExplained = hasQuorum(core.log.configuration, (key) => isResponsive(core, key) || hasDeparted(key));
  if (isExplained) stepDown(core, 'too many voters have been stopped', 'info');
  else stepDown(core, 'no contact with a quorum of voters for an election timeout');
}

/**
 * Steps down immediately. If a voter has this node's whole log, that voter is asked to campaign at once,
 * which saves an election timeout.
 */
export function handOver(core: Core, why: string): void {
  if (core.role === 'leader') {
    const ready = (key: MemberKey): boolean => (core.peers.get(key)?.match ?? 0) >= core.log.last.index;
    const [best] = rankSuccessors(core, ready);
    if (best !== undefined) send(core, best, { type: 'timeout-now', term: core.term });
  }
  stepDown(core, why);
}

/**
 * Handles an election timeout by starting a pre-vote, so that a node that cannot win disrupts no leader
 * (Thesis §9.6).
 */
export function campaign(core: Core): void {
  resetElectionTimer(core);
  const mayLead =
    !(/* mark: suspended-does-not-campaign */ core.suspended) &&
    (isSelfVoter(core) || shouldCampaignAsStandIn(core));
  if (isCampaignPostponed(core)) return;
  // A candidate's requests wait for its own vote to be stored, so its election has not begun yet.
  if (core.role === 'candidate' && !isVoteStored(core)) return;
  if (!mayLead || core.disk.full || diskIsStalled(core) || !isVoteStored(core)) {
    if (core.role !== 'follower') becomeFollower(core, core.term, null);
    core.leader = null;
    return;
  }
  if (core.term + 1 >= Number.MAX_SAFE_INTEGER) return;
  core.role = 'pre-candidate';
  core.leader = null;
  forgetReads(core);
  core.preVotes = ownVote(core);
  requestVotes(core, { type: 'pre-vote', term: (core.term + 1) as Term, last: core.log.last });
  countPreVotes(core, core.preVotes);
}

/** Starts an election at the leader's request. */
export function takeOver(core: Core): void {
  core.leader = null;
  forgetReads(core);
  startElection(core, true);
  noteSuccession(core);
}

function startElection(core: Core, transfer = false): void {
  core.role = 'candidate';
  core.term = (core.term + 1) as Term;
  core.vote = core.options.self;
  core.disk.hardDirty = true;
  core.supporters = new Set(nodesAskedForVotes(core).filter((key) => hasGranted(core.preVotes, key)));
  core.ballot = core.preVotes = null;
  forgetClocks(core);
  resetElectionTimer(core);
  requestVotes(core, { type: 'vote', term: core.term, last: core.log.last, transfer });
}

function requestVotes(core: Core, question: PreVote | Vote): void {
  for (const member of nodesAskedForVotes(core)) {
    if (member !== core.options.self) send(core, member, question);
  }
}

function ownVote(core: Core): Votes {
  return new Map([[core.options.self, isDoubtful(core) ? 'doubtful' : 'granted']]);
}

/**
 * Called when the term and vote have reached the disk. The messages of this term leave only now, so the
 * election timeout starts again. A candidate's own vote counts from now on, like any other vote.
 */
export function handleVoteStored(core: Core): void {
  core.voteStoredAt = core.now;
  restartElectionTimer(core);
  if (core.role !== 'candidate') return;
  const expiresAt = core.now + ballotLifetimeMs(core.options);
  core.ballot = { votes: ownVote(core), expiresAt };
  countVotes(core, core.ballot.votes);
}

/**
 * Returns the votes for this node in the current term, or null if it has no ballot or the ballot has expired.
 */
function validVotes({ ballot, now }: Core): Votes | null {
  return ballot !== null && now < ballot.expiresAt ? ballot.votes : null;
}

function hasGranted(votes: Votes | null, voter: MemberKey): boolean {
  return (votes?.get(voter) ?? 'refused') !== 'refused';
}

/** Returns true if a log that ends at `last` is at least as up to date as ours (Raft §5.4.1). */
function isUpToDate(core: Core, last: Cursor): boolean {
  const ours = core.log.last;
  return last.term > ours.term || (last.term === ours.term && last.index >= ours.index);
}

/**
 * Returns true if the election of this term may still succeed, although another node has timed out. A slow
 * vote would otherwise always arrive after the next term has begun.
 */
function isElectionPending(core: Core): boolean {
  const { vote, options } = core;
  if (vote === null) return false;
  if (!isVoteStored(core)) return true;
  if (vote !== options.self) return core.now < core.voteStoredAt + options.electionMinMs;
  const votes = validVotes(core);
  return votes !== null && [...core.supporters].some((key) => core.bonded.has(key) && !votes.has(key));
}

/**
 * Gives way to a pre-candidate with a lower key, because two pre-votes that cross would split the vote. A
 * node does so once in a term, or a candidate that cannot win would suppress all others.
 */
function yieldTo(core: Core, rival: MemberKey): void {
  if (rival > core.options.self || core.yieldedIn === core.term) return;
  core.yieldedIn = core.term;
  core.preVotes = null;
  restartElectionTimer(core);
}

export function handlePreVote(core: Core, from: MemberKey, message: PreVote): void {
  const isWanted = message.term > core.term && !leaderIsAlive(core) && !isElectionPending(core);
  const isEligible = isUpToDate(core, message.last);
  // A hung or full disk could not store the vote, and the candidate would wait for it.
  const granted = isWanted && isEligible && !diskIsStalled(core) && !core.disk.full;
  if (isWanted && !isEligible) core.rejectedPreVoteAt = core.now;
  if (granted) yieldTo(core, from);
  const term = granted ? message.term : core.term;
  send(core, from, { type: 'pre-vote-reply', term, granted, doubtful: isDoubtful(core) });
}

/**
 * Handles a vote request of our own term. The caller has already adopted a higher term, or rejected a lower
 * one.
 */
export function handleVote(core: Core, from: MemberKey, message: Vote): void {
  const free = core.vote === from || (core.vote === null && core.leader === null);
  // A leader that transfers leadership has given up its lease.
  const isFree = free && (message.transfer || !isBoundByLease(core));
  const granted = message.term === core.term && isFree && isUpToDate(core, message.last);
  if (granted) {
    if (core.vote === null) {
      core.vote = from;
      core.disk.hardDirty = true;
    }
    core.preVotes = null;
    resetElectionTimer(core);
  }
  send(core, from, { type: 'vote-reply', term: core.term, granted, doubtful: isDoubtful(core) });
}

export function handlePreVoteReply(core: Core, from: MemberKey, message: VoteReply): void {
  const { preVotes } = core;
  if (message.granted && message.term === core.term) core.supporters.add(from);
  if (preVotes === null || (message.granted && message.term !== core.term + 1)) return;
  recordAnswer(preVotes, from, message);
  countPreVotes(core, preVotes);
}

/**
 * Handles a vote of our own term. It also counts after the candidate has timed out, because a slow voter
 * always answers late.
 */
export function handleVoteReply(core: Core, from: MemberKey, message: VoteReply): void {
  noteClock(core, from, message.clock);
  noteAppended(core, message);
  const votes = /* mark: counted-votes */ validVotes(core);
  if (votes === null) {
    if (core.ballot !== null && message.granted) warnOfLateVote(core, from);
    return;
  }
  // Only a granted vote is certain to answer this election's request.
  if (message.granted) recordClockBounds(core, from, message.clock, core.clocks.electionAt);
  recordAnswer(votes, from, message);
  countVotes(core, votes);
}

function warnOfLateVote(core: Core, from: MemberKey): void {
  const limitMs = ballotLifetimeMs(core.options);
  const text =
    `the vote of ${memberId(from)} took more than ${limitMs} ms, and does not count; ` +
    "check that node's disk, or raise timing.electionMinMs on all members";
  emitLogLine(core, 'warn', text);
}

function recordAnswer(votes: Votes, from: MemberKey, message: VoteReply): void {
  votes.set(from, message.granted ? (message.doubtful ? 'doubtful' : 'granted') : 'refused');
}

function countPreVotes(core: Core, preVotes: Votes): void {
  if (hasWon(core, preVotes)) startElection(core);
  else if (hasLost(core, preVotes) && validVotes(core) === null) becomeFollower(core, core.term, null);
}

function countVotes(core: Core, votes: Votes): void {
  if (hasWon(core, votes)) becomeLeader(core);
  else if (hasLost(core, votes)) becomeFollower(core, core.term, null);
}

/**
 * A candidate wins with a quorum of votes that are not marked as doubtful, or with all votes. A unanimous
 * election cannot miss a committed entry that one of the nodes in `nodesAskedForVotes` still has. It can miss
 * one that only other nodes have, if a loss of data spans a change of the voters; docs/internals/quorums.md
 * lists those cases.
 */
function hasWon(core: Core, votes: Votes): boolean {
  const isSure = (key: MemberKey): boolean => votes.get(key) === 'granted';
  return (
    /* mark: quorum-of-votes */ hasQuorum(core.log.configuration, isSure) ||
    nodesAskedForVotes(core).every((key) => hasGranted(votes, key))
  );
}

function hasLost(core: Core, votes: Votes): boolean {
  return quorumIsLost(core.log.configuration, (key) => votes.get(key) === 'refused');
}

function becomeLeader(core: Core): void {
  core.role = 'leader';
  core.leader = core.options.self;
  endSession(core, 'elected');
  core.ballot = core.preVotes = null;
  core.peers.clear();
  core.doubtEnds = null;
  core.transfer = null;
  core.handledConfigurationIndex = 0 as Index;
  core.round = 0;
  beginMeasuring(core);
  forgetReads(core);
  for (const key of trackedPeers(core)) trackPeer(core, key);
  // Raft §8: commits and reads must wait for an entry of the new term.
  core.termStart = (core.log.last.index + 1) as Index;
  beginCommitSamples(core);
  allowUnloggedDowntime(core);
  const stamp = stageElection(core);
  // This value is not used before the first entry of this term is committed.
  core.committedStamp = stamp;
  core.heartbeatAt = core.now;
  broadcastAppends(core);
}
