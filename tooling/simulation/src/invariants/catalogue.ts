import type { WatchMaker } from '../observe/watch.ts';
import { agesAreHonest } from './ages-are-honest.ts';
import { agreedByAMajority } from './agreed-by-a-majority.ts';
import { agreedCheckpointsAreWhole } from './agreed-checkpoints-are-whole.ts';
import { answersAreHonest } from './answers-are-honest.ts';
import { appliedAlike } from './applied-alike.ts';
import { byteBudgets } from './byte-budgets.ts';
import { checkpointsSayWhatTheLogSays } from './checkpoints-say-what-the-log-says.ts';
import { collectionsFollowTheLog } from './collections-follow-the-log.ts';
import { commitNeverGoesBack } from './commit-never-goes-back.ts';
import { commitsOwnTerm } from './commits-own-term.ts';
import { committedIsDurable } from './committed-is-durable.ts';
import { committedOnce } from './committed-once.ts';
import { cutOnProof } from './cut-on-proof.ts';
import { droppedOnceReplaced } from './dropped-once-replaced.ts';
import { effectOnce } from './effect-once.ts';
import { electedByAMajority } from './elected-by-a-majority.ts';
import { followersMakeProgress } from './followers-make-progress.ts';
import { groupTimeNeverGoesBack } from './group-time-never-goes-back.ts';
import { jointIsLeft } from './joint-is-left.ts';
import { leaderAppendsOnly } from './leader-appends-only.ts';
import { leaderCompleteness } from './leader-completeness.ts';
import { leaderIsNotFarAhead } from './leader-is-not-far-ahead.ts';
import { leasesHold } from './leases-hold.ts';
import { logMatching } from './log-matching.ts';
import { nothingIsLeftOver } from './nothing-is-left-over.ts';
import { oneChangeAtATime } from './one-change-at-a-time.ts';
import { oneClockMovesNothing } from './one-clock-moves-nothing.ts';
import { oneCluster } from './one-cluster.ts';
import { oneLeaderATerm } from './one-leader-a-term.ts';
import { oneMarkerOpen } from './one-marker-open.ts';
import { oneVoteATerm } from './one-vote-a-term.ts';
import { onlineIsComplete } from './online-is-complete.ts';
import { pagedRootsMatchTheModel } from './paged-roots-match-the-model.ts';
import { promisesAreDurable } from './promises-are-durable.ts';
import { prunedBehindCheckpoints } from './pruned-behind-checkpoints.ts';
import { readyIsTrue } from './ready-is-true.ts';
import { removedStayAway } from './removed-stay-away.ts';
import { resetsKeepWhatFollows } from './resets-keep-what-follows.ts';
import { rootsAreEqual } from './roots-are-equal.ts';
import { skippedByAll } from './skipped-by-all.ts';
import { slowLeaderStepsAside } from './slow-leader-steps-aside.ts';
import { stateIsReplayed } from './state-is-replayed.ts';
import { statusIsTrue } from './status-is-true.ts';
import { storageKeeps } from './storage-keeps.ts';
import { versionsThatAllKnow } from './versions-that-all-know.ts';
import { weakReads } from './weak-reads.ts';

/** The invariants that must hold at every step. */
export const INVARIANTS: readonly WatchMaker[] = [
  oneCluster,
  oneLeaderATerm,
  oneVoteATerm,
  electedByAMajority,
  leaderAppendsOnly,
  cutOnProof,
  logMatching,
  leaderCompleteness,
  committedOnce,
  committedIsDurable,
  commitNeverGoesBack,
  commitsOwnTerm,
  oneChangeAtATime,
  jointIsLeft,
  followersMakeProgress,
  removedStayAway,
  appliedAlike,
  answersAreHonest,
  effectOnce,
  promisesAreDurable,
  groupTimeNeverGoesBack,
  oneClockMovesNothing,
  storageKeeps,
  stateIsReplayed,
  collectionsFollowTheLog,
  rootsAreEqual,
  pagedRootsMatchTheModel,
  checkpointsSayWhatTheLogSays,
  versionsThatAllKnow,
  skippedByAll,
  oneMarkerOpen,
  agreedByAMajority,
  agreedCheckpointsAreWhole,
  prunedBehindCheckpoints,
  droppedOnceReplaced,
  leasesHold,
  resetsKeepWhatFollows,
  weakReads,
  agesAreHonest,
  byteBudgets,
  nothingIsLeftOver,
  statusIsTrue,
  readyIsTrue,
  onlineIsComplete,
  leaderIsNotFarAhead,
  slowLeaderStepsAside,
];
