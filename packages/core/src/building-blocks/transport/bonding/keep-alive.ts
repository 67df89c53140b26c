import type { Clock, Timer } from '../../../ports/clock.ts';
import type { BondLimits } from './limits.ts';

/** The operations that the keepalive needs from a link. */
export interface MonitoredLink {
  received(): number;
  ping(): void;
  dead(silentMs: number): void;
}

/**
 * Detects links whose peer has silently disappeared. Any byte on the control lane counts as a sign of life,
 * so a large frame on a slow link is not mistaken for silence, and no pings are sent while whole frames
 * arrive.
 */
export class KeepAlive {
  readonly #clock: Clock;
  readonly #limits: BondLimits;
  readonly #link: MonitoredLink;
  #timer: Timer | null = null;
  #probeTimer: Timer | null = null;
  #receivedBytes = 0;
  #lastReceivedAt = 0;
  #tickedAt = 0;
  #isFrameArriving = false;

  constructor(clock: Clock, limits: BondLimits, link: MonitoredLink) {
    this.#clock = clock;
    this.#limits = limits;
    this.#link = link;
  }

  start(): void {
    if (this.#limits.pingMs <= 0) return;
    this.#lastReceivedAt = this.#tickedAt = this.#clock.now();
    this.#schedule();
  }

  /** Pings the peer, and declares the link dead unless something arrives within `probeMs`. */
  probe(): void {
    if (this.#probeTimer || this.#limits.pingMs <= 0) return;
    const before = this.#link.received();
    this.#link.ping();
    this.#probeTimer = this.#clock.setTimer(this.#limits.probeMs, () => {
      this.#probeTimer = null;
      if (this.#link.received() === before) this.#link.dead(this.#limits.probeMs);
    });
  }

  /**
   * Records that a slow frame is arriving on the control lane. The peer's pings wait behind it, so the peer
   * needs a sign of life unasked.
   */
  frameIsArriving(): void {
    this.#isFrameArriving = true;
  }

  stop(): void {
    this.#timer?.cancel();
    this.#probeTimer?.cancel();
    this.#timer = this.#probeTimer = null;
  }

  #schedule(): void {
    this.#timer = this.#clock.setTimer(this.#limits.pingMs / 2, () => this.#tick());
  }

  #tick(): void {
    const now = this.#clock.now();
    const received = this.#link.received();
    // A late tick means that this process was paused, which says nothing about the peer.
    if (received !== this.#receivedBytes || now - this.#tickedAt > this.#limits.pingMs)
      this.#lastReceivedAt = now;
    this.#receivedBytes = received;
    this.#tickedAt = now;
    const silent = now - this.#lastReceivedAt;
    if (silent >= this.#limits.deadMs) {
      this.stop();
      this.#link.dead(silent);
      return;
    }
    if (silent >= this.#limits.pingMs || this.#isFrameArriving) this.#link.ping();
    this.#isFrameArriving = false;
    this.#schedule();
  }
}
