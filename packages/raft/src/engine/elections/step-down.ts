import type { MemberKey } from '@smalti/core';
import type { Core, PendingWrite } from '../state/core.ts';
import { hasQuorum, quorumValue, votersOf } from '../state/quorum.ts';
import { maxQuorumSilenceMs, minPauseMs } from '../timing.ts';
import { isHealthy, isResponsive } from './transfer.ts';

/*
 * These rules decide when a leader must step down: when it has not heard from a quorum for too long, or when
 * its disk is much slower than those of the other voters. An election on a busy host is slow, so a leader
 * stays unless another node could do better.
 */

/**
 * The other voters must have done better for this share of `diskStallMs`, because disks that hang together
 * never resume at the same instant.
 */
const MIN_ADVANTAGE_SHARE = 3 / 4;
/**
 * A failover takes about as long as this many writes of the other voters, so a shorter delay does not justify
 * one.
 */
const FAILOVER_WRITES = 6;
/**
 * A disk counts as hung, and then as dead, when a write has been pending for these multiples of
 * `diskStallMs`.
 */
const HUNG_DISK_FACTOR = 5;
const DEAD_DISK_FACTOR = 30;

/** Records a pause of this leader's process, which shows in overdue heartbeats. */
export function detectPause(core: Core): void {
  if (core.now >= core.heartbeatAt + minPauseMs(core.options)) core.resumedAt = core.now;
}

/**
 * Returns when a leader that last heard from a quorum at `contactAt` steps down (check-quorum, Thesis §6.2).
 * A paused leader has sent no heartbeats, so its followers get a grace period to answer the next ones. That
 * period changes no contact time, and so extends no lease.
 */
export function quorumDeadline({ resumedAt, options }: Core, contactAt: number): number {
  return Math.min(
    Math.max(contactAt, resumedAt) + options.electionMinMs,
    contactAt + maxQuorumSilenceMs(options),
  );
}

/**
 * Compares this leader's oldest pending write with the progress of the other voters. Returns true if it
 * should hand over now.
 */
export function othersStoreBetter(core: Core): boolean {
  const { now, options, disk } = core;
  const write = disk.pending[0];
  if (write === undefined || now < write.at + options.heartbeatMs) return false;
  const advantageMs = MIN_ADVANTAGE_SHARE * options.diskStallMs;
  const dueAt = write.at + /* mark: tolerated-write */ toleratedWriteMs(core, write);
  // The evidence counts only once it would justify a hand-over soon.
  write.outdoneAt = now + options.diskStallMs >= dueAt ? (write.outdoneAt ?? now) : null;
  return write.outdoneAt !== null && now >= Math.max(dueAt, write.outdoneAt + advantageMs);
}

/**
 * Returns how long the write may take. The weaker the evidence that the others would do better, the longer
 * the leader waits.
 */
function toleratedWriteMs(core: Core, write: PendingWrite): number {
  const { self, diskStallMs } = core.options;
  const { configuration } = core.log;
  const othersAreQuorum = (counts: (key: MemberKey) => boolean): boolean =>
    hasQuorum(configuration, (key) => key !== self && counts(key));
  const isAhead = (key: MemberKey): boolean =>
    isResponsive(core, key) && (core.peers.get(key)?.match ?? 0) > core.disk.durable;
  // A follower that needs entries from the hung disk never gets ahead, and may report a stall.
  const isAble = (key: MemberKey): boolean =>
    isAhead(key) ||
    isHealthy(core, key) ||
    (isResponsive(core, key) && core.peers.get(key)?.pendingReadTicket !== null);
  const hungMs = HUNG_DISK_FACTOR * diskStallMs;
  if (othersAreQuorum(isAhead)) {
    const sinceAckMs = quorumValue(configuration, (key) =>
      isAhead(key) ? core.now - (core.peers.get(key)?.matchedAt ?? 0) : 0,
    );
    write.othersTookMs ??= core.now - sinceAckMs - write.at;
    return Math.min(Math.max(diskStallMs, FAILOVER_WRITES * write.othersTookMs), hungMs);
  }
  if (othersAreQuorum(isAble)) return hungMs;
  // A voter that is ahead may reach voters that this leader cannot.
  const mayBeReplaced = othersAreQuorum(() => true) && votersOf(configuration).some(isAhead);
  return mayBeReplaced ? DEAD_DISK_FACTOR * diskStallMs : Number.POSITIVE_INFINITY;
}
