/*
 * The default heartbeat interval and election timeouts, the rules that relate them, and the durations that
 * are derived from the election timeouts. All durations are in milliseconds. A wait of exactly one timeout
 * uses `electionMinMs` or `electionMaxMs` directly.
 */

/** The heartbeat interval, and the range of the random election timeout. */
export interface ElectionTiming {
  /** The interval between a leader's heartbeats, in milliseconds. */
  readonly heartbeatMs: number;
  /** The minimum of the random election timeout, in milliseconds. */
  readonly electionMinMs: number;
  /** The maximum of the random election timeout, in milliseconds. */
  readonly electionMaxMs: number;
}

/** A timeout that does not fit the other values. */
export interface TimingConflict {
  readonly option: 'electionMinMs' | 'electionMaxMs';
  readonly value: number;
  /** The rule, in words that follow "must be" and end with the name of another option. */
  readonly rule: string;
  /** The value of that other option. */
  readonly otherValue: number;
}

const DEFAULT_HEARTBEAT_MS = 100;
const DEFAULT_ELECTION_MIN_MS = 1_000;

/** Returns the given values, with defaults for the missing ones. It validates nothing. */
export function withTimingDefaults(given: Partial<ElectionTiming>): ElectionTiming {
  const heartbeatMs = given.heartbeatMs ?? DEFAULT_HEARTBEAT_MS;
  const electionMinMs = given.electionMinMs ?? DEFAULT_ELECTION_MIN_MS;
  const electionMaxMs = given.electionMaxMs ?? 2 * electionMinMs;
  return { heartbeatMs, electionMinMs, electionMaxMs };
}

/** Fills in the defaults, and returns the first rule that the timeouts break; null if they break none. */
export function findTimingConflict(given: Partial<ElectionTiming>): TimingConflict | null {
  const { heartbeatMs, electionMinMs, electionMaxMs } = withTimingDefaults(given);
  if (electionMinMs < 3 * heartbeatMs) {
    const rule = 'at least three times heartbeatMs';
    return { option: 'electionMinMs', value: electionMinMs, rule, otherValue: heartbeatMs };
  }
  if (electionMaxMs <= electionMinMs) {
    const rule = 'more than electionMinMs';
    return { option: 'electionMaxMs', value: electionMaxMs, rule, otherValue: electionMinMs };
  }
  return null;
}

/**
 * Returns the factor by which to scale time limits that were chosen for the default election timeout. It is
 * `electionMinMs` divided by its default, but at least 1.
 */
export function timingScale(electionMinMs: number = DEFAULT_ELECTION_MIN_MS): number {
  return Math.max(1, electionMinMs / DEFAULT_ELECTION_MIN_MS);
}

// Leadership

/**
 * Returns the duration of a leader lease: the time for which voters reject other candidates, minus the
 * allowance for clock drift.
 */
export function leaderLeaseMs({ electionMinMs }: ElectionTiming, maxDriftRatio: number): number {
  return electionMinMs * (1 - maxDriftRatio);
}

/** Returns how long a leader that has stepped down lets other nodes campaign first. */
export function stepDownBackoffMs({ electionMaxMs }: ElectionTiming): number {
  return 2 * electionMaxMs;
}

/**
 * Returns how long a candidate counts votes after it has requested them. This limit and
 * {@link maxQuorumSilenceMs} keep a node from relying on a voter that has since been restored from an older
 * copy: see docs/internals/voting-model.md.
 */
export function ballotLifetimeMs({ electionMaxMs }: ElectionTiming): number {
  return 3 * electionMaxMs;
}

/**
 * Returns how long a leader waits for its successor, which must store the end of the log and a vote first.
 * That takes up to four writes. If the leader appended entries meanwhile, the successor would depose it, and
 * then lose the election.
 *
 * @param stepMs how long the leader's last write took, or the pause from which it has just resumed.
 */
export function transferLimitMs(timing: ElectionTiming, stepMs: number): number {
  return Math.min(Math.max(timing.electionMinMs, 4 * stepMs), ballotLifetimeMs(timing));
}

/** Returns the longest time for which a paused leader keeps leading after its last contact with a quorum. */
export function maxQuorumSilenceMs({ electionMinMs, electionMaxMs }: ElectionTiming): number {
  return electionMinMs + electionMaxMs;
}

/** Returns the delay of a heartbeat from which a leader concludes that its process was paused. */
export function minPauseMs({ heartbeatMs }: ElectionTiming): number {
  return heartbeatMs / 2;
}

