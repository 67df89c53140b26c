import type { CheckerFactory } from '../observe/checker.ts';
import { activeVersionIsSupported } from './active-version-is-supported.ts';
import { boundedStaleness } from './bounded-staleness.ts';
import { checkpointLeasesHold } from './checkpoint-leases-hold.ts';
import { checkpointQuorum } from './checkpoint-quorum.ts';
import { checkpointsAreComplete } from './checkpoints-are-complete.ts';
import { checkpointsMatchTheLog } from './checkpoints-match-the-log.ts';
import { collectionsFollowTheLog } from './collections-follow-the-log.ts';
import { commitNeverGoesBack } from './commit-never-goes-back.ts';
import { commitsOwnTerm } from './commits-own-term.ts';
import { committedIsDurable } from './committed-is-durable.ts';
import { electedByAMajority } from './elected-by-a-majority.ts';
import { exactlyOnce } from './exactly-once.ts';
import { followersMakeProgress } from './followers-make-progress.ts';
import { groupTimeNeverGoesBack } from './group-time-never-goes-back.ts';
import { jointConsensusEnds } from './joint-consensus-ends.ts';
import { leaderAppendsOnly } from './leader-appends-only.ts';
import { leaderCompleteness } from './leader-completeness.ts';
import { leaderIsNotFarAhead } from './leader-is-not-far-ahead.ts';
import { logMatching } from './log-matching.ts';
import { newestCheckpointIsKept } from './newest-checkpoint-is-kept.ts';
import {
  answersNeedAState,
  loadingNodesFollow,
  loadingNodesKeepTheirData,
} from './no-action-without-state.ts';
import { noResourceLeaks } from './no-resource-leaks.ts';
import { oneChangeAtATime } from './one-change-at-a-time.ts';
import { oneCluster } from './one-cluster.ts';
import { oneLeaderATerm } from './one-leader-a-term.ts';
import { oneMarkerOpen } from './one-marker-open.ts';
import { oneVoteATerm } from './one-vote-a-term.ts';
import { onlineMeansCaughtUp } from './online-means-caught-up.ts';
import { pagedRootsMatchTheModel } from './paged-roots-match-the-model.ts';
import { persistedBeforeSent } from './persisted-before-sent.ts';
import { prunedBehindCheckpoints } from './pruned-behind-checkpoints.ts';
import { readinessIsAccurate } from './readiness-is-accurate.ts';
import { removedStayRemoved } from './removed-stay-removed.ts';
import { replicasApplyEqually } from './replicas-apply-equally.ts';
import { repliesMatchTheLog } from './replies-match-the-log.ts';
import { resetsKeepLogSuffix } from './resets-keep-log-suffix.ts';
import { rootsAreEqual } from './roots-are-equal.ts';
import { sendQueuesAreBounded } from './send-queues-are-bounded.ts';
import { skipsAreUnanimous } from './skips-are-unanimous.ts';
import { slowLeaderStepsDown } from './slow-leader-steps-down.ts';
import { startsNeedNoPeers } from './starts-need-no-peers.ts';
import { stateMachineSafety } from './state-machine-safety.ts';
import { stateMatchesReplay } from './state-matches-replay.ts';
import { statusIsAccurate } from './status-is-accurate.ts';
import { storageIsDurable } from './storage-is-durable.ts';
import { timeJumpsNeedQuorum } from './time-jumps-need-quorum.ts';
import { truncatedOnlyOnConflict } from './truncated-only-on-conflict.ts';
import { weakReads } from './weak-reads.ts';

/** The invariants that must hold at every step. */
export const INVARIANTS: readonly CheckerFactory[] = [
  oneCluster,
  oneLeaderATerm,
  oneVoteATerm,
  electedByAMajority,
  leaderAppendsOnly,
  truncatedOnlyOnConflict,
  logMatching,
  leaderCompleteness,
  stateMachineSafety,
  committedIsDurable,
  commitNeverGoesBack,
  commitsOwnTerm,
  oneChangeAtATime,
  jointConsensusEnds,
  followersMakeProgress,
  removedStayRemoved,
  replicasApplyEqually,
  repliesMatchTheLog,
  exactlyOnce,
  persistedBeforeSent,
  groupTimeNeverGoesBack,
  timeJumpsNeedQuorum,
  storageIsDurable,
  stateMatchesReplay,
  collectionsFollowTheLog,
  rootsAreEqual,
  pagedRootsMatchTheModel,
  checkpointsMatchTheLog,
  activeVersionIsSupported,
  skipsAreUnanimous,
  oneMarkerOpen,
  checkpointQuorum,
  checkpointsAreComplete,
  prunedBehindCheckpoints,
  newestCheckpointIsKept,
  checkpointLeasesHold,
  resetsKeepLogSuffix,
  weakReads,
  boundedStaleness,
  sendQueuesAreBounded,
  noResourceLeaks,
  statusIsAccurate,
  readinessIsAccurate,
  onlineMeansCaughtUp,
  leaderIsNotFarAhead,
  slowLeaderStepsDown,
  loadingNodesFollow,
  answersNeedAState,
  loadingNodesKeepTheirData,
  startsNeedNoPeers,
];
