/**
 * Packs all packages for publishing into `.release` and tests them: it publishes them to a local registry,
 * and installs them from there into empty folders with each package manager. Without `--publish`, nothing is
 * uploaded. With it, the versions that npm lacks are published, and those without a tag are tagged.
 *
 * Usage: node run.js release/main [--publish [--no-provenance]]
 */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { publishedPackages, readRepository } from '@smalti/repo-checks';
import { FreshMachine } from '../machine.ts';
import { root, turbo } from '../turbo.ts';
import { LocalRegistry } from './local-registry.ts';
import { packFolders, publishTo, readPackageName } from './pack.ts';
import { ADD_COMMANDS, installIn, installManagers, type PackageManager } from './package-managers.ts';
import { completeRelease, findProvenanceProblem, publish, withWorkflowUrl } from './publish.ts';
import { stagePackages } from './stage.ts';
import { tryPlugins } from './try-plugins.ts';
import { tryProgram } from './try-program.ts';

const { values: flags } = parseArgs({
  args: process.argv.slice(2).filter((arg) => arg !== '--'),
  options: { publish: { type: 'boolean' }, 'no-provenance': { type: 'boolean' } },
});
const repository = withWorkflowUrl(readRepository(), process.env);
const hasProvenance = !flags['no-provenance'];
const tarballFolder = join(root, '.release');

try {
  if (flags.publish) {
    const manifests = publishedPackages(repository).map(({ manifest }) => manifest);
    await completeRelease(manifests, root, process.env, async (missing) => {
      const problem = hasProvenance ? findProvenanceProblem(process.env) : null;
      if (problem !== null) throw new Error(problem);
      await packAndTest();
      await publish(missing, tarballFolder, hasProvenance, process.env);
    });
  } else {
    await packAndTest();
    console.log('Nothing was uploaded. To publish the packages, see docs/internals/releasing.md.');
  }
} catch (error) {
  console.log(`FAILED: ${(error as Error).message}`);
  process.exitCode = 1;
}

async function packAndTest(): Promise<void> {
  if (repository.root.repository === undefined)
    console.log('The root package.json has no "repository", so the packages name none.');
  if (turbo(['run', 'build', '--output-logs=errors-only'], { output: 'inherit' }).status !== 0)
    throw new Error('the packages could not be built');

  using machine = new FreshMachine('release');
  const stagingFolder = join(machine.directory, 'packages');
  const folders = await stagePackages(root, repository, stagingFolder);
  const tarballs = await packFolders(machine, folders, tarballFolder);
  console.log(`${tarballs.length} packages are in .release`);

  const names = new Set(folders.map(readPackageName));
  const managersEnv = installManagers(machine, ['pnpm@12', 'yarn@1']);
  await using registry = await LocalRegistry.start(machine.env.npm_config_registry ?? '', (name) =>
    names.has(name),
  );
  const env = await publishTo(registry, machine, stagingFolder, managersEnv);
  try {
    for (const manager of Object.keys(ADD_COMMANDS) as PackageManager[]) {
      const project = await installIn(machine, manager, manager, ['smalti'], env);
      await tryProgram(project, env);
      console.log(`${manager} installs smalti, and the program of its README runs`);
    }
    await tryPlugins(machine, env);
  } catch (cause) {
    machine.keepDirectory = true;
    throw new Error(`${(cause as Error).message}\nthe files are in ${machine.directory}`, { cause });
  }
}
