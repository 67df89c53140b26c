import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { FreshMachine } from '../machine.ts';

const KINDS = [
  'storage',
  'transport',
  'state-sync',
  'state-machine',
  'discovery',
  'ticket-validator',
  'archive',
  'checkpoint-store',
];

/** A release whose packages the registry serves. */
interface EarlierRelease {
  readonly version: string;
  /** Returns the version in a package's manifest, which may differ from the release's. */
  versionOf(name: string): string;
  /** The kinds whose templates need a later release. */
  readonly laterKinds: readonly string[];
}

/**
 * Creates a plugin of each kind in an empty folder, as its author would, installs its dependencies, and runs
 * its suite and build.
 *
 * @param release makes the new plugins depend on the packages of this earlier release.
 */
export async function tryPlugins(
  machine: FreshMachine,
  env: NodeJS.ProcessEnv,
  release?: EarlierRelease,
): Promise<void> {
  const withWhat = release === undefined ? '' : ` with Smalti ${release.version}`;
  const nameOf = (kind: string): string => `my-${kind}${release === undefined ? '' : `-${release.version}`}`;
  const kinds = KINDS.filter((kind) => !release?.laterKinds.includes(kind));
  // npm caches the initializer in one place, so create the plugins sequentially.
  for (const kind of kinds)
    await machine.run('npm', ['create', '--yes', 'smalti-plugin', nameOf(kind), '--', `--${kind}`], env);
  await Promise.all(
    kinds.map(async (kind) => {
      const folder = join(machine.directory, nameOf(kind));
      if (release !== undefined) pinToRelease(release, folder);
      console.log(`a new ${kind} passes ${await tryPlugin(machine, env, folder)} cases${withWhat}`);
    }),
  );
}

/** Returns the number of cases in the plugin's suite. */
export async function tryPlugin(
  machine: FreshMachine,
  env: NodeJS.ProcessEnv,
  folder: string,
): Promise<string> {
  await machine.run('npm', ['install', '--silent'], env, folder);
  const output = await machine.run('npm', ['test'], env, folder);
  await machine.run('npm', ['run', 'build'], env, folder);
  const passed = /^\S* ?pass (\d+)$/m.exec(output)?.[1];
  if (passed === undefined || passed === '0')
    throw new Error(`no case ran in ${folder}:\n${output.slice(-4_000)}`);
  return passed;
}

/** Makes a new plugin depend on an earlier release. */
function pinToRelease(release: EarlierRelease, folder: string): void {
  const path = join(folder, 'package.json');
  const pin = (_: string, name: string): string => `"${name}": "${release.versionOf(name)}"`;
  writeFileSync(path, readFileSync(path, 'utf8').replace(/"(@smalti\/[\w-]+)": "[^"]+"/g, pin));
}
