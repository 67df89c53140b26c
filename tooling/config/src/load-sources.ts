/**
 * Makes this process load the packages in `SMALTI_STALE` from their sources. It is preloaded through `NODE_OPTIONS`, so that the processes
 * and threads that a test starts do the same. Every import of such a package is redirected, so no module is loaded twice.
 */
import { registerHooks } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { currentFile, staleBuildsOfRun } from './stale-builds.ts';

const stale = staleBuildsOfRun();

registerHooks({
  resolve(specifier, context, next) {
    const resolved = next(specifier, context);
    if (!resolved.url.startsWith('file:')) return resolved;
    const file = fileURLToPath(resolved.url);
    const current = currentFile(stale, file);
    if (current === file) return resolved;
    return { ...resolved, url: pathToFileURL(current).href + new URL(resolved.url).search, format: null };
  },
});
