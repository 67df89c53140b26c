import { SmaltiError } from '@smalti/core';
import { type HostPort, parseAddress } from '@smalti/core/transport';

/** @throws SmaltiError `BAD_OPTION` naming the option. */
export function parseAddressOption(name: string, text: string): HostPort {
  const address = parseAddress(text);
  if (address) return address;
  throw new SmaltiError(
    'BAD_OPTION',
    `${name} must be host:port, e.g. 127.0.0.1:9001, but got ${JSON.stringify(text)}`,
  );
}

/** Returns true for a wildcard host, which stands for every local address and cannot be dialled by peers. */
export function isWildcard(host: string): boolean {
  return host === '0.0.0.0' || host === '::';
}

/** Returns true if the host is reachable only from this machine. */
export function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || /^127\.\d+\.\d+\.\d+$/.test(host);
}
