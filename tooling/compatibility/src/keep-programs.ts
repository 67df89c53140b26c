import { cpSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { keptFile, type Release } from './released.ts';

/** The plugins that depend only on the contracts: log and checkpoint stores, a transport, and a platform. */
const PLUGINS = ['storage-memory', 'transport-memory', 'platform-node'];

/** Records programs written against the release: its own plugins and the examples in its guides. */
export async function keepPrograms(release: Release, source: string): Promise<void> {
  const folder = keptFile(release, 'programs');
  rmSync(folder, { recursive: true, force: true });
  for (const name of PLUGINS) {
    cpSync(join(source, 'packages', name, 'src'), join(folder, name), { recursive: true });
  }
  for (const examples of globSync('tooling/{examples,docs-examples}/src', { cwd: source })) {
    cpSync(join(source, examples), join(folder, 'examples'), { recursive: true });
  }
  const guides = join(folder, 'guides');
  mkdirSync(guides);
  for (const document of globSync('{docs,packages/*}/*.md', { cwd: source }).sort()) {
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
