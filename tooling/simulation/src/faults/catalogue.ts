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
import { duplication } from './duplication.ts';
import { failedSync, ioError, shortWrite } from './failing-disk.ts';
import type { Fault } from './fault.ts';
import { flapping } from './flapping.ts';
import { flippedState } from './flipped-state.ts';
import { forgetfulVoter } from './forgetful-voter.ts';
import { fullDisk } from './full-disk.ts';
import { hangingDisk } from './hanging-disk.ts';
import { isolation } from './isolation.ts';
import { kill } from './kill.ts';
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
import { partition } from './partition.ts';
import { pause } from './pause.ts';
import { powerLoss } from './power-loss.ts';
import { refusedWrite } from './refused-write.ts';
import { removedFile } from './removed-file.ts';
import { reordering } from './reordering.ts';
import { reset } from './reset.ts';
import { resetInFrame } from './reset-in-frame.ts';
import { returningLeader } from './returning-leader.ts';
import { ring } from './ring.ts';
import { rottenPart } from './rotten-part.ts';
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

/** Everything that can go wrong. A new fault is a file and a line here. */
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
  rottenPart,
  flippedState,
  secondStart,
  liveCopy,
  unmounted,
  olderDirectory,
  moving,
];

/** What stays as it is for long, in runs of their own: see `plan.ts`. */
export const LASTING: readonly Fault[] = [slowMajority, slowLink];

/** What takes several things in a row, which hardly ever come together by themselves: see `plan.ts`. */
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

/** What needs disks that nothing else has spoilt, and so hardly ever happens beside the rest: see `plan.ts`. */
export const SOLITARY: readonly Fault[] = [
  bitRot,
  olderDirectory,
  damagedState,
  misdirectedWrite,
  flippedState,
  rottenPart,
  rottenTail,
  unreadableFile,
  removedFile,
];

/** What happens in runs whose nodes are upgraded. */
export const OF_UPGRADES: readonly Fault[] = [oldProgram];

/** What happens in runs of its own, in which nodes have bugs: see `plan.ts`. */
export const OF_BUGS: readonly Fault[] = [confusedNode];

/** What happens in runs with ways to catch up that others have written. */
export const OF_PLUGINS: readonly Fault[] = [unrulyWay, wrongWays];

export function faultOf(name: string): Fault {
  const fault = [
    ...FAULTS,
    ...LASTING,
    ...STAGED,
    ...OF_UPGRADES,
    ...OF_BUGS,
    ...OF_PLUGINS,
    slowLeader,
  ].find((each) => each.name === name);
  if (fault === undefined) throw new Error(`no fault is called ${name}`);
  return fault;
}
