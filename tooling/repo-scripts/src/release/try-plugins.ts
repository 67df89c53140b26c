import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Machine } from '../machine.ts';

const KINDS = [
  'storage',
  'transport',
  'state-sync',
  'state-machine',
  'discovery',
  'ticket-validator',
] as const;

/**
 * Creates a plugin of each kind in an empty folder, as its author would, installs its dependencies, and runs its suite and
 * build.
 *
 * @param version overrides the version of the Smalti packages that a new plugin depends on.
 */
export async function tryPlugins(machine: Machine, env: NodeJS.ProcessEnv, version?: string): Promise<void> {
  const withWhat = version === undefined ? '' : ` with Smalti ${version}`;
  const nameOf = (kind: string): string => `my-${kind}${version === undefined ? '' : `-${version}`}`;
  // npm caches the initializer in one place, so create the plugins sequentially.
  for (const kind of KINDS)
    await machine.run('npm', ['create', '--yes', 'smalti-plugin', nameOf(kind), '--', `--${kind}`], env);
  await Promise.all(
    KINDS.map(async (kind) => {
      const folder = join(machine.place, nameOf(kind));
      if (version !== undefined) askFor(version, join(folder, 'package.json'));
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

function askFor(version: string, path: string): void {
  const text = readFileSync(path, 'utf8');
  writeFileSync(path, text.replace(/("@smalti\/[\w-]+": )"[^"]+"/g, `$1"${version}"`));
}
