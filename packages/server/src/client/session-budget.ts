/** A token bucket for new client sessions. */
class Bucket {
  readonly #burst: number;
  readonly #intervalMs: number;
  /** The time at which the bucket will be full again. */
  fullAt = Number.NEGATIVE_INFINITY;

  constructor(burst: number, intervalMs: number) {
    this.#burst = burst;
    this.#intervalMs = intervalMs;
  }

  /** Takes a token, and returns the milliseconds until it may be used. */
  take(now: number): number {
    this.fullAt = Math.max(this.fullAt, now) + this.#intervalMs;
    return Math.max(0, this.fullAt - now - this.#burst * this.#intervalMs);
  }

  refund(): void {
    this.fullAt -= this.#intervalMs;
  }
}

const SESSION_BURST = 10_000;
const SESSION_INTERVAL_MS = 10;
/** The holder of a ticket may use a tenth of the node's budget for new client sessions. */
const HOLDERS_PER_BUDGET = 10;
/** The interval at which the token buckets of ticket holders are removed if they have refilled completely. */
const SWEEP_MS = 60_000;

/** Limits the rate of new client sessions. The session table is bounded, so a flood of new sessions would evict the sessions in use. */
export class SessionBudget {
  readonly #node = new Bucket(SESSION_BURST, SESSION_INTERVAL_MS);
  readonly #holders = new Map<string, Bucket>();
  #sweptAt = Number.NEGATIVE_INFINITY;

  /**
   * Takes a token, and returns the milliseconds until it may be used.
   * @param principal is empty for a client without a ticket.
   */
  take(now: number, principal: string): number {
    if (principal === '') return this.#node.take(now);
    if (now >= this.#sweptAt + SWEEP_MS) {
      this.#sweptAt = now;
      for (const [name, { fullAt }] of this.#holders) if (fullAt <= now) this.#holders.delete(name);
    }
    const own =
      this.#holders.get(principal) ??
      new Bucket(SESSION_BURST / HOLDERS_PER_BUDGET, SESSION_INTERVAL_MS * HOLDERS_PER_BUDGET);
    this.#holders.set(principal, own);
    return Math.max(own.take(now), this.#node.take(now));
  }

  /** Refunds the token of a session that was closed, or never opened. */
  refund(principal: string): void {
    this.#node.refund();
    this.#holders.get(principal)?.refund();
  }
}
