import { type Anchor, type HardState, type Index, invariant, type MemberKey, type Term } from '@smalti/core';
import { type Framer, keyOf } from '@smalti/core/internal';
import type { Effect, EngineRole, LogMetadata } from '../io.ts';
import { EngineLog } from '../log/log.ts';
import type { Append, Message } from '../messages.ts';
import type { Progress } from '../replication/progress.ts';
import { isVoter, votersOf } from './quorum.ts';
import {
  type Clocks,
  type Freshness,
  type Lease,
  newClocks,
  newFreshness,
  newSlowness,
  type Slowness,
  type SyncSessionState,
  type TimeReference,
} from './substates.ts';

/**
 * A leader logs these facts with its election, so that an archive can distinguish the copies of a cluster.
 */
export interface LeaderIdentity {
  readonly host: string;
  /** Returns unpredictable bytes. The engine's seed is too short to differ reliably among copies. */
  randomBytes(length: number): Uint8Array;
}

/**
 * A calendar follows the clocks backwards too. Epochs need a calendar, and must also distinguish drift from
 * steps.
 */
export type ClockUse = 'none' | 'calendar' | 'epochs';

/** The timeouts, in milliseconds, and limits of one engine. */
export interface EngineOptions {
  readonly self: MemberKey;
  readonly framer: Framer;
  /** Seeds the random election timeouts. */
  readonly seed: number;
  readonly heartbeatMs: number;
  readonly electionMinMs: number;
  readonly electionMaxMs: number;
  readonly diskStallMs: number;
  /** How long a leader lease lasts from the start of a confirmed heartbeat round; 0 disables leases. */
  readonly leaseMs: number;
  readonly maxAppendBytes: number;
  /**
   * Limits the unacknowledged bytes per follower, and the bytes that a follower buffers during a sync
   * session.
   */
  readonly maxInflightBytes: number;
  readonly windowBytes: number;
  /**
   * How long a leader delays a new commit index in order to piggyback it on the next entries. There is no
   * delay if a caller on the follower is waiting. Default 0: the commit index is sent immediately.
   */
  readonly commitDelayMs?: number;
  /** Triples the election timeout. */
  readonly reluctant?: boolean;
  /**
   * For this long after the start, this node's votes are marked as doubtful (see `doubt.ts`) while any voter
   * is not connected. Default 0.
   */
  readonly awaitVotersMs?: number;
  /** True if no other node can lead or have a longer log. The node then campaigns immediately. */
  readonly isAlone?: boolean;
  /**
   * True if the log is known to be current. The node then campaigns immediately if the log lists it as the
   * only member.
   */
  readonly trustsLog?: boolean;
  /** True if the state machine has leases, in which case jumps of group time must be logged. */
  readonly logsTimeJumps?: boolean;
  /**
   * Returns what the log must record of the clocks, besides group time. A quiescent leader asks for clocks
   * only as often as that needs.
   */
  readonly clockUse?: () => ClockUse;
  /**
   * Returns true if the log has epochs. Unlike `clockUse`, it includes entries that a restarted node has not
   * applied yet.
   */
  readonly logHasEpochs?: () => boolean;
  readonly identity: LeaderIdentity;
  /** True if no holder of a lease in the recovered state is still running. */
  readonly leasesAreOrphaned?: boolean;
}

/** The state that was recovered from disk. */
export interface Recovered {
  readonly hardState: HardState;
  readonly shape: LogMetadata;
  /** Group time of the last entry. */
  readonly lastStamp: number;
}

/** A write that was submitted and has not completed. */
export interface PendingWrite {
  readonly seq: number;
  /** The index of the write's last entry, or 0. */
  readonly last: Index;
  /**
   * The write's completion proves durability only up to this index. If the log is truncated while the write
   * is pending, this index is lowered.
   */
  provesDurableThrough: Index;
  readonly at: number;
  /** If this write installs a checkpoint: the committed index that becomes the log's base. Otherwise 0. */
  readonly installs: Index;
  /**
   * Leader only: the time since which the other voters could have done better than this write, or null. See
   * `step-down.ts`.
   */
  outdoneAt: number | null;
  /** Leader only: how long a quorum of the other voters took to get ahead of this write, or null. */
  othersTookMs: number | null;
}

