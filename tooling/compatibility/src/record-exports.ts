import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileOf, readBuiltDeclarations, readRecorded } from './exports/packages.ts';
import { type Release, recordedFile, recordFolder, scratchFolder, unpack } from './released.ts';

/** Records the exports of each of the release's packages in a separate file. */
export async function recordExports(release: Release, source: string): Promise<void> {
  recordFolder(release, 'exports', (folder) => {
    for (const [module, text] of readBuiltDeclarations(source))
      writeFileSync(join(folder, fileOf(module)), text);
  });
}

/** Returns the recorded declarations of a release, by import specifier. */
export function recordedExports(release: Release): Map<string, string> {
  using scratch = scratchFolder();
  unpack(recordedFile(release, 'exports.tar.gz'), scratch.path);
  return readRecorded(scratch.path);
}
