import type { Anchor, Configuration, Cursor, Entry, Index, MemberKey, Term } from '@smalti/core';
import type { TermTable } from '../log/term-table.ts';

// Parts of the engine's state. The functions that change them are in other files.

/** Entries from the leader that are buffered during a sync session. They start right after `after`. */
interface BufferedEntries {
  readonly after: Cursor;
  entries: Entry[];
  /** The size of the buffered entries in memory. */
  bytes: number;
}

/** The sync session of a follower that is catching up or repairing its state. */
export interface SyncSessionState {
  /** The engine numbers its sync sessions from 1. A request with another number is refused. */
  readonly sessionNumber: number;
  /** The leader's id for its catch-up request; 0 once that leader is gone. */
  ticket: number;
  /**
   * The term in which the term table was received. Only that term's leader can raise `ceiling`, the highest
   * index that the session may append.
   */
  term: Term;
  table: TermTable;
  /**
   * The index at which the newest leader's term table starts. That leader's log does not hold earlier
   * entries.
   */
  since: Index;
  ceiling: Index;
  position: Cursor;
  /** Our log is known to hold the committed entries up to here. */
  end: Cursor;
  buffered: BufferedEntries | null;
  /** The checkpoints that may be installed, oldest first. */
  anchors: readonly Anchor[];
  /**
   * True while the state machine's state is damaged, even if the log is complete. Installing a checkpoint
   * clears this flag.
   */
  isRepair: boolean;
  /**
   * True if a leader reported missing entries. Otherwise the session only repairs the state, and normal
   * replication keeps appending to the log.
   */
  lacksEntries: boolean;
  /**
   * A sole voter does not campaign before this time, because its election would end a repair that makes
   * progress.
   */
  busyUntil?: number;
}

/** A reference point: group time was `time` when the monotonic clock read `at`. */
export interface TimeReference {
  readonly time: number;
  readonly at: number;
}

/** The range in which a voter's wall clock lies, as offsets from this node's monotonic clock. */
export interface ClockBounds {
  readonly min: number;
  readonly max: number;
  /** When this node requested the reading. */
  readonly at: number;
}

/**
 * The known wall clocks. Each is stored as an offset from this node's monotonic clock, so it advances without
 * updates.
 */
export interface Clocks {
  /** The peers' clocks since this node's last election. Null for a peer that has sent none. */
  readonly peers: Map<MemberKey, number | null>;
  /** The bounds of the peers' clocks, from which the leader derives calendar time. */
  readonly bounds: Map<MemberKey, ClockBounds>;
  /** When this node last started an election, whose votes carry clock readings. */
  electionAt: number;
  /** This node's clock at its last step as leader. */
  own: number;
  /** Leader only: group time's offset from the monotonic clock, without a step that has yet to be logged. */
  steady: number;
  /**
   * Leader only: the index of this term's last logged step, or of its term record if it has logged none
   * since.
   */
  stepIndex: Index;
  /**
   * The last entry that this process has appended, and the offset of its timestamp from the monotonic clock
   * at that moment.
   */
  appended: (Cursor & { readonly offset: number }) | null;
  /** The highest such offset that a voter has reported for this node's last entry since `electionAt`. */
  votersOffset: number;
  /**
   * Caches the highest wall clock offset that a majority of the voters has reached, with the inputs from
   * which that offset was computed.
   */
  majority: { readonly ahead: number; readonly own: number; readonly of: Configuration } | null;
  /** When this node last requested the peers' clocks because its own clock differed from group time. */
  askedAt: number;
  /** When this node last received group time from a leader, or announced it as leader. */
  announcedAt: number;
  /** The term in which this node last received group time from a leader; 0 if it has not since its start. */
  announcedTerm: number;
}

export function newClocks(): Clocks {
  const { NEGATIVE_INFINITY: never } = Number;
  return {
    peers: new Map(),
    bounds: new Map(),
    electionAt: never,
    own: 0,
    steady: 0,
    stepIndex: 0 as Index,
    appended: null,
    votersOffset: never,
    majority: null,
    askedAt: never,
    announcedAt: never,
    announcedTerm: 0,
  };
}

/** A leader lease, which allows reads without a heartbeat round. */
export interface Lease {
  /** The start of the newest heartbeat round that a quorum has answered. */
  readonly since: number;
  /** The configuration of the quorum that answered the heartbeat round. */
  readonly configuration: Configuration;
  readonly term: Term;
}

/** Every write that was acknowledged anywhere before time `at` has an index of at most `index`. */
export interface StalenessBound {
  /** Milliseconds on the engine's monotonic clock. */
  readonly at: number;
  readonly index: Index;
}

