/**
 * Who may import whom, and what reaches past the ports: the table that the checks read. A package that is not in the
 * table fails, so whoever adds one decides here what it may import.
 */

/** Any package that is not one of this repository and not part of Node.js. */
export const anyLibrary = 'any library';
/** Any module of Node.js. */
export const node = 'node';

export interface Zone {
  /** A folder, `*` standing for the rest of a folder's name. Files belong to the first zone that holds them. */
  readonly folder: string;
  /**
   * What files of the zone may import besides each other: packages, folders of their own package, `anyLibrary`,
   * `node`.
   */
  readonly mayImport: readonly string[];
  /** The same, with `import type` only. */
  readonly mayImportTypesOf?: readonly string[];
  /** Whether time, chance and timers come through ports only. */
  readonly portsOnly: boolean;
}

const core = '@smalti/core';
const wire = '@smalti/wire';
const syncKit = '@smalti/sync-kit';

/** Sources of published packages, and what guides show. Their tests are bound by the general rules of `imports.ts` only. */
export const zones: readonly Zone[] = [
  { folder: 'packages/core/src', portsOnly: true, mayImport: [] },
  { folder: 'packages/wire/src', portsOnly: true, mayImport: [core, 'protobufjs'] },

  { folder: 'packages/raft/src/engine', portsOnly: true, mayImport: [core], mayImportTypesOf: [wire] },
  // The rooms around the engine may know each other, without a circle.
  { folder: 'packages/raft/src', portsOnly: true, mayImport: ['packages/raft/src/engine', wire, core] },

  { folder: 'packages/simulator/src', portsOnly: true, mayImport: [core, anyLibrary] },
  { folder: 'packages/platform-node/src', portsOnly: false, mayImport: [core, anyLibrary, node] },
  // Walks over a capture yield by the host's clock. `apply` never calls them.
  { folder: 'packages/keyspace/src/inspect', portsOnly: false, mayImport: [core, 'packages/keyspace/src'] },
  { folder: 'packages/keyspace/src', portsOnly: true, mayImport: [core, 'packages/keyspace/src/inspect'] },
  { folder: 'packages/machine/src', portsOnly: true, mayImport: [core, '@smalti/keyspace'] },
  { folder: 'packages/collections/src', portsOnly: true, mayImport: [core, '@smalti/keyspace', anyLibrary] },
  {
    folder: 'packages/compliance/src',
    portsOnly: false,
    mayImport: [
      core,
      wire,
      '@smalti/raft',
      '@smalti/simulator',
      '@smalti/storage-memory',
      '@smalti/transport-memory',
      anyLibrary,
      node,
    ],
  },

  // Plugins: never another plugin, never raft or wire.
  { folder: 'packages/storage-wal/src', portsOnly: true, mayImport: [core, anyLibrary] },
  { folder: 'packages/storage-memory/src', portsOnly: true, mayImport: [core, anyLibrary] },
  { folder: 'packages/storage-chunks/src', portsOnly: true, mayImport: [core, anyLibrary] },
  { folder: 'packages/storage-*/src', portsOnly: false, mayImport: [core, anyLibrary, node] },
  { folder: 'packages/transport-memory/src', portsOnly: true, mayImport: [core, anyLibrary] },
  { folder: 'packages/transport-*/src', portsOnly: false, mayImport: [core, anyLibrary, node] },

  // Ways to catch up.
  { folder: 'packages/sync-kit/src', portsOnly: true, mayImport: [core, anyLibrary] },
  { folder: 'packages/log-replay/src', portsOnly: true, mayImport: [core, syncKit, anyLibrary] },
  { folder: 'packages/snapshot-sync/src', portsOnly: true, mayImport: [core, syncKit, anyLibrary] },
  { folder: 'packages/auto-sync/src', portsOnly: true, mayImport: [core] },

  { folder: 'packages/backup/src', portsOnly: true, mayImport: [core] },

  // What a guide shows: a program's own database; and a plugin as its author would write it.
  { folder: 'tooling/docs-examples/src/database', portsOnly: false, mayImport: [node] },
  { folder: 'tooling/docs-examples/src', portsOnly: true, mayImport: [core] },

  // What the tests of ways to catch up share.
  {
    folder: 'tooling/sync-harness/src',
    portsOnly: true,
    mayImport: [core, '@smalti/simulator', '@smalti/storage-memory'],
  },

  // The node runtime, and the two packages above it. `checkCycles` keeps the runtime from importing either.
  { folder: 'packages/node/src', portsOnly: false, mayImport: ['@smalti/*', anyLibrary, node] },
  { folder: 'packages/cli/src', portsOnly: false, mayImport: ['@smalti/*', anyLibrary, node] },
  { folder: 'packages/server/src', portsOnly: false, mayImport: ['@smalti/*', anyLibrary, node] },

  // A program of its own.
  { folder: 'packages/create-smalti-plugin/src', portsOnly: false, mayImport: [node] },

  // One import for programs: it puts the others together.
  { folder: 'packages/smalti/src', portsOnly: false, mayImport: ['@smalti/*', node] },

  { folder: 'apps/*/src', portsOnly: false, mayImport: ['@smalti/*', anyLibrary, node] },
];

/** Folders in which no file imports another that imports it, however indirectly. */
export const withoutCycles: readonly string[] = [
  'packages/raft/src',
  'packages/node/src',
  'packages/cli/src',
  'packages/server/src/http',
  'packages/server/src/dashboard',
  'packages/server/src/sockets',
  'packages/smalti/src',
];

/** What reaches past the ports. Each is a global, or a member of one. */
export const pastPorts: readonly string[] = [
  'Date.now',
  'performance.now',
  'process.hrtime',
  'setTimeout',
  'setInterval',
  'setImmediate',
  'Math.random',
  'crypto.randomUUID',
  'crypto.getRandomValues',
];

export const style = {
  /** Names of files and folders under src, without extensions. */
  name: /^[a-z0-9]+(-[a-z0-9]+)*$/,
} as const;
