import { globSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ROOT } from '../files.ts';
import type { Bug } from './bug.ts';

/** A bug with its place in a list. */
export type ListedBug = Bug & {
  /** The name is `LIST/ID`. A list is named after its folder. */
  readonly name: string;
  /** The absolute path of the list's file. */
  readonly listFile: string;
};

/**
 * Returns the bugs of one list.
 * @throws Error if an id occurs twice.
 */
export async function loadList(listFile: string): Promise<readonly ListedBug[]> {
  const { BUGS } = (await import(pathToFileURL(listFile).href)) as { readonly BUGS: readonly Bug[] };
  const repeated = BUGS.find((bug, at) => BUGS.findIndex(({ id }) => id === bug.id) < at);
  if (repeated !== undefined) throw new Error(`two bugs in ${listFile} are called ${repeated.id}`);
  return BUGS.map((bug) => ({ ...bug, name: `${basename(dirname(listFile))}/${bug.id}`, listFile }));
}

/** Returns the bugs of all lists in the repository. */
export async function loadBugs(): Promise<readonly ListedBug[]> {
  const files = globSync('tooling/*/src/**/planted-bugs.ts', { cwd: ROOT }).sort();
  return (await Promise.all(files.map((file) => loadList(join(ROOT, file))))).flat();
}
