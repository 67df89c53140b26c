import { BlockList, isIP } from 'node:net';
import { type HostPort, parseAddress } from '@smalti/core/transport';

/**
 * Splits `host:port`, or `[host]:port` for an IPv6 address. Port 0 means any free port.
 * @throws RangeError that names the expected form.
 */
export function splitAddress(text: string): HostPort {
  const address = parseAddress(text);
  if (address !== null) return address;
  throw new RangeError(
    'must be HOST:PORT, such as 127.0.0.1:9001, 0.0.0.0:9001 or [::1]:9001, with a port of at most 65535',
  );
}

/**
 * Returns the host in a `Host` header: in lower case, and without its port, brackets or final dot. Returns
 * null if the header is invalid.
 */
export function hostNameOf(header: string): string | null {
  return URL.parse(`http://${header}`)?.hostname.replace(/^\[|]$|\.$/g, '') ?? null;
}

const LOOPBACK = new BlockList();
LOOPBACK.addSubnet('127.0.0.0', 8, 'ipv4');
LOOPBACK.addAddress('::1', 'ipv6');

/** Returns true for a loopback address. */
export function isLoopback(address: string): boolean {
  const family = isIP(address);
  return family !== 0 && LOOPBACK.check(address, family === 4 ? 'ipv4' : 'ipv6');
}
