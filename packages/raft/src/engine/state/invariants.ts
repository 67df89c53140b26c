import { type Index, invariant, type MemberKey, type Term } from '@smalti/core';
import type { Progress } from '../replication/progress.ts';
import type { Core } from './core.ts';

/*
 * Asserts the invariants of `Core` and `Progress` that take constant time, also in production. A violation is
 * a bug of this engine, and stops the node before it executes the step's effects. No message from a peer can
 * cause one: the handlers reject or ignore such a message. The simulator checks the invariants that span the
 * log or several nodes.
 */

/** Holds the values from before a step that the step may only raise or keep. */
export interface BeforeStep {
  readonly term: Term;
  readonly vote: MemberKey | null;
  readonly commit: Index;
}

/** Checks the state at the end of a step. */
export function assertStep(core: Core, before: BeforeStep): void {
  invariant(core.term >= before.term, 'the term never decreases');
  invariant(core.commit >= before.commit, 'the commit index never decreases');
  const mayVote = core.term > before.term || before.vote === null;
  invariant(mayVote || core.vote === before.vote, 'a vote stands for the rest of its term');
  assertDisk(core);
  assertRole(core);
}

function assertDisk({ disk, log, commit, term }: Core): void {
  invariant(log.base.index <= log.last.index, 'the log ends at or after its base');
  invariant(commit <= disk.durable, 'committed entries are on disk');
  invariant(disk.durable <= log.last.index, 'durable entries are in the log');
  invariant(disk.term <= term, 'the term on disk is not ahead of the current term');
  invariant(disk.pending.length === disk.seq - disk.durableSeq, 'each unfinished write is pending');
  invariant(disk.hardSeq <= disk.seq, 'the write of the term and vote was submitted');
  invariant(disk.staged.entries.length === 0, 'a step writes the entries that it has staged');
  invariant(disk.staged.truncateFrom === null, 'a step writes the truncation that it has staged');
}

function assertRole(core: Core): void {
  const { role, log, reads } = core;
  const { self } = core.options;
  const isCampaigning = role === 'candidate' || role === 'pre-candidate';
  invariant((role === 'leader') === (core.leader === self), 'only the leader names itself as the leader');
  invariant(!core.suspended || role === 'follower', 'a suspended node neither leads nor campaigns');
  invariant(!isCampaigning || core.leader === null, 'a node that campaigns knows no leader');
  invariant(role !== 'candidate' || core.vote === self, 'a candidate has voted for itself');
  invariant(isCampaigning || core.ballot === null, 'only a node that campaigns has a ballot');
  invariant(role === 'pre-candidate' || core.preVotes === null, 'only a pre-candidate has pre-votes');
  if (role !== 'leader') {
    invariant(core.peers.size === 0, 'only the leader tracks followers');
    invariant(core.transfer === null, 'only the leader transfers leadership');
    invariant(reads.waiting.length === 0 && reads.asked === null, 'only the leader confirms reads');
    return;
  }
  invariant(core.vote === self, 'the leader has voted for itself');
  invariant(core.disk.term === core.term, "the leader's term is on disk");
  invariant(log.last.term === core.term, "the leader's log ends with an entry of its term");
  invariant(core.termStart <= log.last.index, "the first entry of the leader's term is in its log");
  invariant(core.session === null, 'the leader has no sync session');
  invariant(core.transfer?.to !== self, 'the leader does not transfer leadership to itself');
  invariant(reads.remote.size === 0, 'the leader asks no other node for a read index');
  const readIndex = reads.asked?.index ?? core.termStart;
  invariant(readIndex >= core.termStart, "a read index is not before the leader's first entry");
}

/** Checks a follower's progress before the leader sends it entries. */
export function assertProgress({ log, commit }: Core, progress: Progress): void {
  const { mode, match, next, inflight } = progress;
  invariant(match < next, 'the next entry for a follower comes after its match index');
  invariant(next <= log.last.index + 1, "the next entry for a follower is at most one past the leader's log");
  invariant(progress.sentCommit <= commit, 'a follower was sent no commit index beyond the current one');
  invariant((mode === 'catch-up') === (progress.catchUp !== null), 'only a catch-up has a target');
  invariant(mode === 'probe' || progress.probeIndex === null, 'only a probe awaits its answer');
  invariant(
    (inflight.length === 0) === (progress.inflightBytes === 0),
    'only appends in flight count as bytes',
  );
}
