/** Detects a data directory inside a folder that a framework's build replaces. */
import { realpath } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { exists } from './create.ts';

interface BuildOutput {
  readonly framework: string;
  /** The name of the folder. */
  readonly name: string;
  /** A folder with an ordinary name counts only if this file or folder lies beside it. */
  readonly beside?: string;
}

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
 * Returns a warning if an existing directory lies in a framework's build output, and otherwise null. Symbolic
 * links are followed, because a build deletes a link, but not its target.
 * @param setting the name of the option or flag that gave the directory.
 */
export async function buildOutputWarning(directory: string, setting: string): Promise<string | null> {
  const path = await realpath(directory).catch(() => resolve(directory));
  for (let folder = path; folder !== dirname(folder); folder = dirname(folder)) {
    for (const { framework, name, beside } of BUILD_OUTPUTS) {
      if (name !== basename(folder)) continue;
      if (beside !== undefined && !(await exists(join(dirname(folder), beside)))) continue;
      return (
        `the data directory ${path} is inside ${folder}, the build output of ${framework}, so the next build can delete all data: ` +
        `stop this process, move the directory out of the project, and set ${setting} to its absolute path`
      );
    }
  }
  return null;
}
