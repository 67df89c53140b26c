import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Machine } from '../machine.ts';

/** The kinds of plugin that releases 0.1.0 and 0.2.0 have a conformance suite for. */
const RELEASED_KINDS = ['storage', 'transport', 'state-sync', 'state-machine'];
const KINDS = [...RELEASED_KINDS, 'discovery', 'ticket-validator'];

/**
 * Creates a plugin of each kind in an empty folder, as its author would, installs its dependencies, and runs its suite and
 * build.
 *
 * @param version makes the new plugins depend on the packages of this earlier release.
 */
export async function tryPlugins(machine: Machine, env: NodeJS.ProcessEnv, version?: string): Promise<void> {
  const withWhat = version === undefined ? '' : ` with Smalti ${version}`;
  const nameOf = (kind: string): string => `my-${kind}${version === undefined ? '' : `-${version}`}`;
  const kinds = version === undefined ? KINDS : RELEASED_KINDS;
  // npm caches the initializer in one place, so create the plugins sequentially.
  for (const kind of kinds)
    await machine.run('npm', ['create', '--yes', 'smalti-plugin', nameOf(kind), '--', `--${kind}`], env);
  await Promise.all(
    kinds.map(async (kind) => {
      const folder = join(machine.place, nameOf(kind));
      if (version !== undefined) targetRelease(version, folder);
      console.log(`a new ${kind} passes ${await tryPlugin(machine, env, folder)} cases${withWhat}`);
    }),
  );
}

/** Returns the number of cases in the plugin's suite. */
async function tryPlugin(machine: Machine, env: NodeJS.ProcessEnv, folder: string): Promise<string> {
  await machine.run('npm', ['install', '--silent'], env, folder);
  const output = await machine.run('npm', ['test'], env, folder);
  await machine.run('npm', ['run', 'build'], env, folder);
  const passed = /^\S* ?pass (\d+)$/m.exec(output)?.[1];
  if (passed === undefined || passed === '0')
    throw new Error(`no case ran in ${folder}:\n${output.slice(-4_000)}`);
  return passed;
}

/** Makes a new plugin depend on an earlier release, whose storage suite does not know the ability `files`. */
function targetRelease(version: string, folder: string): void {
  replaceIn(join(folder, 'package.json'), /("@smalti\/[\w-]+": )"[^"]+"/g, `$1"${version}"`);
  replaceIn(join(folder, 'test', 'compliance.test.ts'), /, 'files'/, '');
}

function replaceIn(path: string, pattern: RegExp, replacement: string): void {
  writeFileSync(path, readFileSync(path, 'utf8').replace(pattern, replacement));
}
