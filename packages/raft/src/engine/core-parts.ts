import type { Anchor, Configuration, Cursor, Entry, Index, MemberKey, Term } from '@smalti/core';
import type { TermTable } from './term-table.ts';

// Parts of the engine's state. The functions that change them are in other files.

/** Entries from the leader that are buffered during a sync session. They start right after `after`. */
interface Kept {
  readonly after: Cursor;
  entries: Entry[];
  /** Their size in memory. */
  bytes: number;
}

/** The sync session of a follower that is catching up or repairing its state. */
export interface Session {
  /** Numbers this engine's sessions. A request with another epoch is refused. */
  readonly epoch: number;
  /** The leader's id for its catch-up request; 0 once that leader is gone. */
  ticket: number;
  /** The term in which the table was received. Only that term's leader can raise the ceiling. */
  term: Term;
  table: TermTable;
  /** The start of the newest leader's table. That leader's log does not hold earlier entries. */
  since: Index;
  ceiling: Index;
  position: Cursor;
  /** Our log is known to hold the committed entries up to here. */
  end: Cursor;
  kept: Kept | null;
  /** The checkpoints that may be installed, oldest first. */
  anchors: readonly Anchor[];
  /** True while the state is damaged, whatever the log holds. Installing a checkpoint clears it. */
  repairs: boolean;
  /** True if a leader reported missing entries. Otherwise the session only repairs the state, and replication owns the end of the log. */
  lacks: boolean;
}

/** A reference point for group time, which was `time` when the monotonic clock read `at`. */
export interface Pace {
  readonly time: number;
  readonly at: number;
}

/** The known wall clocks. Each is stored as an offset from this node's monotonic clock, so it advances without updates. */
export interface Clocks {
  /** The peers' clocks since this node's last election. Null for a peer that sends none, as older releases do. */
  readonly peers: Map<MemberKey, number | null>;
  /** This node's clock at its last step as leader. */
  own: number;
  /** The cached offset that a majority has reached, with the inputs from which it was computed. */
  majority: { readonly ahead: number; readonly own: number; readonly of: Configuration } | null;
  /** When the peers' clocks were last requested because this node's is ahead. */
  askedAt: number;
  /** When this node last received group time from a leader, or announced it as leader. */
  toldAt: number;
}

export function newClocks(): Clocks {
  const { NEGATIVE_INFINITY: never } = Number;
  return { peers: new Map(), own: 0, majority: null, askedAt: never, toldAt: never };
}

/** A leader lease, which allows reads without a heartbeat round. */
export interface Lease {
  /** The start of the newest round that a quorum has answered. */
  readonly since: number;
  /** The configuration of that quorum. */
  readonly configuration: Configuration;
  readonly term: Term;
}

/** Every write that was acknowledged anywhere before time `at` has an index of at most `index`. */
export interface Fresh {
  /** Milliseconds on the engine's monotonic clock. */
  readonly at: number;
  readonly index: Index;
}

/** The data from which a node bounds the staleness of its state; see `freshness.ts`. */
export interface Freshness {
  /** The newest known bound, from any term. */
  newest: Fresh | null;
  /** The term to which the rounds below belong. */
  term: Term;
  /** Leader only: the rounds that no quorum has answered yet. */
  begun: { readonly round: number; readonly at: number; readonly index: Index }[];
  /** Leader only: the newest round that a quorum answered and that began after a commit in this term; or 0. */
  confirmed: number;
  /** Follower only: when this node first answered each recent round. */
  answered: { readonly round: number; readonly at: number }[];
  /** Follower only: for each round, when this node sent a reply that the leader had before the round began. */
  since: { readonly round: number; readonly at: number }[];
}

export function newFreshness(): Freshness {
  return { newest: null, term: 0 as Term, begun: [], confirmed: 0, answered: [], since: [] };
}

/** A leader's writes since the first slow one. The window ends early if their mean is not slow. */
export interface DiskWindow {
  readonly since: number;
  writes: number;
  totalMs: number;
  slowWrites: number;
  /** How many of the slow writes each follower acknowledged much sooner. */
  readonly fastAcks: Map<MemberKey, number>;
}

export function newDiskWindow(since: number): DiskWindow {
  return { since, writes: 0, totalMs: 0, slowWrites: 0, fastAcks: new Map() };
}

/** How punctual a leader's periodic heartbeats were, and the replies to them. */
export interface LoopWindow {
  readonly since: number;
  lateBeats: number;
  /** The total delay of the late heartbeats. */
  blockedMs: number;
  rounds: number;
  /** The latest of these rounds, and when it was sent. */
  round: { readonly number: number; readonly at: number } | null;
  /** By follower: its wall clock in each reply, minus the time of sending. */
  readonly replyDelays: Map<MemberKey, number[]>;
}

export function newLoopWindow(since: number): LoopWindow {
  return { since, lateBeats: 0, blockedMs: 0, rounds: 0, round: null, replyDelays: new Map() };
}

/** The measurements by which a leader detects that it is slow: see `slow-leader.ts`. */
export interface Slowness {
  /** The write that is being timed, by its last entry. */
  write: { readonly index: Index; readonly at: number } | null;
  /** How long each follower took to acknowledge that write. */
  readonly ackMs: Map<MemberKey, number>;
  disk: DiskWindow | null;
  loop: LoopWindow;
  /** When a heartbeat was last late by half an election timeout. */
  pausedAt: number;
  /** Set if this node got that term by a transfer, until its event loop has been healthy for a window. */
  successor: { readonly term: Term; readonly holdUntil: number } | null;
  /** This node starts no transfer for slowness before this time, in any term. */
  cooldownUntil: number;
  /** What the status shows, and until when. */
  finding: { readonly text: string; readonly until: number } | null;
}

export function newSlowness(now: number): Slowness {
  const { NEGATIVE_INFINITY: never } = Number;
  return {
    write: null,
    ackMs: new Map(),
    disk: null,
    loop: newLoopWindow(now),
    pausedAt: never,
    successor: null,
    cooldownUntil: never,
    finding: null,
  };
}
