import type { Anchor, Configuration, Cursor, Index, MemberKey, PeerId, Term } from '@smalti/core';
import { nodesAskedForVotes } from './elections/doubt.ts';
import { describeSlowness } from './elections/slow-leader.ts';
import { isResponsive } from './elections/transfer.ts';
import type { EngineRole } from './io.ts';
import { isJoint } from './membership/membership.ts';
import { describeLag, keepsUp } from './replication/lag.ts';
import type { Progress } from './replication/progress.ts';
import { type Core, isRemoved } from './state/core.ts';
import type { StalenessBound } from './state/substates.ts';
import { mustInstall } from './sync-session/session-state.ts';

/** A read-only view of an engine. */
export interface EngineView {
  readonly role: EngineRole;
  readonly term: Term;
  readonly leader: MemberKey | null;
  readonly commit: Index;
  readonly last: Cursor;
  readonly durable: Index;
  readonly doubt: boolean;
  /**
   * While this node is in doubt (may have lost acknowledged entries): the members that must all vote before
   * this node's own vote counts.
   */
  readonly neededInDoubt: readonly MemberKey[];
  readonly isDiskFull: boolean;
  /** Why this node was recently found to be a slow leader, and what it did about that; or null. */
  readonly slowness: string | null;
  readonly configuration: Configuration;
  /** The index of the configuration's entry. */
  readonly configurationIndex: Index;
  /** True while a membership change is in progress: the newest configuration is joint or uncommitted. */
  readonly changing: boolean;
  /** Leader only: the target of the leadership transfer in progress. */
  readonly transferTo: MemberKey | null;
  /** This node was removed from the group. */
  readonly removed: boolean;
  /**
   * The configuration index of the latest removal notice, or 0. A node that waits to be added receives such
   * notices too.
   */
  readonly removalNoticeIndex: Index;
  /** Follower only: our log is known to match the leader's up to here. */
  readonly verified: Index;
  /** Follower only: the highest commit index that the leader announced. */
  readonly leaderCommit: Index;
  /** Follower only: the open sync session. */
  readonly session: SessionView | null;
  /** The newest known bound on staleness, or null. */
  readonly stalenessBound: StalenessBound | null;
  /** Leader only: returns a follower's match index. */
  matchOf(key: MemberKey): Index | null;
  /** Leader only: returns a follower's replication state, or null if it is not tracked. */
  peerOf(key: MemberKey): PeerView | null;
  /** Leader only: explains why a follower does not keep up. */
  describeLag(key: MemberKey): string;
  /** Returns true if a configuration up to `lastIndex`, by default the commit index, includes the member. */
  wasEverMember(key: MemberKey, lastIndex?: Index): boolean;
  /** Returns the ids of the members of all committed configurations that the log still has. */
  allTimeMemberIds(): readonly PeerId[];
  /** Follower only: when the leader was last heard, on the engine's monotonic clock; or null. */
  readonly leaderContactAt: number | null;
}

/** A read-only view of the replication to one follower. */
export interface PeerView {
  readonly match: Index;
  readonly mode: Progress['mode'];
  /** The unacknowledged bytes, including memory overhead. */
  readonly inflightBytes: number;
  /**
   * When the peer was last heard in this term, or else when tracking began, on the engine's monotonic clock.
   */
  readonly lastContactAt: number;
  /** True if the peer is connected and has answered within the shortest election timeout. */
  readonly responsive: boolean;
  /** True if the peer reports that it makes no progress. It may still be responsive. */
  readonly stalled: boolean;
  /** True if the peer has every entry that was committed a minimum election timeout ago. */
  readonly keepsUp: boolean;
}

/** A read-only view of an open sync session. */
export interface SessionView {
  readonly sessionNumber: number;
  readonly position: Cursor;
  readonly ceiling: Index;
  /** Our log is known to hold the committed entries up to here. */
  readonly end: Cursor;
  /** Returns the term that leaders announced for a committed index. */
  termAt(index: Index): Term | undefined;
  /** The newest checkpoint announced in this session, or null. */
  readonly anchor: Anchor | null;
  /** False if no entries are missing. The session then only repairs the state, and replication continues. */
  readonly lacksEntries: boolean;
  /** True if the session can finish only by installing a checkpoint. */
  readonly mustInstall: boolean;
  /** The buffered bytes from the leader, including memory overhead. */
  readonly keptBytes: number;
}

export function createEngineView(core: Core): EngineView {
  return {
    role: core.role,
    term: core.term,
    leader: core.leader,
    commit: core.commit,
    last: core.log.last,
    durable: core.disk.durable,
    doubt: core.doubt,
    neededInDoubt: core.doubt ? nodesAskedForVotes(core) : [],
    isDiskFull: core.disk.full,
    slowness: describeSlowness(core),
    configuration: core.log.configuration,
    configurationIndex: core.log.configurationIndex,
    changing: core.log.configurationIndex > core.commit || isJoint(core.log.configuration),
    transferTo: core.transfer?.to ?? null,
    removed: isRemoved(core),
    removalNoticeIndex: core.removalNoticeIndex,
    verified: core.verified,
    leaderCommit: core.leaderCommit,
    session: createSessionView(core),
    stalenessBound: core.freshness.newest,
    matchOf: (key) => core.peers.get(key)?.match ?? null,
    peerOf: (key) => {
      const progress = core.peers.get(key);
      if (progress === undefined) return null;
      const { match, mode, inflightBytes, lastContactAt } = progress;
      return {
        match,
        mode,
        inflightBytes,
        lastContactAt,
        responsive: isResponsive(core, key),
        stalled: core.stalled.has(key),
        keepsUp: keepsUp(core, key),
      };
    },
    describeLag: (key) => describeLag(core, key),
    wasEverMember: (key, lastIndex = core.commit) => core.log.wasEverMember(key, lastIndex),
    allTimeMemberIds: () => core.log.allTimeMemberIds(core.commit),
    leaderContactAt: core.leader === null || core.role === 'leader' ? null : core.leaderContactAt,
  };
}

export function createSessionView(core: Core): SessionView | null {
  const { session } = core;
  if (session === null) return null;
  const { sessionNumber, position, table } = session;
  const common = {
    sessionNumber,
    position,
    lacksEntries: session.lacksEntries,
    anchor: session.anchors.at(-1) ?? null,
    mustInstall: mustInstall(session),
    keptBytes: session.buffered?.bytes ?? 0,
  };
  if (session.lacksEntries) {
    const { ceiling, end } = session;
    const termAt = (index: Index): Term | undefined => (index > ceiling ? undefined : table.termAt(index));
    return { ...common, ceiling, end, termAt };
  }
  // In a sync session that only repairs the state, the log keeps growing through replication.
  const { commit, log } = core;
  const term = log.termAt(commit);
  const end = term === undefined ? session.end : { index: commit, term };
  const ceiling = Math.max(session.ceiling, commit) as Index;
  const termAt = (index: Index): Term | undefined => (index > commit ? undefined : log.termAt(index));
  return { ...common, ceiling, end, termAt };
}
