/** A network address. An IPv6 host has no brackets. */
export interface HostPort {
  /** The host name or IP address. */
  readonly host: string;
  /** The port, from 0 to 65535. */
  readonly port: number;
}

/** Parses `host:port` or `[ipv6]:port`, with a port from 0 to 65535. Returns null for anything else. */
export function parseAddress(text: string): HostPort | null {
  const match = /^(?:\[([0-9A-Fa-f:.%]+)\]|([A-Za-z0-9._-]+)):(\d{1,5})$/.exec(text);
  const host = match?.[1] ?? match?.[2];
  const port = Number(match?.[3]);
  return host === undefined || port > 65_535 ? null : { host, port };
}

/** Formats an address as `host:port`, with brackets around an IPv6 host. */
export function formatAddress({ host, port }: HostPort): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}
