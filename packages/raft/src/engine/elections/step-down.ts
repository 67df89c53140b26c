import type { MemberKey } from '@smalti/core';
import { type Core, diskIsStalled } from '../state/core.ts';
import { hasQuorum } from '../state/quorum.ts';
import { maxQuorumSilenceMs, minPauseMs } from '../timing.ts';
import { isHealthy, isResponsive, rankSuccessors } from './transfer.ts';

/*
 * These rules decide when a leader must step down. An election on a busy host is slow, so a leader stays unless another could do better.
 */

/** The other voters must have done better for this share of `diskStallMs`, because disks that hang together never resume at the same instant. */
const MIN_ADVANTAGE_SHARE = 3 / 4;
/** A failover takes about as long as this many writes of the other voters, so a shorter delay does not justify one. */
const FAILOVER_WRITES = 6;
/** A write that has been pending for this multiple of `diskStallMs` counts as hung. */
const HUNG_DISK_FACTOR = 5;

/** Records a pause of this leader's process, which shows in overdue heartbeats. */
export function detectPause(core: Core): void {
  if (core.now >= core.heartbeatAt + minPauseMs(core.options)) core.resumedAt = core.now;
}

/**
 * Returns when a leader that last heard from a quorum at `contactAt` steps down (check-quorum, Thesis §6.2). A paused leader has sent no
 * heartbeats, so its followers get a grace period to answer the next ones. That period changes no contact time, and so extends no lease.
 */
export function quorumDeadline({ resumedAt, options }: Core, contactAt: number): number {
  return Math.min(
    Math.max(contactAt, /* mark: grace-start */ resumedAt) + options.electionMinMs,
    contactAt + /* mark: grace-limit */ maxQuorumSilenceMs(options),
  );
}

/** Compares this leader's oldest pending write with the progress of the other voters. Returns true if they would do better without it. */
export function othersStoreBetter(core: Core): boolean {
  const { now, options, disk } = core;
  const write = disk.pending[0];
  if (write === undefined || now < write.at + options.heartbeatMs) return false;
  const othersAreQuorum = (counts: (key: MemberKey) => boolean): boolean =>
    hasQuorum(
      core.log.configuration,
      (key) => key !== options.self && isResponsive(core, key) && counts(key),
    );
  const isAhead = (key: MemberKey): boolean => (core.peers.get(key)?.match ?? 0) > disk.durable;
  const advantageMs = MIN_ADVANTAGE_SHARE * options.diskStallMs;
  const hungAt = write.at + /* mark: hung-disk-factor */ HUNG_DISK_FACTOR * options.diskStallMs;
  // A follower that needs entries from the hung disk never gets ahead, and may report a stall. A voter that is ahead can supply them.
  const hasSupplier = (): boolean => rankSuccessors(core, isAhead).length > 0;
  const doBetter =
    /* mark: quorum-is-ahead */ othersAreQuorum(isAhead) ||
    (now + advantageMs >= hungAt && othersAreQuorum((key) => isHealthy(core, key) || hasSupplier()));
  write.outdoneAt = doBetter ? (write.outdoneAt ?? now) : null;
  if (write.outdoneAt === null || !diskIsStalled(core)) return false;
  const worthwhileAt = write.at + FAILOVER_WRITES * (write.outdoneAt - write.at);
  return now >= Math.max(write.outdoneAt + advantageMs, Math.min(worthwhileAt, hungAt));
}
