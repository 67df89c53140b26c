/** Introduces one violation at a time, and expects only the corresponding check to find it. */
import { describe, expect, it } from 'vitest';
import { checks } from '../src/all.ts';
import { format, type Repository } from '../src/repository.ts';
import { correctVersions } from '../src/versions.ts';
import { sampleRepo, sampleRepoWithManifest, sampleRepoWithPackage } from './fixture.ts';

function findViolations(repository: Repository): string[] {
  return Object.entries(checks).flatMap(([name, check]) =>
    check(repository).map((violation) => `${name} | ${format(violation)}`),
  );
}

const zones = 'packages import only allowed packages';
const entryPoints = 'packages are imported by their entry points';
const declared = 'libraries that are imported are declared';
const ports = 'time, randomness and timers come through ports';

it('finds nothing in a repository that obeys every rule', () => {
  expect(findViolations(sampleRepo())).toEqual([]);
});

it('refuses an upward import of a type between the folders of raft', () => {
  const path = 'packages/raft/src/catch-up/port.ts';
  expect(findViolations(sampleRepo({ [path]: `import type { group } from '../group/group.ts';` }))).toEqual([
    expect.stringContaining(`${path}:1: catch-up/ may import only the folders below it`),
  ]);
});

describe.each([
  ['core', 'packages/core/src/term.ts', ['@smalti/wire', 'node:fs', 'fs', 'ws']],
  ['wire', 'packages/wire/src/encode.ts', ['@smalti/raft', 'node:buffer', 'long']],
  [
    'the engine',
    'packages/raft/src/engine/step.ts',
    ['@smalti/wire', '../group/group.ts', '../catch-up/host.ts', '../index.ts', 'protobufjs', 'node:crypto'],
  ],
  [
    'the code around the engine',
    'packages/raft/src/group/group.ts',
    ['@smalti/simulator', '@smalti/storage-wal', 'node:timers'],
  ],
  [
    'a storage',
    'packages/storage-wal/src/wal.ts',
    ['@smalti/raft', '@smalti/wire', '@smalti/storage-memory'],
  ],
  ['a portable storage', 'packages/storage-wal/src/wal.ts', ['node:fs', '@smalti/simulator']],
  ['a transport', 'packages/transport-ws/src/socket.ts', ['@smalti/raft', '@smalti/storage-memory']],
  ['the simulator', 'packages/simulator/src/network.ts', ['@smalti/raft', '@smalti/storage-wal', 'node:fs']],
  ['the platform', 'packages/platform-node/src/clock.ts', ['@smalti/raft']],
])('%s', (_, path, targets) => {
  it.each(targets)('may not import %s', (target) => {
    expect(findViolations(sampleRepo({ [path]: `import '${target}';` }))).toContainEqual(
      expect.stringContaining(`${zones} | ${path}:1:`),
    );
  });
});

describe('an import in any form is detected', () => {
  it.each([
    `import { x } from '@smalti/raft';`,
    `import type { X } from '@smalti/raft';`,
    `export { x } from '@smalti/raft';`,
    `export * from '@smalti/raft';`,
    `export type X = import('@smalti/raft').X;`,
    `export const x = await import('@smalti/raft');`,
    `export const x = require('@smalti/raft');`,
  ])('%s', (code) => {
    const path = 'packages/storage-wal/src/wal.ts';
    expect(findViolations(sampleRepo({ [path]: `\n${code}` }))).toContainEqual(
      expect.stringContaining(`${zones} | ${path}:2:`),
    );
  });

  it('and one whose target is computed is refused', () => {
    const path = 'packages/storage-wal/src/wal.ts';
    const code = 'export const load = (name: string) => import(name);';
    expect(findViolations(sampleRepo({ [path]: code }))).toEqual([
      expect.stringContaining(`${declared} | ${path}:1:`),
    ]);
  });
});

