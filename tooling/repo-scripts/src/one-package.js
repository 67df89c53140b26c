/**
 * Makes one package of this repository, in `dist`, for those who install it from git: `smalti` and the packages that it
 * consists of, compiled, each of which finds the others by their paths. It is called by npm as `prepare` and by pnpm as
 * `prepack`, on any Node.js that the packages support, with nothing installed but what the root package.json names.
 */
import { execFileSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const packages = join(root, 'packages');
const whole = join(root, 'dist');

/** pnpm calls `prepare` after each install in a clone, too, and npm calls both. */
const isPnpm = (process.env.npm_config_user_agent ?? '').startsWith('pnpm/');
const unwanted = isPnpm ? 'prepare' : 'prepack';
if (process.env.npm_lifecycle_event !== unwanted) make();

function make() {
  const parts = partsOf('smalti');
  const entries = entriesOf(parts);
  rmSync(whole, { recursive: true, force: true });
  mkdirSync(whole);
  compile(parts, entries);
  for (const { folder, manifest } of parts.values()) {
    const [from, to] = [join(packages, folder), join(whole, folder)];
    copyGenerated(join(from, 'src'), join(to, 'src'));
    renameSync(join(to, 'src'), join(to, 'dist'));
    if (existsSync(join(from, 'bin'))) cpSync(join(from, 'bin'), join(to, 'bin'), { recursive: true });
    const { name, version, type } = manifest;
    writeFileSync(join(to, 'package.json'), JSON.stringify({ name, version, type }));
  }
  for (const file of filesIn(whole)) if (/\.(js|d\.ts)$/.test(file)) link(file, entries);
}

/** A package and what it needs of this repository, by their names. */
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

/** Where each entry point is in `dist`, by what programs call it. Beside its declarations is what was compiled, bundled or not. */
function entriesOf(parts) {
  const entries = new Map();
  for (const [name, { folder, manifest }] of parts) {
    for (const [entry, target] of Object.entries(manifest.exports)) {
      if (typeof target === 'object')
        entries.set(name + entry.slice(1), join(folder, target.types.replace('.d.ts', '.js')));
    }
  }
  return entries;
}

/** Types were checked when this was committed. */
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

/** The compiler leaves JavaScript and declarations where they are, and what browsers get of the page of a node. */
function copyGenerated(from, to) {
  for (const file of filesIn(from)) {
    if (/\.(js|d\.ts|html|css|svg)$/.test(file)) cpSync(file, join(to, relative(from, file)));
  }
}

/** Has a compiled file import other packages by their paths. What comments show stays as programs write it. */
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
          // Types that nobody wrote down are imported from the file that has them.
          .replace(/(import\("(?:\.\.\/)+[\w-]+\/)src\//g, '$1dist/'),
  );
  writeFileSync(file, linked.join('\n'));
}

function filesIn(folder) {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((each) => each.isFile())
    .map((each) => join(each.parentPath, each.name));
}
