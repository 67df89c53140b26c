import type { BondPulse, Clock, MemberKey } from '@smalti/core';

/** The time at which a peer's pulse (keepalive), or its confirmation of our pulse, arrived. */
export interface PulseArrival {
  readonly peer: MemberKey;
  readonly at: number;
}

interface Rest {
  readonly pulse: BondPulse;
  /** The latest arrival time that was reported to the engine. */
  reportedAt: number;
}

/** The granularity of timers in quiescent groups, as a share of the pulse (keepalive) interval. */
const TIMER_GRAIN_SHARE = 1 / 2;

const NOTHING: readonly PulseArrival[] = [];

/**
 * Manages the connection keepalives (pulses) that replace heartbeats in a quiescent group. The engine learns of them only just before
 * each step, so an idle group costs nothing except its periodic checks.
 */
export class Pulses {
  readonly #clock: Clock;
  readonly #everyMs: number;
  readonly #grainMs: number;
  readonly #confirmMs: number;
  readonly #pulseOf: (peer: MemberKey) => BondPulse | null;
  readonly #beating = new Map<MemberKey, Rest>();
  #under: { readonly leader: MemberKey; readonly rest: Rest } | null = null;

  /**
   * @param everyMs the interval between pulses.
   * @param confirmMs how long the transport confirms pulses without any action by this group. This time must exceed the group's longest idle time.
   */
  constructor(
    clock: Clock,
    everyMs: number,
    confirmMs: number,
    pulseOf: (peer: MemberKey) => BondPulse | null,
  ) {
    this.#clock = clock;
    this.#everyMs = everyMs;
    this.#grainMs = everyMs * TIMER_GRAIN_SHARE;
    this.#confirmMs = confirmMs;
    this.#pulseOf = pulseOf;
  }

  /** Leader only: replaces heartbeats to this follower with pulses (keepalives). */
  beat(to: MemberKey, forMs: number): void {
    const pulse = this.#pulseOf(to);
    if (pulse === null) return;
    const now = this.#clock.now();
    if (this.#beating.get(to)?.pulse !== pulse) this.#beating.set(to, { pulse, reportedAt: now });
    pulse.beat(this.#everyMs, now + forMs);
  }

  /** Follower only: accepts this leader's pulses (keepalives) as heartbeats. */
  rest(under: MemberKey): void {
    const pulse = this.#pulseOf(under);
    if (pulse === null) return;
    const now = this.#clock.now();
    this.#under = { leader: under, rest: { pulse, reportedAt: now } };
    pulse.confirm(now + this.#confirmMs);
  }

  /** Ends the quiescence after a change of role, term or leader, or when the group ends. */
  end(): void {
    for (const { pulse } of this.#beating.values()) pulse.still();
    this.#beating.clear();
    this.#under?.rest.pulse.object();
    this.#under = null;
  }

  /**
   * Returns the time at which the timer for a deadline should fire. In a quiescent group the time is rounded up, so that many groups
   * wake together: waking the process costs more than the check itself. A deadline before the next pulse is left as it is.
   */
  wakeTime(dueMs: number): number {
    if (this.#under === null && this.#beating.size === 0) return dueMs;
    if (dueMs < this.#clock.now() + this.#everyMs) return dueMs;
    // Floating-point rounding could give a time before the deadline, and the timer would then fire in an endless loop.
    return Math.max(dueMs, Math.ceil(dueMs / this.#grainMs) * this.#grainMs);
  }

  /** Returns the pulses (keepalives) and confirmations that have arrived since the last call. */
  news(): readonly PulseArrival[] {
    if (this.#under !== null) {
      const { leader, rest } = this.#under;
      const { heardAt } = rest.pulse;
      if (heardAt <= rest.reportedAt) return NOTHING;
      rest.reportedAt = heardAt;
      rest.pulse.confirm(this.#clock.now() + this.#confirmMs);
      return [{ peer: leader, at: heardAt }];
    }
    if (this.#beating.size === 0) return NOTHING;
    let news: PulseArrival[] | null = null;
    this.#beating.forEach((rest, peer) => {
      const { answeredAt } = rest.pulse;
      if (answeredAt <= rest.reportedAt) return;
      rest.reportedAt = answeredAt;
      news ??= [];
      news.push({ peer, at: answeredAt });
    });
    return news ?? NOTHING;
  }
}
