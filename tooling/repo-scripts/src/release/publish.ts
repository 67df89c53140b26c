/** Publishes packed packages to the registry that npm's settings name. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Manifest, Repository } from '@smalti/repo-checks';

type Release = Pick<Manifest, 'name' | 'version'>;

/**
 * npm takes this package as its project. The root's `devEngines` and workspaces are meant for pnpm, and in the temporary folder another
 * user could leave an `.npmrc` that names another registry.
 */
const npm = (args: readonly string[], env: NodeJS.ProcessEnv) =>
  promisify(execFile)('npm', [...args, '--workspaces=false'], {
    cwd: import.meta.dirname,
    env,
    encoding: 'utf8',
  });

/**
 * Returns the packages whose version the registry lacks, so that an interrupted release can be repeated. It returns none while any package
 * has a development version, because the others may then have unreleased changes too.
 */
export async function findUnpublished(
  packages: readonly Release[],
  env: NodeJS.ProcessEnv,
): Promise<Release[]> {
  if (packages.some(({ version }) => String(version).endsWith('-dev'))) return [];
  const unpublished: Release[] = [];
  for (const each of packages) {
    const { stdout } = await npm(['view', `${each.name}@${each.version}`, 'version'], env).catch((error) => {
      if (/\bE404\b/.test(error.stderr)) return { stdout: '' };
      throw error;
    });
    if (stdout.trim() === '') unpublished.push(each);
  }
  return unpublished;
}

/** In GitHub Actions, sets the root's `repository` to the workflow's, because npm rejects provenance that names any other. */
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

/** Publishes the tarballs of these packages from `folder`. */
export async function publish(
  packages: readonly Release[],
  folder: string,
  hasProvenance: boolean,
  env: NodeJS.ProcessEnv,
): Promise<void> {
  for (const { name, version } of packages) {
    const tarball = join(folder, `${name.replace('@', '').replace('/', '-')}-${version}.tgz`);
    await npm(['publish', tarball, `--provenance=${hasProvenance}`], env);
    console.log(`published ${name}@${version} ${hasProvenance ? 'with' : 'without'} provenance`);
  }
}
