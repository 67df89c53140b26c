/**
 * Bundles the compiled packages for one-package.js. Libraries in `devDependencies` of the root package.json
 * are included, and those in `dependencies` stay imports, as do the optional peer dependencies. The result
 * must survive a second bundler, so it never calls `require` and reads no file beside itself.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { builtinModules } from 'node:module';
import { dirname, join, relative } from 'node:path';
import { build } from 'rolldown';
import { esmExternalRequirePlugin } from 'rolldown/plugins';
import { licensesOf } from './packing.js';

const BUILT_IN = new RegExp(`^(node:.*|${builtinModules.join('|')})$`);

/**
 * Removes the import that rolldown's unused `require` leaves in a chunk. `smalti/client` shares that chunk,
 * and browsers lack the module.
 */
const withoutRequireImport = {
  name: 'without-require-import',
  renderChunk: (code) => code.replace(/^import "node:module";\n/m, ''),
};

/**
 * Keeps the import of an optional package inside its `try`, where a user's bundler accepts that the package
 * is missing. For CommonJS, rolldown would move the `require` into a callback.
 */
const requireInPlace = (names) => ({
  name: 'require-in-place',
  transform: {
    filter: { code: names },
    handler: (code) =>
      names.reduce((text, name) => text.replaceAll(`await import('${name}')`, `require('${name}')`), code),
  },
});

/**
 * Returns a code splitting that merges the chunks which the `index` entry starts with. By default, each
 * dynamic import splits off the modules that it shares, and Node.js spends a quarter of its import time on
 * resolving the imports between those chunks. Two chunks are merged only if every entry loads both at its
 * start, both later, or neither. So no entry starts with more code, and no cycle arises.
 */
function mergeChunks(chunks) {
  const byFile = new Map(chunks.map((chunk) => [chunk.fileName, chunk]));
  const reachedFrom = (start, kinds) => {
    const reached = new Set([start]);
    for (const chunk of reached) {
      for (const file of kinds.flatMap((kind) => chunk[kind]))
        if (byFile.has(file)) reached.add(byFile.get(file));
    }
    return reached;
  };
  // The command's entry only prepares the process and imports the rest, so that rest counts as an entry.
  const command = byFile.get('main.js').dynamicImports.map((file) => byFile.get(file));
  const reachedSets = [...chunks.filter(({ isEntry }) => isEntry), ...command].flatMap((entry) => [
    reachedFrom(entry, ['imports']),
    reachedFrom(entry, ['imports', 'dynamicImports']),
  ]);
  const groups = new Map();
  for (const chunk of reachedFrom(byFile.get('index.js'), ['imports'])) {
    const key = reachedSets.map((reached) => reached.has(chunk)).join();
    if (!chunk.isEntry) groups.set(key, new Set([...(groups.get(key) ?? []), ...chunk.moduleIds]));
  }
  return {
    includeDependenciesRecursively: false,
    groups: [...groups.values()].map((ids, i) => ({ name: `shared-${i + 1}`, test: (id) => ids.has(id) })),
  };
}

/**
 * Writes `dist/esm`, `dist/cjs` and the licenses of the included libraries. `entries` and `command` are paths
 * of compiled modules, and an entry keeps its path relative to the command's folder. An entry outside that
 * folder keeps only its name.
 */
export async function bundle({ root, entries, command, alias }) {
  const manifestOf = (folder) => JSON.parse(readFileSync(join(root, folder, 'package.json'), 'utf8'));
  const optional = manifestOf('packages/storage-s3').peerDependenciesMeta;
  const installed = Object.keys({
    ...manifestOf('.').dependencies,
    ...manifestOf('packages/smalti').peerDependencies,
    ...optional,
  });
  const isInstalled = (id) => installed.some((name) => `${id}/`.startsWith(`${name}/`));
  const folderOf = (path) => dirname(path.startsWith(dirname(command)) ? command : path);
  const nameOf = (path) => relative(folderOf(path), path).replaceAll('\\', '/').replace(/\.js$/, '');
  const named = (paths) => Object.fromEntries(paths.map((path) => [nameOf(path), path]));
  const common = {
    cwd: root,
    // The input is compiled already, and the root's tsconfig.json is for the type check.
    tsconfig: false,
    platform: 'node',
    external: (id) => id === '#node-dialer' || isInstalled(id),
    resolve: { alias },
    // These remove the remaining uses of `require`: the optional native add-ons of `ws`, and a check in
    // pino's unused transports.
    transform: {
      define: {
        'process.env.WS_NO_BUFFER_UTIL': 'true',
        'process.env.WS_NO_UTF_8_VALIDATE': 'true',
        'require.main': 'undefined',
      },
    },
  };
  const output = { comments: false, keepNames: true, minifyInternalExports: false };
  const esmOptions = {
    ...common,
    input: named([...entries, command]),
    // Bundlers cannot follow a `require` in an ES module, so the libraries' calls for Node.js modules become
    // imports.
    plugins: [esmExternalRequirePlugin({ external: [BUILT_IN] }), withoutRequireImport],
    output: { ...output, dir: 'dist/esm', format: 'esm', chunkFileNames: 'chunks/[name].js' },
  };
  const draft = await build({ ...esmOptions, write: false });
  const esm = await build({
    ...esmOptions,
    // Rolldown requires this for such groups. It would let an entry export internals, which the check below
    // rules out.
    preserveEntrySignatures: 'allow-extension',
    output: { ...esmOptions.output, codeSplitting: mergeChunks(draft.output) },
  });
  for (const { fileName, exports } of esm.output.filter(({ isEntry }) => isEntry)) {
    const declared = draft.output.find((chunk) => chunk.fileName === fileName).exports;
    const added = exports.filter((name) => !declared.includes(name));
    if (added.length > 0)
      throw new Error(
        `${fileName} exports the internals ${added.join(', ')}; give them a chunk in mergeChunks`,
      );
  }
  const unsafe = esm.output.find(({ code }) => /\b__require\b/.test(code ?? ''));
  if (unsafe !== undefined)
    throw new Error(
      `${unsafe.fileName} calls require, which fails in a user's bundle; list its library in dependencies`,
    );
  await build({
    ...common,
    input: named(entries),
    plugins: [requireInPlace(Object.keys(optional))],
    output: {
      ...output,
      dir: 'dist/cjs',
      format: 'cjs',
      entryFileNames: '[name].cjs',
      chunkFileNames: 'chunks/[name].cjs',
      dynamicImportInCjs: false,
    },
  });
  writeFileSync(
    join(root, 'dist/LICENSES.txt'),
    licensesOf(esm.output.flatMap((chunk) => chunk.moduleIds ?? [])),
  );
}
