import type { Index, MemberKey, Term } from '@smalti/core';
import { type Core, emitLogLine } from '../state/core.ts';
import { membersForUnanimity, votersOf } from '../state/quorum.ts';

/*
 * A node in doubt may have lost entries that it acknowledged. It still replicates and counts for commits,
 * because its acknowledgements describe its current log. But it could vote for a candidate that lacks an
 * entry which it helped to commit. Its votes are therefore marked as doubtful, and count only in a unanimous
 * election.
 */

/** Returns true if this node's votes are marked as doubtful. */
export function isDoubtful(core: Core): boolean {
  return core.doubt || awaitsVoters(core);
}

/**
 * Returns true if this node has just started and a voter is not connected yet. That voter may be about to
 * report that this node's data directory was rolled back.
 */
function awaitsVoters({ now, awaitsVotersUntil, log, bonded, options }: Core): boolean {
  if (now >= awaitsVotersUntil) return false;
  return !votersOf(log.configuration).every((voter) => voter === options.self || bonded.has(voter));
}

/**
 * Returns the nodes that a candidate asks for votes. Without a quorum of votes that are not marked as
 * doubtful, the candidate needs the votes of all these nodes.
 */
export function nodesAskedForVotes({ log, rollbackReporters }: Core): MemberKey[] {
  const needed = membersForUnanimity(log.configuration);
  return rollbackReporters.size === 0 ? needed : [...new Set([...needed, ...rollbackReporters])];
}

/**
 * Returns true if this non-voter should campaign as a temporary leader: it rejected a candidate whose log was
 * behind, and has heard from no leader since. That candidate may have lost entries that this node has, and
 * cannot lead without them. A non-voting leader hands over as soon as a voter has the leader's whole log
 * (Thesis §4.2.2).
 */
export function shouldCampaignAsStandIn({ rejectedPreVoteAt, leaderContactAt }: Core): boolean {
  return rejectedPreVoteAt > leaderContactAt;
}

/** Records where the log of the leader of `term` ends. */
export function recordLeaderLogEnd(core: Core, term: Term, logEnd: Index): void {
  // The leader's log at first contact covers any entry that this node lost. So this node is no longer in
  // doubt once it has committed up to the end of that log.
  if (core.doubt && core.doubtEnds?.term !== term) core.doubtEnds = { term, index: logEnd };
}

export function endDoubt(core: Core): void {
  core.doubt = false;
  core.doubtEnds = null;
  core.rollbackReporters.clear();
  core.disk.softDirty = true;
  core.effects.push({ type: 'sure' });
  emitLogLine(core, 'info', "log recovery complete; this node's votes count normally again");
}