describe('packages', () => {
  it.each([
    ['apps/node-cluster/src/main.ts', `import '@smalti/raft/dist/group/group.js';`],
    ['apps/node-cluster/src/main.ts', `import '../../../packages/raft/src/index.ts';`],
    ['apps/node-cluster/test/main.test.ts', `import '../../../packages/raft/src/index.ts';`],
    ['packages/raft/test/group.test.ts', `import '../../core/src/term.ts';`],
    ['packages/raft/test/group.test.ts', `import '@smalti/core/src/term.ts';`],
    ['packages/raft/test/group.test.ts', `import '/packages/core/src/term.ts';`],
  ])('are imported by their entry points: %s, %s', (path, code) => {
    expect(findViolations(sampleRepo({ [path]: code }))).toContainEqual(
      expect.stringContaining(`${entryPoints} | ${path}:1:`),
    );
  });

  it('import their own name only in tests', () => {
    const [path, code] = ['packages/raft/src/group/group.ts', `import type { Group } from '@smalti/raft';`];
    expect(findViolations(sampleRepo({ [path]: code }))).toEqual([
      expect.stringContaining(`${entryPoints} | ${path}:1: imports its own package`),
    ]);
    expect(findViolations(sampleRepo({ 'packages/raft/test/group.test.ts': code }))).toEqual([]);
  });

  it('keep their sources away from their tests', () => {
    const path = 'packages/platform-node/src/clock.ts';
    expect(findViolations(sampleRepo({ [path]: `import '../test/helper.ts';` }))).toContainEqual(
      expect.stringContaining(`${entryPoints} | ${path}:1: leaves src`),
    );
  });

  it.each([
    ['packages/storage-wal/src/wal.ts', `import 'sorted-btree';`],
    ['apps/node-cluster/src/main.ts', `import '@smalti/storage-wal';`],
    // A development dependency is missing once the package is installed.
    ['packages/storage-memory/src/memory.ts', `import 'vitest';`],
  ])('declare what they import: %s, %s', (path, code) => {
    expect(findViolations(sampleRepo({ [path]: code }))).toEqual([
      expect.stringContaining(`${declared} | ${path}:1:`),
    ]);
  });

  it('do not depend on each other in a cycle', () => {
    const cyclic = sampleRepoWithManifest('packages/core', {
      devDependencies: { '@smalti/simulator': 'workspace:^' },
    });
    expect(findViolations(cyclic)).toContainEqual(
      expect.stringMatching(/dependencies form a cycle: .*@smalti\/core -> @smalti\/simulator/),
    );
  });

  it('have no import cycles between files, and in raft not even for types', () => {
    const typed = `import type { Group } from '../group/group.ts';`;
    const cyclic = sampleRepo({ 'packages/raft/src/catch-up/host.ts': typed });
    expect(findViolations(cyclic)).toContainEqual(
      expect.stringMatching(
        /imports form a cycle: (host.ts -> group.ts -> host|group.ts -> host.ts -> group).ts/,
      ),
    );
    const elsewhere = {
      'packages/core/src/index.ts': `export { type Clock, term as toTerm } from './term.ts';`,
      'packages/core/src/term.ts': `export { term } from './index.ts';`,
    };
    expect(findViolations(sampleRepo(elsewhere))).toEqual([expect.stringContaining('imports form a cycle')]);
    const forTypes = { ...elsewhere, 'packages/core/src/term.ts': `import type { Term } from './index.ts';` };
    expect(findViolations(sampleRepo(forTypes))).toEqual([]);
    const compiled = sampleRepo({ 'packages/raft/src/catch-up/host.ts': typed.replace('.ts', '.js') });
    expect(findViolations(compiled)).toContainEqual(expect.stringContaining('imports form a cycle'));
  });

  it('have a row in the table', () => {
    expect(findViolations(sampleRepoWithPackage('packages/new-thing'))).toEqual([
      expect.stringContaining('packages/new-thing: has no row in the table'),
    ]);
  });
});

describe('behind a port', () => {
  const path = 'packages/raft/src/group/group.ts';

  it.each([
    'Date.now()',
    `Date['now']()`,
    'globalThis.Date.now()',
    'new Date()',
    'Date()',
    'performance.now()',
    'setTimeout(() => {}, 1)',
    'globalThis.setTimeout(() => {}, 1)',
    'setInterval(() => {}, 1)',
    'setImmediate(() => {})',
    'const later = setTimeout',
    'const { now } = Date',
    'const timers = { setTimeout }',
    'Math.random()',
    'crypto.randomUUID()',
    'crypto.getRandomValues(new Uint8Array(1))',
    'process.hrtime()',
  ])('%s', (code) => {
    expect(findViolations(sampleRepo({ [path]: `\n\n${code};` }))).toEqual([
      expect.stringContaining(`${ports} | ${path}:3: uses `),
    ]);
  });

  it.each(['core', 'wire', 'raft', 'storage-wal', 'storage-memory', 'simulator', 'transport-memory'])(
    'holds for %s',
    (name) => {
      const repository = sampleRepo({ [`packages/${name}/src/file.ts`]: 'Date.now();' });
      expect(findViolations(repository)).toEqual([expect.stringContaining(ports)]);
    },
  );

  it.each(['clock.setTimeout(1)', 'new Date(0)', 'Math.max(1, 2)', 'random.now()'])('%s is not', (code) => {
    expect(findViolations(sampleRepo({ [path]: code }))).toEqual([]);
  });
});

describe('style', () => {
  const names = 'files are named in kebab-case';
  const indexes = 'an index.ts only re-exports, by name';

  it.each(['logStore.ts', 'LogStore.ts', 'log_store.ts', 'logStore/file.ts', 'log.store.ts'])(
    'refuses the name %s',
    (name) => {
      const path = `packages/wire/src/${name}`;
      expect(findViolations(sampleRepo({ [path]: '' }))).toEqual([
        expect.stringContaining(`${names} | ${path}`),
      ]);
    },
  );

  it.each([
    `export * from './term.ts';`,
    `export type * from './types.ts';`,
    `export * as terms from './term.ts';`,
    `export const a = 1;`,
    `import './term.ts';`,
    `export default 1;`,
    `const a = 1; export { a };`,
  ])('refuses an index with %s', (code) => {
    const path = 'packages/core/src/index.ts';
    expect(findViolations(sampleRepo({ [path]: code }))).toContainEqual(
      expect.stringContaining(`${indexes} | ${path}:1:`),
    );
  });
});