/** The answers to a request for votes or pre-votes, including this node's own. */
export type Votes = Map<MemberKey, 'granted' | 'doubtful' | 'refused'>;

/** A strong read that waits on the leader for a confirming heartbeat round. */
export interface WaitingRead {
  readonly from: MemberKey;
  readonly id: number;
}

/**
 * The state of an engine, shared by the modules in this folder. Only they change it, and only during a step.
 * The invariants of the fields hold between two steps, and `invariants.ts` asserts them.
 */
export interface Core {
  readonly options: EngineOptions;
  readonly random: SeededRandom;
  now: number;
  wall: number;
  effects: Effect[];

  /** Invariant: `base.index <= last.index`. On the leader, `last.term === term`. */
  log: EngineLog;
  /** The newest agreed checkpoint that is completely stored on this node. */
  anchor: Anchor | null;
  /** Invariant: the term never decreases. */
  term: Term;
  /**
   * The vote in this term. Invariant: once set, it changes only with the term. A candidate and the leader
   * have voted for themselves.
   */
  vote: MemberKey | null;
  /** True while this node may have lost entries that it acknowledged. */
  doubt: boolean;
  /**
   * While this node is in doubt (may have lost acknowledged entries): the peers that reported a rollback of
   * its data directory.
   */
  readonly rollbackReporters: Set<MemberKey>;
  /**
   * Until this time, this node's votes are marked as doubtful (see `doubt.ts`) while any voter is not
   * connected.
   */
  readonly awaitsVotersUntil: number;
  /** Invariant: the commit index never decreases, and `commit <= disk.durable`. */
  commit: Index;
  lastStamp: number;
  timeReference: TimeReference;
  /**
   * The highest timestamp that the next entry may have without logging a time jump, as of the given monotonic
   * time. The limit rises as time passes.
   */
  stampCeiling: TimeReference;
  /** Starts as the option of the same name, and is false once this node has won an election. */
  leasesAreOrphaned: boolean;
  readonly clocks: Clocks;
  /**
   * Leader only: the group time of the newest committed entry. Valid once an entry of this term is committed.
   */
  committedStamp: number;

  role: EngineRole;
  /**
   * The leader of this term, if known. Invariant: it is this node exactly if `role` is `leader`, and null
   * during a campaign.
   */
  leader: MemberKey | null;
  /** When a follower or candidate campaigns next. */
  electionAt: number;
  /** The random election timeout that was drawn last. */
  electionTimeoutMs: number;
  /** When this node last heard from the leader of this term. */
  leaderContactAt: number;
  /** The first term in which a slow message held up heartbeats, and until when that is remembered. */
  slowLink: {
    readonly term: Term;
    readonly until: number;
    /** When the bytes of the latest slow message began to arrive, and when they last did. */
    readonly since: number;
    readonly arrivedAt: number;
  } | null;
  /** When this node last rejected a pre-vote because the candidate's log was behind. */
  rejectedPreVoteAt: number;
  bonded: Map<MemberKey, string>;
  /** Peers whose connection keepalives can replace heartbeats. */
  keepalivePeers: Set<MemberKey>;

  disk: {
    /** The sequence number of the newest submitted write. */
    seq: number;
    /** The unfinished writes, oldest first. Invariant: `pending.length === seq - durableSeq`. */
    pending: PendingWrite[];
    /** Entries up to here are on disk. Invariant: `commit <= durable <= log.last.index`. */
    durable: Index;
    /** The sequence number of the newest write that has completed or was discarded. */
    durableSeq: number;
    /** How long the last completed write took. */
    lastWriteMs: number;
    /**
     * The sequence number of the write that holds the newest term and vote. No message is sent before that
     * write is on disk. Invariant: `hardSeq <= seq`.
     */
    hardSeq: number;
    hardDirty: boolean;
    /**
     * True if the doubt flag (possible log loss) or the commit index has changed and needs a separate disk
     * write.
     */
    softDirty: boolean;
    /** The changes of the log that this step will write. Invariant: there are none between steps. */
    staged: { truncateFrom: Index | null; entries: import('@smalti/core').Entry[] };
    full: boolean;
    /**
     * The newest term that is known to be on disk. Invariant: it is at most the current term, and on the
     * leader equal to it.
     */
    term: Term;
    /** Completions of writes up to this sequence number are ignored. */
    void: number;
  };
  outbox: { needs: number; to: MemberKey; message: Message }[];

