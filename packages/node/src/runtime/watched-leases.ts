import type { ChunkName, Clock, SnapshotLease, SnapshotStore } from '@smalti/core';
import type { KvLease } from '../service/kv-checkpoints.ts';

/** A checkpoint lease and its expiry time, in milliseconds of the monotonic clock. */
interface HeldLease {
  readonly root: ChunkName | null;
  until: number;
}

/** Tracks the leases of a checkpoint store, which the store itself does not expose. */
export class WatchedLeases {
  readonly store: SnapshotStore;
  readonly #clock: Pick<Clock, 'now'>;
  readonly #heldLeases = new Set<HeldLease>();

  /**
   * @param store is changed in place. A wrapper would have to copy every optional member, and the runtime
   * would check it a second time.
   */
  constructor(store: SnapshotStore, clock: Pick<Clock, 'now'>) {
    this.store = store;
    this.#clock = clock;
    const lease = store.lease.bind(store);
    store.lease = (root, untilMs) => this.#track(lease(root, untilMs), { root, until: untilMs });
  }

  /** The active leases, in the order in which they were taken. */
  get leases(): readonly KvLease[] {
    const now = this.#forgetEnded();
    return [...this.#heldLeases].map(({ root, until }) => ({ root, leftMs: until - now }));
  }

  #track(lease: SnapshotLease, held: HeldLease): SnapshotLease {
    this.#forgetEnded();
    this.#heldLeases.add(held);
    return {
      root: held.root,
      renew: (until) => {
        lease.renew(until);
        if (held.until > this.#clock.now()) held.until = Math.max(held.until, until);
      },
      release: () => {
        lease.release();
        this.#heldLeases.delete(held);
      },
    };
  }

  /** Leases expire without notification, so drop the expired ones here. Returns the current time. */
  #forgetEnded(): number {
    const now = this.#clock.now();
    for (const held of this.#heldLeases) if (held.until <= now) this.#heldLeases.delete(held);
    return now;
  }
}
