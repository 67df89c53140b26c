/** Detects a directory with data inside a folder that a framework's build or a package manager replaces. */
import { readFile, realpath, stat } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { SmaltiError } from '@smalti/core';
import { exists } from './create.ts';

interface BuildOutput {
  readonly framework: string;
  /** The name of the folder. */
  readonly name: string;
  /** A folder with an ordinary name counts only if this file or folder lies beside it. */
  readonly beside?: string;
}

const MOUNT_TABLE = '/proc/self/mountinfo';
const PACKAGES_FOLDER = 'node_modules';
const BUILD_OUTPUTS: readonly BuildOutput[] = [
  { framework: 'Next.js', name: '.next' },
  // The option `distDir` gives `.next` another name.
  { framework: 'Next.js', name: 'standalone', beside: 'required-server-files.json' },
  { framework: 'OpenNext', name: '.open-next' },
  { framework: 'Nuxt', name: '.nuxt' },
  { framework: 'Nuxt or Nitro', name: '.output' },
  { framework: 'SvelteKit', name: '.svelte-kit' },
  { framework: 'SvelteKit', name: 'build', beside: '.svelte-kit' },
  { framework: 'React Router', name: 'build', beside: '.react-router' },
  { framework: 'Astro', name: 'dist', beside: '.astro' },
  { framework: 'NestJS', name: 'dist', beside: 'nest-cli.json' },
];

/**
 * Refuses a directory in a framework's build output or in `node_modules`. Call it before the directory is
 * created, because an existing one is only warned of.
 * @param setting the name of the option or flag that gave the directory.
 * @throws SmaltiError `BAD_OPTION`.
 */
export async function refuseBuildOutput(directory: string, setting: string): Promise<void> {
  const risk = await describeRisk(directory, MOUNT_TABLE);
  if (risk === null) return;
  const message = `${setting} ${directory} ${risk}: give an absolute path outside the project, or mount a volume there`;
  throw new SmaltiError('BAD_OPTION', message, { outcome: 'not-applied', details: { directory } });
}

/** Returns a warning if a directory that has data lies in such a folder, and otherwise null. */
export async function buildOutputWarning(
  directory: string,
  setting: string,
  mountTable = MOUNT_TABLE,
): Promise<string | null> {
  const risk = await describeRisk(directory, mountTable);
  if (risk === null) return null;
  return `${setting} ${directory} ${risk}: stop this process, move the directory out of the project, and set ${setting} to its absolute path`;
}

/** Symbolic links are followed, because a build deletes a link, but not its target. */
async function describeRisk(directory: string, mountTable: string): Promise<string | null> {
  const passed: string[] = [];
  for (let folder = await realPath(directory); folder !== dirname(folder); folder = dirname(folder)) {
    passed.push(folder);
    const risk = await describeFolder(folder);
    if (risk !== null)
      return (await hasMountPoint(passed, mountTable)) ? null : `is inside ${folder}, ${risk}`;
  }
  return null;
}

/** Returns what replaces this folder, or null if nothing is known to do so. */
async function describeFolder(folder: string): Promise<string | null> {
  if (basename(folder) === PACKAGES_FOLDER)
    return 'the folder of installed packages, so the next npm ci or other install can delete all its data';
  for (const { framework, name, beside } of BUILD_OUTPUTS) {
    if (name !== basename(folder)) continue;
    if (beside !== undefined && !(await exists(join(dirname(folder), beside)))) continue;
    return `the build output of ${framework}, so the next build can delete all its data`;
  }
  return null;
}

/** Resolves symbolic links in the part of the path that exists. */
export async function realPath(path: string): Promise<string> {
  const full = resolve(path);
  const above = dirname(full);
  return await realpath(full).catch(async () =>
    above === full ? full : join(await realPath(above), basename(full)),
  );
}

async function hasMountPoint(folders: readonly string[], mountTable: string): Promise<boolean> {
  // A bind mount can have the device of its parent, so only Linux's table reveals it.
  const listed = parseMountPoints(await readFile(mountTable, 'utf8').catch(() => ''));
  for (const folder of folders) {
    if (listed.includes(folder)) return true;
    const [own, above] = await Promise.all(
      [folder, dirname(folder)].map((each) => stat(each).catch(() => null)),
    );
    if (own && above && own.dev !== above.dev) return true;
  }
  return false;
}

/** The fifth field of each line is a mount point, in which white space and backslashes are octal escapes. */
function parseMountPoints(mountinfo: string): string[] {
  return mountinfo
    .split('\n')
    .flatMap((line) => line.split(' ')[4] ?? [])
    .map((path) =>
      path.replaceAll(/\\([0-7]{3})/g, (_, octal) => String.fromCharCode(Number.parseInt(octal, 8))),
    );
}
