import type { Index, MemberKey } from '@smalti/core';
import type { ReadIndex, ReadIndexReply } from '../messages.ts';
import { type Core, send, type WaitingRead } from '../state/core.ts';
import { hasQuorum } from '../state/quorum.ts';
import { recordStalenessBound } from './freshness.ts';
import { holdsLease } from './lease.ts';

/*
 * Linearizable reads by ReadIndex (Thesis §6.4). A read waits until a quorum answers a heartbeat round that
 * began after the read arrived. That proves that this node was still the leader, so its commit index was
 * current. Clocks are not involved unless leases are on. One round is in flight at a time, and reads that
 * arrive meanwhile share the next round.
 */

/** The number of election timeouts for which a follower waits for the ReadIndex reply of a slow leader. */
const SLOW_REPLY_TIMEOUTS = 5;

/** Handles a read that was requested on this node. */
export function handleRead(core: Core, id: number): void {
  if (core.role === 'leader') {
    core.reads.waiting.push({ from: core.options.self, id });
  } else if (core.leader !== null && core.bonded.has(core.leader)) {
    core.reads.remote.set(id, core.now);
    send(core, core.leader, { type: 'read-index', term: core.term, id });
  } else {
    core.effects.push({ type: 'read-failed', id });
  }
}

/** Handles a follower's ReadIndex request. Only the leader of the same term answers. */
export function handleReadIndex(core: Core, from: MemberKey, message: ReadIndex): void {
  if (core.role !== 'leader') return;
  core.reads.waiting.push({ from, id: message.id });
}

export function handleReadIndexReply(core: Core, from: MemberKey, message: ReadIndexReply): void {
  const asked = core.reads.remote.get(message.id);
  if (from !== core.leader) return;
  core.reads.isSlow = asked === undefined || core.now >= asked + core.options.electionMinMs;
  if (asked === undefined) return;
  recordStalenessBound(core, asked, message.index);
  // The reply also covers earlier requests, because the answered request may have replaced them in the send
  // queue.
  for (const id of core.reads.remote.keys()) {
    core.reads.remote.delete(id);
    core.effects.push({ type: 'read-ready', id, index: message.index, stamp: message.stamp });
    if (id === message.id) return;
  }
}

/**
 * Assigns the waiting reads to the next heartbeat round. Returns true if heartbeats must be sent for that
 * round. Reads wait until an entry of this term is committed, because the commit index may be stale before
 * then (Raft §8).
 */
export function startRound(core: Core): boolean {
  const { reads } = core;
  if (core.role !== 'leader' || reads.waiting.length === 0) return false;
  if (core.commit < core.termStart) return false;
  if (holdsLease(core)) {
    for (const { from, id } of reads.waiting.splice(0))
      answerRead(core, from, id, core.commit, core.committedStamp);
    return false;
  }
  if (reads.asked !== null) return false;
  reads.asked = {
    round: core.round + 1,
    at: core.now,
    index: core.commit,
    stamp: core.committedStamp,
    reads: reads.waiting,
  };
  reads.waiting = [];
  confirmReads(core);
  return reads.asked !== null;
}

/** Answers the reads of the round in flight, once a quorum has confirmed it. */
export function confirmReads(core: Core): void {
  const { asked } = core.reads;
  if (core.role !== 'leader' || asked === null) return;
  const { self } = core.options;
  const answered = (key: MemberKey): boolean =>
    key === self || (core.peers.get(key)?.round ?? 0) >= asked.round;
  if (!hasQuorum(core.log.configuration, answered)) return;
  core.reads.asked = null;
  recordStalenessBound(core, asked.at, asked.index);
  for (const read of asked.reads) answerRead(core, read.from, read.id, asked.index, asked.stamp);
}

function answerRead(core: Core, to: MemberKey, id: number, index: Index, stamp: number): void {
  if (to === core.options.self) core.effects.push({ type: 'read-ready', id, index, stamp });
  else send(core, to, { type: 'read-index-reply', term: core.term, id, index, stamp });
}

/** Fails all pending reads after a change of leader or role. */
export function forgetReads(core: Core): void {
  const { reads } = core;
  const { self } = core.options;
  const lost = [...reads.waiting, ...(reads.asked?.reads ?? [])].filter((read) => read.from === self);
  const ids = [...lost.map((read) => read.id), ...reads.remote.keys()];
  core.reads = { waiting: [], asked: null, remote: new Map(), isSlow: false };
  for (const id of ids) core.effects.push({ type: 'read-failed', id });
}

/**
 * Drops a follower's reads when its connection ends. Read ids restart with each process, so a late reply
 * could be mistaken for the reply to a newer read, and miss later commits.
 */
export function forgetReadsOf(core: Core, peer: MemberKey): void {
  const { reads } = core;
  const isKept = (read: WaitingRead): boolean => read.from !== peer;
  reads.waiting = reads.waiting.filter(isKept);
  if (reads.asked !== null) reads.asked.reads = reads.asked.reads.filter(isKept);
}

/** Fails the reads that were sent to the leader, after the connection to it has ended. */
export function forgetRemoteReads(core: Core): void {
  for (const id of core.reads.remote.keys()) core.effects.push({ type: 'read-failed', id });
  core.reads.remote.clear();
}

/**
 * Returns how long a follower waits for a ReadIndex reply. A leader holds a read until a due tick is
 * committed, which can take longer than an election timeout. With a fixed timeout, every retry would then
 * expire before its reply.
 */
export function replyTimeoutMs({ reads, options }: Core): number {
  return (reads.isSlow ? SLOW_REPLY_TIMEOUTS : 1) * options.electionMinMs;
}

/** Fails the reads that the leader has not answered in time. They can be retried. */
export function expireReads(core: Core): void {
  for (const [id, at] of core.reads.remote) {
    if (core.now < at + replyTimeoutMs(core)) break;
    core.reads.remote.delete(id);
    core.effects.push({ type: 'read-failed', id });
  }
}
