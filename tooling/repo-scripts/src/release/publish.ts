/** Publishes packed packages to the registry that npm's settings name, and tags their versions. */
import { execFile, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Manifest, Repository } from '@smalti/repo-checks';
import { root } from '../turbo.ts';

type Release = Pick<Manifest, 'name' | 'version' | 'dependencies' | 'peerDependencies' | 'devDependencies'>;

/**
 * npm takes this package as its project. The root's `devEngines` and workspaces are meant for pnpm, and in
 * the temporary folder another user could leave an `.npmrc` that names another registry.
 */
const NPM_PROJECT = import.meta.dirname;

const CHANGESET = join(root, 'node_modules/@changesets/cli/bin.js');

/**
 * Has `publishMissing` publish the versions that the registry lacks, in dependency order, and then tags all
 * versions in `checkout`, so that a second run completes an interrupted release. It does nothing while any
 * package has a development version, because the others may then have unreleased changes too.
 */
export async function completeRelease(
  packages: readonly Release[],
  checkout: string,
  env: NodeJS.ProcessEnv,
  publishMissing: (missing: readonly Release[]) => Promise<void>,
): Promise<void> {
  if (packages.some(({ version }) => String(version).endsWith('-dev'))) {
    console.log('there is nothing to publish: the packages have development versions');
    return;
  }
  const git = (...args: string[]): string =>
    execFileSync('git', args, { cwd: checkout, env, encoding: 'utf8' });
  const changes = git('status', '--short', '--untracked-files=no');
  if (changes !== '') throw new Error(`the tags would lack these changes, so commit them first:\n${changes}`);
  const missing = await findUnpublished(inDependencyOrder(packages), env);
  if (missing.length > 0) await publishMissing(missing);
  else console.log('there is nothing to publish: npm has these versions');
  // Changesets reports new tags to its GitHub action. It ignores a failure of git, so its exit code proves
  // nothing.
  spawnSync(process.execPath, [CHANGESET, 'git-tag'], { cwd: checkout, env, stdio: 'inherit' });
  const tags = git('tag').split('\n');
  const untagged = packages
    .map(({ name, version }) => `${name}@${version}`)
    .find((tag) => !tags.includes(tag));
  if (untagged !== undefined)
    throw new Error(
      `the packages are published, but the tag ${untagged} is missing; check git's user.name and user.email, run "git fetch --tags", and run this command again on this commit`,
    );
}

/**
 * Puts each package after those that it needs, so that everything that an interrupted release has published
 * can be installed. Development dependencies count, because the projects that `create-smalti-plugin`
 * generates install them. The repository's checks rule out cycles.
 */
export function inDependencyOrder(packages: readonly Release[]): Release[] {
  const ordered = new Set<Release>();
  const add = (each: Release): void => {
    if (ordered.has(each)) return;
    const needed = { ...each.dependencies, ...each.peerDependencies, ...each.devDependencies };
    for (const other of packages) if (other.name in needed) add(other);
    ordered.add(each);
  };
  for (const each of packages) add(each);
  return [...ordered];
}

/** Returns the packages whose version the registry lacks. */
export async function findUnpublished(
  packages: readonly Release[],
  env: NodeJS.ProcessEnv,
): Promise<Release[]> {
  const unpublished: Release[] = [];
  for (const each of packages) {
    const args = ['view', `${each.name}@${each.version}`, 'version', '--workspaces=false'];
    const { stdout } = await promisify(execFile)('npm', args, { cwd: NPM_PROJECT, env }).catch((error) => {
      if (/\bE404\b/.test(error.stderr)) return { stdout: '' };
      throw error;
    });
    if (stdout.trim() === '') unpublished.push(each);
  }
  return unpublished;
}

/**
 * In GitHub Actions, sets the root's `repository` to the workflow's, because npm rejects provenance that
 * names any other.
 */
export function withWorkflowUrl(repository: Repository, env: NodeJS.ProcessEnv): Repository {
  const { GITHUB_SERVER_URL: server, GITHUB_REPOSITORY: name } = env;
  if (!server || !name) return repository;
  return { ...repository, root: { ...repository.root, repository: `git+${server}/${name}.git` } };
}

/** Returns the reason why npm cannot record provenance in this environment, or null. */
export function findProvenanceProblem(env: NodeJS.ProcessEnv): string | null {
  const missing = ['GITHUB_SERVER_URL', 'GITHUB_REPOSITORY', 'ACTIONS_ID_TOKEN_REQUEST_URL'].find(
    (name) => !env[name],
  );
  if (missing === undefined) return null;
  return `cannot publish with provenance: ${missing} is not set; publish from GitHub Actions with the permission "id-token: write", or pass --no-provenance`;
}

/**
 * Publishes the tarballs of these packages from `folder`, in their order, and stops at the first failure. npm
 * gets the terminal, so that it can ask for a second factor.
 */
export async function publish(
  packages: readonly Release[],
  folder: string,
  hasProvenance: boolean,
  env: NodeJS.ProcessEnv,
): Promise<void> {
  for (const { name, version } of packages) {
    const tarball = join(folder, `${name.replace('@', '').replace('/', '-')}-${version}.tgz`);
    const args = [
      'publish',
      tarball,
      `--provenance=${hasProvenance}`,
      '--workspaces=false',
      '--loglevel=warn',
    ];
    const [code] = await once(spawn('npm', args, { cwd: NPM_PROJECT, env, stdio: 'inherit' }), 'close');
    if (code !== 0)
      throw new Error(
        `npm did not publish ${name}@${version}; fix the cause above, and run this command again. The first version of a package is published from a terminal: see docs/internals/releasing.md`,
      );
    console.log(`published ${name}@${version} ${hasProvenance ? 'with' : 'without'} provenance`);
  }
}
