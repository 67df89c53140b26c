import { bitRot } from './bit-rot.ts';
import { blackout } from './blackout.ts';
import { clockDrift } from './clock-drift.ts';
import { clockJump } from './clock-jump.ts';
import { confusedNode } from './confused-node.ts';
import { coups } from './coups.ts';
import { crashAtDisk } from './crash-at-disk.ts';
import { crashAtInstall } from './crash-at-install.ts';
import { crashAtSegment } from './crash-at-segment.ts';
import { crashAtSend } from './crash-at-send.ts';
import { crowdedLines } from './crowded-lines.ts';
import { damagedState } from './damaged-state.ts';
import { duplication, reordering } from './disorder.ts';
import { failedSync, ioError, shortWrite } from './failing-disk.ts';
import type { Fault } from './fault.ts';
import { flapping } from './flapping.ts';
import { flippedState } from './flipped-state.ts';
import { forgetfulVoter } from './forgetful-voter.ts';
import { fullDisk } from './full-disk.ts';
import { hangingDisk } from './hanging-disk.ts';
import { isolation } from './isolation.ts';
import { kill, powerLoss } from './kill.ts';
import { laggingLeader } from './lagging-leader.ts';
import { lateDisk } from './late-disk.ts';
import { lateJoiner } from './late-joiner.ts';
import { liar } from './liar.ts';
import { liveCopy } from './live-copy.ts';
import { loss } from './loss.ts';
import { misdirectedWrite } from './misdirected-write.ts';
import { moving } from './moving.ts';
import { noRoomToCatchUp } from './no-room-to-catch-up.ts';
import { oldProgram } from './old-program.ts';
import { olderDirectory } from './older-directory.ts';
import { oneWayCut } from './one-way-cut.ts';
import { otherStrategies } from './other-strategies.ts';
import { PAGING_FAULTS } from './paging.ts';
import { partition } from './partition.ts';
import { pause } from './pause.ts';
import { refusedWrite } from './refused-write.ts';
import { removedFile } from './removed-file.ts';
import { damageEverywhere, droppedVersion } from './repairs.ts';
import { reset } from './reset.ts';
import { resetInFrame } from './reset-in-frame.ts';
import { returningLeader } from './returning-leader.ts';
import { ring } from './ring.ts';
import { rottenChunk } from './rotten-chunk.ts';
import { rottenTail } from './rotten-tail.ts';
import { secondStart } from './second-start.ts';
import { slowDisk } from './slow-disk.ts';
import { slowLeader } from './slow-leader.ts';
import { slowLink } from './slow-link.ts';
import { slowMajority } from './slow-majority.ts';
import { slowNetwork } from './slow-network.ts';
import { slowPeer } from './slow-peer.ts';
import { stutter } from './stutter.ts';
import { surrounded } from './surrounded.ts';
import { troubleAtInstall } from './trouble-at-install.ts';
import { unfinishedDirectory } from './unfinished-directory.ts';
import { unheardAnswers } from './unheard-answers.ts';
import { unmounted } from './unmounted.ts';
import { unreadableFile } from './unreadable-file.ts';
import { unrulyWay } from './unruly-way.ts';
import { wipe } from './wipe.ts';
import { wrongWays } from './wrong-ways.ts';

/** The general faults. To add one, write a file and list it here. */
export const FAULTS: readonly Fault[] = [
  slowNetwork,
  slowPeer,
  crowdedLines,
  loss,
  duplication,
  reordering,
  oneWayCut,
  unheardAnswers,
  partition,
  isolation,
  coups,
  laggingLeader,
  ring,
  flapping,
  reset,
  resetInFrame,
  slowDisk,
  hangingDisk,
  fullDisk,
  shortWrite,
  failedSync,
  ioError,
  bitRot,
  rottenTail,
  forgetfulVoter,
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
  liar,
  rottenChunk,
  flippedState,
  secondStart,
  liveCopy,
  unmounted,
  olderDirectory,
  moving,
];

/** Long-lasting faults, which get their own runs: see `plan.ts`. */
export const LONG_FAULTS: readonly Fault[] = [slowMajority, slowLink];

/** Staged faults: sequences of events that rarely occur by chance. See `plan.ts`. */
export const STAGED: readonly Fault[] = [
  refusedWrite,
  returningLeader,
  lateJoiner,
  damagedState,
  noRoomToCatchUp,
  stutter,
  surrounded,
  lateDisk,
  troubleAtInstall,
  crashAtSegment,
  unfinishedDirectory,
  unreadableFile,
  removedFile,
];

/** Faults that apply only if no other fault has damaged a disk, which is rare in a run with the general faults: see `plan.ts`. */
export const EXCLUSIVE_FAULTS: readonly Fault[] = [
  bitRot,
  olderDirectory,
  damagedState,
  misdirectedWrite,
  flippedState,
  rottenChunk,
  rottenTail,
  unreadableFile,
  removedFile,
];

/** The faults that only runs with a certain feature have: a rolling upgrade, buggy nodes, third-party sync strategies, paging. See `plan.ts`. */
const SPECIAL_FAULTS: readonly Fault[] = [
  oldProgram,
  confusedNode,
  unrulyWay,
  wrongWays,
  otherStrategies,
  slowLeader,
  ...PAGING_FAULTS,
  damageEverywhere,
  droppedVersion,
];

export function faultOf(name: string): Fault {
  const fault = [...FAULTS, ...LONG_FAULTS, ...STAGED, ...SPECIAL_FAULTS].find((each) => each.name === name);
  if (fault === undefined) throw new Error(`fault not found: ${name}`);
  return fault;
}