  /**
   * The votes for this node in the current term, which count until `expiresAt`. The ballot opens when a
   * candidate's own vote is on disk, and survives only the step to pre-candidate. Invariant: it is null on a
   * follower and on the leader.
   */
  ballot: { readonly votes: Votes; readonly expiresAt: number } | null;
  /**
   * The pre-votes for the next term, or null if this node has abandoned them. They never count as votes.
   * Invariant: only a pre-candidate has any.
   */
  preVotes: Votes | null;
  /**
   * The voters that granted the pre-vote for this node's latest election. They were alive then, so their
   * votes are worth waiting for.
   */
  supporters: Set<MemberKey>;
  /** When the newest term and vote reached the disk. */
  voteStoredAt: number;
  /** The last term in which this node gave way to another pre-candidate, or 0. */
  yieldedIn: Term;

  /** Follower only: our log is known to match the leader's up to here. */
  verified: Index;
  /** Follower only: the highest commit index that the current leader has sent for the entries in our log. */
  matchedCommit: Index;
  /** Follower only: the current leader's highest commit index, which may be beyond our log. */
  leaderCommit: Index;
  acked: Index;
  ackOwed: boolean;
  doubtEnds: { term: Term; index: Index } | null;
  /** The open sync session. Invariant: the leader has none. */
  session: SyncSessionState | null;
  /** The number of sync sessions so far. */
  syncSessionCount: number;

  /** The replication progress of each peer. Invariant: it is empty except on the leader. */
  peers: Map<MemberKey, Progress>;
  /**
   * The index of our first entry in this term. Older entries are not committed by counting replicas, and
   * reads wait until this first entry is committed. Invariant: on the leader, `termStart <= log.last.index`.
   */
  termStart: Index;
  /**
   * Leader only: the recent rises of the commit index, oldest first. The entries of a sample, up to `index`,
   * were committed at `at` or shortly after.
   */
  commitSamples: { readonly at: number; index: Index }[];
  heartbeatAt: number;
  /** When this node, as leader, last found that its process had been paused. */
  resumedAt: number;
  /** Leader only: when delayed messages are sent to observers, or infinity if there are none. */
  observersAt: number;
  /**
   * Leader only: when to send the commit index on its own, unless an append carries it first. Infinity if the
   * followers already have it.
   */
  commitAt: number;
  round: number;
  cachedAppend: { next: Index; message: Append } | null;
  lastTicket: number;
  reads: {
    /** The reads that wait for the next heartbeat round. Invariant: only the leader has any. */
    waiting: WaitingRead[];
    /**
     * The heartbeat round in flight, and the read index for the reads that it confirms. Invariant: only the
     * leader has one, and `index >= termStart`.
     */
    asked: { round: number; at: number; index: Index; stamp: number; reads: WaitingRead[] } | null;
    /** The unanswered ReadIndex requests, with the time of each. Invariant: the leader has none. */
    remote: Map<number, number>;
    /** Follower only: true if the leader's last ReadIndex reply took longer than an election timeout. */
    isSlow: boolean;
  };
  freshness: Freshness;
  /** Leader only. */
  lease: Lease | null;
  /** The last term in which leases were disabled, or 0. */
  leaseEndedIn: Term;
  /** True if this node would be a poor leader, in which case it waits longer before it campaigns. */
  reluctant: boolean;
  /**
   * True from a `lasting` step-down until its cause has ended. The node then declines a leadership transfer.
   */
  declinesLeadership: boolean;
  /**
   * The members that make no progress, among this node and its connected peers. They still count for commits,
   * reads and votes.
   */
  readonly stalled: Set<MemberKey>;
  /** True while this node must not campaign. */
  suspended: boolean;
  /**
   * The leadership transfer in progress. Proposals are refused meanwhile. Invariant: only the leader has one,
   * and `to` is another node.
   */
  transfer: { readonly to: MemberKey; readonly until: number; isTimeoutNowSent: boolean } | null;
  readonly slowness: Slowness;
  /** Leader only: the index of the last configuration whose commit has been handled in this term. */
  handledConfigurationIndex: Index;
  /** The latest removal notice that this node has accepted, or null. */
  removed: Removal | null;
  /** The configuration index of the latest removal notice, accepted or not, or 0. */
  removalNoticeIndex: Index;
  /** The configuration in the last `configuration` effect, and whether it was committed. */
  emittedConfiguration: { index: Index; committed: boolean };
}

