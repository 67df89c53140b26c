/**
 * Builds this repository as a single package in `dist`, which is published as `smalti`. For an installation
 * from git, npm runs it as `prepare` and pnpm as `prepack`, on any supported Node.js, with only the
 * dependencies of the root package.json installed.
 *
 * - `dist/esm` holds `smalti`, its packages and their libraries, bundled into a few chunks. Code behind a
 *   dynamic import has its own chunk.
 * - `dist/cjs` holds the same as CommonJS, without the command, for loaders such as Jest that cannot
 *   `require` an ES module.
 * - `dist/<package>` holds the type declarations that the entry points refer to.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { declarationsOf, readPublicDeclaration } from './packing.js';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const packages = join(root, 'packages');
const whole = join(root, 'dist');

/** pnpm also calls `prepare` after each install in a clone, and npm calls both scripts. */
const isPnpm = (process.env.npm_config_user_agent ?? '').startsWith('pnpm/');
const unwanted = isPnpm ? 'prepare' : 'prepack';
if (process.env.npm_lifecycle_event !== unwanted) await make();

async function make() {
  const parts = partsOf('smalti');
  const entries = entriesOf(parts);
  rmSync(whole, { recursive: true, force: true });
  mkdirSync(whole);
  compile(parts, entries);
  for (const { folder, manifest } of parts.values()) {
    const [from, to] = [join(packages, folder), join(whole, folder)];
    copyGenerated(join(from, 'src'), join(to, 'src'));
    renameSync(join(to, 'src'), join(to, 'dist'));
    writeFileSync(
      join(to, 'package.json'),
      JSON.stringify({ type: 'module', sideEffects: manifest.sideEffects }),
    );
  }
  const compiled = filesIn(whole);
  for (const file of compiled) if (/\.(js|d\.ts)$/.test(file)) link(file, entries);
  const own = [...entries]
    .filter(([name]) => name.split('/')[0] === 'smalti' && name !== 'smalti/internal')
    .map(([, entry]) => join(whole, entry));
  const dashboard = join(whole, 'server/dist/dashboard');
  execFileSync(process.execPath, [join(packages, 'server/embed-dashboard.js'), dashboard], {
    stdio: 'inherit',
  });
  const { bundle } = await import('./bundle.js');
  await bundle({
    root,
    // The root package.json maps `#node-dialer` to one of the last two, depending on the user's platform.
    entries: [
      ...own,
      join(whole, 'client/dist/node/node-dialer.js'),
      join(whole, 'client/dist/host/no-node-dialer.js'),
    ],
    command: join(whole, 'smalti/dist/main.js'),
    alias: { '#dashboard-files': join(dashboard, 'embedded-files.js') },
  });
  const declared = declarationsOf(own.map((entry) => entry.replace(/\.js$/, '.d.ts')));
  for (const { folder } of parts.values()) {
    for (const file of filesIn(join(whole, folder))) if (!declared.has(file)) rmSync(file);
  }
  for (const file of declared) writeFileSync(file, readPublicDeclaration(file));
  cpSync(join(packages, 'smalti/types'), join(whole, 'smalti/types'), { recursive: true });
  // Deployments of released versions start the command by this path.
  mkdirSync(join(whole, 'smalti/bin'));
  writeFileSync(join(whole, 'smalti/bin/smalti.js'), "#!/usr/bin/env node\nimport '../../esm/main.js';\n", {
    mode: 0o755,
  });
}

/** Collects a package and its workspace dependencies, by name. */
function partsOf(name, parts = new Map()) {
  if (parts.has(name)) return parts;
  const folder = name.replace('@smalti/', '');
  const manifest = JSON.parse(readFileSync(join(packages, folder, 'package.json'), 'utf8'));
  parts.set(name, { folder, manifest });
  for (const needed of Object.keys({ ...manifest.dependencies, ...manifest.peerDependencies })) {
    if (needed.startsWith('@smalti/')) partsOf(needed, parts);
  }
  return parts;
}

/**
 * Maps each import specifier to its entry point in `dist`. The compiled code, bundled or not, is beside its
 * declarations.
 */
function entriesOf(parts) {
  const entries = new Map();
  for (const [name, { folder, manifest }] of parts) {
    for (const [entry, target] of Object.entries(manifest.exports)) {
      const { types } = target;
      if (types !== undefined)
        entries.set(name + entry.slice(1), join(folder, types.replace('.d.ts', '.js')));
    }
  }
  return entries;
}

/** Compiles without a typecheck, which was done before the commit. */
function compile(parts, entries) {
  const sourceOf = (entry) =>
    `../packages/${entry.replaceAll('\\', '/').replace('/dist/', '/src/').replace(/js$/, 'ts')}`;
  const config = {
    extends: '../tooling/config/typescript/base.json',
    compilerOptions: {
      noCheck: true,
      declaration: true,
      rootDir: '../packages',
      outDir: '.',
      types: ['node'],
      paths: Object.fromEntries([...entries].map(([name, entry]) => [name, [sourceOf(entry)]])),
    },
    include: [...parts.values()].map(({ folder }) => `../packages/${folder}/src`),
  };
  const file = join(whole, 'tsconfig.json');
  writeFileSync(file, JSON.stringify(config));
  const tsc = join(root, 'node_modules', 'typescript', 'bin', 'tsc');
  execFileSync(process.execPath, [tsc, '-p', file], { stdio: 'inherit' });
  rmSync(file);
}

/** Copies the JavaScript and declaration files of the sources, which the compiler does not emit. */
function copyGenerated(from, to) {
  for (const file of filesIn(from)) {
    if (/\.(js|d\.ts)$/.test(file)) cpSync(file, join(to, relative(from, file)));
  }
}

/** Rewrites a compiled file's package imports to paths. Imports in comments are left as users write them. */
function link(file, entries) {
  const toEntry = (all, before, name) => {
    const entry = entries.get(name);
    if (entry === undefined) return all;
    return before + relative(dirname(file), join(whole, entry)).replaceAll('\\', '/');
  };
  const lines = readFileSync(file, 'utf8').split('\n');
  const linked = lines.map((line) =>
    /^\s*(\*|\/[/*])/.test(line)
      ? line
      : line
          .replace(/(\b(?:from|import)\s*\(?\s*['"])([^'"]+)(?=['"])/g, toEntry)
          // Inferred types are imported from the file that declares them.
          .replace(/(import\("(?:\.\.\/)+[\w-]+\/)src\//g, '$1dist/'),
  );
  writeFileSync(file, linked.join('\n'));
}

function filesIn(folder) {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((each) => each.isFile())
    .map((each) => join(each.parentPath, each.name));
}
