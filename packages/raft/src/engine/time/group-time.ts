import type { MemberKey } from '@smalti/core';
import type { Core } from '../state/core.ts';
import { quorumValue, votersOf } from '../state/quorum.ts';
import type { TimeReference } from '../state/substates.ts';

/*
 * Leaders stamp entries with group time, the only time that state machines see. Group time never goes back.
 * It jumps ahead only as far as the wall clocks of a majority of the voters, so one wrong clock has no
 * effect. While those clocks are behind, group time advances with the leader's monotonic clock, so durations
 * stay correct.
 */

/**
 * Group time runs slower than the monotonic clock by more than typical drift, so that small gains do not
 * accumulate across leaders.
 */
const MONOTONIC_RATE = 1 - 1 / 8192;
/** A follower's monotonic clock is assumed to gain at most this fraction on its leader's. */
const MAX_DRIFT = 1 / 1024;

/** A change of this size between two steps is a clock jump, not drift. */
const JUMP_MS = 100;
/**
 * If a leader's clock differs from group time by `CLOCK_SKEW_THRESHOLD_MS`, the leader requests its peers'
 * clocks every `CLOCK_REQUEST_INTERVAL_MS`.
 */
const CLOCK_SKEW_THRESHOLD_MS = 1_000;
const CLOCK_REQUEST_INTERVAL_MS = 10_000;
/**
 * How long a leader's announcement of group time stays accurate enough. The estimate loses one second in
 * about two hours.
 */
const LEADER_TIME_TTL_MS = 3_600_000;

/** Records that group time has reached `time`, as shown by an entry or a checkpoint. */
export function noteTime(core: Core, time: number): void {
  if (time > extrapolateTime(core.timeReference, core.now)) core.timeReference = { time, at: core.now };
}

/**
 * Follower only: records the group time that the leader announced. While group time is ahead of the wall
 * clocks, nothing else would correct an estimate that is too high. A new leader may continue from an earlier
 * time than this node has reached, so its first announcement replaces the estimate. A later one may just be
 * delayed, and takes back only as much as drift can explain.
 */
export function recordLeaderTime(core: Core, time: number): void {
  const { clocks, now, term } = core;
  const isFirst = clocks.announcedTerm !== term;
  const min = isFirst ? 0 : extrapolateTime(core.timeReference, now) - (now - clocks.announcedAt) * MAX_DRIFT;
  core.timeReference = { time: Math.max(time, min), at: now };
  clocks.announcedAt = now;
  clocks.announcedTerm = term;
}

function extrapolateTime({ time, at }: TimeReference, now: number): number {
  return time + (now - at) * MONOTONIC_RATE;
}

/** Records a voter's wall clock, or that the voter sends no clock readings. */
export function noteClock({ clocks, now }: Core, peer: MemberKey, wall: number | undefined): void {
  clocks.peers.set(peer, wall === undefined ? null : wall - now);
  clocks.majority = null;
}

/** Forgets the clock of a disconnected peer. */
export function forgetClock({ clocks }: Core, peer: MemberKey): void {
  clocks.bounds.delete(peer);
  if (clocks.peers.delete(peer)) clocks.majority = null;
}

/** Forgets all clocks at the start of an election. Voters send their clock readings with their votes. */
export function forgetClocks({ clocks, now, wall }: Core): void {
  clocks.own = wall - now;
  clocks.peers.clear();
  clocks.bounds.clear();
  clocks.electionAt = now;
  clocks.votersOffset = Number.NEGATIVE_INFINITY;
  clocks.majority = null;
}

/**
 * Returns group time for the given clock readings. A leader stamps entries with it; on a follower it is an
 * estimate.
 */
export function groupTime(core: Core, now: number, wall: number): number {
  const ran = extrapolateTime(core.timeReference, now);
  const time = core.role === 'leader' ? Math.max(ran, now + majorityClockOffset(core, wall - now)) : ran;
  return Math.max(core.lastStamp, Math.floor(time));
}

function majorityClockOffset(core: Core, own: number): number {
  const { configuration } = core.log;
  const known = core.clocks.majority;
  if (known !== null && known.of === configuration && Math.abs(known.own - own) < 1) return known.ahead;
  const ahead = computeMajorityClockOffset(core, own);
  core.clocks.majority = { ahead, own, of: configuration };
  return ahead;
}

function computeMajorityClockOffset({ clocks, log, options }: Core, own: number): number {
  return quorumValue(log.configuration, (key) => {
    if (key === options.self) return own;
    const reported = clocks.peers.get(key);
    // A peer that sends no clock is assumed to agree with the leader. A peer that has not been heard since
    // the election does not count towards the majority that a time jump needs.
    return reported === null ? own : (reported ?? Number.NEGATIVE_INFINITY);
  });
}

/**
 * Leader only: true if every voter that has replied sends its clock. Otherwise group time may reflect only
 * this node's clock, which may be wrong.
 */
export function votersSendClocks({ clocks, log }: Core): boolean {
  return votersOf(log.configuration).every((key) => clocks.peers.get(key) !== null);
}

/**
 * Called by the leader for each heartbeat round that announces the time. Makes the current group time a lower
 * bound for all later group times, whatever the clocks report later.
 */
export function advanceTimeReference(core: Core): void {
  core.clocks.announcedAt = core.now;
  noteTime(core, groupTime(core, core.now, core.wall));
}

/**
 * Returns true if the wall clock was set, or the host slept, since the last step. The peers' clocks may have
 * jumped too.
 */
export function clockJumped({ clocks, now, wall }: Core): boolean {
  const before = clocks.own;
  clocks.own = wall - now;
  return Math.abs(clocks.own - before) > JUMP_MS;
}

/**
 * Returns true if a heartbeat round is due just to fetch the peers' clocks. They can move group time if this
 * node's clock is ahead of it, and calendar time if this node's clock is behind.
 */
export function isClockRequestDue(core: Core): boolean {
  const { clocks, now, wall } = core;
  if (now < clocks.askedAt + CLOCK_REQUEST_INTERVAL_MS) return false;
  const aheadMs = wall - groupTime(core, now, wall);
  const use = core.options.clockUse?.() ?? 'none';
  // A quiescent group with epochs asks earlier, so that it follows drift before that would count as a step.
  const isAhead = aheadMs >= CLOCK_SKEW_THRESHOLD_MS / (use === 'epochs' ? 2 : 1);
  const isBehind = use !== 'none' && aheadMs <= -CLOCK_SKEW_THRESHOLD_MS;
  if (!isAhead && !isBehind) return false;
  clocks.askedAt = now;
  return true;
}

/** Returns true if {@link groupTime} is based on recent information. */
export function knowsTime({ role, clocks }: Core, now: number): boolean {
  return role === 'leader' || now < clocks.announcedAt + LEADER_TIME_TTL_MS;
}
