import { globSync, mkdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type Release, recordedFile, unpack } from './released.ts';

const root = join(import.meta.dirname, '..', '..', '..');

/** The packages that host plugins. Today's versions of these are used to test the release's plugins. */
const PLUGIN_HOST_PACKAGES = ['core', 'platform-node', 'raft', 'simulator', 'wire'];
/** The libraries that the release's packages import, each with a package that has it installed. */
const LIBRARIES = { '@noble/hashes': 'simulator', protobufjs: 'wire', ws: 'transport-ws' };

/** Unpacks the release's packages into a new folder, and returns their folders. */
export function unpackPackages(release: Release, to: string): readonly string[] {
  mkdirSync(to);
  unpack(recordedFile(release, 'packages.tar.gz'), to);
  const folders = globSync('@smalti/*', { cwd: to })
    .sort()
    .map((name) => join(to, name));
  for (const folder of folders) removeSourceCondition(join(folder, 'package.json'));
  return folders;
}

/** The recorded packages have no sources, to which a test that runs without a build would resolve them. */
function removeSourceCondition(manifest: string): void {
  const without = (key: string, value: unknown) => (key === '@smalti/source' ? undefined : value);
  writeFileSync(manifest, JSON.stringify(JSON.parse(readFileSync(manifest, 'utf8'), without)));
}

/**
 * Installs the release's plugins in a folder, together with today's core and host packages.
 *
 * @param suites whether to use the release's conformance suites or today's. The release's suites keep their
 *   own host packages, because they depend on exact versions.
 */
export function installOldPlugins(release: Release, folder: string, suites: 'old' | 'new'): void {
  const modules = join(folder, 'node_modules');
  unpackPackages(release, modules);
  const link = (from: string, name: string): void => {
    const to = join(modules, name);
    rmSync(to, { recursive: true, force: true });
    mkdirSync(dirname(to), { recursive: true });
    symlinkSync(from, to, 'junction');
  };
  if (suites === 'old') {
    const own = join(modules, '@smalti/compliance/node_modules/@smalti');
    mkdirSync(own, { recursive: true });
    for (const name of PLUGIN_HOST_PACKAGES) renameSync(join(modules, '@smalti', name), join(own, name));
  }
  const todays = suites === 'old' ? PLUGIN_HOST_PACKAGES : [...PLUGIN_HOST_PACKAGES, 'compliance'];
  for (const name of todays) link(join(root, 'packages', name), `@smalti/${name}`);
  for (const [name, user] of Object.entries(LIBRARIES))
    link(join(root, 'packages', user, 'node_modules', name), name);
}
