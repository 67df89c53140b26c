import type { ChunkName, Cursor } from '@smalti/core';

/** A checkpoint, and the log after it, that a node retains for a peer's sync session. */
export interface Lease {
  readonly peer: string;
  readonly nonce: number;
  readonly at: Cursor;
  readonly root: ChunkName;
  readonly until: number;
  /**
   * True if the lease is guaranteed regardless of other leases. Nodes may have little capacity for leases.
   */
  readonly isGuaranteed: boolean;
}

/** A request for a lease. */
export type LeaseRequest = Omit<Lease, 'until' | 'isGuaranteed'>;

/** The duration of a lease, and whether it is guaranteed. */
export interface LeaseTerms {
  readonly leaseMs: number;
  readonly isGuaranteed: boolean;
}

/** Tracks the leases that each node must honour for its peers' sync sessions. */
export class Leases {
  readonly #byNode = new Map<string, Map<string, Lease>>();

  guaranteedBy(node: string, now: number): readonly Lease[] {
    return this.possiblyHeldBy(node, now).filter(({ isGuaranteed }) => isGuaranteed);
  }

  /** Returns the leases that a node may hold, including those that are not guaranteed. */
  possiblyHeldBy(node: string, now: number): readonly Lease[] {
    return [...(this.#byNode.get(node)?.values() ?? [])].filter(({ until }) => until > now);
  }

  /**
   * @param shows whether the node has the checkpoint and offers it to peers.
   * @param terms how long the lease lasts without renewal, in milliseconds, and whether that is guaranteed.
   */
  requested(
    node: string,
    lease: LeaseRequest,
    shows: boolean,
    now: number,
    { leaseMs, isGuaranteed }: LeaseTerms,
  ): void {
    const held = this.#byNode.get(node) ?? new Map<string, Lease>();
    this.#byNode.set(node, held);
    const before = held.get(lease.peer);
    const goesOn = before?.nonce === lease.nonce && before.root === lease.root && before.until > now;
    if (shows || goesOn) held.set(lease.peer, { ...lease, isGuaranteed, until: now + leaseMs });
    else held.delete(lease.peer);
  }

  released(node: string, { peer, nonce, root }: Pick<Lease, 'peer' | 'nonce' | 'root'>): void {
    const held = this.#byNode.get(node);
    const before = held?.get(peer);
    if (before?.nonce === nonce && before.root === root) held?.delete(peer);
  }

  processEnded(node: string): void {
    this.#byNode.delete(node);
  }
}
