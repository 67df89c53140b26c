import type { ChunkName, Clock, SnapshotLease } from '@smalti/core';
import type { ChunkIndex } from './chunk-index.ts';

interface HeldLease {
  readonly root: ChunkName | null;
  /** The value of the chunk index's logical clock when the lease was taken. */
  readonly since: number;
  until: number;
}

/** The leases that protect chunks which no manifest references. */
export class Leases {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #index: ChunkIndex;
  readonly #onChange: () => void;
  readonly #held = new Set<HeldLease>();

  /** `onChange` is called when a lease is taken or released. */
  constructor(clock: Pick<Clock, 'now'>, index: ChunkIndex, onChange: () => void) {
    this.#clock = clock;
    this.#index = index;
    this.#onChange = onChange;
  }

  take(root: ChunkName | null, untilMs: number): SnapshotLease {
    this.#index.clock += 1;
    const held: HeldLease = { root, since: this.#index.clock, until: untilMs };
    this.#held.add(held);
    this.#onChange();
    return {
      root,
      renew: (until) => {
        this.#dropEnded();
        if (this.#held.has(held)) held.until = Math.max(held.until, until);
      },
      release: () => {
        if (this.#held.delete(held)) this.#onChange();
      },
    };
  }

  /** The roots of all leased trees. */
  get roots(): readonly ChunkName[] {
    this.#dropEnded();
    return [...this.#held].flatMap(({ root }) => root ?? []);
  }

  /** Chunks put at or after this logical time are protected by a lease that names no root. It is Infinity if there is no such lease. */
  get since(): number {
    this.#dropEnded();
    // This runs for every chunk in the store, so it avoids building arrays.
    let min = Number.POSITIVE_INFINITY;
    for (const { root, since } of this.#held) if (root === null) min = Math.min(min, since);
    return min;
  }

  /** The time at which the next lease expires, or null if there are no leases. */
  get nextEnd(): number | null {
    this.#dropEnded();
    return this.#held.size === 0 ? null : Math.min(...[...this.#held].map(({ until }) => until));
  }

  #dropEnded(): void {
    const now = this.#clock.now();
    for (const held of this.#held) if (held.until <= now) this.#held.delete(held);
  }
}
