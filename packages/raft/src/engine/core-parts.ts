import type { Anchor, Configuration, Cursor, Entry, Index, MemberKey, Term } from '@smalti/core';
import type { TermTable } from './term-table.ts';

// Parts of an engine's state; the functions that change them are in files of their own.

/** What the leader sent during a session: entries that begin right after `after`. */
interface Kept {
  readonly after: Cursor;
  entries: Entry[];
  /** What they cost in memory. */
  bytes: number;
}

/** A follower that catches up, or whose state is repaired. */
export interface Session {
  /** Counts the sessions of this engine: a request under another number is refused. */
  readonly epoch: number;
  /** The leader's name for what it asked for; 0 once that leader is gone. */
  ticket: number;
  /** In which the table was given. Only that leader's word on commits raises the ceiling. */
  term: Term;
  table: TermTable;
  /** Where the newest leader's table begins: what comes before it is not in that leader's log. */
  since: Index;
  ceiling: Index;
  position: Cursor;
  /** Our log holds what is committed, up to here. */
  end: Cursor;
  kept: Kept | null;
  /** Checkpoints that may be installed, the youngest last. */
  anchors: readonly Anchor[];
  /** The state is damaged, whatever the log holds: true until a checkpoint is installed. */
  repairs: boolean;
  /** A leader says that entries are missing. If not, the session only repairs, and the end of the log is replication's. */
  lacks: boolean;
}

/** What this node knows of group time: it was `time` when the monotonic clock was `at`. */
export interface Pace {
  readonly time: number;
  readonly at: number;
}

/** What the wall clocks of others say. All are less this node's monotonic clock, so that they go on by themselves. */
export interface Clocks {
  /** Those of peers, since the last election here; null if the peer tells none, as those of older releases. */
  readonly peers: Map<MemberKey, number | null>;
  /** This node's own, at its last step as a leader. */
  own: number;
  /** What a majority has reached, and by what it was found. */
  majority: { readonly ahead: number; readonly own: number; readonly of: Configuration } | null;
  /** When the others were last asked because this clock is ahead. */
  askedAt: number;
  /** When this node last heard from a leader, or told as one, what group time is. */
  toldAt: number;
}

export function newClocks(): Clocks {
  const { NEGATIVE_INFINITY: never } = Number;
  return { peers: new Map(), own: 0, majority: null, askedAt: never, toldAt: never };
}

/** What a leader holds that answers reads by itself. */
export interface Lease {
  /** When the newest round began that a quorum has answered. */
  readonly since: number;
  /** The quorum was one of this. */
  readonly configuration: Configuration;
  readonly term: Term;
}

/** All that was acknowledged anywhere before `at` is at or before `index`. */
export interface Fresh {
  /** In the time of the engine's `now`, in milliseconds. */
  readonly at: number;
  readonly index: Index;
}

/** How old the state may be, as far as is known, and what is on its way to be known. */
export interface Freshness {
  /** The newest that is known, of whatever term. */
  newest: Fresh | null;
  /** In which the rounds were counted that follow. */
  term: Term;
  /** As a leader: rounds that no quorum has answered. */
  begun: { readonly round: number; readonly at: number; readonly index: Index }[];
  /** As a leader: the newest round that a quorum has answered, begun with an entry of this term committed; or 0. */
  confirmed: number;
  /** As a follower: when each of the last rounds was answered first. */
  answered: { readonly round: number; readonly at: number }[];
  /** As a follower: when the answer was given that came before that round began. */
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

/** What a leader measures to find out that it is slow: see `slow-leader.ts`. */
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
