import type { Core } from '../state/core.ts';

/*
 * Leader leases (Thesis §6.4.1), which are off if `leaseMs` is 0. Each voter that answered a round heard the
 * leader after the round began. The voter rejects all other candidates for `electionMinMs` after that,
 * whatever it receives and even if it restarts. No other leader can be elected in that time. So for that
 * time, minus an allowance for clock drift, the leader can answer reads alone.
 *
 * This is the only safety rule here that depends on clocks. The rates of the members' monotonic clocks must
 * differ by no more than the allowance over an election timeout, and no voter may have a lower
 * `electionMinMs` or have leases off.
 */

/** Renews the lease from the start time of a confirmed heartbeat round. */
export function renewLease(core: Core, since: number): void {
  const { term, leaseEndedIn } = core;
  if (core.options.leaseMs === 0 || leaseEndedIn === term) return;
  core.lease = { since, configuration: core.log.configuration, term };
}

/** Returns true if this node leads and holds a valid lease. */
export function holdsLease(core: Core): boolean {
  const { lease } = core;
  if (core.role !== 'leader' || lease === null || lease.term !== core.term) return false;
  // A new configuration has different quorums, whose members may not have heard from this leader.
  if (lease.configuration !== core.log.configuration) return false;
  return core.now < lease.since + core.options.leaseMs;
}

/**
 * Disables leases for the rest of this term, because voters do not honour them in an election that a
 * leadership transfer starts. Reads fall back to heartbeat rounds.
 */
export function endLease(core: Core): void {
  core.lease = null;
  core.leaseEndedIn = core.term;
}

/**
 * Returns true if a leader's lease may depend on this node, which must then not vote for another candidate.
 */
export function isBoundByLease(core: Core): boolean {
  return core.options.leaseMs > 0 && core.now < core.leaderContactAt + core.options.electionMinMs;
}

/** Returns true if a leader was heard so recently that no election is needed (Thesis §6.2, §9.6). */
export function leaderIsAlive(core: Core): boolean {
  if (core.role === 'leader' || isBoundByLease(core)) return true;
  return core.leader !== null && core.now < core.leaderContactAt + core.options.electionMinMs;
}
