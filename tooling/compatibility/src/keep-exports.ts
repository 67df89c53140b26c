import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { exportedBy, fileOf, readKept } from './exports/packages.ts';
import { keepFolder, keptFile, type Release, scratchFolder, unpack } from './released.ts';

/** Records the exports of each of the release's packages in a separate file. */
export async function keepExports(release: Release, source: string): Promise<void> {
  keepFolder(release, 'exports', (folder) => {
    for (const [module, text] of exportedBy(source)) writeFileSync(join(folder, fileOf(module)), text);
  });
}

/** Returns the recorded declarations of a release, by import specifier. */
export function keptExports(release: Release): Map<string, string> {
  using scratch = scratchFolder();
  unpack(keptFile(release, 'exports.tar.gz'), scratch.path);
  return readKept(scratch.path);
}
