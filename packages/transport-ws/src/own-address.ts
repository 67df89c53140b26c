import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { formatAddress, type HostPort, parseAddress } from '@smalti/core/transport';
import { isLoopback, isWildcard } from './address.ts';

let lastHosts: readonly string[] = [];

/** Returns the IP addresses of this machine. */
function hostsOfThisMachine(): readonly string[] {
  try {
    lastHosts = Object.values(networkInterfaces()).flatMap((each = []) => each.map(({ address }) => address));
  } catch {
    // The query opens a socket, which fails while no descriptor is free.
  }
  return lastHosts;
}

/** How a node learned its own address, from most to least reliable. */
type AddressSource =
  /** The address was configured with `advertise`. */
  | 'advertised'
  /** The address comes from a member list, which may be out of date if the node has moved. */
  | 'named'
  /** The node listens on this address only. */
  | 'listens'
  /**
   * The node listens on all addresses, and this is the local address of a connection with an authenticated
   * member.
   */
  | 'proven'
  /** Like `proven`, but the peer has not authenticated. */
  | 'guessed';

/**
 * Determines the address at which peers reach this node. A node that listens on all addresses and has none
 * configured uses the local address of its first connection with a member. A loopback address is replaced as
 * soon as another address is known, because only the same machine can reach it.
 */
export class OwnAddress {
  readonly #listLocalHosts: () => readonly string[];
  #address: HostPort | null = null;
  #source: AddressSource = 'guessed';
  #listenAddress: HostPort | null = null;

  /** @param hosts returns the IP addresses of this machine. */
  constructor(hosts: () => readonly string[] = hostsOfThisMachine) {
    this.#listLocalHosts = hosts;
  }

  /** The node's address, or an empty string if it has none or none is known yet. */
  get address(): string {
    return this.#address === null ? '' : formatAddress(this.#address);
  }

  /** False if the node neither listens nor has a configured address, so that peers cannot dial it. */
  get isKnowable(): boolean {
    return this.#address !== null || this.#listenAddress !== null;
  }

  /** Sets the advertised address, regardless of where the node listens. */
  advertise(place: HostPort): void {
    this.#setAddress(place, 'advertised');
  }

  /** Sets the address from a member list, unless one is already known. */
  name(place: HostPort): void {
    if (this.#address === null) this.#setAddress(place, 'named');
  }

  /** @param place the host on which the node listens, with the port at which peers reach it. */
  listen(place: HostPort): void {
    this.#listenAddress = place;
    if (this.#address === null && !isWildcard(place.host)) this.#setAddress(place, 'listens');
  }

  /**
   * Records the local address of a connection.
   *
   * @param isProven true if the peer is an authenticated member.
   */
  connected(local: string, isProven: boolean): void {
    const isGuessed = this.#source === 'guessed';
    if (this.#listenAddress === null || !(isGuessed || this.#source === 'proven')) return;
    const host = local.replace(/^::ffff:(?=[\d.]+$)/, '');
    // A link-local address is useless without its zone id.
    if (isIP(host) === 0 || host.startsWith('fe80:')) return;
    if (this.#address !== null) {
      const isSurer = isGuessed && isProven;
      const isWider = (isGuessed || isProven) && isLoopback(this.#address.host) && !isLoopback(host);
      if (!isSurer && !isWider) return;
    }
    this.#setAddress({ host, port: this.#listenAddress.port }, isProven ? 'proven' : 'guessed');
  }

  /**
   * Returns true if the group's address for this node, `listed`, is out of date and should be replaced by
   * `address`. If `address` was set with `advertise`, it always wins. Otherwise the node must listen on
   * `address`. Even then, `listed` is kept if the node also listens there, or if `listed` is a host name,
   * which may resolve to this node.
   */
  hasMovedFrom(listed: string): boolean {
    const own = this.#address;
    if (own === null || this.#source === 'guessed' || listed === this.address) return false;
    const other = parseAddress(listed);
    if (other === null || isWildcard(other.host)) return true;
    if (isLoopback(own.host) && !isLoopback(other.host)) return false;
    if (this.#source === 'advertised') return true;
    if (!this.#listensOn(own)) return false;
    if (isLoopback(other.host)) return !isLoopback(own.host) || !this.#listensOn(other);
    return isIP(other.host) !== 0 && !this.#listensOn(other);
  }

  #setAddress(place: HostPort, source: AddressSource): void {
    this.#address = place;
    this.#source = source;
  }

  /** Returns true if the node listens on the given address. */
  #listensOn({ host, port }: HostPort): boolean {
    const listens = this.#listenAddress;
    if (listens === null || port !== listens.port) return false;
    if (!isWildcard(listens.host))
      return host === listens.host || (isLoopback(host) && isLoopback(listens.host));
    return isLoopback(host) || this.#listLocalHosts().includes(host);
  }
}
