/**
 * Installs Smalti's packages as tarballs into a project outside this repository, and optionally creates a
 * plugin there first.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { type Manifest, type Package, publishedPackages, readRepository } from '@smalti/repo-checks';
import { buildQuietly } from './build-quietly.ts';
import { publicManifest, stagePackages } from './release/stage.ts';
import { root } from './turbo.ts';

const USAGE = `usage: pnpm plugin-kit FOLDER [--KIND] [PACKAGE...]

  FOLDER    the project, which is created if it is missing
  --KIND    create a plugin of this kind in it, such as --storage or --state-sync
  PACKAGE   a package to install besides smalti, such as @smalti/storage-sqlite`;

/** The folder in the project that holds the tarballs. The project's package.json refers to them. */
const TARBALL_FOLDER = 'smalti-packs';

const readManifest = (file: string): Manifest => JSON.parse(readFileSync(file, 'utf8'));
const repository = readRepository();
const PACKAGES = new Map(publishedPackages(repository).map((each) => [each.manifest.name, each]));

/**
 * Returns the named packages of this repository, and their dependencies within it, because npm cannot fetch
 * any of these from a registry.
 */
function withDependencies(names: readonly string[]): Package[] {
  const found = new Set(names.flatMap((name) => PACKAGES.get(name) ?? []));
  for (const each of found) {
    const { dependencies, peerDependencies } = publicManifest(repository, each);
    for (const name of Object.keys({ ...dependencies, ...peerDependencies })) {
      const needed = PACKAGES.get(name);
      if (needed !== undefined) found.add(needed);
    }
  }
  return [...found];
}

/** On Windows, npm is a batch file, which needs a shell. */
function runNpm(args: readonly string[], cwd: string): void {
  const shell = process.platform === 'win32';
  execFileSync('npm', shell ? args.map((arg) => `"${arg}"`) : args, { cwd, shell, stdio: 'pipe' });
}

/** Packs the packages as they are published, into an otherwise empty folder. */
async function pack(packages: Package[], to: string): Promise<void> {
  rmSync(to, { recursive: true, force: true });
  const staging = join(to, 'staging');
  const folders = await stagePackages(root, repository, staging, packages);
  runNpm(['pack', '--loglevel=error', '--pack-destination', to, ...folders], to);
  rmSync(staging, { recursive: true });
}

/**
 * Installs the packages, and reinstalls the Smalti packages that the project already has. A second run
 * therefore installs the current build.
 */
async function install(folder: string, names: readonly string[]): Promise<readonly Package[]> {
  const file = join(folder, 'package.json');
  const before = readManifest(file);
  const packages = withDependencies([
    ...names,
    ...Object.keys({ ...before.dependencies, ...before.devDependencies }),
  ]);
  await pack(packages, join(folder, TARBALL_FOLDER));
  const tarballs = globSync('*.tgz', { cwd: join(folder, TARBALL_FOLDER) }).map(
    (name) => `./${TARBALL_FOLDER}/${name}`,
  );
  const isPlugin = before.peerDependencies?.['@smalti/core'] !== undefined;
  runNpm(['install', isPlugin ? '--save-dev' : '--save-prod', ...tarballs], folder);
  // npm has just replaced the version ranges with tarball paths. Restore the ranges, because a plugin is
  // published with them.
  const { dependencies, peerDependencies } = before;
  if (isPlugin)
    writeFileSync(
      file,
      `${JSON.stringify({ ...readManifest(file), dependencies, peerDependencies }, null, 2)}\n`,
    );
  return packages;
}

async function main(args: readonly string[]): Promise<void> {
  const kinds = args.filter((arg) => arg.startsWith('-'));
  const [place, ...names] = args.filter((arg) => !arg.startsWith('-'));
  if (place === undefined) throw new Error(USAGE);
  const unknown = names.find((name) => !PACKAGES.has(name));
  if (unknown !== undefined)
    throw new Error(`package ${unknown} not found; use one of ${[...PACKAGES.keys()].join(', ')}`);
  const folder = resolve(process.env.INIT_CWD ?? '.', place);
  if (!(await buildQuietly(['./packages/*']))) throw new Error('the packages could not be built');
  if (kinds.length > 0) {
    const create = join(root, 'packages', 'create-smalti-plugin', 'bin', 'create-smalti-plugin.js');
    execFileSync(process.execPath, [create, folder, ...kinds], { stdio: 'pipe' });
  }
  mkdirSync(folder, { recursive: true });
  if (!existsSync(join(folder, 'package.json')))
    writeFileSync(join(folder, 'package.json'), '{ "private": true, "type": "module" }\n');
  // Every plugin that the project installs later needs `core` as a peer.
  const { length } = await install(folder, ['smalti', '@smalti/core', ...names]);
  console.log(
    `installed ${length} packages of Smalti in ${folder}${kinds.length > 0 ? '; run "npm test" there' : ''}`,
  );
}

await main(process.argv.slice(2)).catch((error: Error & { stdout?: Buffer }) => {
  console.error(`${error.message}${error.stdout ?? ''}`);
  process.exitCode = 1;
});
