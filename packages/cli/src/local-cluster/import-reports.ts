/** Lets a child process of `smalti start --watch` report the files that its application depends on. */
import { createHash } from 'node:crypto';
import { readFileSync, realpathSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { sendToParent } from './ipc-messages.ts';

/** The variable that marks such a child. */
const WATCHED_VARIABLE = '__WATCHED_BY_SMALTI';
/** `require` tries these suffixes to resolve a path. */
const REQUIRE_SUFFIXES = ['', '.js', '.json', '/index.js'];
const MISSING = 'missing';

/** A file, and its {@link stampOf stamp} before the application has read it. */
export interface ImportedFile {
  readonly path: string;
  readonly stamp: string;
}

/** The last stamp of each file. A file is read again only when its metadata has changed. */
const knownStamps = new Map<string, { readonly metadata: string; readonly stamp: string }>();

/**
 * Returns a text that changes when the file is created, is removed, or gets other content. A write of the
 * same content does not count, because an application may generate a file each time it loads.
 */
export function stampOf(path: string): string {
  try {
    const stats = statSync(path, { throwIfNoEntry: false });
    if (stats === undefined) return MISSING;
    if (!stats.isFile()) return 'no file';
    const metadata = `${stats.ino} ${stats.size} ${stats.mtimeMs} ${stats.ctimeMs}`;
    const known = knownStamps.get(path);
    if (known?.metadata === metadata) return known.stamp;
    // Behind a link to another folder, the same content imports other files.
    const stamp = createHash('sha256').update(realpathSync(path)).update(readFileSync(path)).digest('hex');
    knownStamps.set(path, { metadata, stamp });
    return stamp;
  } catch {
    return MISSING;
  }
}

/** Returns true if the path lies in an installed package. A linked workspace package has its real path. */
export function isInstalled(path: string): boolean {
  return /[\\/]node_modules[\\/]/.test(path);
}

/** Returns the environment for a child that reports its imports. */
export function watchedEnvironment(): Record<string, string | undefined> {
  return { ...process.env, [WATCHED_VARIABLE]: '1' };
}

/**
 * Starts to report each import to the parent, and returns true, if `smalti start --watch` has launched this
 * process.
 */
export function reportImportsIfWatched(): boolean {
  if (process.env[WATCHED_VARIABLE] === undefined) return false;
  // The application's own children are not watched.
  delete process.env[WATCHED_VARIABLE];
  const reported = new Set<string>();
  const report = (paths: readonly string[]): void => {
    for (const path of paths.filter((each) => !reported.has(each))) {
      reported.add(path);
      sendToParent({ type: 'imported', path, stamp: stampOf(path) });
    }
  };
  process.getBuiltinModule('node:module').registerHooks({
    resolve(specifier, context, nextResolve) {
      try {
        const result = nextResolve(specifier, context);
        report(filesOfImport(specifier, context.parentURL, result.url));
        return result;
      } catch (error) {
        report(filesOfFailedImport(specifier, context.parentURL, Object(error).url));
        throw error;
      }
    },
  });
  return true;
}

/** Returns the files that determine the module that an import loads. Installed packages are left out. */
export function filesOfImport(specifier: string, importer: string | undefined, url: string): string[] {
  const path = pathOf(url);
  if (path === null || isInstalled(path)) return [];
  // The path as written differs from the real path if it contains a symbolic link.
  const written = isPath(specifier) ? pathOf(specifier, importer) : null;
  return [...new Set([path, written ?? path]), ...manifestsOf(path)];
}

/**
 * Returns the files whose creation or change can repair an import.
 * @param url the file that Node.js has looked for, if its error names one.
 */
export function filesOfFailedImport(specifier: string, importer: string | undefined, url?: string): string[] {
  const from = pathOf(importer);
  if (from === null || isInstalled(from)) return [];
  const wanted = pathOf(url) ?? (isPath(specifier) ? pathOf(specifier, importer) : null);
  if (wanted !== null) return [...REQUIRE_SUFFIXES.map((suffix) => wanted + suffix), ...manifestsOf(wanted)];
  const name = specifier.split('/', specifier.startsWith('@') ? 2 : 1);
  return foldersAbove(from).map((folder) => join(folder, 'node_modules', ...name, 'package.json'));
}

/** Returns the `package.json` that decides the file's format and exports, and the nearer ones that could. */
function manifestsOf(path: string): string[] {
  const manifests: string[] = [];
  for (const folder of foldersAbove(path)) {
    const manifest = join(folder, 'package.json');
    manifests.push(manifest);
    if (stampOf(manifest) !== MISSING) break;
  }
  return manifests;
}

function foldersAbove(path: string): string[] {
  const folder = dirname(path);
  return folder === path ? [] : [folder, ...foldersAbove(folder)];
}

function isPath(specifier: string): boolean {
  return /^(?:[./]|file:)/.test(specifier);
}

function pathOf(url: string | undefined, base?: string): string | null {
  try {
    return fileURLToPath(new URL(url ?? '', base));
  } catch {
    // Built-in modules and `data:` URLs have no file.
    return null;
  }
}
