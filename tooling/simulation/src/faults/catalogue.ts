import { addressChanges } from './address-changes.ts';
import { bitRot } from './bit-rot.ts';
import { blackout } from './blackout.ts';
import { catchUpFromFaultyPeers } from './catch-up-from-faulty-peers.ts';
import { changedStrategies } from './changed-strategies.ts';
import { clockDrift } from './clock-drift.ts';
import { clockJump } from './clock-jump.ts';
import { congestedLinks } from './congested-links.ts';
import { connectionReset } from './connection-reset.ts';
import { corruptChunk } from './corrupt-chunk.ts';
import { corruptLogTail } from './corrupt-log-tail.ts';
import { crashAtDisk } from './crash-at-disk.ts';
import { crashAtInstall } from './crash-at-install.ts';
import { crashAtSegment } from './crash-at-segment.ts';
import { crashAtSend } from './crash-at-send.ts';
import { damagedState } from './damaged-state.ts';
import { delayedWrite } from './delayed-write.ts';
import { directoryRollback } from './directory-rollback.ts';
import { downgrade } from './downgrade.ts';
import { failedInstall } from './failed-install.ts';
import { failedSync, ioError, shortWrite } from './failing-disk.ts';
import type { Fault } from './fault.ts';
import { faultyPeer } from './faulty-peer.ts';
import { faultyStrategy } from './faulty-strategy.ts';
import { flapping } from './flapping.ts';
import { fullDisk } from './full-disk.ts';
import { fullDiskInCatchUp } from './full-disk-in-catch-up.ts';
import { hangingDisk } from './hanging-disk.ts';
import { invalidMessages } from './invalid-messages.ts';
import { invalidStrategies } from './invalid-strategies.ts';
import { isolation } from './isolation.ts';
import { kill, powerLoss } from './kill.ts';
import { laggingLeader } from './lagging-leader.ts';
import { lateJoiner } from './late-joiner.ts';
import { leaderChurn } from './leader-churn.ts';
import { liveCopy } from './live-copy.ts';
import { LOAD_FAULTS } from './loads.ts';
import { lostReplies } from './lost-replies.ts';
import { messageLoss } from './message-loss.ts';
import { duplication, reordering } from './message-reordering.ts';
import { misdirectedWrite } from './misdirected-write.ts';
import { oneWayCut } from './one-way-cut.ts';
import { formatDeploy, PAGING_FAULTS } from './paging.ts';
import { partition } from './partition.ts';
import { pause } from './pause.ts';
import { refusedWrite } from './refused-write.ts';
import { removedFile } from './removed-file.ts';
import { damageEverywhere, droppedVersion } from './repairs.ts';
import { resetInFrame } from './reset-in-frame.ts';
import { returningLeader } from './returning-leader.ts';
import { ringPartition } from './ring-partition.ts';
import { secondProcess } from './second-process.ts';
import { shortLeaderPauses } from './short-leader-pauses.ts';
import { slowDisk } from './slow-disk.ts';
import { slowElections } from './slow-elections.ts';
import { slowLeader } from './slow-leader.ts';
import { slowLink } from './slow-link.ts';
import { slowMajority } from './slow-majority.ts';
import { slowNetwork } from './slow-network.ts';
import { slowPeer } from './slow-peer.ts';
import { stateBitFlip } from './state-bit-flip.ts';
import { unfinishedDirectory } from './unfinished-directory.ts';
import { unmountedVolume } from './unmounted-volume.ts';
import { unreadableFile } from './unreadable-file.ts';
import { voterLogLoss } from './voter-log-loss.ts';
import { wipe } from './wipe.ts';

/** The general faults. To add one, write a file and list it here. */
export const FAULTS: readonly Fault[] = [
  slowNetwork,
  slowPeer,
  congestedLinks,
  messageLoss,
  duplication,
  reordering,
  oneWayCut,
  lostReplies,
  partition,
  isolation,
  leaderChurn,
  laggingLeader,
  ringPartition,
  flapping,
  connectionReset,
  resetInFrame,
  slowDisk,
  hangingDisk,
  fullDisk,
  shortWrite,
  failedSync,
  ioError,
  bitRot,
  corruptLogTail,
  voterLogLoss,
  misdirectedWrite,
  powerLoss,
  blackout,
  kill,
  crashAtDisk,
  crashAtSend,
  crashAtInstall,
  pause,
  wipe,
  clockJump,
  clockDrift,
  faultyPeer,
  corruptChunk,
  stateBitFlip,
  secondProcess,
  liveCopy,
  unmountedVolume,
  directoryRollback,
  addressChanges,
];

/** Long-lasting faults, which get their own runs: see `plan.ts`. */
export const LONG_FAULTS: readonly Fault[] = [slowMajority, slowLink];

/** Staged faults: sequences of events that rarely occur by chance. See `plan.ts`. */
export const STAGED_FAULTS: readonly Fault[] = [
  refusedWrite,
  returningLeader,
  lateJoiner,
  damagedState,
  fullDiskInCatchUp,
  shortLeaderPauses,
  catchUpFromFaultyPeers,
  delayedWrite,
  failedInstall,
  crashAtSegment,
  unfinishedDirectory,
  unreadableFile,
  removedFile,
];

/**
 * Faults that apply only if no other fault has damaged a disk, which is rare in a run with the general
 * faults: see `plan.ts`.
 */
export const EXCLUSIVE_FAULTS: readonly Fault[] = [
  bitRot,
  directoryRollback,
  damagedState,
  misdirectedWrite,
  stateBitFlip,
  corruptChunk,
  corruptLogTail,
  unreadableFile,
  removedFile,
];

/**
 * The faults that only runs with a certain feature have: a rolling upgrade, buggy nodes, third-party sync
 * strategies, paging, slow loads. See `plan.ts`.
 */
const SPECIAL_FAULTS: readonly Fault[] = [
  downgrade,
  invalidMessages,
  faultyStrategy,
  invalidStrategies,
  changedStrategies,
  slowLeader,
  slowElections,
  ...PAGING_FAULTS,
  formatDeploy,
  damageEverywhere,
  droppedVersion,
  ...LOAD_FAULTS,
];

export function findFault(name: string): Fault {
  const fault = [...FAULTS, ...LONG_FAULTS, ...STAGED_FAULTS, ...SPECIAL_FAULTS].find(
    (each) => each.name === name,
  );
  if (fault === undefined) throw new Error(`fault not found: ${name}`);
  return fault;
}
