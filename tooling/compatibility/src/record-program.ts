import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { rolldown } from 'rolldown';
import { pack, type Release, recordedFile } from './released.ts';

/** An S3 archive with an IAM role loads this optional peer dependency. No test needs it. */
const OPTIONAL_PEER_DEPENDENCY = ['@aws-sdk/credential-provider-node'];

/** The entry points of the `smalti` package that the tests use. */
const ENTRY_POINTS = ['main', 'index', 'client', 'testing', 'toolkit'];

/** Bundles the `smalti` command, the library and the SQLite store, with their dependencies and licenses. */
export async function recordProgram(release: Release, source: string): Promise<void> {
  const program = mkdtempSync(join(tmpdir(), 'smalti-program-'));
  const app = join(source, 'packages', 'smalti');
  const input = Object.fromEntries(ENTRY_POINTS.map((name) => [name, join(app, 'dist', `${name}.js`)]));
  const sqlite = join(source, 'packages', 'storage-sqlite', 'dist');
  input.sqlite = join(sqlite, 'index.js');
  // The store starts its worker from the file of this name beside it.
  input['sqlite-thread'] = join(sqlite, 'sqlite-thread.js');
  installAlias(program, '@smalti/storage-sqlite', 'sqlite');
  // The conditions in tsconfig.json would select the sources of the packages instead of their builds.
  const made = await rolldown({
    input,
    platform: 'node',
    tsconfig: false,
    external: OPTIONAL_PEER_DEPENDENCY,
  });
  const { output } = await made.write({ dir: join(program, 'dist'), format: 'esm', minify: true });
  // The program reads its version from the manifest, and the manifest's `exports` let a file in this folder
  // import `smalti`.
  cpSync(join(app, 'package.json'), join(program, 'package.json'));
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
