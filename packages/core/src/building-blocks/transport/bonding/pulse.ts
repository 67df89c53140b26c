import type { BondPulse } from '../../../contracts/transport/transport.ts';

/** One bond's state in the coalesced heartbeats of its link. */
export class Pulse implements BondPulse {
  heardAt = Number.NEGATIVE_INFINITY;
  answeredAt = Number.NEGATIVE_INFINITY;
  /** Outgoing pulses (coalesced heartbeats) list this bond until this time. */
  beatUntil = Number.NEGATIVE_INFINITY;
  /**
   * The sequence number of the first pulse (coalesced heartbeat) that has listed this bond since `beat`
   * started the listing, or 0. Answers to earlier pulses do not apply to this bond.
   */
  firstNamed = 0;
  /** Incoming pulses (coalesced heartbeats) that list this bond are confirmed until this time. */
  confirmUntil = Number.NEGATIVE_INFINITY;
  readonly #onBegin: (pulse: Pulse, everyMs: number) => void;

  /** @param begin makes the link send pulses that list this bond. */
  constructor(begin: (pulse: Pulse, everyMs: number) => void) {
    this.#onBegin = begin;
  }

  beat(everyMs: number, untilMs: number): void {
    this.beatUntil = untilMs;
    this.#onBegin(this, everyMs);
  }

  still(): void {
    this.beatUntil = this.answeredAt = Number.NEGATIVE_INFINITY;
    this.firstNamed = 0;
  }

  confirm(untilMs: number): void {
    this.confirmUntil = untilMs;
  }

  object(): void {
    this.confirmUntil = this.heardAt = Number.NEGATIVE_INFINITY;
  }
}
