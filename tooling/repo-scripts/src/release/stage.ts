/**
 * Stages packages for publishing, with resolved dependency versions, the repository URL, the license and
 * their documents.
 */
import { execFile } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { type Manifest, type Package, publishedPackages, type Repository } from '@smalti/repo-checks';
import { collectDocuments, type Links } from './documents.ts';
import { coreRangeOf } from './oldest-core.ts';
import { INCLUDED_LIBRARY, writePackageCode } from './package-code.ts';

/** The manifest fields that are irrelevant to users of a package. */
const DEV_ONLY_FIELDS = ['scripts', 'devDependencies'];
const DEPENDENCY_FIELDS = ['dependencies', 'peerDependencies', 'optionalDependencies'] as const;

/** The package that is published as one bundle, exactly as an installation from git builds it. */
const BUNDLE = 'smalti';
/** The bundle takes these fields from the root package.json. */
const BUNDLE_FIELDS = [
  'bin',
  'exports',
  'imports',
  'sideEffects',
  'peerDependenciesMeta',
  ...DEPENDENCY_FIELDS,
];

/**
 * Stages each of the packages in a subfolder of `to`, and returns those folders. The packages must have been
 * built.
 */
export async function stagePackages(
  root: string,
  repository: Repository,
  to: string,
  packages = publishedPackages(repository),
): Promise<readonly string[]> {
  const folders: string[] = [];
  for (const each of packages) {
    const [from, folder] = [join(root, each.folder), join(to, basename(each.folder))];
    if (each.manifest.name === BUNDLE) {
      await promisify(execFile)(process.execPath, [join(root, 'tooling/repo-scripts/src/one-package.js')]);
      cpSync(join(root, 'dist'), join(folder, 'dist'), { recursive: true });
    } else await writePackageCode(each.manifest, from, folder);
    for (const name of [...filesOf(each), 'CHANGELOG.md']) {
      if (name !== 'dist' && existsSync(join(from, name)))
        cpSync(join(from, name), join(folder, name), { recursive: true });
    }
    cpSync(join(root, 'LICENSE'), join(folder, 'LICENSE'));
    for (const [path, text] of collectDocuments(
      each.folder,
      isShipped(root, each),
      linksOf(root, repository),
    )) {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      writeFileSync(join(folder, path), text);
    }
    writeFileSync(
      join(folder, 'package.json'),
      `${JSON.stringify(publicManifest(repository, each), null, 2)}\n`,
    );
    folders.push(folder);
  }
  return folders;
}

/** Builds the manifest that is published. */
export function publicManifest(
  { root, catalogs, packages }: Repository,
  each: Package,
  isBundled = true,
): Manifest {
  const fromRoot = each.manifest.name === BUNDLE ? BUNDLE_FIELDS.map((field) => [field, root[field]]) : [];
  const manifest: Manifest = { ...each.manifest, ...Object.fromEntries(fromRoot) };
  const versions = new Map(packages.map(({ manifest: { name, version } }) => [name, String(version)]));
  const rangeOf = (name: string, range: string): string => {
    if (range.startsWith('catalog:')) return requireVersion(name, catalogs.get(range)?.get(name));
    if (!range.startsWith('workspace:')) return range;
    const version = requireVersion(name, versions.get(name));
    if (range === 'workspace:*') return version;
    return name === '@smalti/core' ? coreRangeOf(version) : `^${version}`;
  };
  const resolved = DEPENDENCY_FIELDS.filter((field) => manifest[field] !== undefined).map((field) => {
    const ranges = Object.entries(manifest[field] as Record<string, string>)
      .filter(([name]) => !isBundled || name !== INCLUDED_LIBRARY)
      .map(([name, range]) => [name, rangeOf(name, range)]);
    return [field, Object.fromEntries(ranges)];
  });
  const own = Object.entries(manifest).filter(([field]) => !DEV_ONLY_FIELDS.includes(field));
  return {
    ...Object.fromEntries([...own, ...resolved]),
    ...typesWithoutExports(manifest),
    files: [...filesOf(each), 'docs', 'CHANGELOG.md'],
    ...urlFields(root, each.folder),
  };
}

/** The conditions of an entry point, as far as they lead to its declarations. */
interface TypedEntry {
  readonly types?: string;
  readonly import?: TypedEntry;
}

/**
 * Returns the fields by which TypeScript finds the declarations under `moduleResolution: node10`, which
 * ignores `exports`.
 */
function typesWithoutExports({ exports = {} }: Manifest): object {
  const typed = Object.entries(exports as Record<string, TypedEntry>).flatMap(([entry, target]) => {
    const { types } = target.import ?? target;
    return types === undefined ? [] : [{ entry, types }];
  });
  const subpaths = typed
    .filter(({ entry }) => entry !== '.')
    .map(({ entry, types }) => [entry.slice(2), [types]]);
  return {
    types: typed.find(({ entry }) => entry === '.')?.types,
    typesVersions: subpaths.length === 0 ? undefined : { '*': Object.fromEntries(subpaths) },
  };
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
  return manifest.name === BUNDLE ? ['dist'] : (manifest.files as readonly string[]);
}

function requireVersion<T>(name: string, value: T | undefined): T {
  if (value === undefined) throw new Error(`no version of ${name} is known: pnpm-workspace.yaml has none`);
  return value;
}
