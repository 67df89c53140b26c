/** The features of Redis that Smalti leaves out, with their commands. */
const FEATURES: Readonly<Record<string, string>> = {
  'geospatial indexes':
    'geoadd geodist geohash geopos georadius georadius_ro georadiusbymember georadiusbymember_ro geosearch geosearchstore',
  HyperLogLog: 'pfadd pfcount pfmerge pfdebug pfselftest',
  'functions; use EVAL': 'function fcall fcall_ro',
  'ACL users; use --password-file': 'acl',
  "Redis's serialization format; use smalti import and smalti export": 'dump restore migrate',
  "Redis's replication": 'replicaof slaveof sync psync replconf failover',
};

const FEATURE_BY_COMMAND: ReadonlyMap<string, string> = new Map(
  Object.entries(FEATURES).flatMap(([feature, names]) =>
    names.split(' ').map((name) => [name, feature] as const),
  ),
);

/** The subcommands of Redis 7.2 that Smalti leaves out. */
const SUBCOMMANDS: ReadonlyMap<string, string> = new Map([
  ['client', 'caching getredir pause tracking trackinginfo unpause'],
  ['command', 'getkeysandflags'],
  ['config', 'rewrite'],
  ['memory', 'doctor help malloc-stats purge stats'],
  ['object', 'freq help idletime refcount'],
  ['script', 'debug'],
]);

/** Returns true if the request names a subcommand that Redis has and Smalti leaves out. */
export function isUnsupportedSubcommand([name = '', subcommand = '']: readonly string[]): boolean {
  return SUBCOMMANDS.get(name.toLowerCase())?.split(' ').includes(subcommand.toLowerCase()) === true;
}

/**
 * Returns the error message for a command of a feature that is left out, or null for any other name. The
 * message starts like the one for an unknown command, because clients look for that prefix when they probe a
 * server.
 */
export function unsupportedCommand(name: string): string | null {
  const feature = FEATURE_BY_COMMAND.get(name.toLowerCase());
  return feature === undefined ? null : `ERR unknown command '${name}': Smalti does not support ${feature}`;
}