/** A term this far above ours indicates a fault, since no group holds four billion elections. */
const MAX_TERM_JUMP = 2 ** 32;

export function isImplausibleTerm(core: Core, term: Term): boolean {
  return term > core.term + MAX_TERM_JUMP || !Number.isSafeInteger(term);
}

/** A notice from the leader of `term` that the configuration at index `at` does not include this node. */
export interface Removal {
  readonly at: Index;
  readonly term: Term;
}

/** Creates an engine's state from the recovered log and hard state. */
export function newCore(options: EngineOptions, recovered: Recovered, now: number): Core {
  const { hardState, shape } = recovered;
  invariant(hardState.commit <= shape.last.index, `commit ${hardState.commit} is within the log`);
  const core: Core = {
    options,
    random: new SeededRandom(options.seed),
    now,
    wall: 0,
    effects: [],
    log: new EngineLog(shape, options.windowBytes),
    anchor: null,
    term: hardState.term,
    vote: hardState.vote,
    doubt: hardState.doubt,
    rollbackReporters: new Set(),
    awaitsVotersUntil: now + (options.awaitVotersMs ?? 0),
    commit: Math.max(hardState.commit, shape.base.index) as Index,
    lastStamp: recovered.lastStamp,
    timeReference: { time: recovered.lastStamp, at: now },
    stampCeiling: { time: recovered.lastStamp, at: now },
    leasesAreOrphaned: options.leasesAreOrphaned === true,
    clocks: newClocks(),
    committedStamp: 0,
    role: 'follower',
    leader: null,
    electionAt: 0,
    electionTimeoutMs: 0,
    slowLink: null,
    // With leases on, assume that this node heard from a leader just before the restart, so that it honours
    // that leader's lease.
    leaderContactAt: options.leaseMs > 0 ? now : Number.NEGATIVE_INFINITY,
    rejectedPreVoteAt: Number.NEGATIVE_INFINITY,
    bonded: new Map(),
    keepalivePeers: new Set(),
    disk: {
      seq: 0,
      pending: [],
      durable: shape.last.index,
      durableSeq: 0,
      lastWriteMs: 0,
      hardSeq: 0,
      hardDirty: false,
      softDirty: false,
      staged: { truncateFrom: null, entries: [] },
      full: false,
      term: hardState.term,
      void: 0,
    },
    outbox: [],
    ballot: null,
    preVotes: null,
    supporters: new Set(),
    voteStoredAt: Number.NEGATIVE_INFINITY,
    yieldedIn: 0 as Term,
    verified: 0 as Index,
    matchedCommit: 0 as Index,
    leaderCommit: 0 as Index,
    acked: 0 as Index,
    ackOwed: false,
    doubtEnds: null,
    session: null,
    syncSessionCount: 0,
    peers: new Map(),
    termStart: 0 as Index,
    commitSamples: [],
    heartbeatAt: Number.POSITIVE_INFINITY,
    resumedAt: Number.NEGATIVE_INFINITY,
    observersAt: Number.POSITIVE_INFINITY,
    commitAt: Number.POSITIVE_INFINITY,
    round: 0,
    cachedAppend: null,
    lastTicket: 0,
    reads: { waiting: [], asked: null, remote: new Map(), isSlow: false },
    freshness: newFreshness(),
    lease: null,
    leaseEndedIn: 0 as Term,
    reluctant: options.reluctant ?? false,
    declinesLeadership: false,
    stalled: new Set(),
    suspended: false,
    transfer: null,
    slowness: newSlowness(now),
    handledConfigurationIndex: 0 as Index,
    removed: null,
    removalNoticeIndex: 0 as Index,
    emittedConfiguration: { index: 0 as Index, committed: false },
  };
  core.verified = core.commit;
  const { configurationIndex } = core.log;
  core.emittedConfiguration = { index: configurationIndex, committed: configurationIndex <= core.commit };
  resetElectionTimer(core);
  if (options.isAlone || (options.trustsLog && isSoleMember(core))) core.electionAt = now;
  return core;
}

