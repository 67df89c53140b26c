/** Checks the manifests of published packages against this repository's rules and with publint. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type PackFile, publint } from 'publint';
import { formatMessage } from 'publint/utils';
import { parse } from './parse.ts';
import type { Manifest, Package, Repository, Violation } from './repository.ts';

const core = '@smalti/core';
export const SOURCE_CONDITION = '@smalti/source';

/** Returns true for a package or an entry point that only Smalti's own packages may import. */
export const isInternal = (specifier: string): boolean => /^@?smalti\b.*[/-]internal(\/|$)/.test(specifier);

/** The adapters package imports no other Smalti package, and its types extend those of Node.js frameworks. */
export const ADAPTERS = '@smalti/adapters';

export function publishedPackages(repository: Repository): Package[] {
  return repository.packages.filter(({ manifest }) => manifest.private !== true);
}

/** Checks this repository's own rules for manifests. */
export function checkManifests(repository: Repository): Violation[] {
  return publishedPackages(repository).flatMap(({ folder, manifest }) =>
    checkManifest(repository, folder, manifest).map((message) => ({
      path: `${folder}/package.json`,
      message,
    })),
  );
}

/** Runs publint on the files that would be published. Needs a build. */
export async function runPublint(root: string, { folder, manifest }: Package): Promise<Violation[]> {
  const files = publishedFiles(join(root, folder), manifest);
  const { messages } = await publint({ pkgDir: TARBALL_FOLDER, strict: true, pack: { files } });
  return messages.map((message) => ({
    path: `${folder}/package.json`,
    message: formatMessage(message, manifest, { color: false }) ?? message.code,
  }));
}

/** The top-level folder of an npm tarball. */
const TARBALL_FOLDER = 'package';

/**
 * Selects the files to publish from the manifest's `files` field, as npm does. Asking npm would take a second
 * per package.
 */
function publishedFiles(folder: string, { files }: Manifest): PackFile[] {
  const listed = (files as readonly string[]).map((each) => `${each}/**`);
  return globSync(['package.json', 'README.md', 'CHANGELOG.md', ...listed], {
    cwd: folder,
    withFileTypes: true,
  })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
    .map((path) => ({
      name: `${TARBALL_FOLDER}${path.slice(folder.length).replaceAll('\\', '/')}`,
      data: readFileSync(path),
    }));
}

/**
 * Packages that programs do not import alongside the others: `smalti` includes all the others, and
 * `create-smalti-plugin` is a command.
 */
const STANDALONE_PACKAGES = ['packages/smalti', 'packages/create-smalti-plugin'];

/**
 * The packages that plugin authors copy or depend on, and that therefore import only what those authors can.
 * `docs/internals/architecture.md` gives the reasons for the plugins that are not among them.
 */
const MODEL_PLUGINS = /^packages\/(storage-.*|transport-.*|platform-.*|log-replay|snapshot-sync|sync-kit)$/;

