/**
 * Packs all packages for publishing into `.release` and tests them: it publishes them to a local registry, and installs them
 * from there into empty folders with each package manager. Without `--publish`, nothing is uploaded, and the output ends with the commands
 * that publish them. With it, the versions that npm lacks are published and tagged.
 *
 * Usage: node run.js release/main [--publish [--no-provenance]]
 */
import { dirname, join, relative } from 'node:path';
import { parseArgs } from 'node:util';
import { publishedPackages, readRepository } from '@smalti/repo-checks';
import { FreshMachine, withPath } from '../machine.ts';
import { root, run, turbo } from '../turbo.ts';
import { LocalRegistry } from './local-registry.ts';
import { packFolders, publishTo, readPackageName } from './pack.ts';
import { ADD_COMMANDS, installIn, installManagers, type PackageManager } from './package-managers.ts';
import { findProvenanceProblem, findUnpublished, publish, withWorkflowUrl } from './publish.ts';
import { stagePackages } from './stage.ts';
import { tryPlugins } from './try-plugins.ts';
import { tryProgram } from './try-program.ts';

const { values: flags } = parseArgs({
  args: process.argv.slice(2).filter((arg) => arg !== '--'),
  options: { publish: { type: 'boolean' }, 'no-provenance': { type: 'boolean' } },
});
const repository = withWorkflowUrl(readRepository(), process.env);
const hasProvenance = !flags['no-provenance'];
const manifests = publishedPackages(repository).map(({ manifest }) => manifest);
const unpublished = flags.publish ? await findUnpublished(manifests, process.env) : [];
if (flags.publish && unpublished.length === 0) {
  console.log('there is nothing to publish: npm has these versions, or they are development versions');
  process.exit(0);
}
const provenanceProblem = flags.publish && hasProvenance ? findProvenanceProblem(process.env) : null;
if (provenanceProblem !== null) {
  console.error(provenanceProblem);
  process.exit(1);
}

if (turbo(['run', 'build', '--output-logs=errors-only'], { output: 'inherit' }).status !== 0) process.exit(1);

using machine = new FreshMachine('release');
const stagingFolder = join(machine.directory, 'packages');
const folders = stagePackages(root, repository, stagingFolder);
const tarballs = await packFolders(machine, folders, join(root, '.release'));
console.log(`${tarballs.length} packages are in .release`);

const names = new Set(folders.map(readPackageName));
const managersEnv = withPath(installManagers(machine, ['pnpm@10', 'yarn@1']), dirname(process.execPath));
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
  if (flags.publish) await publishAndTag();
  else printHowToPublish();
} catch (error) {
  machine.keepDirectory = true;
  console.log(`FAILED: ${(error as Error).message}\nthe files are in ${machine.directory}`);
  process.exitCode = 1;
}

async function publishAndTag(): Promise<void> {
  await publish(unpublished, join(root, '.release'), hasProvenance, process.env);
  const changeset = join(root, 'node_modules/@changesets/cli/bin.js');
  if (run(process.execPath, [changeset, 'git-tag'], { output: 'inherit' }).status !== 0)
    throw new Error('the packages are published, but tagging failed; run `pnpm changeset git-tag`');
}

function printHowToPublish(): void {
  console.log(`
The release workflow publishes them with provenance: see docs/internals/releasing.md.
To publish them without provenance, log in with an account that may publish smalti and @smalti/*, and run:

  npm login
  for tarball in ${relative(process.cwd(), join(root, '.release')) || '.'}/*.tgz; do npm publish "$tarball" --provenance=false; done
`);
  if (repository.root.repository === undefined)
    console.log('The root package.json has no "repository", so the packages name none.');
}
