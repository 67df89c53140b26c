/**
 * Publishes all packages to a registry on loopback, and uses them as outside authors do. The tests run in
 * order, and share their projects.
 */
import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { freeAddress } from '@smalti/config/free-port';
import { extractExamples, publishedPackages, readRepository, TSC } from '@smalti/repo-checks';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { FreshMachine } from '../src/machine.ts';
import { LocalRegistry } from '../src/release/local-registry.ts';
import { publishTo } from '../src/release/pack.ts';
import { installIn, installManagers, type PackageManager } from '../src/release/package-managers.ts';
import { publicManifest, stagePackages } from '../src/release/stage.ts';
import { tryPlugin } from '../src/release/try-plugins.ts';
import { tryProgram } from '../src/release/try-program.ts';
import { root } from '../src/turbo.ts';

vi.setConfig({ hookTimeout: 900_000 });

const MANAGERS = ['npm', 'pnpm'] as const;
const scoped = (...names: string[]) => names.map((name) => `@smalti/${name}`);
/** The least that a durable cluster needs. */
const FIVE_PACKAGES = scoped('raft', 'platform-node', 'storage-wal', 'transport-ws', 'log-replay');
const MIXED_PACKAGES = [
  'smalti',
  ...FIVE_PACKAGES,
  ...scoped('core', 'keyspace', 'machine', 'storage-sqlite'),
];
/**
 * This version stands for the next release of `core`. Until then, its manifest may be below `OLDEST_CORE`.
 */
const OLD_CORE = '0.1.998';
const NEXT_CORE = '0.1.999';
const NEXT_RELEASE = '0.999.0';

const repository = readRepository();
const versions = new Map(
  publishedPackages(repository).map(({ manifest }) => [manifest.name, manifest.version]),
);
const machine = new FreshMachine('registry');
const pathOf = (...parts: string[]) => join(machine.directory, ...parts);
let registry: LocalRegistry;
let env: NodeJS.ProcessEnv;

const node = (project: string, ...args: string[]) => machine.run(process.execPath, args, env, project);

function install(manager: PackageManager, name: string, packages: readonly string[]): Promise<string> {
  return installIn(machine, `${manager}-${name}`, manager, packages, env);
}

function installedBytes(project: string): number {
  return readdirSync(join(project, 'node_modules'), { recursive: true, withFileTypes: true })
    .filter((each) => each.isFile())
    .reduce((sum, { parentPath, name }) => sum + statSync(join(parentPath, name)).size, 0);
}

async function runReadme(project: string): Promise<void> {
  const outputs: string[] = [];
  for (const { code } of extractExamples({ path: '', text: readFileSync(join(root, 'README.md'), 'utf8') })) {
    writeFileSync(join(project, 'readme.mts'), code);
    outputs.push(await node(project, 'readme.mts'));
  }
  expect(outputs).toEqual([expect.stringContaining('sent a welcome mail'), '1']);
}

async function runJest(project: string): Promise<void> {
  const source = `test('a cluster', async () => {
    const cluster = await require('smalti/testing').testCluster();
    await cluster.node('n1').map('m').set('a', 1);
    expect(await cluster.node('n2').map('m').get('a')).toBe(1);
    await cluster.close();
    await (await require('smalti').openSmalti()).close();
  }, 600_000);`;
  writeFileSync(join(project, 'cluster.test.js'), source);
  await machine.run('jest', ['--cacheDirectory', pathOf('jest-cache')], env, project);
}

async function runMixedProgram(project: string): Promise<void> {
  cpSync(join(import.meta.dirname, '../programs/mixed-packages.mts'), join(project, 'mixed.mts'));
  const types = ['--types', 'node', '--typeRoots', join(root, 'node_modules/@types')];
  await node(project, TSC, '--strict', '--module', 'nodenext', ...types, 'mixed.mts');
  expect(await node(project, 'mixed.mjs', await freeAddress())).toBe('works');
}

async function runGeneratedPlugin(project: string): Promise<void> {
  const program = `import { mirror } from 'my-sync';
    import { openSmalti } from 'smalti';
    const smalti = await openSmalti({ data: 'plugged', plugins: { strategies: [mirror()] } });
    await smalti.map('m').set('a', 1);
    console.log(await smalti.map('m').get('a'));
    await smalti.close();`;
  expect(await node(project, '--input-type=module', '-e', program)).toBe('1');
}

beforeAll(async () => {
  await stagePackages(root, repository, pathOf('packages'));
  const tools = installManagers(machine, ['pnpm@12', 'jest@30.5.2']);
  const isOwn = (name: string) => versions.has(name) || name === 'my-sync';
  registry = await LocalRegistry.start(machine.env.npm_config_registry ?? '', isOwn);
  env = await publishTo(registry, machine, pathOf('packages'), tools);
});

afterAll(async () => {
  await registry?.[Symbol.asyncDispose]();
  machine[Symbol.dispose]();
});

it('a generated plugin passes its suite, and can be published', async () => {
  const plugins = pathOf('plugins');
  mkdirSync(plugins);
  await machine.run(
    'npm',
    ['create', '--yes', 'smalti-plugin', 'my-sync', '--', '--state-sync'],
    env,
    plugins,
  );
  await tryPlugin(machine, env, join(plugins, 'my-sync'));
  await publishTo(registry, machine, plugins, env);
});

