import type { Index, MemberKey } from '@smalti/core';
import { endDoubt } from '../elections/doubt.ts';
import type { Core } from '../state/core.ts';
import { quorumIndex } from '../state/quorum.ts';
import { sampleCommit } from './lag.ts';

/**
 * Raft §5.4.2: a leader commits the index that a quorum has on disk, if that entry is of its own term. It
 * never commits beyond its own disk, so every applied entry is in the local log. Only leaders call this.
 */
export function advanceCommit(core: Core): void {
  const { self } = core.options;
  const durable = core.disk.durable;
  const matchOf = (key: MemberKey): Index =>
    key === self ? durable : (core.peers.get(key)?.match ?? (0 as Index));
  const reached = Math.min(quorumIndex(core.log.configuration, matchOf), durable) as Index;
  if (reached < core.termStart || reached <= core.commit) return;
  setCommit(core, reached);
  sampleCommit(core);
  // An entry of this term is committed, so our log holds every committed entry, including any that this node
  // lost earlier. The node is therefore no longer in doubt.
  if (core.doubt) endDoubt(core);
}

/**
 * Advances a follower's commit index towards the leader's, as far as the follower's log is verified and on
 * disk.
 */
export function followCommit(core: Core): void {
  const index = Math.min(core.matchedCommit, core.verified, core.disk.durable) as Index;
  // An entry before the base has no known term. The install that removed it raises the commit index once its
  // write is durable.
  if (index >= core.log.base.index) raiseCommit(core, index);
  const ends = core.doubtEnds;
  if (
    core.doubt &&
    ends !== null &&
    ends.term === core.term &&
    Math.min(core.matchedCommit, core.commit) >= ends.index
  ) {
    endDoubt(core);
  }
}

/** Raises the commit index. Entries up to `index` must be committed and on this node's disk. */
export function raiseCommit(core: Core, index: Index): void {
  if (index > core.commit) setCommit(core, index);
}

function setCommit(core: Core, index: Index): void {
  core.commit = index;
  // If the entry has already left the in-memory window, the previous, slightly older timestamp is kept.
  core.committedStamp = Math.max(core.committedStamp, core.log.get(index)?.stamp ?? 0);
  core.effects.push({ type: 'commit', index });
}
