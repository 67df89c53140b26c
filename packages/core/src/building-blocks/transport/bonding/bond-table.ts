import type { PeerIdentity } from '../../../contracts/transport/transport.ts';
import type { Clock } from '../../../ports/clock.ts';
import { type BootNonce, type MemberKey, memberKey } from '../../../vocabulary/ids.ts';
import { showProcess } from '../handshake/checks.ts';
import { BOND_ID_BYTES } from '../handshake/messages.ts';
import type { HandshakeResult } from '../handshake/opener.ts';
import { BondRefused } from '../refusals.ts';
import type { BondChannel } from './bond-channel.ts';

/** An outgoing handshake in which the peer has claimed an identity. */
export interface Attempt {
  readonly peer: PeerIdentity;
  readonly bondId: Uint8Array;
  /** Aborts the handshake, because another handshake has created the bond. */
  abandon(): void;
}

/** An outgoing handshake that is in progress, and competes with other handshakes with the same peer. */
interface PendingHandshake {
  readonly attempt: Attempt;
  readonly since: number;
  /** True once another handshake with the same peer was rejected in favour of this one. */
  contested: boolean;
}

const NO_BOND_ID = new Uint8Array(BOND_ID_BYTES);
const MAX_REMEMBERED = 1024;
/**
 * The maximum number of duplicate processes that are tracked per bond. A duplicate is a process that claims
 * the identity of the bond's peer.
 */
const MAX_DUPLICATES = 16;

/** Returns the peer's member key. There is at most one bond per key. */
export function keyOfPeer(peer: PeerIdentity): MemberKey {
  return memberKey(peer.id, peer.incarnation);
}

/**
 * Holds one group's bonds, and ensures that there is at most one per (id, incarnation).
 *
 * A node continues an outgoing handshake only if it has no bond with the peer. The node's proof identifies
 * the last bond with that peer whose end the node has seen. So if an authenticated opener finds that the
 * acceptor still has a bond, there are two cases. Either both dialled at once, and the dial of the node with
 * the lower key wins. Or the bond has died on the opener's side, and is replaced.
 *
 * A different process with the same identity is either a restart, whose old bond will soon time out, or runs
 * on a copied directory. The new process is rejected while the old process is pinged. If the old process
 * answers, both are running, and the new process must learn that reliably. Anyone can refuse a handshake, so
 * a refusal cannot be trusted. The reason is therefore sent in a bond's end frame, which requires
 * authentication.
 *
 * The peer of an attempt (an outgoing handshake) is not authenticated yet, and may be an impostor. An attempt
 * therefore has priority only for a limited time, and then yields to a second competing handshake. An honest
 * attempt needs just one more message, and has finished by then.
 */
export class BondTable {
  readonly #bonds = new Map<MemberKey, BondChannel>();
  readonly #attempts = new Map<MemberKey, PendingHandshake>();
  readonly #endedBondIds = new Map<MemberKey, Uint8Array>();
  /**
   * For each bond, the other processes that claimed its peer's identity, and whether the peer has answered a
   * ping since.
   */
  readonly #duplicates = new WeakMap<BondChannel, Map<BootNonce, () => boolean>>();
  readonly #clock: Clock;
  readonly #priorityMs: number;
  #bondList: readonly BondChannel[] = [];

  /**
   * @param priorityMs how long an outgoing handshake (attempt) may block other handshakes with the same peer.
   */
  constructor(clock: Clock, priorityMs: number) {
    this.#clock = clock;
    this.#priorityMs = priorityMs;
  }

  /** The bonds, oldest first. */
  get bonds(): readonly BondChannel[] {
    return this.#bondList;
  }

  get(key: MemberKey): BondChannel | undefined {
    return this.#bonds.get(key);
  }

