import type { BondPulse, Clock, MemberKey } from '@smalti/core';
import { type ElectionTiming, keepaliveIntervalMs, quiescentTimerGrainMs } from '../engine/timing.ts';

/** The time at which a peer's keepalive, or its confirmation of our keepalive, arrived. */
export interface KeepaliveArrival {
  readonly peer: MemberKey;
  readonly at: number;
}

interface QuiescentLink {
  readonly keepalive: BondPulse;
  /** The latest arrival time that was reported to the engine. */
  reportedAt: number;
}

const NO_ARRIVALS: readonly KeepaliveArrival[] = [];

/**
 * Manages the connection keepalives that replace heartbeats in a quiescent group. The engine learns of them
 * only just before each step, so an idle group costs nothing except its periodic checks.
 */
export class Keepalives {
  readonly #clock: Clock;
  readonly #intervalMs: number;
  readonly #timerGrainMs: number;
  readonly #confirmMs: number;
  readonly #keepaliveOf: (peer: MemberKey) => BondPulse | null;
  readonly #followerLinks = new Map<MemberKey, QuiescentLink>();
  #leaderLink: { readonly leader: MemberKey; readonly link: QuiescentLink } | null = null;

  /**
   * @param confirmMs how long the transport confirms keepalives without any action by this group. This time
   * must exceed the group's longest idle time.
   */
  constructor(
    clock: Clock,
    timing: ElectionTiming,
    confirmMs: number,
    keepaliveOf: (peer: MemberKey) => BondPulse | null,
  ) {
    this.#clock = clock;
    this.#intervalMs = keepaliveIntervalMs(timing);
    this.#timerGrainMs = quiescentTimerGrainMs(timing);
    this.#confirmMs = confirmMs;
    this.#keepaliveOf = keepaliveOf;
  }

  /** Leader only: replaces heartbeats to this follower with keepalives. */
  sendTo(to: MemberKey, forMs: number): void {
    const keepalive = this.#keepaliveOf(to);
    if (keepalive === null) return;
    const now = this.#clock.now();
    if (this.#followerLinks.get(to)?.keepalive !== keepalive)
      this.#followerLinks.set(to, { keepalive, reportedAt: now });
    keepalive.beat(this.#intervalMs, now + forMs);
  }

  /** Follower only: accepts this leader's keepalives as heartbeats. */
  acceptFrom(under: MemberKey): void {
    const keepalive = this.#keepaliveOf(under);
    if (keepalive === null) return;
    const now = this.#clock.now();
    this.#leaderLink = { leader: under, link: { keepalive, reportedAt: now } };
    keepalive.confirm(now + this.#confirmMs);
  }

  /** Ends the quiescence after a change of role, term or leader, or when the group ends. */
  end(): void {
    for (const { keepalive } of this.#followerLinks.values()) keepalive.still();
    this.#followerLinks.clear();
    this.#leaderLink?.link.keepalive.object();
    this.#leaderLink = null;
  }

  /**
   * Returns the time at which the timer for a deadline should fire. In a quiescent group the time is rounded
   * up, so that many groups wake together: waking the process costs more than the check itself. A deadline
   * before the next keepalive is left as it is.
   */
  wakeTime(dueMs: number): number {
    if (this.#leaderLink === null && this.#followerLinks.size === 0) return dueMs;
    if (dueMs < this.#clock.now() + this.#intervalMs) return dueMs;
    // With `Math.ceil`, floating-point errors could delay a deadline that lies on the grid, or give a time
    // before the deadline.
    const nearest = Math.round(dueMs / this.#timerGrainMs);
    return (nearest * this.#timerGrainMs >= dueMs ? nearest : nearest + 1) * this.#timerGrainMs;
  }

  /** Returns the keepalives and confirmations that have arrived since the last call. */
  takeArrivals(): readonly KeepaliveArrival[] {
    if (this.#leaderLink !== null) {
      const { leader, link } = this.#leaderLink;
      const { heardAt } = link.keepalive;
      if (heardAt <= link.reportedAt) return NO_ARRIVALS;
      link.reportedAt = heardAt;
      link.keepalive.confirm(this.#clock.now() + this.#confirmMs);
      return [{ peer: leader, at: heardAt }];
    }
    if (this.#followerLinks.size === 0) return NO_ARRIVALS;
    let arrivals: KeepaliveArrival[] | null = null;
    this.#followerLinks.forEach((link, peer) => {
      const { answeredAt } = link.keepalive;
      if (answeredAt <= link.reportedAt) return;
      link.reportedAt = answeredAt;
      arrivals ??= [];
      arrivals.push({ peer, at: answeredAt });
    });
    return arrivals ?? NO_ARRIVALS;
  }
}
