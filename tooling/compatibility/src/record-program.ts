import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { rolldown } from 'rolldown';
import { addedUpTo, hasClient, hasLibrary, pack, type Release, recordedFile } from './released.ts';

/** Release 0.1.0 loads this library with a `require` call that a bundler does not follow. */
const UNBUNDLED_LIBRARY = 'sorted-btree';

/** From 0.4.0 on, an S3 archive with an IAM role loads this optional peer dependency. No test needs it. */
const OPTIONAL_PEER_DEPENDENCY = ['@aws-sdk/credential-provider-node'];

/** The entry points of the `smalti` package, by the release that added them. */
const ENTRY_POINTS = {
  '0.1.0': ['main'],
  '0.2.0': ['index'],
  '0.3.0': ['client', 'testing'],
  '0.6.0': ['toolkit'],
};

/**
 * Bundles the `smalti` command, and the library if the release has one, with their dependencies and licenses.
 * From 0.3.0 on the library takes plugins, so the bundle also has the SQLite store.
 */
export async function recordProgram(release: Release, source: string): Promise<void> {
  const program = mkdtempSync(join(tmpdir(), 'smalti-program-'));
  const app = hasLibrary(release) ? join(source, 'packages', 'smalti') : join(source, 'apps', 'node-cluster');
  const entries = addedUpTo(release, ENTRY_POINTS).flat();
  const input = Object.fromEntries(entries.map((name) => [name, join(app, 'dist', `${name}.js`)]));
  if (hasClient(release)) {
    const sqlite = join(source, 'packages', 'storage-sqlite', 'dist');
    input.sqlite = join(sqlite, 'index.js');
    // The store starts its worker from the file of this name beside it.
    input['sqlite-thread'] = join(sqlite, 'sqlite-thread.js');
    installAlias(program, '@smalti/storage-sqlite', 'sqlite');
  }
  const made = await rolldown({ input, platform: 'node', external: OPTIONAL_PEER_DEPENDENCY });
  const { output } = await made.write({ dir: join(program, 'dist'), format: 'esm', minify: true });
  // The program reads its version from the manifest, and the manifest's `exports` let a file in this folder
  // import `smalti`.
  cpSync(join(app, 'package.json'), join(program, 'package.json'));
  if (!hasLibrary(release)) {
    const required = join(program, 'node_modules', UNBUNDLED_LIBRARY);
    const runs = (path: string): boolean => !/\.(d\.ts|min\.js|md)$/.test(path);
    cpSync(join(app, 'node_modules', UNBUNDLED_LIBRARY), required, {
      recursive: true,
      dereference: true,
      filter: runs,
    });
  }
  const modules = output.flatMap((each) => (each.type === 'chunk' ? each.moduleIds : []));
  for (const folder of new Set(modules.flatMap(libraryFolderOf)))
    copyLicense(folder, join(program, 'licenses'));
  pack(program, recordedFile(release, 'program.tar.gz'));
  rmSync(program, { recursive: true });
}

/** Installs a package `name` that exports an entry point of the bundle. */
function installAlias(program: string, name: string, entry: string): void {
  const folder = join(program, 'node_modules', name);
  mkdirSync(folder, { recursive: true });
  writeFileSync(
    join(folder, 'package.json'),
    JSON.stringify({ name, type: 'module', exports: './index.js' }),
  );
  writeFileSync(join(folder, 'index.js'), `export * from '../../../dist/${entry}.js';\n`);
}

/** Returns the folder of the library that a module belongs to. */
function libraryFolderOf(module: string): string[] {
  const [, folder] = /^(.*\/node_modules\/(?:@[^/]+\/)?[^/]+)\//.exec(module) ?? [];
  return folder === undefined ? [] : [folder];
}

function copyLicense(folder: string, licenses: string): void {
  const name = readdirSync(folder).find((each) => /^licen[cs]e/i.test(each));
  const library = folder.slice(folder.lastIndexOf('node_modules/') + 'node_modules/'.length);
  if (name === undefined) throw new Error(`${library} has no license that could be kept with it`);
  const to = join(licenses, `${library.replace('/', '-')}.txt`);
  mkdirSync(dirname(to), { recursive: true });
  cpSync(join(folder, name), to);
}
