import { globSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { join, sep } from 'node:path';
import { pathToFileURL } from 'node:url';
import { loadFromSource, ROOT, readSource } from '../files.ts';
import { instrument } from './branch-counters.ts';
import { findBranches } from './branches.ts';

/**
 * Seeds count their branches in this code: consensus, logs, checkpoints, client sessions and sync strategies.
 */
const INSTRUMENTED_PATHS = [
  'packages/raft/src',
  'packages/core/src/building-blocks/checkpoint',
  'packages/core/src/building-blocks/steps',
  'packages/core/src/building-blocks/storage/log-index',
  'packages/core-internal/src/client-sessions',
  'packages/storage-wal/src',
  'packages/storage-chunks/src',
  'packages/log-replay/src',
  'packages/snapshot-sync/src',
  'packages/auto-sync/src',
  'packages/sync-kit/src',
];

/**
 * From now on, loads the measured packages from instrumented sources: see `branch-counters.ts`. None of their
 * modules may be imported yet.
 */
export function instrumentSources(): void {
  const paths = globSync(
    INSTRUMENTED_PATHS.flatMap((pattern) => [`${pattern}/**/*.ts`, `${pattern}.ts`]),
    { cwd: ROOT, exclude: ['**/generated/**', '**/index.ts'] },
  );
  const byUrl = new Map(
    paths.map((path) => [pathToFileURL(join(ROOT, path)).href, path.replaceAll(sep, '/')]),
  );
  loadFromSource([...byUrl.keys()]);
  registerHooks({
    load: (url, context, next) => {
      const loaded = next(url, context);
      const path = byUrl.get(url);
      if (path === undefined || loaded.source == null) return loaded;
      // The branch offsets are still valid for this text, because earlier load hooks do not move any code.
      const text =
        typeof loaded.source === 'string' ? loaded.source : new TextDecoder().decode(loaded.source);
      return { ...loaded, source: instrument(path, text, findBranches(path, readSource(path))) };
    },
  });
}
