/**
 * The table of allowed imports, and the list of globals that bypass the ports (injected interfaces for time,
 * timers and randomness). A package that is missing from the table fails the check, so the imports of a new
 * package must be declared here.
 */

/** Any package that belongs neither to this repository nor to Node.js. */
export const anyLibrary = 'any library';
/** Any module of Node.js. */
export const node = 'node';

export interface Zone {
  /**
   * A folder, where `*` matches the rest of a folder name. A file belongs to the first zone that contains it.
   */
  readonly folder: string;
  /**
   * What files of the zone may import besides each other: packages, folders of their own package,
   * `anyLibrary`, `node`.
   */
  readonly mayImport: readonly string[];
  /** Like `mayImport`, but only with `import type`. */
  readonly mayImportTypesOf?: readonly string[];
  /** Whether time, randomness and timers must come through ports (injected interfaces). */
  readonly portsOnly: boolean;
}

const core = '@smalti/core';
const coreInternal = '@smalti/core-internal';
const wire = '@smalti/wire';
const syncKit = '@smalti/sync-kit';
const keyspace = 'packages/keyspace/src';

/**
 * The zones: folders with their allowed imports. They cover the sources of published packages and of the
 * guides' examples. Test files follow only the general rules in `imports.ts`.
 */
export const zones: readonly Zone[] = [
  { folder: 'packages/core/src', portsOnly: true, mayImport: [] },
  { folder: 'packages/core-internal/src', portsOnly: true, mayImport: [core] },
  { folder: 'packages/wire/src', portsOnly: true, mayImport: [core, 'protobufjs'] },

  {
    folder: 'packages/raft/src/engine',
    portsOnly: true,
    mayImport: [core, coreInternal, 'packages/raft/src/formats'],
    mayImportTypesOf: [wire],
  },
  {
    folder: 'packages/raft/src',
    portsOnly: true,
    mayImport: ['packages/raft/src/engine', wire, core, coreInternal],
  },

  { folder: 'packages/simulator/src', portsOnly: true, mayImport: [core, anyLibrary] },
  { folder: 'packages/platform-node/src', portsOnly: false, mayImport: [core, anyLibrary, node] },
  // Code that iterates over a snapshot uses the host's clock to decide when to yield. `apply` never calls
  // that code.
  { folder: `${keyspace}/storage/inspect`, portsOnly: false, mayImport: [core, `${keyspace}/storage`] },
  { folder: keyspace, portsOnly: true, mayImport: [core, coreInternal, keyspace] },
  {
    folder: 'packages/machine/src',
    portsOnly: true,
    mayImport: [core, coreInternal, '@smalti/collections', '@smalti/keyspace', '@noble/ciphers'],
  },
  {
    folder: 'packages/collections/src',
    portsOnly: true,
    mayImport: [core, coreInternal, '@smalti/keyspace', anyLibrary],
  },
  // The client runs in browsers: no Node.js built-ins, and nothing that loads the state machine or Raft.
  {
    folder: 'packages/client/src/host',
    portsOnly: false,
    mayImport: [core, coreInternal, 'packages/client/src', '#node-dialer'],
  },
  // Only Node.js loads this folder, through the conditional import `#node-dialer`.
  { folder: 'packages/client/src/node', portsOnly: false, mayImport: [node, 'ws', 'packages/client/src'] },
  {
    folder: 'packages/client/src',
    portsOnly: true,
    mayImport: [
      core,
      coreInternal,
      '@smalti/collections',
      '@smalti/keyspace',
      '@smalti/machine',
      'packages/client/src/host',
    ],
  },
  {
    folder: 'packages/compliance/src',
    portsOnly: false,
    mayImport: [
      core,
      coreInternal,
      wire,
      '@smalti/platform-node',
      '@smalti/raft',
      '@smalti/simulator',
      '@smalti/storage-memory',
      '@smalti/transport-memory',
      anyLibrary,
      node,
    ],
  },

  // Plugins never import raft, wire or internals.
  { folder: 'packages/storage-wal/src', portsOnly: true, mayImport: [core, anyLibrary] },
  { folder: 'packages/storage-memory/src', portsOnly: true, mayImport: [core, anyLibrary] },
  { folder: 'packages/storage-chunks/src', portsOnly: true, mayImport: [core, anyLibrary] },
  { folder: 'packages/storage-*/src', portsOnly: false, mayImport: [core, anyLibrary, node] },
  { folder: 'packages/transport-memory/src', portsOnly: true, mayImport: [core, anyLibrary] },
  { folder: 'packages/transport-*/src', portsOnly: false, mayImport: [core, anyLibrary, node] },

  // Sync strategies. `snapshot-sync` fetches the entries after its checkpoint with `log-replay`.
  { folder: 'packages/sync-kit/src', portsOnly: true, mayImport: [core, anyLibrary] },
  { folder: 'packages/log-replay/src', portsOnly: true, mayImport: [core, syncKit, anyLibrary] },
  {
    folder: 'packages/snapshot-sync/src',
    portsOnly: true,
    mayImport: [core, syncKit, '@smalti/log-replay', anyLibrary],
  },
  { folder: 'packages/auto-sync/src', portsOnly: true, mayImport: [core, coreInternal] },

  { folder: 'packages/backup/src', portsOnly: true, mayImport: [core, coreInternal] },

  // The guides' examples: a program's own database, and a plugin as a third party would write it.
  { folder: 'tooling/docs-examples/src/database', portsOnly: false, mayImport: [node] },
  { folder: 'tooling/docs-examples/src/periodic', portsOnly: true, mayImport: [core, syncKit] },
  { folder: 'tooling/docs-examples/src/text-dump', portsOnly: true, mayImport: [core, syncKit] },
  { folder: 'tooling/docs-examples/src/sqlite', portsOnly: false, mayImport: ['smalti', node] },
  { folder: 'tooling/docs-examples/src/service', portsOnly: false, mayImport: ['smalti', 'react', 'zod'] },
  { folder: 'tooling/docs-examples/src/react', portsOnly: false, mayImport: ['smalti', 'react', 'zod'] },
  { folder: 'tooling/docs-examples/src', portsOnly: true, mayImport: [core] },

  // The shared test harness of the sync strategies.
  {
    folder: 'tooling/sync-harness/src',
    portsOnly: true,
    mayImport: [core, '@smalti/simulator', '@smalti/storage-memory'],
  },

  // The node runtime, and the two packages that are built on it. `checkCycles` keeps the runtime from
  // importing those two.
  { folder: 'packages/node/src', portsOnly: false, mayImport: ['@smalti/*', anyLibrary, node] },
  { folder: 'packages/cli/src', portsOnly: false, mayImport: ['@smalti/*', anyLibrary, node] },
  { folder: 'packages/server/src', portsOnly: false, mayImport: ['@smalti/*', anyLibrary, node] },

  // A standalone program.
  { folder: 'packages/create-smalti-plugin/src', portsOnly: false, mayImport: [node] },

  // The single entry package for programs, which combines the others.
  {
    folder: 'packages/smalti/src/react',
    portsOnly: true,
    mayImport: [core, '@smalti/client', 'react'],
    mayImportTypesOf: ['@smalti/machine'],
  },
  {
    folder: 'packages/smalti/src',
    portsOnly: false,
    mayImport: ['@smalti/*', 'packages/smalti/src/react', node],
  },

  // The adapters import no package of Smalti, so they also work beside the all-in-one `smalti` package, which
  // bundles its own copies of the other packages.
  { folder: 'packages/adapters/src', portsOnly: false, mayImport: [anyLibrary, node] },

  {
    folder: 'apps/web-service/src',
    portsOnly: false,
    mayImport: ['smalti', anyLibrary, node],
  },
  { folder: 'apps/seats/src', portsOnly: false, mayImport: ['smalti', anyLibrary, node] },
  { folder: 'apps/*/src', portsOnly: false, mayImport: ['@smalti/*', anyLibrary, node] },
];

