import type { Index, MemberKey } from '@smalti/core';
import { memberId } from '@smalti/core/internal';
import { type Core, emitLogLine } from '../state/core.ts';
import { hasQuorum, votersOf } from '../state/quorum.ts';
import { type LongPause, newDiskWindow, newLoopWindow } from '../state/substates.ts';
import { longPauseMs, relatedPausesMs, slowDelayMs, timingScale } from '../timing.ts';
import { beginTransfer, isResponsive, recentPause } from './transfer.ts';

/*
 * A leader whose disk or event loop is persistently slow delays every write, so it transfers leadership. It
 * measures itself and its followers over a window, from messages that it exchanges anyway. A needless
 * transfer is worse than a late one, hence:
 * - the followers must have been fast in the same window, and must form a quorum without the leader;
 * - a node attempts a transfer at most once per cooldown;
 * - the slowness may come from the load of leading, which moves to the successor. So a successor does not
 * transfer leadership for a slow event loop until its loop has once been healthy while leading, or until it
 * has led for a long time.
 */

/** The shortest windows over which the disk and the event loop are judged. */
const DISK_WINDOW_MS = 5_000;
const LOOP_WINDOW_MS = 10_000;
/** A measurement window counts as slow only if it has this many slow samples. */
const MIN_SLOW_SAMPLES = 5;
/** A follower is fast if it acknowledges a write this many times sooner than the leader's disk. */
const MIN_SPEEDUP = 4;
/** A follower counts as fast only if it was fast in this share of the samples. */
const MIN_FAST_SHARE = 0.8;
/**
 * An event loop is slow if it is blocked for this share of a window, and healthy below
 * `MAX_HEALTHY_BLOCKED_SHARE`.
 */
const MIN_SLOW_BLOCKED_SHARE = 1 / 3;
const MAX_HEALTHY_BLOCKED_SHARE = 1 / 20;
/**
 * The minimum time between two leadership transfers by one node. The status shows the reason for the same
 * length of time.
 */
const COOLDOWN_MS = 60_000;
/**
 * After a leadership transfer, the new leader keeps leading for this long even if its event loop has never
 * been healthy.
 */
const SUCCESSOR_HOLD_MS = 600_000;

/** Scales one of the durations above to the election timeout. */
function scaleToTimeout(core: Core, ms: number): number {
  return ms * timingScale(core.options.electionMinMs);
}

/** Starts the measurements of a new leader. */
export function beginMeasuring({ slowness, now }: Core): void {
  slowness.write = null;
  slowness.disk = null;
  slowness.loop = newLoopWindow(now);
}

/** Records that this node is taking over by a leadership transfer. */
export function noteSuccession(core: Core): void {
  core.slowness.successor = {
    term: core.term,
    holdUntil: core.now + scaleToTimeout(core, SUCCESSOR_HOLD_MS),
  };
}

/** Returns why this node was recently found to be a slow leader, and what it did about that; or null. */
export function describeSlowness({ slowness: { finding }, now }: Core): string | null {
  return finding !== null && now < finding.until ? finding.text : null;
}

// The disk

/** Times the entries that were just proposed, unless an earlier write is still being timed. */
export function timeWrite({ slowness, log, now }: Core): void {
  if (slowness.write !== null) return;
  slowness.write = { index: log.last.index, at: now };
  slowness.ackMs.clear();
}

/** Records when a follower first acknowledges the write that is being timed. */
export function timeAck({ slowness: { write, ackMs }, now }: Core, from: MemberKey, match: Index): void {
  if (write !== null && match >= write.index && !ackMs.has(from)) ackMs.set(from, now - write.at);
}

/**
 * Called when a write of the leader has completed. Once a measurement window is complete, decides whether the
 * disk is slow.
 */
export function checkDiskSpeed(core: Core): void {
  const { slowness, now } = core;
  const { write } = slowness;
  if (write === null || core.disk.durable < write.index) return;
  slowness.write = null;
  const slowMs = slowDelayMs(core.options);
  const tookMs = now - write.at;
  if (tookMs >= slowMs) slowness.disk ??= newDiskWindow(write.at);
  const window = slowness.disk;
  if (window === null) return;
  window.writes += 1;
  window.totalMs += tookMs;
  if (tookMs >= slowMs) {
    window.slowWrites += 1;
    for (const [key, ackMs] of slowness.ackMs) {
      if (ackMs * MIN_SPEEDUP <= tookMs) window.fastAcks.set(key, (window.fastAcks.get(key) ?? 0) + 1);
    }
  }
  const meanMs = window.totalMs / window.writes;
  const isFull =
    window.slowWrites >= MIN_SLOW_SAMPLES && now >= window.since + scaleToTimeout(core, DISK_WINDOW_MS);
  if (meanMs < slowMs || isFull) slowness.disk = null;
  if (meanMs < slowMs || !isFull) return;
  const fast = [...window.fastAcks].filter(([, count]) => count >= MIN_FAST_SHARE * window.slowWrites);
  const reason = `disk is slow: writes took ${Math.round(meanMs)} ms on average`;
  // If no follower is faster, either the disks are equally slow or the disk is not the cause of the delay.
  if (fast.length > 0) transferToFaster(core, reason, new Set(fast.map(([key]) => key)));
}

// The event loop

/** Times the round of heartbeats that was just sent. */
export function timeRound(core: Core, lateMs: number): void {
  const { loop } = core.slowness;
  const isLate = lateMs >= slowDelayMs(core.options);
  loop.rounds += 1;
  if (isLate) loop.lateRounds += 1;
  loop.round = { number: core.round, at: core.now, isLate };
}

