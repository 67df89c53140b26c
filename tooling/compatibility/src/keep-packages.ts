import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { publishedPackages, readRepository } from '@smalti/checks';
import { publicManifest } from '@smalti/scripts/release';
import { keptFile, pack, type Release } from './released.ts';

/** Keeps all packages as they were published, without the sources and what leads to them. */
export async function keepPackages(release: Release, source: string): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'smalti-packages-'));
  const repository = readRepository(source);
  const isNeeded = (path: string): boolean => !path.endsWith('.map');
  for (const each of publishedPackages(repository)) {
    const to = join(folder, each.manifest.name);
    mkdirSync(to, { recursive: true });
    for (const name of ['bin', 'dist'].filter((part) => (each.manifest.files as string[]).includes(part))) {
      cpSync(join(source, each.folder, name), join(to, name), { recursive: true, filter: isNeeded });
    }
    writeFileSync(join(to, 'package.json'), `${JSON.stringify(publicManifest(repository, each), null, 2)}\n`);
  }
  pack(folder, keptFile(release, 'packages.tar.gz'));
  rmSync(folder, { recursive: true });
}
