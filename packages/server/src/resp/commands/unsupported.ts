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

const BY_COMMAND: ReadonlyMap<string, string> = new Map(
  Object.entries(FEATURES).flatMap(([feature, names]) =>
    names.split(' ').map((name) => [name, feature] as const),
  ),
);

/**
 * Returns the error message for a command of a feature that is left out, or null for any other name. The message starts like the one for
 * an unknown command, because clients look for that prefix when they probe a server.
 */
export function unsupportedCommand(name: string): string | null {
  const feature = BY_COMMAND.get(name.toLowerCase());
  return feature === undefined ? null : `ERR unknown command '${name}': Smalti does not support ${feature}`;
}