/**
 * Records how late a follower first answered the round that is being timed. The time of arrival would include
 * this node's own delay, so the follower's clock is used. That clock's offset is unknown, but constant: only
 * the differences between samples count.
 */
export function timeHeartbeatReply(
  { slowness: { loop } }: Core,
  from: MemberKey,
  round: number,
  clock: number | undefined,
): void {
  if (clock === undefined || loop.round?.number !== round) return;
  const delays = loop.replyDelays.get(from) ?? [];
  delays.push({ ms: clock - loop.round.at, isRoundLate: loop.round.isLate });
  loop.replyDelays.set(from, delays);
}

/**
 * Called when heartbeats are due, with the time by which they are late. Once a measurement window is
 * complete, decides whether the event loop is slow.
 */
export function checkEventLoop(core: Core, lateMs: number): void {
  const { slowness, now } = core;
  const window = slowness.loop;
  if (lateMs >= slowDelayMs(core.options)) {
    window.lateHeartbeats += 1;
    window.blockedMs += lateMs;
  }
  checkRepeatedPause(core, lateMs);
  if (now < window.since + scaleToTimeout(core, LOOP_WINDOW_MS)) return;
  const blockedShare = window.blockedMs / (now - window.since);
  if (blockedShare < MAX_HEALTHY_BLOCKED_SHARE) slowness.successor = null;
  if (blockedShare >= MIN_SLOW_BLOCKED_SHARE && window.lateHeartbeats >= MIN_SLOW_SAMPLES) {
    const reason = `event loop is slow: it was blocked for ${Math.round(100 * blockedShare)}% of the time`;
    const fast = responsiveFollowers(core);
    if (fast.size > 0) transferToFaster(core, reason, fast, isNewSuccessor(core));
  }
  slowness.loop = newLoopWindow(now);
}

/**
 * Returns the followers that answered most heartbeats of this window about as quickly as they ever did. That
 * must also hold for the late heartbeats alone, or followers that became busy together with the leader would
 * be judged by the time before.
 */
function responsiveFollowers(core: Core): ReadonlySet<MemberKey> {
  const { replyDelays, rounds, lateRounds } = core.slowness.loop;
  const responsive = new Set<MemberKey>();
  for (const [key, delays] of replyDelays) {
    const limit = Math.min(...delays.map(({ ms }) => ms)) + slowDelayMs(core.options) / 2;
    const prompt = delays.filter(({ ms }) => ms <= limit);
    if (prompt.length < Math.max(MIN_SLOW_SAMPLES, MIN_FAST_SHARE * rounds)) continue;
    if (prompt.filter(({ isRoundLate }) => isRoundLate).length >= MIN_FAST_SHARE * lateRounds)
      responsive.add(key);
  }
  return responsive;
}

/**
 * A leader that pauses for half an election timeout twice in a short while is about to be deposed, and cannot
 * wait for a whole measurement window.
 */
function checkRepeatedPause(core: Core, lateMs: number): void {
  const { slowness, options, now } = core;
  if (lateMs < longPauseMs(options)) return;
  const again = slowness.pause !== null && now < slowness.pause.endedAt + relatedPausesMs(options);
  slowness.pause = { endedAt: now, ms: lateMs, steady: new Set() };
  if (!again) return;
  const responsive = [...core.peers.keys()].filter((key) => isResponsive(core, key));
  transferToFaster(core, describePauses(slowness.pause), new Set(responsive), isNewSuccessor(core));
}

/**
 * Records that a follower has kept running through this leader's pauses. After a pause of a whole election
 * timeout, no follower counts as responsive, so only these reports show that another node would do better.
 */
export function noteSteadyFollower(core: Core, from: MemberKey): void {
  const pause = recentPause(core);
  if (pause === null || pause.steady.has(from)) return;
  pause.steady.add(from);
  if (hasQuorum(core.log.configuration, (key) => pause.steady.has(key)))
    transferToFaster(core, describePauses(pause), pause.steady, isNewSuccessor(core));
}

function describePauses({ ms }: LongPause): string {
  return `event loop was blocked repeatedly, last for ${Math.round(ms)} ms`;
}

function isNewSuccessor({ slowness: { successor }, term, now }: Core): boolean {
  return successor?.term === term && now < successor.holdUntil;
}

// The decision

/**
 * Transfers leadership to one of the `fast` followers if that is likely to help, and records the reason for
 * the status. The reason is in words that follow "its".
 *
 * @param mayBeLoad true if the slowness may be caused by the load of leading.
 */
function transferToFaster(core: Core, reason: string, fast: ReadonlySet<MemberKey>, mayBeLoad = false): void {
  const { slowness, transfer, now } = core;
  const isSoleVoter = votersOf(core.log.configuration).every((key) => key === core.options.self);
  if (transfer !== null || isSoleVoter) return;
  const isFast = (key: MemberKey): boolean => fast.has(key);
  const until = now + scaleToTimeout(core, COOLDOWN_MS);
  let obstacle: string | null;
  if (mayBeLoad) obstacle = 'it has been slow since it took over, so the group is probably overloaded';
  else if (now < slowness.cooldownUntil) obstacle = 'it has started a transfer recently';
  else if (!hasQuorum(core.log.configuration, isFast))
    obstacle = 'the faster voters do not form a quorum without it';
  else obstacle = beginTransfer(core, null, isFast);
  const successor = core.transfer?.to;
  const text =
    successor === undefined
      ? `staying leader although its ${reason}; ${obstacle}`
      : `chose ${memberId(successor)} as the next leader because this node's ${reason}`;
  if (successor !== undefined || describeSlowness(core) === null) emitLogLine(core, 'warn', text);
  if (successor !== undefined) slowness.cooldownUntil = until;
  slowness.finding = { text, until };
}
