import { cpSync, globSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Example, extractExamples, readComments } from '@smalti/repo-checks';
import { type Release, recordedFile, recordedJson, recordFolder, unpack } from './released.ts';

/** The plugins that depend only on the contracts: log and checkpoint stores, a transport, and a platform. */
const PLUGINS = ['storage-memory', 'transport-memory', 'platform-node'];

/**
 * Records programs written against the release: its own plugins, the code blocks of its user docs, and the
 * longer examples that those docs quote, with their tests.
 */
export async function recordSources(release: Release, source: string): Promise<void> {
  recordFolder(release, 'sources', (folder) => copySources(source, folder));
}

/** Returns the TypeScript blocks of the release's user docs. */
export function recordedBlocks(release: Release): Example[] {
  return JSON.parse(recordedJson(release, 'blocks', 'sources'));
}

/** Returns the file of a code block, relative to the folder of {@link unpackSources}. */
export function fileOfBlock({ path, line }: Example): string {
  return `sources/blocks/${path.replace(/\.(md|ts)$/, '').replaceAll('/', '-')}-${line}.ts`;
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
  mkdirSync(join(folder, 'sources', 'blocks'));
  for (const block of recordedBlocks(release)) writeFileSync(join(folder, fileOfBlock(block)), block.code);
}

function copySources(source: string, folder: string): void {
  for (const name of PLUGINS) {
    cpSync(join(source, 'packages', name, 'src'), join(folder, name), { recursive: true });
  }
  // The tests in `processes` need a browser or Next.js.
  const filter = (path: string): boolean => !path.endsWith('processes');
  for (const name of ['src', 'test']) {
    const [from, to] = [join(source, 'tooling', 'docs-examples', name), join(folder, 'examples', name)];
    cpSync(from, to, { recursive: true, filter });
  }
  const userDocs = { cwd: source, exclude: ['docs/internals/**'] };
  const pages = globSync(['README.md', 'docs/**/*.md', 'packages/*/README.md'], userDocs)
    .sort()
    .map((path) => ({ path, text: readFileSync(join(source, path), 'utf8') }));
  // The API reference has the examples of the doc comments.
  const blocks = [...pages, ...readComments(source)].flatMap(extractExamples);
  writeFileSync(join(folder, 'blocks.json'), JSON.stringify(blocks, null, 2));
}