  /**
   * Decides whether a new bond with the process `peer` must be ended as soon as it is established. Returns
   * the reason if another process with the same identity is bonded, and has answered a ping since `peer`
   * appeared. Otherwise, or if that is not known yet, returns null.
   */
  endOf(peer: PeerIdentity): BondRefused | null {
    const bond = this.#bonds.get(keyOfPeer(peer));
    if (bond === undefined || this.#duplicates.get(bond)?.get(peer.boot)?.() !== true) return null;
    return new BondRefused(
      'ALREADY_BONDED',
      `${showProcess(peer)} has the same identity as ${showProcess(bond.peer)}, which is connected and alive: ` +
        'a data directory was copied or is used twice; stop one of them, and give it an empty directory so that ' +
        'it joins as a new node',
    );
  }

  /**
   * Registers an outgoing handshake once the peer has claimed an identity. Returns the value for
   * `Prove.previous`.
   *
   * @throws BondRefused `ALREADY_BONDED` if a bond exists or another attempt has priority.
   */
  approach(attempt: Attempt): Uint8Array {
    const key = keyOfPeer(attempt.peer);
    const bond = this.#bonds.get(key);
    if (bond && bond.peer.boot !== attempt.peer.boot) throw this.#handleDuplicate(bond, attempt.peer);
    if (bond || this.#hasPriority(this.#attempts.get(key))) {
      throw new BondRefused('ALREADY_BONDED', `already connected to ${attempt.peer.id}`, {
        quiet: true,
      });
    }
    this.#attempts.get(key)?.attempt.abandon();
    this.#attempts.set(key, { attempt, since: this.#clock.now(), contested: false });
    return this.#endedBondIds.get(key) ?? NO_BOND_ID;
  }

  /** Removes an outgoing handshake that has finished, with or without a bond. */
  settled(attempt: Attempt): void {
    const key = keyOfPeer(attempt.peer);
    if (this.#attempts.get(key)?.attempt === attempt) this.#attempts.delete(key);
  }

  /**
   * Decides whether to accept an incoming handshake from an authenticated peer.
   *
   * @throws BondRefused `ALREADY_BONDED` if the existing bond or attempt has priority.
   */
  admit(local: PeerIdentity, { peer }: HandshakeResult, previous: Uint8Array): void {
    const key = keyOfPeer(peer);
    const bond = this.#bonds.get(key);
    if (bond && bond.peer.boot !== peer.boot) throw this.#handleDuplicate(bond, peer);
    const rival = this.#attempts.get(key);
    const gone = bond !== undefined && (!bond.openedHere || sameBytes(bond.bondId, previous));
    const lost =
      rival && (rival.attempt.peer.boot !== peer.boot || sameBytes(rival.attempt.bondId, previous));
    const mineStays = keyOfPeer(local) < key;
    if ((bond && !gone) || (mineStays && !lost && this.#hasPriority(rival))) {
      bond?.host.probe();
      throw new BondRefused(
        'ALREADY_BONDED',
        'both nodes connected at the same time, and the other connection was kept',
        {
          quiet: true,
        },
      );
    }
  }

  /** Adds a bond. Returns the bond it replaces, if any, which the caller must end. */
  add(bond: BondChannel): BondChannel | undefined {
    const key = keyOfPeer(bond.peer);
    const replaced = this.#bonds.get(key);
    this.#attempts.get(key)?.attempt.abandon();
    this.#attempts.delete(key);
    this.#bonds.delete(key);
    this.#bonds.set(key, bond);
    this.#bondList = [...this.#bonds.values()];
    return replaced;
  }

  /** Removes a bond that has ended, and remembers its id. */
  remove(bond: BondChannel): void {
    const key = keyOfPeer(bond.peer);
    this.#endedBondIds.delete(key);
    this.#endedBondIds.set(key, bond.bondId);
    if (this.#endedBondIds.size > MAX_REMEMBERED)
      this.#endedBondIds.delete(this.#endedBondIds.keys().next().value as MemberKey);
    if (this.#bonds.get(key) !== bond) return;
    this.#bonds.delete(key);
    this.#bondList = [...this.#bonds.values()];
  }

  /**
   * Handles a second process that claims a bonded peer's identity: pings the bonded process, and returns the
   * refusal for the second process.
   */
  #handleDuplicate(bond: BondChannel, peer: PeerIdentity): BondRefused {
    const doubles = this.#duplicates.get(bond) ?? new Map<BootNonce, () => boolean>();
    this.#duplicates.set(bond, doubles);
    if (!doubles.has(peer.boot)) {
      if (doubles.size === MAX_DUPLICATES) doubles.delete(doubles.keys().next().value as BootNonce);
      doubles.set(peer.boot, bond.host.ask?.() ?? (() => false));
    }
    bond.host.probe();
    return new BondRefused(
      'ALREADY_BONDED',
      `${showProcess(peer)} has the same identity as ${showProcess(bond.peer)}, which is connected: after a ` +
        'restart, this resolves once the old process is known to be gone; otherwise a data directory was copied ' +
        'or is used twice: stop one of them and give it an empty directory',
    );
  }

  /**
   * Returns true if an outgoing handshake (`rival`) has priority over another handshake with the same peer.
   */
  #hasPriority(rival: PendingHandshake | undefined): boolean {
    if (!rival) return false;
    if (rival.contested && this.#clock.now() - rival.since >= this.#priorityMs) return false;
    rival.contested = true;
    return true;
  }
}

function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, i) => byte === b[i]);
}
