/**
 * Checks every import against the table of zones (folders and what they may import), and against rules that
 * hold for all files.
 */
import { isBuiltin } from 'node:module';
import { posix } from 'node:path';
import { type Import, parse } from './parse.ts';
import { type Package, packageOf, type Repository, type SourceFile, type Violation } from './repository.ts';
import { acyclicFolders, anyLibrary, node, type Zone, zones } from './rules.ts';

/** Checks that packages import each other by published entry point, never by path. */
export function checkEntryPoints(repository: Repository): Violation[] {
  return checkEachImport(repository, (file, owner, imported) => {
    if (imported.name.startsWith('/') || imported.name.startsWith('file:')) return 'imports an absolute path';
    if (isRelative(imported.name)) {
      const target = resolve(file, imported.name);
      if (!target.startsWith(`${owner.folder}/`)) return `leaves its package with '${imported.name}'`;
      if (isSource(file.path) && !isSource(target)) return `leaves src with '${imported.name}'`;
      return undefined;
    }
    const target = repository.packages.find(({ manifest }) => manifest.name === packageName(imported.name));
    if (target === undefined) return undefined;
    // The checks of layers and cycles follow only relative imports.
    if (target === owner && isSource(file.path))
      return 'imports its own package by name; use a relative path';
    const entry = `.${imported.name.slice(target.manifest.name.length)}`;
    return exportsEntry(target, entry) ? undefined : `imports '${imported.name}', which is not published`;
  });
}

/** The only source file that imports from a user-supplied path. */
const CONFIG_LOADER = 'packages/cli/src/settings/config-module.ts';

/** Checks that every library imported by published sources is a declared dependency. */
export function checkDependenciesDeclared(repository: Repository): Violation[] {
  return checkEachImport(repository, (file, owner, imported) => {
    if (!isSource(file.path) || isRelative(imported.name) || isNodeBuiltin(imported.name)) return undefined;
    // A name that starts with # refers to a file of the same package, mapped by the `imports` field of the
    // manifest.
    if (imported.name.startsWith('#')) return undefined;
    if (imported.name === '(computed)' && file.path === CONFIG_LOADER) return undefined;
    const name = packageName(imported.name);
    const { dependencies = {}, peerDependencies = {} } = owner.manifest;
    if (name in dependencies || name in peerDependencies || name === owner.manifest.name) return undefined;
    return `imports '${name}', which is neither in dependencies nor in peerDependencies`;
  });
}

/** Checks imports against the table of zones (folders and what they may import). */
export function checkZones(repository: Repository, table: readonly Zone[] = zones): Violation[] {
  return checkEachImport(repository, (file, owner, imported) => {
    const zone = zoneOf(table, file.path);
    if (zone === undefined) return undefined;
    const target = classifyImport(repository, file, owner, imported);
    if (target === undefined || zoneOf(table, `${target}/`) === zone) return undefined;
    const allowed = [...zone.mayImport, ...(imported.isOfTypes ? (zone.mayImportTypesOf ?? []) : [])];
    if (allowed.some((one) => matchesAllowed(one, target))) return undefined;
    return `${zone.folder} may not import '${imported.name}'`;
  });
}

/** Checks that every published package has a row in the table of allowed imports. */
export function checkEveryPackageHasZone(
  repository: Repository,
  table: readonly Zone[] = zones,
): Violation[] {
  return repository.packages
    .filter(
      ({ manifest, folder }) => manifest.private !== true && zoneOf(table, `${folder}/src/`) === undefined,
    )
    .map(({ folder }) => ({
      path: folder,
      message: 'has no row in the table of zones (tooling/repo-checks)',
    }));
}

/** Checks that package dependencies, including devDependencies, have no cycles. */
export function checkCycles({ packages }: Repository): Violation[] {
  const graph = new Map(
    packages.map(({ manifest }) => [
      manifest.name,
      Object.keys({ ...manifest.dependencies, ...manifest.peerDependencies, ...manifest.devDependencies }),
    ]),
  );
  return findCycles(graph).map((cycle) => {
    const at = packages.find(({ manifest }) => manifest.name === cycle.at(-1));
    const message = `dependencies form a cycle: ${cycle.join(' -> ')}`;
    return { path: `${at?.folder}/package.json`, message };
  });
}

/**
 * Checks that the files of each package have no import cycles. In the given folders, type-only imports count
 * too.
 */
