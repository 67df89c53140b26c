import type { SimNode, Simulation } from '@smalti/simulator';

/**
 * The calendar follows corrected clocks within this time, because an idle leader asks for them every ten
 * seconds.
 */
export const CALENDAR_SETTLE_MS = 15_000;
/**
 * Calendar time may be ahead of right clocks by a second and a round trip, because the calendar offset grows
 * only in steps of a second.
 */
const MAX_CALENDAR_AHEAD_MS = 1_200;

/** Sets the wall clocks of the hosts, and remembers when any was wrong. All times are virtual time. */
export class WallClocks {
  readonly #sim: Simulation;
  readonly #skewedHosts = new Set<SimNode>();
  #wasAheadAt = Number.NEGATIVE_INFINITY;
  #wasBehindAt = Number.NEGATIVE_INFINITY;

  constructor(sim: Simulation) {
    this.#sim = sim;
  }

  set(host: SimNode, offsetMs: number): void {
    this.#recordSkew();
    host.wall.offset = offsetMs;
    if (offsetMs === 0) this.#skewedHosts.delete(host);
    else this.#skewedHosts.add(host);
  }

  correctAll(): void {
    for (const host of this.#skewedHosts) this.set(host, 0);
  }

  /**
   * Returns how far the calendar may have been ahead of the true time at any moment from `since` on; infinity
   * if there is no limit.
   */
  maxAheadMs(since: number): number {
    this.#recordSkew();
    if (this.#wasAheadAt === Number.NEGATIVE_INFINITY) return 0;
    return this.#wasAheadAt + CALENDAR_SETTLE_MS <= since ? MAX_CALENDAR_AHEAD_MS : Number.POSITIVE_INFINITY;
  }

  /** Returns true if a slow clock may have held the calendar back at any moment from `since` on. */
  mayBeBehind(since: number): boolean {
    this.#recordSkew();
    return this.#wasBehindAt + CALENDAR_SETTLE_MS > since;
  }

  #recordSkew(): void {
    for (const { wall } of this.#skewedHosts) {
      if (wall.offset > 0) this.#wasAheadAt = this.#sim.now;
      else this.#wasBehindAt = this.#sim.now;
    }
  }
}
