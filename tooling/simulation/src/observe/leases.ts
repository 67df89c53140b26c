import type { Cursor, PartName } from '@smalti/core';

/** A checkpoint that a node keeps for a session of a peer, and the log after it. */
export interface Lease {
  readonly peer: string;
  readonly nonce: number;
  readonly at: Cursor;
  readonly root: PartName;
  readonly until: number;
  /** Whatever else is kept: nodes may have little room for what they keep. */
  readonly promised: boolean;
}

/** What a node is asked to keep. */
export type Asked = Omit<Lease, 'until' | 'promised'>;

/** For how long, and how surely. */
export interface LeaseTerms {
  readonly leaseMs: number;
  readonly promised: boolean;
}

/** What each node has been asked to keep for sessions of its peers, and has to. */
export class Leases {
  readonly #of = new Map<string, Map<string, Lease>>();

  of(node: string, now: number): readonly Lease[] {
    return this.mayBeOf(node, now).filter(({ promised }) => promised);
  }

  /** And what may be kept besides. */
  mayBeOf(node: string, now: number): readonly Lease[] {
    return [...(this.#of.get(node)?.values() ?? [])].filter(({ until }) => until > now);
  }

  /**
   * @param shows the node has that checkpoint, and shows it to peers.
   * @param terms how long it is kept without a word of the session, in milliseconds, and whether that is promised.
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
