/**
 * Compares the exports of each package with its list of public names, so that a new promise shows in a diff.
 */
import { posix } from 'node:path';
import { parseSync } from 'oxc-parser';
import { isInternal, publishedPackages, SOURCE_CONDITION } from './manifests.ts';
import { type Package, PUBLIC_NAMES_FILE, type Repository, type Violation } from './repository.ts';

/** Checks that each list has exactly one line `ENTRY_POINT NAME` for each export of a public entry point. */
export function checkPublicNames(repository: Repository): Violation[] {
  const exported = readPublicNames(repository);
  return [...exported].flatMap(([{ folder, publicNames = '' }, lines]) => {
    const listed = publicNames.split(/\r?\n/).filter((line) => line !== '');
    const added = lines.filter((line) => !listed.includes(line));
    const gone = listed.filter((line) => !lines.includes(line));
    return [
      ...added.map(
        (line) =>
          `'${line}' is not listed: export it from an internal entry point, or add the line if the user docs promise it`,
      ),
      ...gone.map(
        (line) =>
          `'${line}' is not exported: export it again, or delete the line and put the upgrade step into a changeset`,
      ),
    ].map((message) => ({ path: `${folder}/${PUBLIC_NAMES_FILE}`, message }));
  });
}

/** Returns the lines that the list of each library must have. */
export function readPublicNames(repository: Repository): Map<Package, string[]> {
  const libraries = publishedPackages(repository).filter(({ folder }) => folder.startsWith('packages/'));
  const sources = new Map(libraries.flatMap(entryPointsOf));
  const texts = new Map(repository.files.map(({ path, text }) => [path, text]));
  const namesIn = (path: string): string[] =>
    parseSync(path, texts.get(path) ?? '')
      .module.staticExports.flatMap(({ entries }) => entries)
      .flatMap(({ exportName, moduleRequest }) => {
        if (exportName.kind !== 'None') return [exportName.name ?? 'default'];
        const from = moduleRequest?.value ?? '';
        return namesIn(sources.get(from) ?? posix.join(posix.dirname(path), from));
      });
  const linesOf = (library: Package): string[] =>
    entryPointsOf(library)
      .filter(([entryPoint]) => !isInternal(entryPoint))
      .flatMap(([entryPoint, path]) => [...new Set(namesIn(path))].map((name) => `${entryPoint} ${name}`));
  return new Map(libraries.map((library) => [library, linesOf(library).sort()]));
}

/** Returns the import specifier and the source file of each entry point. */
function entryPointsOf({ folder, manifest }: Package): [string, string][] {
  return Object.entries(manifest.exports ?? {}).flatMap(([entry, target]): [string, string][] => {
    const source = (target as Record<string, string> | null)?.[SOURCE_CONDITION];
    return source === undefined ? [] : [[manifest.name + entry.slice(1), posix.join(folder, source)]];
  });
}
