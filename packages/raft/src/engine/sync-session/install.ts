import { type Anchor, type Entry, type Index, sameCursor } from '@smalti/core';
import { decodeEntryConfiguration } from '../log/log.ts';
import { TermTable } from '../log/term-table.ts';
import { stageReset } from '../persistence.ts';
import { type Core, emitLogLine } from '../state/core.ts';
import { noteTime } from '../time/group-time.ts';
import { noteLastStamp } from '../time/time-jumps.ts';
import { findOpenSession } from './session-requests.ts';
import { addAnchor, endSession } from './session-state.ts';

/*
 * Installs checkpoints, which replace the log up to their marker entry. This file decides whether an install
 * is allowed, and updates the log and the disk bookkeeping. The state machine's state is replaced by the
 * group, not by the engine.
 */

/** Returns why no checkpoint can be written now, or null. */
function findInstallObstacle(core: Core): string | null {
  if (core.disk.full) return 'the disk is full';
  return core.disk.pending.some((write) => write.installs > 0) ? 'a checkpoint is being installed' : null;
}

/** Returns why the sync session may not install the checkpoint, or null. */
export function installRefusal(core: Core, sessionNumber: number, anchor: Anchor): string | null {
  const session = findOpenSession(core, sessionNumber);
  if (typeof session === 'string') return session;
  const { at, root } = anchor;
  const busy = findInstallObstacle(core);
  if (busy !== null) return busy;
  const isKnown = session.anchors.some((known) => sameCursor(known.at, at) && known.root === root);
  if (!isKnown) return `the checkpoint at ${at.index} is not among those last announced`;
  if (at.index > core.commit) {
    const isContradicted = at.index <= session.end.index && core.log.termAt(at.index) !== at.term;
    return isContradicted ? `the checkpoint at ${at.index} contradicts an entry that was verified` : null;
  }
  if (!session.isRepair)
    return `the checkpoint at ${at.index} is not ahead of this node's commit index, ${core.commit}`;
  return core.log.termAt(at.index) === at.term ? null : `the log starts after the checkpoint at ${at.index}`;
}

/**
 * Starts to install a checkpoint that is complete in the store. Returns the reason for a refusal, or null.
 */
export function install(
  core: Core,
  sessionNumber: number,
  anchor: Anchor,
  configuration: Entry,
  stamp: number,
): string | null {
  const refusal = installRefusal(core, sessionNumber, anchor);
  const { session } = core;
  if (refusal !== null || session === null) return refusal;
  const { at } = anchor;
  const { index } = configuration;
  const inForce = decodeEntryConfiguration(configuration);
  if (inForce === null || index > at.index) return `entry ${index} has no configuration for ${at.index}`;
  const held = Math.max(session.end.index, core.commit) as Index;
  stageReset(core, at, { index, configuration: inForce }, configuration, held);
  core.lastStamp = Math.max(core.lastStamp, stamp);
  noteTime(core, stamp);
  noteLastStamp(core, stamp);
  if (at.index > session.end.index) session.end = at;
  session.isRepair = false;
  emitLogLine(core, 'info', `installing the checkpoint at ${at.index}`);
  return null;
}

/**
 * Opens a sync session to replace a damaged, diverged or lagging state, without a request from the leader.
 * The session ends once a checkpoint is installed. The log is intact, so replication continues. Returns the
 * reason for a refusal, or null.
 */
export function beginRepair(core: Core, anchor: Anchor): string | null {
  const { log } = core;
  const { at } = anchor;
  if (core.role === 'leader') return 'this node is the leader, and must transfer leadership first';
  // On a full disk, the store may need a fetched chunk before it can collect garbage.
  const busy = core.disk.full ? null : findInstallObstacle(core);
  if (busy !== null) return busy;
  const there = log.termAt(at.index);
  if (at.index <= core.commit && there !== at.term)
    return `the log starts after the checkpoint at ${at.index}`;
  const { session } = core;
  if (session !== null) {
    session.isRepair = true;
    addAnchor(session, anchor);
    core.effects.push({ type: 'session-moved', sessionNumber: session.sessionNumber });
    return null;
  }
  core.syncSessionCount += 1;
  const sessionNumber = core.syncSessionCount;
  const end = { index: core.commit, term: log.termAt(core.commit) ?? log.base.term };
  const ceiling = Math.max(core.commit, at.index) as Index;
  core.session = {
    sessionNumber,
    ticket: 0,
    term: core.term,
    table: new TermTable(end, [], end.index),
    since: end.index,
    ceiling,
    position: at,
    end,
    buffered: null,
    anchors: [anchor],
    isRepair: true,
    lacksEntries: false,
  };
  core.effects.push({ type: 'session-opened', sessionNumber, position: at, ceiling, entries: [] });
  return null;
}

/** Ends a repair without a reset of the log. */
export function endRepair(core: Core, cancels: boolean): void {
  const { session } = core;
  if (session === null) return;
  session.isRepair = false;
  if (cancels && !session.lacksEntries) endSession(core, 'cancelled');
}