export function checkFileCycles(
  { files }: Repository,
  folders: readonly string[] = acyclicFolders,
): Violation[] {
  const graph = new Map(
    files
      .filter(({ path }) => /^[^/]+\/[^/]+\/src\//.test(path))
      .map((file) => {
        const countsTypes = folders.some((folder) => file.path.startsWith(`${folder}/`));
        const own = relativeImportsOf(file).filter(({ isOfTypes }) => countsTypes || !isOfTypes);
        return [file.path, own.flatMap(({ target }) => [target, ...sourceOfCompiled(target)])];
      }),
  );
  return findCycles(graph).map((cycle) => ({
    path: cycle[0] ?? '',
    message: `imports form a cycle: ${cycle.map((path) => posix.basename(path)).join(' -> ')}`,
  }));
}

/** Returns the relative imports of a file, each with the path that it leads to. */
export function relativeImportsOf(file: SourceFile): (Import & { readonly target: string })[] {
  return parse(file)
    .imports.filter(({ name }) => isRelative(name))
    .map((imported) => ({ ...imported, target: resolve(file, imported.name) }));
}

/** Returns each cycle as its members in order, with the first repeated at the end. */
export function findCycles(graph: ReadonlyMap<string, readonly string[]>): (readonly string[])[] {
  const cycles: (readonly string[])[] = [];
  const finished = new Set<string>();
  const visit = (name: string, path: readonly string[]): void => {
    if (path.includes(name)) {
      cycles.push([...path.slice(path.indexOf(name)), name]);
      return;
    }
    if (finished.has(name)) return;
    for (const next of graph.get(name) ?? []) visit(next, [...path, name]);
    finished.add(name);
  };
  for (const name of graph.keys()) visit(name, []);
  return cycles;
}

type Rule = (file: SourceFile, owner: Package, imported: Import) => string | undefined;

function checkEachImport(repository: Repository, rule: Rule): Violation[] {
  const violations: Violation[] = [];
  for (const file of repository.files) {
    const owner = packageOf(repository, file.path);
    if (owner === undefined) continue;
    for (const imported of parse(file).imports) {
      const message = rule(file, owner, imported);
      if (message !== undefined) violations.push({ path: file.path, line: imported.line, message });
    }
  }
  return violations;
}

/**
 * Classifies an import for the table of allowed imports: a folder of the same package, a package, `node` or a
 * library.
 */
function classifyImport(repository: Repository, file: SourceFile, owner: Package, imported: Import) {
  if (isRelative(imported.name)) return resolve(file, imported.name);
  if (isNodeBuiltin(imported.name)) return node;
  const name = packageName(imported.name);
  if (name === owner.manifest.name) return undefined;
  return repository.packages.some(({ manifest }) => manifest.name === name) || name.startsWith('@smalti/')
    ? name
    : `${anyLibrary}:${name}`;
}

function matchesAllowed(allowed: string, target: string): boolean {
  if (allowed.endsWith('/*')) return target.startsWith(allowed.slice(0, -1));
  if (target.startsWith(`${anyLibrary}:`)) {
    return allowed === anyLibrary || target === `${anyLibrary}:${allowed}`;
  }
  return target === allowed || target.startsWith(`${allowed}/`);
}

export function zoneOf(table: readonly Zone[], path: string): Zone | undefined {
  return table.find(({ folder }) => {
    const pattern = folder.replaceAll('*', '[^/]*');
    return new RegExp(`^${pattern}/`).test(path);
  });
}

function isRelative(specifier: string): boolean {
  return specifier.startsWith('./') || specifier.startsWith('../') || specifier === '.' || specifier === '..';
}

function isNodeBuiltin(specifier: string): boolean {
  return specifier.startsWith('node:') || isBuiltin(specifier);
}

function isSource(path: string): boolean {
  return /^(packages|apps)\/[^/]+\/src\//.test(path);
}

function resolve(file: SourceFile, specifier: string): string {
  return posix.normalize(posix.join(posix.dirname(file.path), specifier));
}

/** TypeScript also finds `file.ts` under the name `file.js`. */
function sourceOfCompiled(path: string): string[] {
  return path.endsWith('.js') ? [path.replace(/js$/, 'ts')] : [];
}

function packageName(specifier: string): string {
  return specifier
    .split('/')
    .slice(0, specifier.startsWith('@') ? 2 : 1)
    .join('/');
}

function exportsEntry(target: Package, entry: string): boolean {
  const { exports } = target.manifest;
  if (typeof exports === 'object') return entry in exports;
  // A package of shared configuration files has no `exports`, so its files are its entry points.
  return exports === undefined || entry === '.';
}
