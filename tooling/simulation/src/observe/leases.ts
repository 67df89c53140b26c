import type { ChunkName, Cursor } from '@smalti/core';

/** A checkpoint, and the log after it, that a node retains for a peer's sync session. */
export interface Lease {
  readonly peer: string;
  readonly nonce: number;
  readonly at: Cursor;
  readonly root: ChunkName;
  readonly until: number;
  /** True if the lease is guaranteed regardless of other leases. Nodes may have little capacity for leases. */
  readonly promised: boolean;
}

/** A request for a lease. */
export type Asked = Omit<Lease, 'until' | 'promised'>;

/** The duration of a lease, and whether it is guaranteed. */
export interface LeaseTerms {
  readonly leaseMs: number;
  readonly promised: boolean;
}

/** Tracks the leases that each node must honour for its peers' sync sessions. */
export class Leases {
  readonly #of = new Map<string, Map<string, Lease>>();

  of(node: string, now: number): readonly Lease[] {
    return this.mayBeOf(node, now).filter(({ promised }) => promised);
  }

  /** Returns the leases that a node may hold, including those that are not guaranteed. */
  mayBeOf(node: string, now: number): readonly Lease[] {
    return [...(this.#of.get(node)?.values() ?? [])].filter(({ until }) => until > now);
  }

  /**
   * @param shows whether the node has the checkpoint and offers it to peers.
   * @param terms how long the lease lasts without renewal, in milliseconds, and whether that is guaranteed.
   */
  asked(node: string, lease: Asked, shows: boolean, now: number, { leaseMs, promised }: LeaseTerms): void {
    const held = this.#of.get(node) ?? new Map<string, Lease>();
    this.#of.set(node, held);
    const before = held.get(lease.peer);
    const goesOn = before?.nonce === lease.nonce && before.root === lease.root && before.until > now;
    if (shows || goesOn) held.set(lease.peer, { ...lease, promised, until: now + leaseMs });
    else held.delete(lease.peer);
  }

  released(node: string, { peer, nonce, root }: Pick<Lease, 'peer' | 'nonce' | 'root'>): void {
    const held = this.#of.get(node);
    const before = held?.get(peer);
    if (before?.nonce === nonce && before.root === root) held?.delete(peer);
  }

  ended(node: string): void {
    this.#of.delete(node);
  }
}
