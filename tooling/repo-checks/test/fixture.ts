import type { Manifest, Package, Repository } from '../src/repository.ts';

const core = { '@smalti/core': 'workspace:^' };
const RAFT_LAYOUT = '## Source layout\n\n| `group/` |\n| `catch-up/` |\n| `engine/` |\n';

const PUBLIC_NAMES: Record<string, string[]> = {
  '@smalti/core': ['Clock', 'toTerm'],
  '@smalti/wire': ['encode'],
  '@smalti/raft': ['group'],
  '@smalti/storage-wal': ['wal'],
};

function publishedPackage(folder: string, fields: Partial<Manifest> = {}): Package {
  const name = `@smalti/${folder.split('/')[1]}`;
  const manifest = {
    name,
    version: '0.1.0',
    description: 'A package.',
    license: 'MIT',
    type: 'module',
    sideEffects: false,
    exports: {
      '.': { '@smalti/source': './src/index.ts', types: './dist/index.d.ts', default: './dist/index.js' },
      './package.json': './package.json',
    },
    files: ['dist', 'src'],
    engines: { node: '>=26' },
    keywords: ['smalti'],
    publishConfig: { access: 'public', provenance: true },
    ...fields,
  };
  const publicNames = PUBLIC_NAMES[name]?.map((each) => `${name} ${each}\n`).join('');
  return { folder, manifest, readme: sampleReadme(name), publicNames };
}

function sampleReadme(name: string): string {
  return ['```sh', `npm install ${name}`, '```', '```ts', `import * as all from '${name}';`, '```', ''].join(
    '\n',
  );
}

const packages: readonly Package[] = [
  publishedPackage('packages/core'),
  publishedPackage('packages/wire', {
    dependencies: { protobufjs: 'catalog:' },
    peerDependencies: core,
    devDependencies: core,
  }),
  {
    ...publishedPackage('packages/raft', {
      dependencies: { '@smalti/wire': 'workspace:*' },
      peerDependencies: core,
      devDependencies: core,
    }),
    readme: sampleReadme('@smalti/raft') + RAFT_LAYOUT,
  },
  publishedPackage('packages/simulator', { peerDependencies: core, devDependencies: core }),
  publishedPackage('packages/platform-node', { peerDependencies: core, devDependencies: core }),
  publishedPackage('packages/storage-memory', { peerDependencies: core, devDependencies: core }),
  publishedPackage('packages/storage-wal', {
    peerDependencies: core,
    devDependencies: { ...core, '@smalti/simulator': 'workspace:^' },
  }),
  publishedPackage('packages/transport-ws', {
    dependencies: { ws: 'catalog:' },
    peerDependencies: core,
    devDependencies: core,
  }),
  publishedPackage('apps/node-cluster', {
    dependencies: { '@smalti/core': 'workspace:*', '@smalti/raft': 'workspace:*', pino: 'catalog:' },
  }),
  { folder: 'tooling/config', manifest: { name: '@smalti/config', private: true } },
];

/** A small repository that obeys every rule. */
const files: Readonly<Record<string, string>> = {
  'packages/core/src/index.ts': `export { type Clock, term as toTerm } from './term.ts';`,
  'packages/core/src/term.ts': `
    export interface Clock { setTimeout(work: () => void): void; now(): number }
    export const term = (clock: Clock) => clock.setTimeout(() => { new Date(clock.now()); });`,
  'packages/wire/src/index.ts': `export { encode } from './encode.ts';`,
  'packages/wire/src/encode.ts': `
    import { term } from '@smalti/core';
    import { messages } from './generated/messages.js';
    export const encode = () => messages.encode(term);`,
  'packages/wire/src/generated/messages.js': `
    import $protobuf from 'protobufjs/minimal.js';
    export const messages = $protobuf.roots;`,
  'packages/raft/src/index.ts': `export { group } from './group/group.ts';`,
  'packages/raft/src/engine/step.ts': `import { term } from '@smalti/core'; export const step = term;`,
  'packages/raft/src/engine/elections/election.ts': `
    import type { encode } from '@smalti/wire';
    export { step } from './step.ts';
    export type Encode = typeof encode;`,
  'packages/raft/src/catch-up/host.ts': `
    import { encode } from '@smalti/wire';
    import { step } from '../engine/step.ts';
    export const host = [encode, step];`,
  'packages/raft/src/group/group.ts': `
    import { host } from '../catch-up/host.ts';
    export const group = host;`,
  'packages/raft/test/group.test.ts': `import { group } from '../src/group/group.ts'; setTimeout(group, 1);`,
  'packages/storage-wal/src/index.ts': `export { wal } from './wal.ts';`,
  'packages/storage-wal/src/wal.ts': `import { term } from '@smalti/core'; export const wal = term;`,
  'packages/storage-wal/test/wal.test.ts': `import '@smalti/simulator'; import '../src/wal.ts';`,
  'packages/transport-ws/src/socket.ts': `import ws from 'ws'; import 'node:net'; export const socket = ws;`,
  'packages/platform-node/src/clock.ts': `import 'node:fs'; export const now = () => Date.now();`,
  'apps/node-cluster/src/main.ts': `import '@smalti/raft'; import pino from 'pino'; pino(Date.now());`,
};

/**
 * The remaining fields of the sample repository. Its root package.json is not set up for installing from git.
 */
const otherRepoFields = { root: { name: 'house' }, catalogs: new Map() };

/** Returns the valid repository with some files added or replaced. */
export function sampleRepo(changed: Readonly<Record<string, string>> = {}): Repository {
  const all = Object.entries({ ...files, ...changed });
  return { ...otherRepoFields, packages, files: all.map(([path, text]) => ({ path, text })) };
}

/** Returns the valid repository with some fields of a package's manifest changed. */
export function sampleRepoWithManifest(folder: string, fields: Partial<Manifest>): Repository {
  const changed = packages.map((each) =>
    each.folder === folder ? { ...each, manifest: { ...each.manifest, ...fields } } : each,
  );
  return { ...otherRepoFields, packages: changed, files: sampleRepo().files };
}

/** Returns the valid repository with one more package. */
export function sampleRepoWithPackage(folder: string): Repository {
  return {
    ...otherRepoFields,
    packages: [...packages, publishedPackage(folder, { peerDependencies: core, devDependencies: core })],
    files: sampleRepo().files,
  };
}
