import type { Entry, Index } from '@smalti/core';
import { entryMemoryBytes } from '../log/entry-window.ts';

/** The leader's replication state for one follower (`nextIndex` and `matchIndex` in Raft figure 2). */
export interface Progress {
  /**
   * The follower has the leader's log on disk up to here. Valid only for this term and this run of the
   * follower's process.
   */
  match: Index;
  /** When `match` last rose, or else when tracking began. */
  matchedAt: number;
  /** The next index to send. Invariant: `match < next <= log.last.index + 1`. */
  next: Index;
  /**
   * - `probe`: the point where the logs match is unknown, so one append is in flight at a time.
   * - `replicate`: entries are pipelined, up to the in-flight limit.
   * - `catch-up`: the follower fetches committed entries from peers, and later entries are pipelined as in
   *   `replicate`.
   */
  mode: 'probe' | 'replicate' | 'catch-up';
  /**
   * In `catch-up`: the catch-up request's id (`ticket`) and target, the start of its term table, and whether
   * the follower is behind our log's base. Invariant: it is null exactly in the other modes.
   */
  catchUp: {
    readonly ticket: number;
    readonly position: Index;
    readonly since: Index;
    readonly anchored: boolean;
  } | null;
  /**
   * In `probe`: the last index that the probe in flight carries, or its `prev` index if it is empty.
   * Invariant: it is null in the other modes.
   */
  probeIndex: { readonly end: Index } | null;
  /**
   * In `catch-up`: true if committed entries remain to be sent, and the next append waits for a heartbeat
   * reply. The follower only buffers these entries, and encoding them all at once would delay commands.
   */
  awaitsHeartbeat: boolean;
  /** The last index and the size of each unacknowledged append. */
  inflight: { last: Index; bytes: number }[];
  /** The total size of those appends. Invariant: it is 0 exactly if there are none. */
  inflightBytes: number;
  /** True for an observer. No quorum includes it, so its messages may be delayed and batched. */
  isObserver: boolean;
  /** Until this time messages are not delayed, because a caller is waiting on the peer. */
  eagerUntil: number;
  bonded: boolean;
  /** True if the peer's last connection ended because the peer stopped cleanly. */
  departed: boolean;
  boot: string | null;
  /** When the last message from the peer arrived in this term. */
  lastContactAt: number;
  /** The highest heartbeat round that the peer has answered. */
  round: number;
  /** The value of `round` when the newest round began. */
  roundBefore: number;
  /** The commit index last sent to the peer. Invariant: `sentCommit <= commit`. */
  sentCommit: Index;
  /**
   * The oldest unanswered heartbeat, and how far this leader had sent entries before that heartbeat. Those
   * entries must have arrived by the time this heartbeat or a later one is answered. This record is kept
   * until then, because on a slow link the next heartbeat leaves before the reply arrives.
   */
  pendingHeartbeat: {
    readonly round: number;
    readonly at: number;
    readonly next: Index;
    readonly asked: Progress['probeIndex'];
  } | null;
  /** True if the peer connection's keepalives can replace heartbeats. */
  hasKeepalives: boolean;
  /** True while keepalives replace heartbeats, which requires the peer to be up to date. */
  isQuiescent: boolean;
  /** The id (ticket) of a pending disk read of old entries for this peer. */
  pendingReadTicket: number | null;
}

/** Creates the progress of a follower whose log is unknown. */
export function newProgress(next: Index, now: number): Progress {
  return {
    match: 0 as Index,
    matchedAt: now,
    next,
    mode: 'probe',
    catchUp: null,
    probeIndex: null,
    awaitsHeartbeat: false,
    inflight: [],
    inflightBytes: 0,
    isObserver: false,
    eagerUntil: Number.NEGATIVE_INFINITY,
    bonded: false,
    departed: false,
    boot: null,
    lastContactAt: now,
    round: 0,
    roundBefore: 0,
    sentCommit: 0 as Index,
    pendingHeartbeat: null,
    hasKeepalives: false,
    isQuiescent: false,
    pendingReadTicket: null,
  };
}

/** Forgets everything in flight, and restarts probing at `next`. */
export function probeFrom(progress: Progress, next: Index): void {
  progress.mode = 'probe';
  progress.catchUp = null;
  progress.probeIndex = null;
  progress.awaitsHeartbeat = false;
  progress.pendingHeartbeat = null;
  progress.inflight = [];
  progress.inflightBytes = 0;
  progress.next = next;
  progress.pendingReadTicket = null;
}

/** Starts pipelining entries from `next`, once the point where the logs match is known. */
export function streamFrom(progress: Progress, next: Index): void {
  progress.mode = 'replicate';
  progress.catchUp = null;
  progress.probeIndex = null;
  progress.pendingHeartbeat = null;
  progress.next = next;
}

/**
 * Counts sent entries as in flight, including their memory overhead. Unacknowledged entries then always fit
 * into the in-memory log window, however small they are.
 */
export function noteInflight(progress: Progress, entries: readonly Entry[]): void {
  const last = entries.at(-1);
  if (last === undefined) return;
  let bytes = 0;
  for (const entry of entries) bytes += entryMemoryBytes(entry);
  progress.inflight.push({ last: last.index, bytes });
  progress.inflightBytes += bytes;
}

/** Removes the appends up to `match` from those in flight. */
export function freeInflight(progress: Progress, match: Index): void {
  let settled = 0;
  for (const append of progress.inflight) {
    if (append.last > match) break;
    progress.inflightBytes -= append.bytes;
    settled += 1;
  }
  if (settled > 0) progress.inflight.splice(0, settled);
}
