/** Finds the tests that a change affects, from the import graph. */
import { posix } from 'node:path';
import { parse } from './parse.ts';
import { type Manifest, packageOf, type Repository, type SourceFile } from './repository.ts';

/** A test file, and its distance in imports from the nearest changed file. */
export interface TouchedTest {
  readonly path: string;
  readonly distance: number;
}

/** A changed non-source file affects all tests of its package. They rank after tests that import a changed file. */
const FAR = 1_000;

/**
 * Returns the affected tests, nearest first. Process tests are omitted, because they take minutes.
 *
 * @param changed paths relative to the root.
 */
export function touchedTests(repository: Repository, changed: readonly string[]): readonly TouchedTest[] {
  const importers = importersIn(repository);
  const distances = new Map<string, number>();
  let ring = changed.filter((path) => repository.files.some((file) => file.path === path));
  for (let distance = 0; ring.length > 0; distance++) {
    for (const path of ring) distances.set(path, distance);
    ring = [...new Set(ring.flatMap((path) => importers.get(path) ?? []))].filter(
      (path) => !distances.has(path),
    );
  }
  for (const path of changed) {
    const folder = packageOf(repository, path)?.folder;
    if (folder === undefined || distances.has(path)) continue;
    for (const file of repository.files)
      if (file.path.startsWith(`${folder}/test/`) && !distances.has(file.path)) distances.set(file.path, FAR);
  }
  return [...distances]
    .filter(([path]) => /^[^/]+\/[^/]+\/test\/(?!processes\/).*\.test\.ts$/.test(path))
    .map(([path, distance]) => ({ path, distance }))
    .sort((a, b) => a.distance - b.distance || (a.path < b.path ? -1 : 1));
}

/** Maps each file to the files that import its values or types. An import of a package counts as an import of its entry point. */
function importersIn(repository: Repository): ReadonlyMap<string, readonly string[]> {
  const importers = new Map<string, string[]>();
  for (const file of repository.files) {
    for (const { name } of parse(file).imports) {
      const target = name.startsWith('.') ? resolve(file, name) : entryOf(repository, name);
      if (target === undefined) continue;
      const known = importers.get(target);
      if (known === undefined) importers.set(target, [file.path]);
      else known.push(file.path);
    }
  }
  return importers;
}

function resolve(file: SourceFile, name: string): string {
  return posix.normalize(posix.join(posix.dirname(file.path), name));
}

/** Returns the source file of the workspace entry point with this name. */
function entryOf({ packages }: Repository, name: string): string | undefined {
  const found = packages.find(
    ({ manifest }) => name === manifest.name || name.startsWith(`${manifest.name}/`),
  );
  if (found === undefined) return undefined;
  const built = builtEntry(found.manifest, `.${name.slice(found.manifest.name.length)}`);
  return built === undefined
    ? undefined
    : posix.join(found.folder, built.replace(/^\.\/dist\//, 'src/').replace(/\.js$/, '.ts'));
}

function builtEntry({ exports }: Manifest, entry: string): string | undefined {
  const given = typeof exports === 'object' ? exports[entry] : exports;
  if (typeof given === 'string') return given;
  const file = (given as { readonly default?: unknown } | undefined)?.default;
  return typeof file === 'string' ? file : undefined;
}
