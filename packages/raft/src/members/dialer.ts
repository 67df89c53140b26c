import type { Configuration, PeerId, TransportGroup } from '@smalti/core';
import { membersOf } from '@smalti/core/internal';

/** The maximum number of addresses learned from peers. */
const MAX_LEARNED_ADDRESSES = 64;

/**
 * Dials the members' addresses from the log, the configured addresses, and the addresses that discovery or
 * peers report while there is no leader. An address implies no identity: the handshake establishes that.
 */
export class Dialer {
  readonly #transportGroup: Pick<TransportGroup, 'dial' | 'undial'>;
  readonly #self: PeerId;
  /** Returns this node's own address, if known, which is not dialled. */
  readonly #ownAddress: () => string;
  readonly #configuredAddresses: ReadonlySet<string>;
  #memberAddresses: ReadonlySet<string> = new Set();
  readonly #learnedAddresses = new Set<string>();
  #discoveredAddresses: ReadonlySet<string> = new Set();

  constructor(
    transportGroup: Pick<TransportGroup, 'dial' | 'undial'>,
    self: PeerId,
    own: () => string,
    fixed: Iterable<string>,
  ) {
    this.#transportGroup = transportGroup;
    this.#self = self;
    this.#ownAddress = own;
    this.#configuredAddresses = new Set(fixed);
    for (const address of this.#configuredAddresses) this.#dial(address);
  }

  /** Updates the addresses after a configuration change. */
  updateMembers(configuration: Configuration): void {
    const others = membersOf(configuration).filter((member) => member.id !== this.#self);
    const next = new Set(others.map((member) => member.address).filter((address) => address !== ''));
    const before = this.#memberAddresses;
    this.#memberAddresses = next;
    for (const { address, preference } of others) {
      if (address !== '') this.#dial(address, preference === 'observer');
    }
    for (const address of before) if (!next.has(address)) this.#undial(address);
  }

  /** Adds member addresses that a peer reported. */
  addLearned(addresses: readonly string[]): void {
    for (const address of addresses) {
      if (address === '' || this.#learnedAddresses.has(address)) continue;
      if (this.#memberAddresses.has(address) || this.#configuredAddresses.has(address)) continue;
      this.#learnedAddresses.add(address);
      this.#dial(address);
    }
    for (const address of [...this.#learnedAddresses].slice(0, -MAX_LEARNED_ADDRESSES)) {
      this.#learnedAddresses.delete(address);
      if (!this.#memberAddresses.has(address)) this.#undial(address);
    }
  }

  /** Replaces the addresses from discovery. */
  setDiscovered(addresses: readonly string[]): void {
    const before = this.#discoveredAddresses;
    this.#discoveredAddresses = new Set(addresses);
    for (const address of addresses) {
      if (!this.#memberAddresses.has(address) && !this.#configuredAddresses.has(address))
        this.#dial(address, true);
    }
    for (const address of before) if (!this.#memberAddresses.has(address)) this.#undial(address);
  }

  #dial(address: string, mayBeAbsent = false): void {
    if (address !== this.#ownAddress()) this.#transportGroup.dial(address, { mayBeAbsent });
  }

  #undial(address: string): void {
    if (
      this.#configuredAddresses.has(address) ||
      this.#learnedAddresses.has(address) ||
      address === this.#ownAddress()
    )
      return;
    if (!this.#discoveredAddresses.has(address)) this.#transportGroup.undial(address);
  }
}
