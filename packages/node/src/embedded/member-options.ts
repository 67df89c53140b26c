import type { DefaultId } from '../data-directory/owner.ts';
import { isWildcard } from '../network/reachability.ts';
import { NO_KEY, PORTLESS_ID } from '../runtime/no-peer-port.ts';
import { type GroupKeys, parseKeyOption } from '../settings/key-file.ts';
import { commonSettings, hostId, usesDiscovery } from '../settings/node-settings.ts';
import type { MemberSettings } from '../settings/settings.ts';
import { SettingsSource } from '../settings/settings-source.ts';
import { UsageError } from '../settings/usage-error.ts';
import type { MemberOptions } from './generated/options.ts';

/** The options that make sense only with a peer port. */
const PEER_PORT_OPTIONS = [
  'listen',
  'advertise',
  'peers',
  'join',
  'cluster',
  'discover',
  'ephemeral',
] as const;

/**
 * Returns the settings of a member that is embedded in a program.
 * @param storedId the node id stored in a directory that was created without a peer port.
 * @param owner the id of the directory's log.
 * @throws SmaltiError `BAD_OPTION` that names the option.
 */
export function memberSettings(
  options: Partial<MemberOptions>,
  storedId?: string,
  owner: DefaultId = {},
): MemberSettings {
  const source = SettingsSource.fromOptions(options);
  checkAccess(source, options);
  const common = { ...commonSettings(source), origin: source.origin, keyFile: 'the key option' };
  const { logStore, checkpointStore, transport } = common.plugins ?? {};
  const hasPort =
    PEER_PORT_OPTIONS.some((name) => isGiven(options, name)) ||
    transport !== undefined ||
    usesDiscovery(common);
  const hasData =
    isGiven(options, 'data') || hasPort || logStore !== undefined || checkpointStore !== undefined;
  const requireData = () => (hasData ? source.require('data', 'set the data directory of this process') : '');
  checkMemory(source, hasData);
  if (!hasPort) {
    const id = common.id ?? storedId ?? PORTLESS_ID;
    return { ...common, id, listen: '', peers: {}, bootstrap: true, data: requireData() };
  }
  const listen = source.require('listen', 'set the HOST:PORT at which the other processes reach this one');
  const discovers = usesDiscovery(common);
  const joins = common.join.length > 0 || discovers;
  // A process that joins may come back with another host name or address. Processes that bootstrap know each
  // other by their addresses.
  const takesOwnerId = joins && (common.id ?? storedId) === undefined;
  if (takesOwnerId) requireData();
  const { id: stored = storedId, damage } = takesOwnerId ? owner : {};
  const address = common.advertise ?? listen;
  if (damage !== undefined && !discovers && isWildcard(address)) throw damage;
  const ownId = common.id ?? stored ?? (discovers && isWildcard(address) ? hostId() : undefined);
  const { id, peers } = resolvePeers(ownId, stored, address, source.get('peerAddresses'), joins);
  // A process without peers is a group of one.
  const bootstrap = !joins && Object.keys(peers).length === 1 && common.cluster === null;
  return {
    ...common,
    id,
    listen,
    peers: joins ? {} : peers,
    bootstrap,
    emptyPeerSetting: bootstrap ? findEmptyPeerOption(source, options) : undefined,
    data: requireData(),
  };
}

/** Returns the name of an option that should lead to the other members, and is present without a value. */
function findEmptyPeerOption(source: SettingsSource, options: Partial<MemberOptions>): string | undefined {
  // A list of only this process asks for a group of one.
  if (source.get('peerAddresses').length > 0) return undefined;
  if ('discovery' in Object(options.plugins)) return 'plugins.discovery';
  return ['peers', 'join', 'discover'].find((name) => name in options);
}

/**
 * An option that is present but undefined is usually an unset environment variable. It counts as given, so
 * that it cannot silently disable the peer port or persistence, unless `inMemory` asks for just that.
 */