/** The data from which a node bounds the staleness of its state; see `freshness.ts`. */
export interface Freshness {
  /** The newest known staleness bound, from any term. */
  newest: StalenessBound | null;
  /** The term to which the rounds below belong. */
  term: Term;
  /** Leader only: the heartbeat rounds that no quorum has answered yet. */
  begun: { readonly round: number; readonly at: number; readonly index: Index }[];
  /**
   * Leader only: the newest heartbeat round that a quorum has answered, or 0. Only rounds that began after a
   * commit in this term count.
   */
  confirmed: number;
  /** Follower only: when this node first answered some of the recent heartbeat rounds, oldest first. */
  answered: { readonly round: number; readonly at: number }[];
  /** Follower only: the highest heartbeat round that this node has answered, or 0. */
  lastAnswered: number;
  /**
   * Follower only: a lower bound on the start time of each heartbeat round. It is the time at which this node
   * sent a reply that the leader received before the round began.
   */
  since: { readonly round: number; readonly at: number }[];
}

export function newFreshness(): Freshness {
  return { newest: null, term: 0 as Term, begun: [], confirmed: 0, answered: [], lastAnswered: 0, since: [] };
}

/**
 * A measurement window over a leader's disk writes, which starts with the first slow write. The window ends
 * early if the mean write duration is not slow.
 */
export interface DiskWindow {
  readonly since: number;
  writes: number;
  totalMs: number;
  slowWrites: number;
  /**
   * For each follower: the number of slow writes that it acknowledged much sooner than the leader's disk
   * completed them.
   */
  readonly fastAcks: Map<MemberKey, number>;
}

export function newDiskWindow(since: number): DiskWindow {
  return { since, writes: 0, totalMs: 0, slowWrites: 0, fastAcks: new Map() };
}

/** Measures how punctual a leader's periodic heartbeats and the followers' replies were. */
export interface LoopWindow {
  readonly since: number;
  lateHeartbeats: number;
  /** The total delay of the late heartbeats. */
  blockedMs: number;
  rounds: number;
  lateRounds: number;
  /** The latest heartbeat round that is being timed, when it was sent, and whether that was late. */
  round: { readonly number: number; readonly at: number; readonly isLate: boolean } | null;
  /**
   * For each follower: the follower's wall clock in each reply, minus the time at which the heartbeat was
   * sent.
   */
  readonly replyDelays: Map<MemberKey, { readonly ms: number; readonly isRoundLate: boolean }[]>;
}

export function newLoopWindow(since: number): LoopWindow {
  return {
    since,
    lateHeartbeats: 0,
    blockedMs: 0,
    rounds: 0,
    lateRounds: 0,
    round: null,
    replyDelays: new Map(),
  };
}

/** A pause that has delayed a leader's heartbeats by at least half an election timeout. */
export interface LongPause {
  readonly endedAt: number;
  readonly ms: number;
  /** The followers that have reported since then that they kept running. */
  readonly steady: Set<MemberKey>;
}

/** A follower's measurement of its own event loop since the end of its leader's latest long silence. */
export interface SilenceWatch {
  readonly term: Term;
  /** When the next timer is due. Its delay shows a blocked event loop. */
  checkAt: number;
  readonly endsAt: number;
  blockedMs: number;
  /** The number of earlier silences in a row through which this node has kept running. */
  readonly steadySilences: number;
}

/** The measurements by which a leader detects that it is slow: see `slow-leader.ts`. */
export interface Slowness {
  /** The write that is being timed, identified by the index of its last entry. */
  write: { readonly index: Index; readonly at: number } | null;
  /** How long each follower took to acknowledge the write that is being timed. */
  readonly ackMs: Map<MemberKey, number>;
  disk: DiskWindow | null;
  loop: LoopWindow;
  /** The latest long pause of this node as a leader, or null. */
  pause: LongPause | null;
  /** Set while this node, as a follower, watches its own event loop because its leader was silent. */
  watch: SilenceWatch | null;
  /**
   * Set if this node became the leader of `term` by a leadership transfer. Cleared once the node's event loop
   * has been healthy for a measurement window.
   */
  successor: { readonly term: Term; readonly holdUntil: number } | null;
  /** This node starts no leadership transfer for slowness before this time, even in a later term. */
  cooldownUntil: number;
  /** The description of the slowness that the status shows, and until when it is shown. */
  finding: { readonly text: string; readonly until: number } | null;
}

export function newSlowness(now: number): Slowness {
  const { NEGATIVE_INFINITY: never } = Number;
  return {
    write: null,
    ackMs: new Map(),
    disk: null,
    loop: newLoopWindow(now),
    pause: null,
    watch: null,
    successor: null,
    cooldownUntil: never,
    finding: null,
  };
}
