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
 * Unpacks the sources and the declarations of a release into `sources` and `exports` of an empty folder.
 * Their imports resolve to today's packages there.
 */
export function unpackSources(release: Release, folder: string): void {
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ type: 'module' }));
  symlinkSync(join(import.meta.dirname, '..', 'node_modules'), join(folder, 'node_modules'), 'junction');
  for (const name of ['sources', 'exports']) {
    mkdirSync(join(folder, name));
    unpack(recordedFile(release, `${name}.tar.gz`), join(folder, name));
  }
}

function copySources(source: string, folder: string): void {
  for (const name of PLUGINS) {
    cpSync(join(source, 'packages', name, 'src'), join(folder, name), { recursive: true });
  }
  cpSync(join(source, 'tooling', 'docs-examples', 'src'), join(folder, 'examples'), { recursive: true });
  const guides = join(folder, 'guides');
  mkdirSync(guides);
  const userDocs = { cwd: source, exclude: ['docs/internals/**'] };
  for (const document of globSync(['README.md', 'docs/**/*.md', 'packages/*/README.md'], userDocs).sort()) {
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
