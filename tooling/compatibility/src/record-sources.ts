import { cpSync, globSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Release, recordedFile, recordFolder, unpack } from './released.ts';

/** The plugins that depend only on the contracts: log and checkpoint stores, a transport, and a platform. */
const PLUGINS = ['storage-memory', 'transport-memory', 'platform-node'];

/** Records programs written against the release: its own plugins and the examples in its guides. */
export async function recordSources(release: Release, source: string): Promise<void> {
  recordFolder(release, 'sources', (folder) => copySources(source, folder));
}

/**
 * Unpacks the sources and the declarations of each release into `<version>/sources` and `<version>/exports`
 * of an empty folder. Their imports resolve to today's packages there.
 */
export function unpackSources(releases: readonly Release[], folder: string): void {
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ type: 'module' }));
  symlinkSync(join(import.meta.dirname, '..', 'node_modules'), join(folder, 'node_modules'), 'junction');
  for (const release of releases) {
    for (const name of ['sources', 'exports']) {
      const to = join(folder, release.version, name);
      mkdirSync(to, { recursive: true });
      unpack(recordedFile(release, `${name}.tar.gz`), to);
    }
  }
}

function copySources(source: string, folder: string): void {
  for (const name of PLUGINS) {
    cpSync(join(source, 'packages', name, 'src'), join(folder, name), { recursive: true });
  }
  for (const examples of globSync('tooling/{examples,docs-examples}/src', { cwd: source })) {
    cpSync(join(source, examples), join(folder, 'examples'), { recursive: true });
  }
  const guides = join(folder, 'guides');
  mkdirSync(guides);
  for (const document of globSync(['docs/**/*.md', 'packages/*/*.md'], { cwd: source }).sort()) {
    const name = document
      .replace(/^packages\/|^docs\/|\.md$/g, '')
      .replaceAll('/', '-')
      .toLowerCase();
    const blocks = readFileSync(join(source, document), 'utf8').matchAll(/^```ts(?: run)?\n(.*?)^```$/gms);
    for (const [i, [, code = '']] of [...blocks].entries()) {
      writeFileSync(join(guides, `${name}-${i + 1}.ts`), code);
    }
  }
}
