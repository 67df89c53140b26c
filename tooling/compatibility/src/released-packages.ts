import { globSync, mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { keptFile, type Release, unpack } from './released.ts';

const root = join(import.meta.dirname, '..', '..', '..');

/** What plugins are given, and not what they are: these are today's where the plugins of the release are tried. */
const HOSTS = ['core', 'platform-node', 'raft', 'simulator', 'wire'];
const LIBRARIES = ['protobufjs', 'ws'];

/** Unpacks the packages of the release into a new folder, and gives their folders. */
export function unpackPackages(release: Release, to: string): readonly string[] {
  mkdirSync(to);
  unpack(keptFile(release, 'packages.tar.gz'), to);
  return globSync('@smalti/*', { cwd: to })
    .sort()
    .map((name) => join(to, name));
}

/**
 * Has programs in a folder find the plugins of the release, and with them the core and the host of today.
 *
 * @param suites whether their authors still have the suites of the release, or took today's.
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
  const todays = suites === 'old' ? HOSTS : [...HOSTS, 'compliance'];
  for (const name of todays) link(join(root, 'packages', name), `@smalti/${name}`);
  for (const name of LIBRARIES) link(join(root, 'node_modules', name), name);
}
