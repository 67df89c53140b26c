import { type Anchor, type Cursor, type Index, invariant, type MemberKey } from '@smalti/core';
import { MAX_TERM_ROWS } from '../log/term-table.ts';
import { noteInflight, type Progress, probeFrom } from '../replication/progress.ts';
import { type Core, send } from '../state/core.ts';

/*
 * The leader's side of catching up. A follower that lacks committed entries which are no longer in memory is
 * asked to fetch them from any peer. Later entries are replicated as usual, so a commit never waits for a
 * sync session that is itself waiting for a commit. A follower that is behind this log's base needs a
 * checkpoint.
 */

/**
 * Asks a follower to fetch committed entries. Called when the follower's next entry is committed and not in
 * memory.
 *
 * @param anchored true if the follower is known to be behind our log's base. The term table then starts at
 * the checkpoint.
 */
export function sendCatchUp(core: Core, to: MemberKey, progress: Progress, anchored = false): void {
  const { log } = core;
  const anchor = announcedAnchor(core);
  const holdsBase = progress.match >= log.base.index;
  const bridge = anchored && !holdsBase ? anchor : null;
  // The term table starts at the follower's match index, which is at least the follower's commit index. Terms
  // below our base are unknown.
  const since = bridge?.at ?? cursorAt(core, Math.max(progress.match, log.base.index) as Index);
  const { rows, through } = log.termRows((since.index + 1) as Index, MAX_TERM_ROWS);
  // Any entry after the end of our log will be of this term.
  if (rows.length === 0) rows.push({ first: (since.index + 1) as Index, term: core.term });
  const max = Math.min(core.commit, through ?? Number.POSITIVE_INFINITY);
  // The catch-up target never moves back, and is never before a checkpoint that must be installed.
  const min = Math.max(progress.catchUp?.position ?? 0, holdsBase ? 0 : (anchor?.at.index ?? 0));
  const reached = Math.min(max, Math.max(log.windowFirst - 1, min)) as Index;
  const position = cursorAt(core, reached);
  const entries = log.slice((reached + 1) as Index, log.last.index, core.options.maxAppendBytes) ?? [];
  core.lastTicket += 1;
  const ticket = core.lastTicket;
  probeFrom(progress, (reached + entries.length + 1) as Index);
  progress.mode = 'catch-up';
  progress.catchUp = { ticket, position: reached, since: since.index, anchored };
  progress.awaitsHeartbeat = progress.next <= core.commit;
  noteInflight(progress, entries);
  send(core, to, {
    type: 'catch-up',
    term: core.term,
    ticket,
    since,
    position,
    leaderCommit: core.commit,
    rows,
    through,
    entries,
    logEnd: log.last.index,
    anchor,
  });
}

/**
 * Returns the checkpoint to announce, which must be committed. Our log must hold the entries that follow it.
 */
function announcedAnchor(core: Core): Anchor | null {
  const { anchor } = core;
  if (anchor === null || anchor.at.index > core.commit) return null;
  return core.log.termAt(anchor.at.index) === anchor.at.term ? anchor : null;
}

/**
 * Returns true if a rejection shows that the follower is behind our log's base, so that none of our entries
 * can be appended to the follower's log. Returns true only once per catch-up request; otherwise every reply
 * would trigger a new request.
 */
export function isBehindLogBase(core: Core, progress: Progress, refused: Index, session: number): boolean {
  const { catchUp } = progress;
  const { index } = core.log.base;
  if (refused > index || refused <= progress.match || index > core.commit) return false;
  if (progress.mode !== 'catch-up' || catchUp === null) return true;
  return session !== catchUp.ticket && refused === catchUp.since && !catchUp.anchored;
}

function cursorAt(core: Core, index: Index): Cursor {
  const term = core.log.termAt(index);
  invariant(term !== undefined, `the term of ${index} is known`);
  return { index, term };
}

/**
 * Handles the ticket (the id of a catch-up request) in a follower's reply. Returns true while the follower is
 * still catching up.
 */
export function handleCatchUpTicket(progress: Progress, session: number): boolean {
  const { catchUp } = progress;
  if (progress.mode !== 'catch-up' || catchUp === null) return false;
  if (session === catchUp.ticket || progress.match < catchUp.position) return true;
  // Either the follower has the entries that were streamed in the meantime, or a heartbeat reply will show
  // that the follower lacks them.
  progress.mode = 'replicate';
  progress.catchUp = null;
  return false;
}
