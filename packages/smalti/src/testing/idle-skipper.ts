import type { AnyStateMachine } from '@smalti/core';
import { serviceOf } from '@smalti/core-internal';
import { isKeyspace } from '@smalti/node/internal';
import type { Member } from '@smalti/node/internal/types';
import type { TestNode } from './test-node.ts';
import type { VirtualTime } from './virtual-time.ts';

/*
 * A skip suspends every host at once, as if they were virtual machines: the wall clocks move, while the
 * monotonic clocks and their timers stand still. Heartbeats, elections and lease renewals therefore notice
 * nothing. Group time follows the wall clocks, and the leader logs that jump, so that leases are extended by
 * it. The product does all of this by its ordinary rules for clocks that jump.
 *
 * This file decides when that is the same as waiting: nothing may be due within the skip, and every lease
 * must have a live holder.
 */

/** The interval between checks for idleness. */
const CHECK_INTERVAL_MS = 5_000;
/** The cluster must not have changed for this long, so that retries and reconnections have ended. */
const MIN_QUIET_MS = 15_000;
/**
 * The same while a node is down. The autopilot replaces a voter after a minute of silence, which does not
 * count skipped time.
 */
const MIN_DEGRADED_QUIET_MS = 65_000;
/**
 * A skip ends this long before the next event. In that time, clients learn the new time, and schedules are
 * declared again.
 */
const WARM_UP_MS = 25_000;
/** The registration of a lock's waiter lapses in a skip, and is renewed within a minute. */
const WAITERS_WARM_UP_MS = 65_000;
/** A lease whose end has moved by this much was renewed. A logged jump differs from its skip by less. */
const MIN_RENEWAL_MS = 1_000;

type AnyMember = Member<AnyStateMachine>;

/** What a cluster is waiting for. */
interface Outlook {
  /** Changes whenever anything happens other than heartbeats and renewals. */
  readonly signature: string;
  /** How much time may be skipped. */
  readonly idleMs: number;
  /** The group time at which each lease ends. */
  readonly leaseEnds: ReadonlyMap<string, number>;
}

/** Skips the time in which a healthy cluster would only exchange heartbeats and renew leases. */
export class IdleSkipper {
  readonly #time: VirtualTime;
  readonly #nodes: readonly TestNode[];
  #checkAt = 0;
  /** The first outlook with the current signature, and the monotonic time at which it was seen. */
  #quietPeriod: { readonly outlook: Outlook; readonly since: number } | null = null;
  /**
   * The remaining steps of a skip. Each runs when the events that the previous step caused have run, all at
   * one instant.
   */
  #skipSteps: (() => void)[] = [];
  /**
   * The time that was skipped since the log entry with this timestamp. The next entry will extend the leases
   * by it.
   */
  #unloggedSkip = { after: 0, ms: 0 };

  constructor(time: VirtualTime, nodes: readonly TestNode[]) {
    this.#time = time;
    this.#nodes = nodes;
  }

