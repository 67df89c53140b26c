import type { ChunkName, Clock, SnapshotLease, Timer } from '@smalti/core';
import type { ChunkIndex } from './chunk-index.ts';

/** A lease may never expire, and timers need not support longer delays than this. */
const DAY_MS = 86_400_000;

interface HeldLease {
  readonly root: ChunkName | null;
  /** The value of the chunk index's logical clock when the lease was taken. */
  readonly since: number;
  until: number;
}

/** The leases that protect chunks which no manifest references. */
export class Leases {
  readonly #clock: Clock;
  readonly #index: ChunkIndex;
  readonly #onChange: (root: ChunkName | null) => void;
  readonly #held = new Set<HeldLease>();
  #expiryTimer: Timer | null = null;
  #isStopped = false;

  /** `onChange` is called when a lease is taken, is released or has expired. */
  constructor(clock: Clock, index: ChunkIndex, onChange: (root: ChunkName | null) => void) {
    this.#clock = clock;
    this.#index = index;
    this.#onChange = onChange;
  }

  take(root: ChunkName | null, untilMs: number): SnapshotLease {
    this.#index.clock += 1;
    const held: HeldLease = { root, since: this.#index.clock, until: untilMs };
    this.#held.add(held);
    this.#onChange(root);
    this.#watchExpiry();
    return {
      root,
      renew: (until) => {
        this.#dropEnded();
        if (this.#held.has(held)) held.until = Math.max(held.until, until);
      },
      release: () => {
        if (this.#held.delete(held)) this.#onChange(root);
        this.#watchExpiry();
      },
    };
  }

  /** The roots of all leased trees. */
  get roots(): readonly ChunkName[] {
    this.#dropEnded();
    return [...this.#held].flatMap(({ root }) => root ?? []);
  }

  /**
   * Chunks put at or after this logical time are protected by a lease that names no root. It is Infinity if
   * there is no such lease.
   */
  get since(): number {
    this.#dropEnded();
    let min = Number.POSITIVE_INFINITY;
    for (const { root, since } of this.#held) if (root === null) min = Math.min(min, since);
    return min;
  }

  stop(): void {
    this.#isStopped = true;
    this.#expiryTimer?.cancel();
  }

  #watchExpiry(): void {
    this.#expiryTimer?.cancel();
    this.#dropEnded();
    if (this.#isStopped || this.#held.size === 0) return;
    const now = this.#clock.now();
    let delayMs = DAY_MS;
    for (const { until } of this.#held) if (until - now < delayMs) delayMs = until - now;
    this.#expiryTimer = this.#clock.setTimer(Math.max(1, delayMs), () => this.#watchExpiry());
  }

  #dropEnded(): void {
    const now = this.#clock.now();
    for (const held of this.#held)
      if (held.until <= now && this.#held.delete(held)) this.#onChange(held.root);
  }
}
