import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { rolldown } from 'rolldown';
import { keptFile, pack, type Release } from './released.ts';

/** It is loaded with `require` of a name that a bundler does not follow. */
const REQUIRED = 'sorted-btree';

/** Keeps `smalti`, with all its libraries and their licenses, as one small program. */
export async function keepProgram(release: Release, source: string): Promise<void> {
  const program = mkdtempSync(join(tmpdir(), 'smalti-program-'));
  const app = join(source, 'apps', 'node-cluster');
  const made = await rolldown({ input: join(app, 'dist', 'main.js'), platform: 'node' });
  const { output } = await made.write({
    file: join(program, 'dist', 'main.js'),
    format: 'esm',
    minify: true,
  });
  // The program tells its version from there.
  cpSync(join(app, 'package.json'), join(program, 'package.json'));
  const required = join(program, 'node_modules', REQUIRED);
  const runs = (path: string): boolean => !/\.(d\.ts|min\.js|md)$/.test(path);
  cpSync(join(app, 'node_modules', REQUIRED), required, { recursive: true, dereference: true, filter: runs });
  const modules = output.flatMap((each) => (each.type === 'chunk' ? each.moduleIds : []));
  for (const folder of new Set(modules.flatMap(libraryOf))) keepLicense(folder, join(program, 'licenses'));
  pack(program, keptFile(release, 'program.tar.gz'));
  rmSync(program, { recursive: true });
}

/** The folder of the library that a module is of. */
function libraryOf(module: string): string[] {
  const [, folder] = /^(.*\/node_modules\/(?:@[^/]+\/)?[^/]+)\//.exec(module) ?? [];
  return folder === undefined ? [] : [folder];
}

function keepLicense(folder: string, licenses: string): void {
  const name = readdirSync(folder).find((each) => /^licen[cs]e/i.test(each));
  const library = folder.slice(folder.lastIndexOf('node_modules/') + 'node_modules/'.length);
  if (name === undefined) throw new Error(`${library} has no license that could be kept with it`);
  const to = join(licenses, `${library.replace('/', '-')}.txt`);
  mkdirSync(dirname(to), { recursive: true });
  cpSync(join(folder, name), to);
}
