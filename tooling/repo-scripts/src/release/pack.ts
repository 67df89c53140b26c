import { globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { FreshMachine } from '../machine.ts';
import type { LocalRegistry } from './local-registry.ts';

/** Packs folders as npm publishes them, into an otherwise empty folder, and returns the tarballs. */
export async function packFolders(
  machine: FreshMachine,
  folders: readonly string[],
  to: string,
): Promise<readonly string[]> {
  rmSync(to, { recursive: true, force: true });
  mkdirSync(to, { recursive: true });
  const args = ['pack', '--json', '--ignore-scripts', '--pack-destination', to, ...folders];
  const packed = JSON.parse(await machine.run('npm', args)) as readonly { readonly filename: string }[];
  return packed.map(({ filename }) => join(to, filename.replace('@', '').replace('/', '-')));
}

/**
 * Publishes a folder's packages to a local registry in the usual way, and returns the environment for
 * installing from it. A single npm process publishes them all, because starting npm takes longer than
 * publishing.
 */
export async function publishTo(
  registry: LocalRegistry,
  machine: FreshMachine,
  folder: string,
  env: NodeJS.ProcessEnv,
): Promise<NodeJS.ProcessEnv> {
  const settings = join(machine.directory, `npmrc-${new URL(registry.url).port}`);
  // The registry accepts any token, but npm does not publish without one.
  writeFileSync(
    settings,
    `registry=${registry.url}\n${registry.url.replace('http:', '')}:_authToken=local\n`,
  );
  const there = { ...env, npm_config_registry: registry.url, npm_config_userconfig: settings };
  const workspaces = globSync(['*/package.json', '@*/*/package.json'], { cwd: folder }).map(dirname);
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ private: true, workspaces }));
  const args = ['publish', '--workspaces', '--registry', registry.url, '--provenance=false', '--tag=latest'];
  await machine.run('npm', args, there, folder);
  return there;
}

/** The name in the manifest of a folder. */
export function readPackageName(folder: string): string {
  return JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')).name;
}
