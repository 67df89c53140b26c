import {
  type Bond,
  type MemberKey,
  memberKey,
  type PeerId,
  type PeerIdentity,
  type Refusal,
} from '@smalti/core';
import type { RefusalStatus } from '../api/status.ts';
import type { Input } from '../engine/io.ts';

/** How many refusals are remembered for `status`. */
const MAX_REFUSALS = 16;

/** A group's bonds (peer connections) by member key, and its recently refused connections. */
export class Bonds {
  readonly #bonds = new Map<MemberKey, Bond>();
  /** The recently refused connections, oldest first. */
  #refusals: readonly RefusalStatus[] = [];
  /** A cache of the connected peers, in order of connection. Each change produces a new array. */
  #peers: readonly PeerIdentity[] | null = null;
  #peersSortedById: readonly PeerIdentity[] | null = null;

  add(bond: Bond): MemberKey {
    const key = keyOfBond(bond);
    this.#bonds.set(key, bond);
    this.#refusals = this.#refusals.filter((refusal) => !involvesPeer(refusal, bond.peer));
    this.#peers = this.#peersSortedById = null;
    return key;
  }

  /** Returns false if another bond has already replaced this one. */
  remove(bond: Bond): boolean {
    const key = keyOfBond(bond);
    if (this.#bonds.get(key) !== bond) return false;
    this.#peers = this.#peersSortedById = null;
    return this.#bonds.delete(key);
  }

  get(key: MemberKey): Bond | undefined {
    return this.#bonds.get(key);
  }

  entries(): [MemberKey, Bond][] {
    return [...this.#bonds];
  }

  /** Reports all existing bonds to an engine. */
  reportAll(step: (input: Input) => void): void {
    for (const bond of this.#bonds.values()) step(bondedInput(bond));
  }

  get peers(): readonly PeerIdentity[] {
    this.#peers ??= [...this.#bonds.values()].map((bond) => bond.peer);
    return this.#peers;
  }

  /** The peers sorted by id, with only the most recently connected peer for each id. */
  get byId(): readonly PeerIdentity[] {
    const last = (): PeerIdentity[] => [...new Map(this.peers.map((peer) => [peer.id, peer])).values()];
    this.#peersSortedById ??= last().sort((a, b) => (a.id < b.id ? -1 : 1));
    return this.#peersSortedById;
  }

  /** Returns the most recent bond (peer connection) with the peer of this id. */
  latestWithId(id: PeerId): Bond | undefined {
    return this.entries().findLast(([, bond]) => bond.peer.id === id)?.[1];
  }

  /** @param at the wall clock time. */
  refused(refusal: Refusal, at: number): void {
    const before = this.#refusals.find((each) => isSameRefusal(each, refusal));
    const others = this.#refusals.filter((each) => each !== before);
    const latest = { ...refusal, at: Math.floor(at), times: (before?.times ?? 0) + 1 };
    this.#refusals = [...others.slice(1 - MAX_REFUSALS), latest];
  }

  get refusals(): readonly RefusalStatus[] {
    return this.#refusals;
  }

  /** The latest refusal that involves a peer which is not connected, or null. */
  get lastRefusal(): Refusal | null {
    const isBonded = (refusal: Refusal): boolean => this.peers.some((peer) => involvesPeer(refusal, peer));
    return this.#refusals.findLast((refusal) => !isBonded(refusal)) ?? null;
  }
}

function involvesPeer({ claimed, address }: Refusal, peer: PeerIdentity): boolean {
  return peer.id === claimed || peer.address === address;
}

/**
 * Returns true if two refusals have the same reason and node. Ports are ignored, because a node dials from a
 * new port each time.
 */
function isSameRefusal(one: Refusal, other: Refusal): boolean {
  if (one.code !== other.code || one.detail !== other.detail || one.claimed !== other.claimed) return false;
  return one.address === other.address || (one.claimed !== null && hostOf(one) === hostOf(other));
}

function hostOf({ address }: Refusal): string {
  return address.slice(0, Math.max(0, address.lastIndexOf(':')));
}

/** Returns the engine input for a new bond (peer connection). */
export function bondedInput(bond: Bond): Input {
  const { boot } = bond.peer;
  return { type: 'bonded', peer: keyOfBond(bond), boot, hasKeepalives: bond.pulse !== undefined };
}

export function keyOfBond(bond: Bond): MemberKey {
  return memberKey(bond.peer.id, bond.peer.incarnation);
}
