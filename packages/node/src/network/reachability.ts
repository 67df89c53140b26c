import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { isLoopback, splitAddress } from './address.ts';

/**
 * Returns why the nodes at `others` cannot dial `address`: `address` is a loopback address, and one of those
 * nodes is certainly on another machine. Returns null if no such problem is evident.
 * @param hosts the addresses of this machine.
 */
export function whyUnreachable(
  address: string,
  others: readonly string[],
  hosts: readonly string[] = hostsOfThisMachine(),
): string | null {
  if (!isOfLoopback(hostOf(address))) return null;
  const other = others.find((place) => {
    const host = hostOf(place);
    return isIP(host) !== 0 && !isOfLoopback(host) && !isWildcardHost(host) && !hosts.includes(host);
  });
  return other === undefined
    ? null
    : `nodes on other machines, such as ${other}, cannot connect to ${address}`;
}

/**
 * Returns true if dialling `place` from this machine certainly reaches the server that listens on `listen`.
 * @param hosts the addresses of this machine.
 */
export function isOwnAddress(
  place: string,
  listen: string,
  hosts: readonly string[] = hostsOfThisMachine(),
): boolean {
  const [at, own] = [hostOf(place), hostOf(listen)];
  if (place === listen) return true;
  if (at === '' || own === '' || splitAddress(place).port !== splitAddress(listen).port) return false;
  if (isWildcardHost(own)) return isWildcardHost(at) || isOfLoopback(at) || hosts.includes(at);
  return isOfLoopback(own) && isOfLoopback(at);
}

/** Returns true for a wildcard address, which means all interfaces of the machine that uses it. */
export function isWildcard(address: string): boolean {
  return isWildcardHost(hostOf(address));
}

function isWildcardHost(host: string): boolean {
  return host === '0.0.0.0' || host === '::';
}

function isOfLoopback(host: string): boolean {
  return host === 'localhost' || isLoopback(host);
}

/**
 * Returns the host, or an empty string for an address that is not `host:port`, such as that of a transport
 * plugin.
 */
export function hostOf(address: string): string {
  try {
    return splitAddress(address).host;
  } catch {
    return '';
  }
}

let lastOwnHosts: readonly string[] = [];

function hostsOfThisMachine(): readonly string[] {
  try {
    lastOwnHosts = Object.values(networkInterfaces()).flatMap((each = []) => each.map((at) => at.address));
  } catch {
    // The query opens a socket, which fails while no descriptor is free.
  }
  return lastOwnHosts;
}