function isGiven(options: Partial<MemberOptions>, name: keyof MemberOptions): boolean {
  return options.inMemory === true ? options[name] !== undefined : name in options;
}

/**
 * Clients and backups expect that acknowledged writes outlast a restart, so a member that has either must ask
 * for memory by name. A member with peers never may: a voter that forgets its log can lose the group's
 * writes.
 */
function checkMemory(source: SettingsSource, hasData: boolean): void {
  const { inMemory, http, resp, archive, plugins } = source.values();
  if (inMemory && hasData) {
    const rule =
      'cannot be given with data, a peer port or a store plugin, which need a data directory: remove inMemory';
    throw source.error('inMemory', undefined, rule);
  }
  if (inMemory || hasData) return;
  const needs = {
    http,
    redis: resp,
    archive,
    'plugins.archive': plugins.archive,
    'inMemory: false': inMemory,
  };
  const [name] = Object.entries(needs).find(([, value]) => value != null) ?? [];
  if (name === undefined) return;
  const rule = `is missing, so this process with ${name} would lose all acknowledged writes when it stops: set data to a directory, or set inMemory: true to accept that`;
  throw source.error('data', undefined, rule);
}

/** Refuses options that ask for a password or TLS, but would leave the client ports without it. */
function checkAccess(source: SettingsSource, options: Partial<MemberOptions>): void {
  // A `password` taken from an unset environment variable must not silently disable authentication.
  if ('password' in options && (!options.password || options.password.length === 0)) {
    const rule = 'is empty or undefined: set a password, or omit the option to allow access without one';
    throw source.error('password', undefined, rule);
  }
  if (source.raw('password') !== undefined && source.raw('passwordFile') !== undefined) {
    throw source.error('password', undefined, 'cannot be given with passwordFile; give only one of them');
  }
  if (options.tls) source.require('tlsCertFile', 'TLS needs a certificate and its key');
}

/**
 * Returns the group keys from the `key` option. That option may be omitted only if `listen` is not set.
 * @throws SmaltiError `BAD_OPTION`.
 */
export function parseKeys(options: Partial<MemberOptions>): GroupKeys {
  const key = SettingsSource.fromOptions(options).get('key');
  if (key !== undefined && key.length > 0) return parseKeyOption(key);
  if (key === undefined && !isGiven(options, 'listen')) return NO_KEY;
  const advice =
    'generate one with node -p "crypto.randomBytes(32).toString(\'hex\')", and pass the same key to all processes of the group';
  throw new UsageError('key', undefined, `is missing: ${advice}`);
}

/**
 * Returns the id of this process, and all processes by id. `named` may include this process, so that all
 * processes can be configured with the same list.
 */
function resolvePeers(
  given: string | undefined,
  stored: string | undefined,
  own: string,
  named: readonly string[],
  joins: boolean,
) {
  const others = named.filter((address) => address !== own);
  if (given !== undefined && given !== stored && others.length > 0) {
    const rule =
      'processes that bootstrap a group are identified by their addresses: omit the id, or join a group with `join`';
    throw new UsageError('id', given, rule);
  }
  if ((given ?? stored) === undefined && isWildcard(own)) {
    const rule = 'is a wildcard address; set advertise to an address that peers can reach';
    throw new UsageError('listen', own, rule);
  }
  const id = given ?? stored ?? deriveId(own);
  const peers = Object.fromEntries([[id, own], ...others.map((address) => [deriveId(address), address])]);
  const shadowed = [own, ...others].find((address) => !Object.values(peers).includes(address));
  // A process that joins does not use these ids.
  if (shadowed !== undefined && !joins) {
    const rule =
      'gives the same node id as another address: make the addresses differ in a letter or digit of their last 64 characters';
    throw new UsageError('peers', shadowed, rule);
  }
  return { id, peers };
}

/** Derives an id from an address, so that every process computes the same id. */
function deriveId(address: string): string {
  return address
    .replaceAll(/[^A-Za-z0-9._-]+/g, '-')
    .replace(/^-/, '')
    .slice(-64);
}