function checkManifest(repository: Repository, folder: string, manifest: Manifest): string[] {
  const problems: string[] = [];
  const expect = (holds: boolean, message: string) => {
    if (!holds) problems.push(message);
  };
  const { dependencies = {}, peerDependencies = {}, devDependencies = {} } = manifest;

  const byItself = STANDALONE_PACKAGES.includes(folder);
  const name = `${byItself ? '' : '@smalti/'}${folder.split('/')[1]}`;
  expect(manifest.name === name, `the name is not ${name}`);
  expect(/^\d+\.\d+\.\d+(-[\w.]+)?$/.test(String(manifest.version)), 'version is missing');
  // Core must stay at 0.1.x, because plugins written for version 1 of the contracts depend on ^0.1.0.
  const isServed = manifest.name !== core || String(manifest.version).startsWith('0.1.');
  expect(isServed, 'version is not 0.1.x: plugins for version 1 of the contracts could not be installed');
  expect(typeof manifest.description === 'string', 'description is missing');
  expect(manifest.license === 'MIT', 'license is not MIT');
  expect(manifest.type === 'module', 'type is not module');
  expect(manifest.sideEffects === false, 'sideEffects is not false');
  expect(hasNodeEngine(manifest.engines), 'engines.node is missing');
  const isTemplate = manifest.name.startsWith('create-');
  const files = [
    'bin' in manifest ? 'bin' : '',
    'dist',
    'src',
    isTemplate ? 'templates' : '',
    manifest.name === 'smalti' ? 'types' : '',
  ].filter(Boolean);
  expect(isSameJson(manifest.files, files), `files is not [${files.join(', ')}]`);
  const publishConfig = { access: 'public', provenance: true };
  expect(
    isSameJson(manifest.publishConfig, publishConfig),
    `publishConfig is not ${JSON.stringify(publishConfig)}`,
  );
  const { keywords = [] } = manifest as { keywords?: readonly string[] };
  expect(keywords.includes('smalti'), 'keywords is not a list with smalti');
  for (const entry of invalidEntryPoints(manifest.exports))
    problems.push(`exports '${entry}' is not ${SOURCE_CONDITION}, types, default, all for one module`);

  const internals = repository.files
    .filter(({ path }) => path.startsWith(`${folder}/src/`))
    .flatMap((file) => parse(file).imports.map(({ name }) => ({ path: file.path, name })))
    .filter(({ name }) => isInternal(name));
  for (const { path, name } of internals)
    expect(!MODEL_PLUGINS.test(folder), `${path} imports ${name}, which a plugin may not`);
  const internalsUser = internals.find(({ name }) => name.startsWith(core));

  // Peer dependencies use a separate pnpm catalog, because the user's program supplies its own version of
  // them.
  const all = { dependencies, devDependencies, peerDependencies };
  for (const [kind, ranges] of Object.entries(all)) {
    const catalog = kind === 'peerDependencies' ? 'catalog:peers' : 'catalog:';
    const own = kind === 'dependencies' ? 'workspace:*' : 'workspace:^';
    for (const [name, range] of Object.entries(ranges)) {
      const wanted = name === 'smalti' || name.startsWith('@smalti/') ? own : catalog;
      expect(range === wanted, `${name} is '${range}' and not '${wanted}'`);
    }
  }
  for (const name of Object.keys(peerDependencies)) {
    expect(name in devDependencies, `${name} is a peer but not in devDependencies: its tests cannot find it`);
  }
  if (manifest.name === core) return problems;
  if (internalsUser !== undefined) {
    // The internals may change in any version of core, and pnpm and Yarn only warn of a peer with the wrong
    // version.
    const isOrdinary = core in dependencies && !(core in peerDependencies);
    expect(
      isOrdinary,
      `${core} must be in dependencies and no peer, because ${internalsUser.path} imports its internals`,
    );
  } else if (folder.startsWith('packages/') && !byItself && manifest.name !== ADAPTERS) {
    const isPeer = core in peerDependencies && !(core in dependencies);
    expect(isPeer, `${core} is not a peer, and an application may get it more than once`);
  }
  return problems;
}

function invalidEntryPoints(exports: Manifest['exports']): string[] {
  if (typeof exports !== 'object') return ['.'];
  return Object.entries(exports)
    .filter(([entry, value]) =>
      typeof value === 'string' ? entry !== './package.json' : !hasConditions(value ?? {}),
    )
    .map(([entry]) => entry);
}

/**
 * Returns true if an entry point has its conditions in order, and its declarations are built from its source.
 */
function hasConditions(target: { readonly [SOURCE_CONDITION]?: string; readonly types?: string }): boolean {
  const order = [SOURCE_CONDITION, ...('require' in target ? ['require'] : []), 'types', 'default'];
  const source = target.types?.replace(/^\.\/dist\/(.*)\.d\.ts$/, './src/$1.ts');
  return isSameJson(Object.keys(target), order) && target[SOURCE_CONDITION] === source;
}

function hasNodeEngine(engines: unknown): boolean {
  return typeof engines === 'object' && engines !== null && 'node' in engines;
}

/** Whether two values serialize to the same JSON. */
function isSameJson(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}
