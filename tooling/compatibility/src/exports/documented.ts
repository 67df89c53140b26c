/**
 * The entry points that the API reference of the last release omits: internal ones, commands, and the parts
 * of `smalti`.
 */
const UNDOCUMENTED =
  /\binternal\b|^create-|^@smalti\/(cli|collections|keyspace|node|node-cluster|server|wire)(\/|$)/;

/** The exports of those entry points that the user docs tell programs to import. */
const DOCUMENTED_EXPORTS: Readonly<Record<string, readonly string[]>> = {
  '@smalti/cli': ['runCommand'],
  '@smalti/collections': ['Collections'],
  '@smalti/keyspace': ['KvMachine'],
  '@smalti/node': ['adaptMeter', 'adaptTracer', 'KvMachine'],
  '@smalti/server': ['adaptMeter', 'adaptTracer', 'KvMachine', 'protocols'],
  '@smalti/server/command': ['runCommand'],
  '@smalti/wire': ['decodeMessage'],
};

/** Returns whether programs may import `name` from `module`. */
export function isDocumented(module: string, name: string): boolean {
  return !UNDOCUMENTED.test(module) || DOCUMENTED_EXPORTS[module]?.includes(name) === true;
}
