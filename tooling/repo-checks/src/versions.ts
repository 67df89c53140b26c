/**
 * Plugin descriptors and `VERSION` repeat their package's version, because a bundle has no package.json to
 * read.
 */
import { publishedPackages } from './manifests.ts';
import type { Repository, SourceFile, Violation } from './repository.ts';

/** Matches a version in code, but not in the example of a doc comment. */
const VERSION_IN_SOURCE = /(?<=^[^*\n]*\b(?:version:|VERSION: string =) ')\d+\.\d+\.\d+[^']*/gm;
/** create-smalti-plugin states the version of `core`. Its other versions are those of a generated plugin. */
const CORE_VERSION_IN_SOURCE = /(?<=^const CORE_VERSION = ')[^']*/gm;

/** Returns the corrected text of each source file that states a version different from its package's. */
export function correctVersions(repository: Repository): SourceFile[] {
  const packages = publishedPackages(repository);
  const core = packages.find(({ manifest }) => manifest.name === '@smalti/core');
  return packages.flatMap(({ folder, manifest }) =>
    repository.files
      .filter(({ path }) => path.startsWith(`${folder}/src/`))
      .flatMap(({ path, text }) => {
        const corrected =
          manifest.name === 'create-smalti-plugin'
            ? text.replaceAll(CORE_VERSION_IN_SOURCE, String(core?.manifest.version))
            : text.replaceAll(VERSION_IN_SOURCE, String(manifest.version));
        return corrected === text ? [] : [{ path, text: corrected }];
      }),
  );
}

export function checkVersions(repository: Repository): Violation[] {
  return correctVersions(repository).map(({ path }) => ({
    path,
    message: 'the version in this file differs from its package.json: run `pnpm release:copy-versions`',
  }));
}
