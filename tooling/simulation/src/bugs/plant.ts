import { registerHooks, stripTypeScriptTypes } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { loadFromSource, ROOT, readSource } from '../files.ts';
import { makeAdjustable } from '../limits/adjustable.ts';
import type { PointMutation, TextMutation } from './bug.ts';
import { findMutationPoints, replaceAtPoint } from './mutation-points.ts';

const ENGINE_FOLDER = 'packages/raft/src/engine/';
/** The engine keeps its view of the log in the second file. */
const ENGINE_PATHS = [ENGINE_FOLDER, 'packages/core/src/building-blocks/storage/log-index.ts'];
const ASSERTIONS_FILE = `${ENGINE_FOLDER}state/invariants.ts`;

/**
 * Returns the mutated sources by file.
 *
 * @throws Error if a mutation point or a target text is missing, or if the text occurs more than once.
 */
export function mutateSources(bug: TextMutation | PointMutation): ReadonlyMap<string, string> {
  const sources = new Map<string, string>();
  const { id, also = [] } = bug;
  const read = (file: string) => sources.get(file) ?? readSource(file);
  for (const [name, replacement] of Object.entries('marks' in bug ? bug.marks : {})) {
    const file = findMutationPoints().get(name);
    if (file === undefined) throw new Error(`bug ${id}: the mark ${name} is not in the product's source`);
    sources.set(file, replaceAtPoint(read(file), name, replacement));
  }
  for (const { file, find, replace } of 'marks' in bug ? also : [bug, ...also]) {
    const pieces = read(file).split(find);
    if (pieces.length !== 2)
      throw new Error(
        `bug ${id}: ${file} has what it replaces ${pieces.length - 1} times, and must have it once`,
      );
    sources.set(file, pieces.join(replace));
  }
  return sources;
}

/**
 * Returns the sources with which a finder runs. The engine's own assertions are off for a bug in the engine,
 * because they would stop the node before the finder could show that its check works.
 */
export function sourcesForSearch(bug: TextMutation | PointMutation): ReadonlyMap<string, string> {
  const sources = new Map(mutateSources(bug));
  if ([...sources.keys()].some((file) => ENGINE_PATHS.some((path) => file.startsWith(path))))
    sources.set(ASSERTIONS_FILE, 'export function assertStep() {}\nexport function assertProgress() {}');
  return sources;
}

/**
 * Loads the packages of the changed files from source from now on, with the changes. None of their modules
 * may be imported yet.
 */
export function plant(sources: ReadonlyMap<string, string>): void {
  const byUrl = new Map([...sources].map(([file, source]) => [pathToFileURL(join(ROOT, file)).href, source]));
  loadFromSource([...byUrl.keys()]);
  registerHooks({
    load: (url, context, next) => {
      const source = byUrl.get(url);
      if (source === undefined) return next(url, context);
      return {
        format: 'module',
        source: makeAdjustable(url, stripTypeScriptTypes(source)),
        shortCircuit: true,
      };
    },
  });
}
