/** Stages packages for publishing, with resolved dependency versions, the repository URL, the license and their documents. */
import { cpSync, existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type Manifest, type Package, publishedPackages, type Repository } from '@smalti/repo-checks';
import { collectDocuments, type Links } from './documents.ts';

/** The manifest fields that are irrelevant to users of a package. */
const DEV_ONLY_FIELDS = ['scripts', 'devDependencies'];
const DEPENDENCY_FIELDS = ['dependencies', 'peerDependencies', 'optionalDependencies'] as const;

/** Stages each published package in a subfolder of `to`, and returns those folders. */
export function stagePackages(root: string, repository: Repository, to: string): readonly string[] {
  const published = publishedPackages(repository);
  return published.map((each) => {
    const folder = join(to, each.folder.split('/')[1] ?? '');
    mkdirSync(folder, { recursive: true });
    for (const name of filesOf(each))
      cpSync(join(root, each.folder, name), join(folder, name), { recursive: true });
    cpSync(join(root, 'LICENSE'), join(folder, 'LICENSE'));
    const changes = join(root, each.folder, 'CHANGELOG.md');
    if (existsSync(changes)) cpSync(changes, join(folder, 'CHANGELOG.md'));
    for (const [path, text] of collectDocuments(
      each.folder,
      isShipped(root, each),
      linksOf(root, repository),
    )) {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      writeFileSync(join(folder, path), text);
    }
    const manifest = {
      ...publicManifest(repository, each),
      files: [...filesOf(each), 'docs', 'CHANGELOG.md'],
    };
    writeFileSync(join(folder, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
    return folder;
  });
}

/** Builds the manifest that is published. */
export function publicManifest(
  { root, catalogs, packages }: Repository,
  { folder, manifest }: Package,
): object {
  const versions = new Map(packages.map((each) => [each.manifest.name, each.manifest.version]));
  const rangeOf = (name: string, range: string): string => {
    if (range.startsWith('catalog:')) return requireVersion(name, catalogs.get(range)?.get(name));
    if (range === 'workspace:*') return requireVersion(name, versions.get(name));
    return range.startsWith('workspace:') ? `^${requireVersion(name, versions.get(name))}` : range;
  };
  const resolved = DEPENDENCY_FIELDS.flatMap((field) => {
    const ranges = Object.entries((manifest[field] ?? {}) as Record<string, string>);
    if (ranges.length === 0) return [];
    return [[field, Object.fromEntries(ranges.map(([name, range]) => [name, rangeOf(name, range)]))]];
  });
  const own = Object.entries(manifest).filter(([field]) => !DEV_ONLY_FIELDS.includes(field));
  return { ...Object.fromEntries([...own, ...resolved]), ...urlFields(root, folder) };
}

/** Returns the package's URL fields, if the repository has a URL. */
function urlFields(root: Manifest, folder: string): object {
  const { repository, homepage, bugs } = root;
  if (repository === undefined) return {};
  const at = typeof repository === 'string' ? { type: 'git', url: repository } : repository;
  const web = sourceBaseUrl(root);
  return {
    repository: { ...at, directory: folder },
    homepage: homepage ?? `${web}${folder}#readme`,
    ...(bugs ? { bugs } : {}),
  };
}

/** Returns the base URL of the repository's files, e.g. `https://example.com/owner/name/blob/HEAD/`. */
function sourceBaseUrl({ repository }: Manifest): string | null {
  const url = typeof repository === 'string' ? repository : (repository as { url?: string } | undefined)?.url;
  return url === undefined ? null : `${url.replace(/^git\+/, '').replace(/\.git$/, '')}/blob/HEAD/`;
}

export function linksOf(root: string, repository: Repository): Links {
  const names = new Map(publishedPackages(repository).map(({ folder, manifest }) => [folder, manifest.name]));
  return {
    read: (path) => (existsSync(join(root, path)) ? readFileSync(join(root, path), 'utf8') : null),
    packageIn: (folder) => (folder === '' ? repository.root.name : names.get(folder)) ?? null,
    web: sourceBaseUrl(repository.root),
  };
}

export function isShipped(root: string, each: Package): (path: string) => boolean {
  return (path) => {
    const file = join(root, each.folder, path);
    return filesOf(each).includes(path.split('/')[0] ?? '') && existsSync(file) && statSync(file).isFile();
  };
}

function filesOf({ manifest }: Package): readonly string[] {
  return manifest.files as readonly string[];
}

function requireVersion<T>(name: string, value: T | undefined): T {
  if (value === undefined) throw new Error(`no version of ${name} is known: pnpm-workspace.yaml has none`);
  return value;
}
