import type { Resolver } from 'node:dns/promises';
import { readFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import { type Discovery, onAbort, SmaltiError } from '@smalti/core';
import { formatAddress, parseAddress } from '@smalti/core/transport';

/** The timeout of the first attempt of a query, in milliseconds. The second attempt gets twice as long. */
const QUERY_TIMEOUT_MS = 1_000;
/** The error codes that mean that a name has no such records, as opposed to a failed query. */
const NO_RECORD_CODES: ReadonlySet<unknown> = new Set(['ENOTFOUND', 'ENODATA']);
const TARGET_PATTERN = /^dns:(?:\/\/([^/]*)\/)?([A-Za-z0-9_][A-Za-z0-9_.-]*)(?::(\d{1,5}))?$/;

/** How the system completes a short name. */
export interface SearchRules {
  readonly domains: readonly string[];
  /** A name with fewer dots is tried in the search domains first. */
  readonly ndots: number;
}

const NO_SEARCH: SearchRules = { domains: [], ndots: 0 };

/** The parts of a `dns:` target. */
interface DnsTarget {
  /** The DNS server, or null to use the system's servers. */
  readonly server: string | null;
  readonly name: string;
  /** The port of the nodes, or null to read it from SRV records. */
  readonly port: number | null;
}

/**
 * Creates a discovery plugin that queries DNS.
 *
 * - `dns:app.internal:9001` finds the A and AAAA records of a name, and adds the port.
 * - `dns:_smalti._tcp.app.internal`, without a port, finds SRV records.
 * - `dns://10.0.0.2:53/app.internal:9001` asks the DNS server at `10.0.0.2:53` instead of the system's.
 *
 * Without a server, a name is completed with the system's search domains, in the order that the system's
 * resolver uses, unless it ends with a dot.
 *
 * Pass the result as {@link JoinOptions.discovery}, or to `openSmalti` as `plugins.discovery`.
 *
 * @throws SmaltiError `BAD_OPTION` if the target has none of these forms.
 */
export function dnsDiscovery(target: string): Discovery {
  const parsed = parseTarget(target);
  return {
    descriptor: {
      name: '@smalti/platform-node',
      version: '0.10.0-dev',
      contract: 'discovery',
      contractVersion: 1,
    },
    lookup: (signal) => lookUp(parsed, signal),
  };
}

function parseTarget(target: string): DnsTarget {
  const [, server = '', name = '', port] = TARGET_PATTERN.exec(target) ?? [];
  const serverAddress = parseAddress(server) ?? parseAddress(`${server}:53`);
  const isServer = serverAddress !== null && isIP(serverAddress.host) !== 0 && serverAddress.port > 0;
  // SRV names start with an underscore, so any other name without a port is a mistake.
  const isComplete = port === undefined ? name.startsWith('_') : isPort(port);
  if (isComplete && (server === '' || isServer)) {
    return {
      server: serverAddress && formatAddress(serverAddress),
      name,
      port: port === undefined ? null : Number(port),
    };
  }
  const forms =
    'dns:NAME:PORT for A and AAAA records, dns:_SERVICE._tcp.NAME for SRV records, or dns://SERVER_IP:53/ before either name';
  throw new SmaltiError('BAD_OPTION', `must be ${forms}`, { details: { target } });
}

function isPort(text: string): boolean {
  return Number(text) >= 1 && Number(text) <= 65_535;
}

async function lookUp(target: DnsTarget, signal: AbortSignal): Promise<string[]> {
  const { promises: dns } = await import('node:dns');
  signal.throwIfAborted();
  const resolver = new dns.Resolver({ timeout: QUERY_TIMEOUT_MS, tries: 2 });
  resolver.setServers(target.server === null ? dns.getServers() : [target.server]);
  const addresses = async (): Promise<string[]> => {
    const { server, name, port } = target;
    if (port !== null) {
      // Only the system's resolver orders the hosts file, the search domains and the name itself as every
      // other program on the machine does.
      const hosts = await (server === null ? lookUpHosts(name) : queryHosts(resolver, name));
      return hosts.map((host) => formatAddress({ host, port }));
    }
    const search = server === null && !name.endsWith('.') ? await systemSearchRules() : NO_SEARCH;
    const records = await searchServices((each) => recordsOrEmpty(resolver.resolveSrv(each)), name, search);
    const services = records.filter((each) => each.name !== '' && each.name !== '.');
    const all = services.map(async (service) => {
      // The target of an SRV record is a complete name.
      const hosts = await queryHosts(resolver, service.name);
      // An SRV target without an address stays in the list, so that the other nodes do not bootstrap without
      // it.
      return (hosts.length > 0 ? hosts : [service.name]).map((host) =>
        formatAddress({ host, port: service.port }),
      );
    });
    return (await Promise.all(all)).flat();
  };
  return new Promise((resolve, reject) => {
    const unsubscribe = onAbort([signal], (reason) => {
      resolver.cancel();
      reject(reason);
    });
    addresses()
      .then((found) => resolve([...new Set(found)]), reject)
      .finally(unsubscribe);
  });
}

/**
 * Returns the SRV records of the first name that has any, in the order of the system's resolver. Node.js
 * applies search domains only to addresses. A failure for `name` itself does not end the search, because
 * servers often forward a short name to one that refuses it. A failure in a search domain does, because a
 * later name may hold another cluster's service.
 */
export async function searchServices<Service>(
  query: (name: string) => Promise<Service[]>,
  name: string,
  { domains, ndots }: SearchRules,
): Promise<Service[]> {
  const asGiven = name.split('.').length > ndots ? query(name) : null;
  let records = (await asGiven?.catch(() => [])) ?? [];
  for (const domain of domains) if (records.length === 0) records = await query(`${name}.${domain}`);
  return records.length > 0 ? records : (asGiven ?? query(name));
}

async function systemSearchRules(): Promise<SearchRules> {
  return parseSearchRules(await readFile('/etc/resolv.conf', 'utf8').catch(() => ''), process.env);
}

/**
 * Returns the search rules of a resolv.conf. Its last `search` or `domain` line and its last `ndots` count,
 * unless the variables `LOCALDOMAIN` and `RES_OPTIONS` override them.
 */
export function parseSearchRules(
  resolvConf: string,
  { LOCALDOMAIN, RES_OPTIONS }: Readonly<Record<string, string | undefined>>,
): SearchRules {
  const valuesOf = (keyword: RegExp) => [...resolvConf.matchAll(keyword)].map(([, value]) => value);
  const line = LOCALDOMAIN ?? valuesOf(/^(?:search|domain)[ \t]+([^#;\n]*)/gm).at(-1) ?? '';
  const options = [...valuesOf(/^options[ \t]+([^#;\n]*)/gm), RES_OPTIONS].join(' ');
  return {
    domains: line.split(/\s+/).filter((domain) => domain !== '' && domain !== '.'),
    ndots: Number([...options.matchAll(/\bndots:(\d+)/g)].at(-1)?.[1] ?? 1),
  };
}

/** Returns the addresses that the system's resolver finds for a name. */
async function lookUpHosts(name: string): Promise<string[]> {
  const { promises: dns } = await import('node:dns');
  return (await recordsOrEmpty(dns.lookup(name, { all: true }))).map(({ address }) => address);
}

/**
 * Returns the A and AAAA records of a name. One of the two queries may fail if the other returns records,
 * because some servers refuse AAAA queries.
 */
async function queryHosts(resolver: Resolver, name: string): Promise<string[]> {
  if (isIP(name) !== 0) return [name];
  const queries = [recordsOrEmpty(resolver.resolve4(name)), recordsOrEmpty(resolver.resolve6(name))];
  const results = await Promise.allSettled(queries);
  const hosts = results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
  return hosts.length > 0 ? hosts : (await Promise.all(queries)).flat();
}

async function recordsOrEmpty<T>(query: Promise<T[]>): Promise<T[]> {
  try {
    return await query;
  } catch (error) {
    if (NO_RECORD_CODES.has((error as NodeJS.ErrnoException).code)) return [];
    throw error;
  }
}
