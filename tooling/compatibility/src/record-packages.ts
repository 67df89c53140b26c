import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { publishedPackages, readRepository } from '@smalti/repo-checks';
import { publicManifest } from '@smalti/repo-scripts/release';
import { pack, type Release, recordedFile } from './released.ts';

/**
 * These packages are not archived, because plugins and their conformance suites do not need them. The
 * `smalti` command and library are in `program.tar.gz`.
 */
const OMITTED_PACKAGES = [
  'smalti',
  '@smalti/adapters',
  '@smalti/cli',
  '@smalti/client',
  '@smalti/keyspace',
  '@smalti/machine',
  '@smalti/node',
  '@smalti/server',
  '@smalti/collections',
  '@smalti/node-cluster',
  'create-smalti-plugin',
];

/** Archives the packages as they were built, without bundling, sources and source maps. */
export async function recordPackages(release: Release, source: string): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'smalti-packages-'));
  const repository = readRepository(source);
  const isNeeded = (path: string): boolean => !path.endsWith('.map');
  for (const each of publishedPackages(repository)) {
    if (OMITTED_PACKAGES.includes(each.manifest.name)) continue;
    const to = join(folder, each.manifest.name);
    mkdirSync(to, { recursive: true });
    for (const name of ['bin', 'dist'].filter((part) => (each.manifest.files as string[]).includes(part))) {
      cpSync(join(source, each.folder, name), join(to, name), { recursive: true, filter: isNeeded });
    }
    writeFileSync(
      join(to, 'package.json'),
      `${JSON.stringify(publicManifest(repository, each, false), null, 2)}\n`,
    );
  }
  pack(folder, recordedFile(release, 'packages.tar.gz'));
  rmSync(folder, { recursive: true });
}
