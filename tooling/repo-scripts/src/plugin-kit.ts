/** Installs Smalti's packages as tarballs into a project outside this repository, and optionally creates a plugin there first. */
import { execFileSync } from 'node:child_process';
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { buildQuietly } from './build-quietly.ts';
import { root } from './turbo.ts';

const USAGE = `usage: pnpm plugin-kit FOLDER [--KIND] [PACKAGE...]

  FOLDER    the project, which is created if it is missing
  --KIND    create a plugin of this kind in it, such as --storage or --state-sync
  PACKAGE   a package to install besides smalti, such as @smalti/storage-sqlite`;

/** The folder in the project that holds the tarballs. The project's package.json refers to them. */
const TARBALL_FOLDER = 'smalti-packs';

type VersionRanges = Readonly<Record<string, string>>;
interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly dependencies?: VersionRanges;
  readonly devDependencies?: VersionRanges;
  readonly peerDependencies?: VersionRanges;
}

const readManifest = (file: string): Manifest => JSON.parse(readFileSync(file, 'utf8'));
const PACKAGES = new Map(
  globSync('packages/*/package.json', { cwd: root }).map((file) => {
    const manifest = readManifest(join(root, file));
    return [manifest.name, manifest];
  }),
);

/**
 * Returns the named packages of this repository, and their dependencies within it, because npm cannot fetch any of these from a
 * registry.
 */
function withDependencies(names: readonly string[]): Manifest[] {
  const found = new Set(names.flatMap((name) => PACKAGES.get(name) ?? []));
  for (const { dependencies, peerDependencies } of found) {
    for (const name of Object.keys({ ...dependencies, ...peerDependencies })) {
      const needed = PACKAGES.get(name);
      if (needed !== undefined) found.add(needed);
    }
  }
  return [...found];
}

/** On Windows, npm and pnpm are batch files, which need a shell. */
function run(command: 'npm' | 'pnpm', args: readonly string[], cwd: string): void {
  const shell = process.platform === 'win32';
  execFileSync(command, shell ? args.map((arg) => `"${arg}"`) : args, { cwd, shell, stdio: 'pipe' });
}

/**
 * Installs the packages, and reinstalls the Smalti packages that the project already has. A second run therefore installs the current
 * build.
 */
function install(folder: string, names: readonly string[]): readonly Manifest[] {
  const file = join(folder, 'package.json');
  const before = readManifest(file);
  const packages = withDependencies([
    ...names,
    ...Object.keys({ ...before.dependencies, ...before.devDependencies }),
  ]);
  rmSync(join(folder, TARBALL_FOLDER), { recursive: true, force: true });
  const filters = packages.map(({ name }) => `--filter=./packages/${name.replace('@smalti/', '')}`);
  run('pnpm', ['-r', ...filters, 'pack', '--pack-destination', join(folder, TARBALL_FOLDER)], root);
  const tarballs = globSync('*.tgz', { cwd: join(folder, TARBALL_FOLDER) }).map(
    (name) => `./${TARBALL_FOLDER}/${name}`,
  );
  const isPlugin = before.peerDependencies?.['@smalti/core'] !== undefined;
  run('npm', ['install', isPlugin ? '--save-dev' : '--save-prod', ...tarballs], folder);
  // npm has just replaced the version ranges with tarball paths. Restore the ranges, because a plugin is published with them.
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
  const { length } = install(folder, ['smalti', ...names]);
  console.log(
    `installed ${length} packages of Smalti in ${folder}${kinds.length > 0 ? '; run "npm test" there' : ''}`,
  );
}

await main(process.argv.slice(2)).catch((error: Error & { stdout?: Buffer }) => {
  console.error(`${error.message}${error.stdout ?? ''}`);
  process.exitCode = 1;
});