const layeredAtEveryDepth = ['collections', 'machine', 'node', 'server', 'cli', 'backup'].map(
  (name) => `packages/${name}`,
);

/** The rules for the folders in `src` of the large packages. */
export const layout = {
  /** The packages whose README has a table of layers. */
  layered: [
    ...layeredAtEveryDepth,
    'packages/core',
    'packages/core-internal',
    'packages/keyspace',
    'packages/raft',
  ],
  /** The packages in which subfolders have no cycles either. */
  withoutFolderCycles: layeredAtEveryDepth,
  /** The folders that serve only old data, each with the only files outside it that may import it. */
  frozen: {
    'packages/backup/src/legacy': ['internal.ts', 'histories/reader.ts', 'histories/forget.ts'].map(
      (file) => `packages/backup/src/${file}`,
    ),
  },
};

/**
 * Folders in which even type-only imports must not form a cycle. Cycles of run-time imports are forbidden
 * everywhere.
 */
export const acyclicFolders: readonly string[] = [
  'packages/raft/src',
  ...layeredAtEveryDepth.map((folder) => `${folder}/src`),
  'packages/smalti/src',
];

/**
 * The globals, and members of globals, that bypass the ports (injected interfaces for time, timers and
 * randomness).
 */
export const portBypassingGlobals: readonly string[] = [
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
  /** The only star exports in an `index.ts`, by file. Their target lists the types of the typed API. */
  starExports: new Map([
    ['packages/collections/src/index.ts', "export type * from './types.ts';"],
    ['packages/client/src/index.ts', "export type * from '@smalti/collections/internal/types';"],
    ['packages/smalti/src/index.ts', "export type * from '@smalti/collections/internal/types';"],
  ]),
} as const;