describe.each(MANAGERS)('with %s', (manager) => {
  it("smalti alone runs the READMEs' programs, its command and a Jest test", async () => {
    const project = await install(manager, 'bundle', ['smalti']);
    await runReadme(project);
    await tryProgram(project, env);
    await runJest(project);
    expect(await machine.run(join(project, 'node_modules/.bin/smalti'), ['--version'], env)).toBe(
      versions.get('smalti'),
    );
  });

  it('smalti works beside separate packages and the generated plugin', async () => {
    const project = await install(manager, 'mixed', [...MIXED_PACKAGES, 'my-sync']);
    await runMixedProgram(project);
    await runGeneratedPlugin(project);
  });
});

describe('separate packages', () => {
  it('five are smaller than the bundle, and load in few modules', async () => {
    const project = await install('npm', 'five', FIVE_PACKAGES);
    expect(installedBytes(project)).toBeLessThan(installedBytes(pathOf('npm-bundle')));
    expect(globSync('node_modules/@smalti/*/dist/**/*.js', { cwd: project }).length).toBeLessThan(60);
  });

  it('stack traces and declarations lead to the sources', async () => {
    const project = pathOf('npm-five');
    const program = "try { require('@smalti/core').toPeerId('') } catch ({ stack }) { console.log(stack) }";
    expect(await node(project, '-e', program)).toMatch(/at \S*toPeerId /);
    const stack = await node(project, '--enable-source-maps', '-e', program);
    const [, file = '', line] = /\((\S+core\/src\/vocabulary\/ids\.ts):(\d+)/.exec(stack) ?? [];
    expect(readFileSync(file, 'utf8').split('\n')[Number(line) - 1]).toContain('throw');
    const maps = globSync(join(project, 'node_modules/@smalti/*/dist/**/*.d.ts.map'));
    const sources = maps.map((map) => join(dirname(map), JSON.parse(readFileSync(map, 'utf8')).sources[0]));
    expect(sources).toContain(file);
    expect(sources.filter((source) => !existsSync(source))).toEqual([]);
  });

  it('every entry point has the exports of the build, with only its declared dependencies', async () => {
    const project = await install('pnpm', 'all', [
      '--config.hoist=false',
      ...versions.keys(),
      'express-session@1',
      'react@19',
      'socket.io-adapter@2',
    ]);
    const entries = publishedPackages(repository).flatMap(({ folder, manifest }) =>
      Object.entries(manifest.exports ?? {})
        .map(([entry, target]) => [
          manifest.name + entry.slice(1),
          join(root, folder, (target as { default?: string }).default ?? ''),
        ])
        .filter(
          ([name = '', built = '']) =>
            folder.startsWith('packages/') && built.endsWith('.js') && name !== 'smalti/internal',
        ),
    );
    const program = `for (const [name, built] of ${JSON.stringify(entries)})
      assert.deepEqual(Object.keys(require(name)), Object.keys(require(built)), name);`;
    await node(project, '-e', program);
  });
});

describe('after a release that renames the internals of core', () => {
  beforeAll(async () => {
    const oldManifest = pathOf('old', 'core', 'package.json');
    cpSync(pathOf('packages', 'core'), dirname(oldManifest), { recursive: true });
    writeFileSync(
      oldManifest,
      JSON.stringify({ ...JSON.parse(readFileSync(oldManifest, 'utf8')), version: OLD_CORE }),
    );
    await publishTo(registry, machine, pathOf('old'), env);

    const packages = repository.packages.map((each) => ({
      ...each,
      manifest: {
        ...each.manifest,
        version: each.manifest.name === '@smalti/core' ? NEXT_CORE : NEXT_RELEASE,
      },
    }));
    const next = { ...repository, packages };
    for (const each of publishedPackages(next)) {
      const folder = pathOf('packages', basename(each.folder));
      const manifest = JSON.stringify(publicManifest(next, each));
      const isCore = each.manifest.name === '@smalti/core';
      writeFileSync(
        join(folder, 'package.json'),
        isCore ? manifest.replace('"./internal"', '"./renamed"') : manifest,
      );
      for (const file of globSync(join(folder, 'dist/**/*.{js,ts}')))
        writeFileSync(
          file,
          readFileSync(file, 'utf8').replaceAll('@smalti/core/internal', '@smalti/core/renamed'),
        );
    }
    await publishTo(registry, machine, pathOf('packages'), env);
  });

  const withOld = (...old: string[]) =>
    MIXED_PACKAGES.map(
      (name) =>
        `${name}@${old.includes(name) ? versions.get(name) : name === '@smalti/core' ? NEXT_CORE : NEXT_RELEASE}`,
    );

  describe.each(MANAGERS)('with %s', (manager) => {
    it('an old raft and the old plugin work beside the new packages', async () => {
      const project = await install(manager, 'old-raft', [...withOld('@smalti/raft'), 'my-sync']);
      await runMixedProgram(project);
      await runGeneratedPlugin(project);
      await runReadme(project);
      await runJest(project);
    });

    it('a new official plugin accepts the old core', async () => {
      const strict = manager === 'npm' ? '--strict-peer-deps' : '--strict-peer-dependencies';
      const packages = [`@smalti/core@${OLD_CORE}`, `@smalti/storage-wal@${NEXT_RELEASE}`];
      await node(
        await install(manager, 'old-core', [strict, ...packages]),
        '-e',
        "require('@smalti/storage-wal')",
      );
    });
  });
});
