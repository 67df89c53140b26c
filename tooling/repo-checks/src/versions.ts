/**
 * Plugin descriptors and `VERSION` repeat their package's version, because a bundle has no package.json to
 * read.
 */
import { publishedPackages } from './manifests.ts';
import type { Repository, SourceFile, Violation } from './repository.ts';

/** Matches a version in code, but not in the example of a doc comment. */
const VERSION_IN_SOURCE = /(?<=^[^*\n]*\b(?:version:|VERSION: string =) ')\d+\.\d+\.\d+[^']*/gm;

/** Returns the corrected text of each source file that states a version different from its package's. */
export function correctVersions(repository: Repository): SourceFile[] {
  return (
    publishedPackages(repository)
      // The version in the source of create-smalti-plugin is the version of the generated plugin.
      .filter(({ manifest }) => manifest.name !== 'create-smalti-plugin')
      .flatMap(({ folder, manifest }) =>
        repository.files
          .filter(({ path }) => path.startsWith(`${folder}/src/`))
          .flatMap(({ path, text }) => {
            const corrected = text.replaceAll(VERSION_IN_SOURCE, String(manifest.version));
            return corrected === text ? [] : [{ path, text: corrected }];
          }),
      )
  );
}

export function checkVersions(repository: Repository): Violation[] {
  return correctVersions(repository).map(({ path }) => ({
    path,
    message: 'the version in this file differs from its package.json: run `pnpm release:copy-versions`',
  }));
}
