import { BlockList, isIP } from 'node:net';

/** A host and a port. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

/** The common causes of an invalid address. The first match applies. */
const ADDRESS_MISTAKES: readonly (readonly [RegExp, string])[] = [
  [/,/, 'give one address, without a comma'],
  [/^[\w.-]+=/, 'leave out the name and the = before the address'],
  [/^\*?:\d+$/, 'the host is missing: 0.0.0.0 listens on all interfaces'],
  [/^(?:[\w.-]+|\[.*\]):?$/, 'the port is missing'],
  [/^[\da-f]*:[\da-f]*:[\da-f:.]*$/i, 'put an IPv6 address in brackets, as in [::1]:9001'],
  [/\s:|:\s/, 'write it without spaces'],
  [/:\d+[/?]/, 'nothing may follow the port'],
];

/**
 * Splits `host:port`, or `[host]:port` for an IPv6 address. Port 0 means any free port.
 * @throws RangeError saying what is wrong.
 */
export function splitAddress(text: string): Address {
  const match = /^(?:\[([0-9a-fA-F:.%]+)\]|([A-Za-z0-9._-]+)):(\d{1,5})$/.exec(text);
  const host = match?.[1] ?? match?.[2];
  const port = Number(match?.[3]);
  if (host === undefined || port > 65_535) {
    const rule = 'must be HOST:PORT, such as 127.0.0.1:9001, with a port of at most 65535';
    const slip = ADDRESS_MISTAKES.find(([form]) => form.test(text));
    throw new RangeError(slip === undefined ? rule : `${rule}; ${slip[1]}`);
  }
  return { host, port };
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
