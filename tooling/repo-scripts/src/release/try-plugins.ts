import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { FreshMachine } from '../machine.ts';

/** The kinds of plugin that releases 0.1.0 and 0.2.0 have a conformance suite for. */
const KINDS_SINCE_0_1 = ['storage', 'transport', 'state-sync', 'state-machine'];
const KINDS = [...KINDS_SINCE_0_1, 'discovery', 'ticket-validator', 'archive', 'checkpoint-store'];
/** The releases that lack what a template needs: `StreamLinks`, or `childProcessSnapshotStore`. */
const TOO_OLD: Readonly<Record<string, RegExp>> = {
  transport: /^0\.[1-6]\./,
  'checkpoint-store': /^0\.[1-7]\./,
};

/** A release whose packages the registry serves. */
interface EarlierRelease {
  readonly version: string;
  /** Returns the version in a package's manifest, which may differ from the release's. */
  versionOf(name: string): string;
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
  const known = release !== undefined && hasFirstSuites(release) ? KINDS_SINCE_0_1 : KINDS;
  const kinds = known.filter((kind) => !TOO_OLD[kind]?.test(release?.version ?? ''));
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

function hasFirstSuites({ version }: EarlierRelease): boolean {
  return version === '0.1.0' || version === '0.2.0';
}

/**
 * Makes a new plugin depend on an earlier release. The first storage suites do not know the ability `files`.
 */
function pinToRelease(release: EarlierRelease, folder: string): void {
  editFile(join(folder, 'package.json'), (text) =>
    text.replace(/"(@smalti\/[\w-]+)": "[^"]+"/g, (_, name) => `"${name}": "${release.versionOf(name)}"`),
  );
  if (hasFirstSuites(release))
    editFile(join(folder, 'test', 'compliance.test.ts'), (text) => text.replace(", 'files'", ''));
}

function editFile(path: string, change: (text: string) => string): void {
  writeFileSync(path, change(readFileSync(path, 'utf8')));
}
