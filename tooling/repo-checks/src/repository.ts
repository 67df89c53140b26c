/** The input of the checks: manifests and source files, read once. Tests build their own. */
import { existsSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export interface Manifest {
  readonly name: string;
  readonly version?: string | undefined;
  readonly private?: boolean;
  readonly bin?: Readonly<Record<string, string>>;
  readonly exports?: Readonly<Record<string, unknown>> | string;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly peerDependencies?: Readonly<Record<string, string>>;
  readonly peerDependenciesMeta?: Readonly<Record<string, { readonly optional?: boolean }>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
  readonly [field: string]: unknown;
}

export interface Package {
  /** Relative to the root, with forward slashes: `packages/core`. */
  readonly folder: string;
  readonly manifest: Manifest;
  /** The text of the package's README.md, if it has one. */
  readonly readme?: string | undefined;
  /** The text of the package's {@link PUBLIC_NAMES_FILE}, if it has one. */
  readonly publicNames?: string | undefined;
}

export const PUBLIC_NAMES_FILE = 'public-names.txt';

export interface SourceFile {
  /** Relative to the root, with forward slashes. */
  readonly path: string;
  readonly text: string;
}

export interface Repository {
  /** The package.json of the root. */
  readonly root: Manifest;
  /**
   * The library versions in pnpm-workspace.yaml, keyed by the specifier in manifests: `catalog:`,
   * `catalog:peers`.
   */
  readonly catalogs: ReadonlyMap<string, ReadonlyMap<string, string>>;
  readonly packages: readonly Package[];
  readonly files: readonly SourceFile[];
}

export interface Violation {
  readonly path: string;
  /** The line number from 1, if the violation concerns a line. */
  readonly line?: number;
  readonly message: string;
}

export function format(violation: Violation): string {
  const place = violation.line === undefined ? violation.path : `${violation.path}:${violation.line}`;
  return `${place}: ${violation.message}`;
}

export const repositoryRoot = join(import.meta.dirname, '..', '..', '..');

/**
 * The path of the TypeScript compiler as a Node.js script. On Windows the command `tsc` is a `.cmd` file,
 * which only a shell can start.
 */
export const TSC = join(repositoryRoot, 'node_modules/typescript/bin/tsc');

export function readRepository(root: string = repositoryRoot): Repository {
  const packages = globSync('{packages,apps,tooling}/*/package.json', { cwd: root })
    .map((path) => toSlashes(path))
    .sort()
    .map((path) => {
      const folder = path.slice(0, -'/package.json'.length);
      const read = (name: string): string | undefined => {
        const file = join(root, folder, name);
        return existsSync(file) ? readFileSync(file, 'utf8') : undefined;
      };
      const manifest = readManifest(root, path);
      return { folder, manifest, readme: read('README.md'), publicNames: read(PUBLIC_NAMES_FILE) };
    });
  const files = packages
    .flatMap(({ folder }) => sourcePaths(root, folder))
    .map((path) => ({ path, text: readFileSync(join(root, path), 'utf8') }));
  const catalogs = parseCatalogs(readFileSync(join(root, 'pnpm-workspace.yaml'), 'utf8'));
  return { root: readManifest(root, 'package.json'), catalogs, packages, files };
}

function readManifest(root: string, path: string): Manifest {
  return JSON.parse(readFileSync(join(root, path), 'utf8')) as Manifest;
}

/** Parses the entries under `catalog:`, and under each name in `catalogs:`. */
function parseCatalogs(settings: string): Repository['catalogs'] {
  const [, common = ''] = /^catalog:\n((?: .*\n)+)/m.exec(settings) ?? [];
  const [, named = ''] = /^catalogs:\n((?: .*\n)+)/m.exec(settings) ?? [];
  const others = [...named.matchAll(/^ {2}([\w-]+):\n((?: {4}.*\n)+)/gm)];
  return new Map([
    ['catalog:', parseVersions(common)],
    ...others.map(([, name, lines = '']) => [`catalog:${name}`, parseVersions(lines)] as const),
  ]);
}

function parseVersions(lines: string): ReadonlyMap<string, string> {
  const found = lines.matchAll(/^ +"?([^"#: ]+)"?: (\S.*)$/gm);
  return new Map([...found].map(([, name = '', version = '']) => [name, version]));
}

function sourcePaths(root: string, folder: string): string[] {
  return globSync([`${folder}/*.ts`, `${folder}/{src,test,bench}/**/*.{ts,js}`], { cwd: root })
    .map((path) => toSlashes(path))
    .filter((path) => !path.split('/').some((part) => part.startsWith('.')))
    .sort();
}

export function isGenerated(path: string): boolean {
  return path.includes('/generated/');
}

/** The package that a file belongs to. */
export function packageOf(repository: Repository, path: string): Package | undefined {
  return repository.packages.find(({ folder }) => path.startsWith(`${folder}/`));
}

function toSlashes(path: string): string {
  return path.replaceAll('\\', '/');
}