  /**
   * Called when no event is due, before the clock moves. Returns true if it has done a step of a skip, so
   * that the clock must wait.
   */
  step(): boolean {
    if (this.#skipSteps.length === 0) this.#planSkip();
    const step = this.#skipSteps.shift();
    step?.();
    return step !== undefined;
  }

  #planSkip(): void {
    const { now } = this.#time.simulation;
    // The default timeout of a call does not count skipped time, so a skip would prolong the call.
    if (now < this.#checkAt || this.#time.pendingCalls > 0) return;
    this.#checkAt = now + CHECK_INTERVAL_MS;
    const leader = this.#healthyLeader();
    if (leader === null || this.#skippableMs(leader) === 0) return;
    // A node compares its clock with group time at most once a second, and warns of a difference. The first
    // round uses up that comparison. The second round brings the voters' new clocks to the leader, and the
    // third brings the new group time to the followers.
    const round = (): void => startHeartbeatRound(leader);
    this.#skipSteps = [round, () => this.#skip(leader), round, round];
  }

  #skip(leader: AnyMember): void {
    const ms = this.#healthyLeader() === leader ? this.#skippableMs(leader) : 0;
    this.#quietPeriod = null;
    this.#unloggedSkip.ms += ms;
    this.#time.skip(ms);
  }

  /**
   * Returns the leader if all running nodes follow it, all running hosts reach each other, and none is
   * paused.
   */
  #healthyLeader(): AnyMember | null {
    const { nodes: hosts, network } = this.#time.simulation;
    const running = hosts.filter((host) => host.running).map(({ name }) => name);
    const members = this.#nodes.flatMap(({ process }) => process?.member ?? []);
    const leader = members.find(({ group }) => group.status().role === 'leader');
    const isHealthy =
      !hosts.some(({ process }) => this.#time.isPaused(process)) &&
      members.every(({ online, group }) => online && group.status().leader === leader?.node.id) &&
      running.every((from) => running.every((to) => !network.isCut(from, to)));
    if (isHealthy && leader !== undefined) return leader;
    this.#quietPeriod = null;
    return null;
  }

  /**
   * Returns 0 unless the cluster has been quiet for long enough, and every lease was renewed in that period.
   */
  #skippableMs(leader: AnyMember): number {
    const { now } = this.#time.simulation;
    const outlook = this.#computeOutlook(leader);
    if (this.#quietPeriod?.outlook.signature !== outlook.signature)
      this.#quietPeriod = { outlook, since: now };
    const { since, outlook: first } = this.#quietPeriod;
    const quietMs = this.#nodes.some(({ process }) => process === null)
      ? MIN_DEGRADED_QUIET_MS
      : MIN_QUIET_MS;
    // A follower of a crashed leader, or a leader without a majority, looks healthy for an election timeout.
    if (now - since < quietMs + 2 * (leader.electionMinMs ?? 0)) return 0;
    for (const [name, end] of outlook.leaseEnds)
      if (end < (first.leaseEnds.get(name) ?? end) + MIN_RENEWAL_MS) return 0;
    return Number.isFinite(outlook.idleMs) ? Math.max(0, Math.floor(outlook.idleMs)) : 0;
  }

  #computeOutlook({ machine, group }: AnyMember): Outlook {
    const time = this.#time;
    const now = group.time ?? 0;
    const { nextAt, leaseEnds, hasLockWaiters } = this.#readAgenda(machine, now);
    const hosts = time.simulation.nodes.map(({ process }) => (process.alive ? process.epoch : 0));
    const timerMs = time.nextTimerAt - time.now;
    const { term, members } = group.status();
    const roles = members.map(({ id, role }) => [id, role]);
    return {
      signature: JSON.stringify([hosts, term, roles, time.firedTimers, nextAt, ...leaseEnds.keys()]),
      idleMs: Math.min(timerMs, nextAt - now) - (hasLockWaiters ? WAITERS_WARM_UP_MS : WARM_UP_MS),
      leaseEnds,
    };
  }

  #readAgenda(machine: AnyStateMachine, now: number) {
    if (!isKeyspace(machine)) {
      const deadline = serviceOf(machine)?.nextTaskAt() ?? machine.nextDeadline?.() ?? Infinity;
      // A machine that handles jumps has leases of its own, and only the machine knows whether their holders
      // live.
      const nextAt = machine.timeJumped === undefined ? deadline : now;
      return { nextAt, leaseEnds: new Map<string, number>(), hasLockWaiters: false };
    }
    if (this.#unloggedSkip.after !== machine.time) this.#unloggedSkip = { after: machine.time, ms: 0 };
    const agenda = machine.agenda(now);
    const ends = [...agenda.leaseEnds].map(([name, end]) => [name, end + this.#unloggedSkip.ms] as const);
    return { ...agenda, leaseEnds: new Map(ends.filter(([, end]) => end > now)) };
  }
}

/**
 * Starts a linearizable read, which the leader confirms with heartbeats. It does not call the state machine.
 */
function startHeartbeatRound(leader: AnyMember): void {
  leader.group.readBarrier?.().catch(() => {});
}
