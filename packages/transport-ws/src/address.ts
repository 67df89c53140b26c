import { SmaltiError } from '@smalti/core';

/** A network address. */
export interface HostPort {
  readonly host: string;
  readonly port: number;
}

/** Parses `host:port` or `[ipv6]:port`. Returns null for anything else. */
export function parseAddress(text: string): HostPort | null {
  const match = /^(?:\[([0-9A-Fa-f:.]+)\]|([A-Za-z0-9._-]+)):(\d{1,5})$/.exec(text);
  const host = match?.[1] ?? match?.[2];
  const port = Number(match?.[3]);
  return host === undefined || port > 65_535 ? null : { host, port };
}

/** Formats an address as `host:port`, with brackets around an IPv6 host. */
export function formatAddress({ host, port }: HostPort): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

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
