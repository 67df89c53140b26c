/** Checks the folders of the large packages: their layers and their cycles. */
import { posix } from 'node:path';
import { findCycles, relativeImportsOf } from './imports.ts';
import type { Package, Repository, SourceFile, Violation } from './repository.ts';
import { layout } from './rules.ts';

/**
 * Checks that imports, of types too, point downwards in the table under "Source layout" in the package's
 * README.
 */
export function checkLayers(repository: Repository): Violation[] {
  return repository.packages
    .filter(({ folder }) => layout.layered.includes(folder))
    .flatMap((owner) => {
      const rows = parseLayerRows(owner);
      const files = sourcesOf(repository, owner.folder);
      const topOf = (path: string) => /^([^/]+)\//.exec(path.slice(`${owner.folder}/src/`.length))?.[1] ?? '';
      const folders = new Set(files.map(({ path }) => topOf(path)).filter((name) => name !== ''));
      const wrongRows = [
        ...[...folders].filter((name) => !rows.has(name)).map((name) => `lacks the folder ${name}/`),
        ...[...rows.keys()]
          .filter((name) => !folders.has(name))
          .map((name) => `names ${name}/, which does not exist`),
      ];
      const path = `${owner.folder}/README.md`;
      if (wrongRows.length > 0)
        return wrongRows.map((text) => ({ path, message: `the table under "Source layout" ${text}` }));
      // Files directly in `src` are entry points, above all rows.
      const rowOf = (name: string) => rows.get(name) ?? -1;
      return files.flatMap((file) => {
        const from = topOf(file.path);
        return relativeImportsOf(file)
          .filter(({ target }) => topOf(target) !== from && rowOf(topOf(target)) <= rowOf(from))
          .map(({ name, line }) => ({
            path: file.path,
            line,
            message: `${from}/ may import only the folders below it in ${path}, and not '${name}'`,
          }));
      });
    });
}

/**
 * Checks that no two folders import each other, at any depth and through any number of others. Imports of
 * types count.
 */
export function checkFolderCycles(repository: Repository): Violation[] {
  const graph = new Map<string, string[]>();
  for (const file of layout.withoutFolderCycles.flatMap((folder) => sourcesOf(repository, folder))) {
    const folder = posix.dirname(file.path);
    const targets = relativeImportsOf(file).map(({ target }) => posix.dirname(target));
    graph.set(
      folder,
      [...new Set([...(graph.get(folder) ?? []), ...targets])].filter((each) => each !== folder),
    );
  }
  return findCycles(graph).map((cycle) => ({
    path: cycle[0] ?? '',
    message: `folders form a cycle: ${cycle.map((folder) => folder.split('/').slice(2).join('/')).join(' -> ')}`,
  }));
}

/**
 * Checks the imports of frozen folders, of types too. The layers keep the lower folders from reaching one
 * through an allowed file.
 */
export function checkFrozenFolders({ files }: Repository): Violation[] {
  return Object.entries(layout.frozen).flatMap(([folder, importers]) =>
    files
      .filter(
        ({ path }) =>
          path.startsWith(`${posix.dirname(folder)}/`) &&
          !path.startsWith(`${folder}/`) &&
          !importers.includes(path),
      )
      .flatMap((file) =>
        relativeImportsOf(file)
          .filter(({ target }) => target.startsWith(`${folder}/`))
          .map(({ name, line }) => ({
            path: file.path,
            line,
            message: `'${name}' is frozen, and only ${importers.join(', ')} may import it`,
          })),
      ),
  );
}

function sourcesOf({ files }: Repository, packageFolder: string): SourceFile[] {
  return files.filter(({ path }) => path.startsWith(`${packageFolder}/src/`));
}

/** Returns the row of each folder that the first column of the README's table names. */
function parseLayerRows({ readme = '' }: Package): ReadonlyMap<string, number> {
  const [, table = ''] = /^## Source layout\r?\n[\s\S]*?((?:^\|.*\r?\n)+)/m.exec(readme) ?? [];
  return new Map(
    table
      .split('\n')
      .flatMap((line, row) =>
        [...(line.split('|')[1] ?? '').matchAll(/`([\w-]+)\/`/g)].map(
          ([, name = '']) => [name, row] as const,
        ),
      ),
  );
}
