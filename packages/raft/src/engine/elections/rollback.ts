import type { MemberKey, Term } from '@smalti/core';
import { type Core, emitLogLine, isImplausibleTerm } from '../state/core.ts';
import { becomeFollower, stepDown } from './election.ts';

/**
 * Puts this node in doubt (it may have lost acknowledged entries) because a peer has shown that its data
 * directory was rolled back. Queued votes that are not marked as doubtful are dropped.
 *
 * @param reporter the peer, if it is in this group. An election then needs that peer's vote too, because the
 * lost entries may have made that peer a voter.
 * @param term the peer's term. This node stops following earlier leaders, because it may have promised to do
 * so before the rollback.
 */
export function handleRollback(core: Core, reporter: MemberKey | null, term: Term): void {
  if (!core.doubt) {
    core.doubt = true;
    // Like a vote, the doubt flag (possible log loss) must be on disk before any message is sent.
    core.disk.hardDirty = true;
    emitLogLine(
      core,
      'warn',
      "possible log loss: this node's votes do not count towards an ordinary quorum until it has all committed entries",
    );
  }
  core.doubtEnds = null;
  if (reporter !== null) core.rollbackReporters.add(reporter);
  core.outbox = core.outbox.filter(({ message }) => !('doubtful' in message) || message.doubtful);
  if (core.role !== 'follower') stepDown(core, 'it may have lost entries');
  if (term > core.term && !isImplausibleTerm(core, term)) becomeFollower(core, term, null);
}