/** Returns how long a node whose directory may be an old copy waits for the other voters before it leads. */
export function awaitVotersMs({ electionMinMs }: ElectionTiming): number {
  return 2 * electionMinMs;
}

/** Returns the length from which an event loop pause puts a leader at risk of being deposed. */
export function longPauseMs({ electionMinMs }: ElectionTiming): number {
  return electionMinMs / 2;
}

/** Returns the time within which two long event loop pauses count as related. */
export function relatedPausesMs({ electionMaxMs }: ElectionTiming): number {
  return 10 * electionMaxMs;
}

/**
 * Returns the time within which a leader's next long silence must end for its followers to count the silences
 * as recurring.
 */
export function recurringSilenceMs({ electionMinMs }: ElectionTiming): number {
  return 3 * electionMinMs;
}

/** Returns the delay from which a write or a timer counts as slow. */
export function slowDelayMs({ electionMinMs }: ElectionTiming): number {
  return 100 * timingScale(electionMinMs);
}

/** Returns the time between two samples of a node's progress. */
export function progressSampleMs({ electionMinMs }: ElectionTiming): number {
  return electionMinMs / 2;
}

// Quiescence

/**
 * Returns the time of a leader's next check of a quiescent group. A pause that could cost the leader its
 * quorum must make that check late, or it would go unnoticed. The time lies on the timers' grid, so that
 * their rounding does not look like a pause.
 */
export function nextQuiescenceCheckAt(timing: ElectionTiming, now: number): number {
  const grainMs = quiescentTimerGrainMs(timing);
  const latest = now + timing.electionMinMs - 2 * keepaliveIntervalMs(timing);
  return Math.round(latest / grainMs) * grainMs;
}

/** Returns the granularity of timers in a quiescent group. */
export function quiescentTimerGrainMs(timing: ElectionTiming): number {
  return keepaliveIntervalMs(timing) / 2;
}

/**
 * Returns the time between the keepalives of a quiescent group. Several may be lost without causing an
 * election.
 */
export function keepaliveIntervalMs({ heartbeatMs, electionMinMs }: ElectionTiming): number {
  return Math.max(heartbeatMs, electionMinMs / 6);
}

/**
 * Returns how long keepalives continue after the leader has checked a quiescent group. That is longer than
 * the time between checks.
 */
export function keepaliveDurationMs({ electionMinMs }: ElectionTiming): number {
  return electionMinMs * (9 / 10);
}

/** Returns how long keepalives may go unconfirmed before the leader falls back to heartbeats. */
export function keepaliveTimeoutMs({ electionMinMs }: ElectionTiming): number {
  return electionMinMs / 2;
}

// Prepared commands, such as scripts

/** Returns how long the leader may take to prepare one command. */
export function prepareLimitMs({ electionMinMs }: ElectionTiming): number {
  return electionMinMs / 4;
}

/**
 * Returns the same limit for a command that can run again as a slow command. A pause of this length does not
 * count as a slow event loop.
 */
export function inlinePrepareLimitMs({ electionMinMs }: ElectionTiming): number {
  return electionMinMs * 0.08;
}

/** Returns how long a slow command may run, unless its preparer sets a limit. */
export function slowCommandLimitMs(timing: ElectionTiming): number {
  return Math.max(2_000, prepareLimitMs(timing));
}

// Membership

/** Returns the interval at which membership requests are repeated and pending changes are checked. */
export function membershipRetryMs({ heartbeatMs, electionMinMs }: ElectionTiming): number {
  return Math.max(heartbeatMs, electionMinMs / 4);
}

/** Returns how long the leader's refusal of a departure may take to reach the member. */
export function refusalDeliveryMs({ electionMinMs }: ElectionTiming): number {
  return electionMinMs / 2;
}

/** Returns how long `close()` waits for its membership change while the group makes no progress. */
export function closeStallMs({ electionMinMs }: ElectionTiming): number {
  return 3 * electionMinMs;
}

/**
 * Returns the same limit for an ephemeral member, whose vote is lost if it gives up during a network fault,
 * an election, a commit or a catch-up.
 */
export function voterCloseStallMs({ electionMinMs }: ElectionTiming): number {
  return 15 * electionMinMs;
}

/** Returns the longest time for which `close()` waits for its membership change. */
export function closeLimitMs({ electionMinMs }: ElectionTiming): number {
  return 60 * electionMinMs;
}
