import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { PACKAGE_FOLDER } from '../package-folder.ts';

/** A static file of the dashboard. */
export interface PageFile {
  readonly type: string;
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly tag: string;
}

const TYPES: ReadonlyMap<string, string> = new Map([
  ['html', 'text/html; charset=utf-8'],
  ['css', 'text/css; charset=utf-8'],
  ['js', 'text/javascript; charset=utf-8'],
  ['svg', 'image/svg+xml'],
]);
/** Scripts are in `dist`. Other files are there too if the package was built from a clone, and otherwise in `src`. */
const PLACES = ['dist/dashboard/browser/', 'src/dashboard/browser/'].map(
  (folder) => new URL(folder, PACKAGE_FOLDER),
);

const files = new Map<string, Promise<PageFile | null>>();

/** Returns a file of the dashboard, or null if there is none. Each file is read on its first request and then cached. */
export async function pageFile(name: string): Promise<PageFile | null> {
  const [, kind = ''] = /^[a-z]+(?:-[a-z]+)*\.([a-z]+)$/.exec(name) ?? [];
  const type = TYPES.get(kind);
  if (type === undefined) return null;
  const known = files.get(name);
  if (known !== undefined) return await known;
  const found = read(name, type);
  files.set(name, found);
  const file = await found;
  // Misses are not cached, so that requests for arbitrary names cannot fill the memory.
  if (file === null) files.delete(name);
  return file;
}

async function read(name: string, type: string): Promise<PageFile | null> {
  const found = await Promise.all(PLACES.map((place) => readFile(new URL(name, place)).catch(() => null)));
  const content = found.find((each) => each !== null);
  if (content === undefined) return null;
  const bytes = new Uint8Array(content);
  return { type, bytes, tag: `"${createHash('sha256').update(bytes).digest('hex').slice(0, 16)}"` };
}
