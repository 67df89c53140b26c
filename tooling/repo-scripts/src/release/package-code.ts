/**
 * Writes the `dist` of a separate package as it is published. Node.js spends most of an import on finding and
 * linking modules, so the compiled modules are joined into a few chunks. Source maps and declaration maps
 * lead to the package's `src`.
 */
import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, relative } from 'node:path';
import type { Manifest } from '@smalti/repo-checks';
import { build, type Plugin } from 'rolldown';
import { declarationsOf, licensesOf, readPublicDeclaration } from '../packing.js';

/** Packages include this library instead of depending on it, because they use about 2% of its 3 MB. */
export const INCLUDED_LIBRARY = 'protobufjs';

/**
 * These packages find commands, threads or templates by relative paths, so they keep the layout of their
 * build.
 */
const UNBUNDLED_PACKAGES = [
  '@smalti/compliance',
  '@smalti/node-cluster',
  '@smalti/storage-sqlite',
  'create-smalti-plugin',
];

/** Passes the compiler's source maps to the bundler. */
const compilerMaps: Plugin = {
  name: 'compiler-maps',
  load(id) {
    if (!existsSync(`${id}.map`)) return null;
    const code = readFileSync(id, 'utf8');
    return /^\/\/# sourceMappingURL=/m.test(code) ? { code, map: readFileSync(`${id}.map`, 'utf8') } : null;
  },
};

/** @param from the folder of the package, which must have been built. */
export async function writePackageCode(manifest: Manifest, from: string, to: string): Promise<void> {
  if (UNBUNDLED_PACKAGES.includes(manifest.name)) {
    cpSync(join(from, 'dist'), join(to, 'dist'), { recursive: true });
    return;
  }
  const targets = JSON.stringify([manifest.exports, manifest.imports]).match(/(?<="\.\/dist\/)[^"]+/g) ?? [];
  const dist = join(from, 'dist');
  const files = await bundleModules(
    dist,
    targets.filter((path) => path.endsWith('.js')),
  );
  const typed = targets.filter((path) => path.endsWith('.d.ts')).map((path) => join(dist, path));
  for (const file of declarationsOf(typed)) {
    files.set(relative(dist, file), readPublicDeclaration(file));
    if (existsSync(`${file}.map`)) files.set(`${relative(dist, file)}.map`, readFileSync(`${file}.map`));
  }
  for (const [path, content] of files) {
    mkdirSync(dirname(join(to, 'dist', path)), { recursive: true });
    writeFileSync(join(to, 'dist', path), content);
  }
}

/**
 * Returns the bundled files by their paths in `dist`. The entry points share chunks, so each module and its
 * state exist once.
 */
async function bundleModules(dist: string, entries: readonly string[]) {
  const { output } = await build({
    cwd: dist,
    tsconfig: false,
    platform: 'neutral',
    resolve: { mainFields: ['main'] },
    // The server's `command.bundle.js` holds copies of all its dependencies, so it is built again from
    // `command.js`.
    input: Object.fromEntries(entries.map((path) => [path, join(dist, path.replace('.bundle.js', '.js'))])),
    external: (id, importer) =>
      !(id.startsWith('.') || isAbsolute(id) || id.startsWith(INCLUDED_LIBRARY) || isLibrary(importer ?? '')),
    plugins: [compilerMaps],
    // The entry point `internal` exports modules that the others load on demand.
    checks: { ineffectiveDynamicImport: false, pluginTimings: false },
    write: false,
    output: {
      dir: dist,
      entryFileNames: '[name]',
      chunkFileNames: 'chunks/[name].js',
      comments: { legal: false, jsdoc: false, annotation: true },
      // Programs load most entry points of core, which would otherwise share some twenty small chunks.
      codeSplitting: basename(dirname(dist)) !== 'core' || { groups: [{ name: 'shared', minShareCount: 2 }] },
      keepNames: true,
      minifyInternalExports: false,
      sourcemap: true,
      sourcemapExcludeSources: true,
      // The build copies generated JavaScript from `src` without a map.
      sourcemapPathTransform(source, map) {
        const inDist = relative(dist, join(dirname(map), source));
        const original = join(dist, '../src', inDist);
        return existsSync(original) ? relative(dirname(map), original).replaceAll('\\', '/') : source;
      },
    },
  });
  const chunks = output.filter((each) => each.type === 'chunk');
  const moved = chunks.find(({ code }) => /(?<!createRequire\()import\.meta\b/.test(code));
  if (moved !== undefined)
    throw new Error(
      `${join(dist, moved.fileName)} uses import.meta, which bundling changes; add its package to UNBUNDLED_PACKAGES`,
    );
  const files = new Map(
    output.map((each) => [each.fileName, each.type === 'chunk' ? each.code : each.source]),
  );
  const included = chunks.flatMap(({ moduleIds }) => moduleIds).filter(isLibrary);
  if (included.length > 0) files.set('LICENSES.txt', licensesOf(included));
  return files;
}

function isLibrary(path: string): boolean {
  return path.includes('node_modules');
}