describe('manifests', () => {
  const manifests = 'manifests are alike';

  it('leave the contracts in the range that plugins ask for', () => {
    expect(findViolations(sampleRepoWithManifest('packages/core', { version: '0.1.7' }))).toEqual([]);
    expect(findViolations(sampleRepoWithManifest('packages/core', { version: '0.2.0' }))).toEqual([
      expect.stringContaining(`${manifests} | packages/core/package.json: version is not 0.1.x`),
    ]);
  });

  it.each([
    ['name', { name: '@smalti/other' }],
    ['version', { version: undefined }],
    ['description', { description: undefined }],
    ['license', { license: 'ISC' }],
    ['type', { type: 'commonjs' }],
    ['sideEffects', { sideEffects: true }],
    ['exports', { exports: { '.': { default: './dist/index.js', types: './dist/index.d.ts' } } }],
    ['exports', { exports: { '.': { types: './dist/a.d.ts', default: './dist/a.js' } } }],
    [
      'exports',
      {
        exports: { '.': { '@smalti/source': './src/b.ts', types: './dist/a.d.ts', default: './dist/a.js' } },
      },
    ],
    ['exports', { exports: './dist/index.js' }],
    ['files', { files: ['dist'] }],
    ['files', { bin: { program: './bin/program.js' } }],
    ['engines', { engines: {} }],
    ['publishConfig', { publishConfig: { access: 'public' } }],
    ['keywords', { keywords: ['raft'] }],
    ['ws', { dependencies: { ws: '^8.0.0' } }],
    ['@smalti/core', { dependencies: { '@smalti/core': '^0.1.0' } }],
    ['@smalti/core', { peerDependencies: {}, dependencies: { '@smalti/core': 'workspace:*' } }],
    ['@smalti/core', { peerDependencies: { '@smalti/core': 'workspace:*' } }],
    ['@smalti/wire', { dependencies: { '@smalti/wire': 'workspace:^' } }],
    ['@smalti/core', { devDependencies: {} }],
  ])('refuses a wrong %s: %j', (field, fields) => {
    const folder = 'packages/storage-memory';
    expect(findViolations(sampleRepoWithManifest(folder, fields))).toContainEqual(
      expect.stringMatching(new RegExp(`^${manifests} \\| ${folder}/package.json: .*${field}`)),
    );
  });
});

it.each([
  ['core/src/index.ts', `export { term } from './term.ts';`, "'@smalti/core term' is not listed"],
  ['core/src/index.ts', `export type { Clock } from './term.ts';`, "'@smalti/core toTerm' is not exported"],
  ['wire/src/index.ts', `export * from '@smalti/core';`, "'@smalti/wire toTerm' is not listed"],
  ['storage-wal/src/a.ts', `import '@smalti/core-internal';`, 'which a plugin may not'],
  ['raft/src/a.ts', `import '@smalti/core/internal';`, 'core must be in dependencies and no peer'],
  ['storage-wal/src/a.ts', `import '@smalti/core/internal';`, 'which a plugin may not'],
])('guards the public names and the internals against %s with %s', (path, text, message) => {
  const repository = sampleRepo({
    [`packages/${path}`]: text,
  });
  expect(findViolations(repository)).toContainEqual(expect.stringContaining(message));
});

it('finds a descriptor whose version differs from its package, but ignores examples', () => {
  const path = 'packages/storage-memory/src/store.ts';
  expect(findViolations(sampleRepo({ [path]: "export const descriptor = { version: '0.0.9' };" }))).toEqual([
    expect.stringContaining(`${path}: the version in this file differs`),
  ]);
  expect(findViolations(sampleRepo({ [path]: "/** Example: `{ version: '1.0.0' }` */" }))).toEqual([]);
});

it('copies the version of core into the generator of plugins, and leaves that of a new plugin', () => {
  const path = 'packages/create-smalti-plugin/src/kinds.ts';
  const textOf = (core: string) => `const CORE_VERSION = '${core}';\nconst plugin = { version: '0.0.1' };`;
  const repository = sampleRepoWithPackage('packages/create-smalti-plugin');
  const packages = repository.packages.map((each) =>
    each.folder === 'packages/create-smalti-plugin'
      ? { ...each, manifest: { name: 'create-smalti-plugin', version: '0.9.0' } }
      : each,
  );
  expect(correctVersions({ ...repository, packages, files: [{ path, text: textOf('0.0.9') }] })).toEqual([
    { path, text: textOf('0.1.0') },
  ]);
});

it('a bare regular expression fails a partial match', () => {
  const error = Object.assign(new Error('b'), { details: [{ text: 'b' }] });
  const fail = () => {
    throw error;
  };
  expect(() => expect(error).toMatchObject({ message: /a/ })).toThrow('to match object');
  expect(() => expect(error).toMatchObject({ details: [{ text: /a/ }] })).toThrow('to match object');
  expect(() => expect(fail).toThrow(expect.objectContaining({ message: /a/ }))).toThrow('to match');
  expect(() => expect(['b']).toEqual(expect.arrayContaining([/a/]))).toThrow('ArrayContaining');
});
