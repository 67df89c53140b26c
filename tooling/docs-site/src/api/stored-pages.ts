/** Compares the rendered pages with the files in `docs/api`, and updates those files. */
import { globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { API_FOLDER } from './subjects.ts';

/** Lists the pages that are missing, outdated or left over. */
export function findStalePages(root: string, pages: ReadonlyMap<string, string>): string[] {
  const stored = globSync('*.md', { cwd: join(root, API_FOLDER) }).map((file) => `${API_FOLDER}/${file}`);
  return [...new Set([...stored, ...pages.keys()])]
    .filter((path) => !stored.includes(path) || readFileSync(join(root, path), 'utf8') !== pages.get(path))
    .sort();
}

export function writePages(root: string, pages: ReadonlyMap<string, string>): void {
  mkdirSync(join(root, API_FOLDER), { recursive: true });
  for (const path of findStalePages(root, pages)) {
    const text = pages.get(path);
    if (text === undefined) rmSync(join(root, path));
    else writeFileSync(join(root, path), text);
  }
}
