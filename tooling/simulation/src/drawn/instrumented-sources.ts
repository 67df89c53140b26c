import { globSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { join, sep } from 'node:path';
import { pathToFileURL } from 'node:url';
import { loadFromSource, ROOT, readSource } from '../files.ts';
import { type Branch, branchesOf } from './branches.ts';
import { marked } from './marks.ts';

/**
 * The code that seeds should cover: consensus, logs, checkpoints, client sessions and sync strategies. `*` means each
 * subfolder.
 */
const MEASURED = [
  'packages/raft/src/*',
  'packages/core/src/building-blocks/client-session',
  'packages/core/src/building-blocks/checkpoint',
  'packages/core/src/building-blocks/steps',
  'packages/core/src/building-blocks/storage/log-index',
  'packages/core/src/formats/session-key',
  'packages/storage-wal/src',
  'packages/storage-chunks/src',
  'packages/log-replay/src',
  'packages/snapshot-sync/src',
  'packages/auto-sync/src',
  'packages/sync-kit/src',
];

/** A source whose branch coverage is measured. */
export interface Source {
  /** The path relative to the repository root. */
  readonly path: string;
  /** The folder under which its coverage is reported. */
  readonly folder: string;
  readonly url: string;
  readonly text: string;
  readonly branches: readonly Branch[];
}

export function measuredSources(): readonly Source[] {
  return MEASURED.flatMap((pattern) => {
    const depth = pattern.split('/').length;
    return globSync([`${pattern}/**/*.ts`, `${pattern}.ts`], {
      cwd: ROOT,
      exclude: ['**/generated/**', '**/index.ts'],
    })
      .map((path) => path.split(sep).join('/'))
      .sort()
      .map((path) => {
        const text = readSource(path);
        const folder = path.split('/').slice(0, depth).join('/');
        const url = pathToFileURL(join(ROOT, path)).href;
        return { path, folder, url, text, branches: branchesOf(path, text) };
      });
  });
}

/** From now on, loads the measured packages from instrumented sources: see `marks.ts`. None of their modules may be imported yet. */
export function loadMarked(sources: readonly Source[]): void {
  const byUrl = new Map(sources.map((source) => [source.url, source]));
  loadFromSource([...byUrl.keys()]);
  registerHooks({
    load: (url, context, next) => {
      const loaded = next(url, context);
      const source = byUrl.get(url);
      if (source === undefined || loaded.source == null) return loaded;
      // The branch offsets are still valid for this text, because earlier load hooks do not move any code.
      const text =
        typeof loaded.source === 'string' ? loaded.source : new TextDecoder().decode(loaded.source);
      return { ...loaded, source: marked(source.path, text, source.branches) };
    },
  });
}
