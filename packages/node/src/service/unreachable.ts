import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { isLoopback } from './access.ts';
import { splitAddress } from './address.ts';

/**
 * Why nodes at these other places cannot dial `address`: it is of the loopback, and one of them is surely on another machine than
 * this. Null if they can, as far as that can be told.
 *
 * @param hosts the addresses of this machine.
 */
export function unreachable(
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
    : `nodes of other machines, as the one at ${other}, cannot dial ${address}`;
}

/**
 * True if somebody on this machine who dials `place` surely reaches whoever listens at `listen`.
 *
 * @param hosts the addresses of this machine.
 */
export function isOwnAddress(
  place: string,
  listen: string,
  hosts: readonly string[] = hostsOfThisMachine(),
): boolean {
  const [at, own] = [hostOf(place), hostOf(listen)];
  if (place === listen) return true;
  if (splitAddress(place).port !== splitAddress(listen).port) return false;
  if (isWildcardHost(own)) return isWildcardHost(at) || isOfLoopback(at) || hosts.includes(at);
  return isOfLoopback(own) && isOfLoopback(at);
}

/** True if it stands for all addresses of whatever machine it is used on. */
export function isWildcard(address: string): boolean {
  return isWildcardHost(hostOf(address));
}

function isWildcardHost(host: string): boolean {
  return host === '0.0.0.0' || host === '::';
}

function isOfLoopback(host: string): boolean {
  return host === 'localhost' || isLoopback(host);
}

/** Empty if that is no address, as the one of a member that nobody can dial. */
function hostOf(address: string): string {
  try {
    return splitAddress(address).host;
  } catch {
    return '';
  }
}

function hostsOfThisMachine(): readonly string[] {
  return Object.values(networkInterfaces()).flatMap((each = []) => each.map((at) => at.address));
}
