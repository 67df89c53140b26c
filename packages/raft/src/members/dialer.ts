import type { Configuration, PeerId, TransportGroup } from '@smalti/core';
import { membersOf } from '@smalti/core/internal';

/** The maximum number of addresses learned from peers. */
const MAX_LEARNED_ADDRESSES = 64;

/**
 * Dials the members' addresses from the log, the configured addresses, and the addresses that discovery or peers report while there is
 * no leader. An address implies no identity: the handshake establishes that.
 */
export class Dialer {
  readonly #transportGroup: Pick<TransportGroup, 'dial' | 'undial'>;
  readonly #self: PeerId;
  /** Returns this node's own address, if known, which is not dialled. */
  readonly #ownAddress: () => string;
  readonly #configured: ReadonlySet<string>;
  #members: ReadonlySet<string> = new Set();
  readonly #learned = new Set<string>();
  #discovered: ReadonlySet<string> = new Set();

  constructor(
    transportGroup: Pick<TransportGroup, 'dial' | 'undial'>,
    self: PeerId,
    own: () => string,
    fixed: Iterable<string>,
  ) {
    this.#transportGroup = transportGroup;
    this.#self = self;
    this.#ownAddress = own;
    this.#configured = new Set(fixed);
    for (const address of this.#configured) this.#dial(address);
  }

  /** Updates the addresses after a configuration change. */
  updateMembers(configuration: Configuration): void {
    const others = membersOf(configuration).filter((member) => member.id !== this.#self);
    const next = new Set(others.map((member) => member.address).filter((address) => address !== ''));
    const before = this.#members;
    this.#members = next;
    for (const { address, preference } of others) {
      if (address !== '') this.#dial(address, preference === 'observer');
    }
    for (const address of before) if (!next.has(address)) this.#undial(address);
  }

  /** Adds member addresses that a peer reported. */
  addLearned(addresses: readonly string[]): void {
    for (const address of addresses) {
      if (address === '' || this.#learned.has(address)) continue;
      if (this.#members.has(address) || this.#configured.has(address)) continue;
      this.#learned.add(address);
      this.#dial(address);
    }
    for (const address of [...this.#learned].slice(0, -MAX_LEARNED_ADDRESSES)) {
      this.#learned.delete(address);
      if (!this.#members.has(address)) this.#undial(address);
    }
  }

  /** Replaces the addresses from discovery. */
  setDiscovered(addresses: readonly string[]): void {
    const before = this.#discovered;
    this.#discovered = new Set(addresses);
    for (const address of addresses) {
      if (!this.#members.has(address) && !this.#configured.has(address)) this.#dial(address, true);
    }
    for (const address of before) if (!this.#members.has(address)) this.#undial(address);
  }

  #dial(address: string, mayBeAbsent = false): void {
    if (address !== this.#ownAddress()) this.#transportGroup.dial(address, { mayBeAbsent });
  }

  #undial(address: string): void {
    if (this.#configured.has(address) || this.#learned.has(address) || address === this.#ownAddress()) return;
    if (!this.#discovered.has(address)) this.#transportGroup.undial(address);
  }
}