/** Returns true if the newest configuration has only this node, and the node is not in doubt. */
function isSoleMember({ log, options, doubt }: Core): boolean {
  const { voters, outgoing, learners } = log.configuration;
  const members = [...voters, ...outgoing, ...learners];
  return (
    !doubt &&
    voters.length === 1 &&
    members.length === 1 &&
    members.every((each) => keyOf(each) === options.self)
  );
}

/** Queues a message. It is sent once the newest term and vote are on disk. */
export function send(core: Core, to: MemberKey, message: Message): void {
  core.outbox.push({ needs: -1, to, message });
}

export function emitLogLine(core: Core, level: 'info' | 'warn', text: string): void {
  core.effects.push({ type: 'note', level, text });
}

/**
 * Returns true if the removal notice overrides the newest configuration in our log. The notice wins if our
 * configuration is no later than the one in the notice, or is from an earlier term. In the second case our
 * configuration cannot be valid, or the leader would have it too.
 */
export function removalOverridesLog({ at, term }: Removal, log: EngineLog): boolean {
  const { configurationIndex } = log;
  return configurationIndex <= at || (log.termAt(configurationIndex) ?? term) < term;
}

/** Returns true if this node received a removal notice and no later configuration includes this node. */
export function isRemoved({ removed, log }: Core): boolean {
  return removed !== null && removalOverridesLog(removed, log);
}

/**
 * Returns true if this node, with its current incarnation, is a voter and has not been removed. A voter that
 * an uncommitted configuration drops may still be needed to commit that configuration (Thesis §4.2.2).
 */
export function isSelfVoter(core: Core): boolean {
  if (isRemoved(core)) return false;
  return core.log
    .configurationsSince(core.commit)
    .some(({ configuration }) => isVoter(configuration, core.options.self));
}

/**
 * Picks a random election timeout within the configured range, tripled for a node that should let others
 * lead.
 */
export function resetElectionTimer(core: Core, since = core.now): void {
  const { electionMinMs, electionMaxMs } = core.options;
  const timeoutMs = electionMinMs + core.random.next() * (electionMaxMs - electionMinMs);
  const defers = core.reluctant || (core.stalled.has(core.options.self) && healthyVoterCouldWin(core));
  core.electionTimeoutMs = timeoutMs * (defers ? 3 : 1);
  core.electionAt = since + core.electionTimeoutMs;
}

/**
 * Returns true if a connected voter without a stall could succeed the leader, and no candidate has turned out
 * to lack entries.
 */
function healthyVoterCouldWin(core: Core): boolean {
  if (core.rejectedPreVoteAt > core.leaderContactAt) return false;
  return votersOf(core.log.configuration).some(
    (key) => key !== core.leader && core.bonded.has(key) && !core.stalled.has(key),
  );
}

/** Returns true if the current term and vote are on disk. */
export function isVoteStored({ disk }: Core): boolean {
  return !disk.hardDirty && disk.durableSeq >= disk.hardSeq;
}

/*
 * Compare times by adding, as `nextDeadline` does, and never by subtracting. Floating-point rounding could
 * otherwise fire the timer for a deadline that never counts as passed.
 */

/** Returns true if the oldest write has been pending for `diskStallMs`. */
export function diskIsStalled(core: Core): boolean {
  const oldest = core.disk.pending[0];
  return oldest !== undefined && core.now >= oldest.at + core.options.diskStallMs;
}

/** The engine's source of random timeouts (mulberry32). It is seeded, so equal inputs give equal effects. */
export class SeededRandom {
  #state: number;

  constructor(seed: number) {
    this.#state = seed >>> 0;
  }

  /** A number in [0, 1). */
  next(): number {
    this.#state = (this.#state + 0x6d2b79f5) >>> 0;
    let t = this.#state;
    t = Math.imul(t ^ (t >>> 15), t | 1);
    t ^= t + Math.imul(t ^ (t >>> 7), t | 61);
    return ((t ^ (t >>> 14)) >>> 0) / 0x1_0000_0000;
  }
}
