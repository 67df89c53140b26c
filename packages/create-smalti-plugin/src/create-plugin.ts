import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { coreRangeOf, KINDS, type PluginKind } from './kinds.ts';

const TEMPLATES_DIR = fileURLToPath(new URL('../templates', import.meta.url));

/** Describes the plugin to create. */
export interface NewPlugin {
  readonly kind: PluginKind;
  /** The directory to create, or a scoped package name: `@me/my-storage` is created in `my-storage`. */
  readonly place: string;
  /** Default: the working directory. */
  readonly cwd?: string;
}

/**
 * Creates a package with a working plugin, and returns its directory.
 *
 * @throws Error if the name is invalid or the directory is not empty.
 */
export function createPlugin({ kind, place, cwd = process.cwd() }: NewPlugin): string {
  const isScoped = place.startsWith('@');
  const folder = resolve(cwd, isScoped ? basename(place) : place);
  const name = isScoped ? place : basename(folder);
  if (!/^(@[a-z0-9][a-z0-9._-]*\/)?[a-z0-9][a-z0-9._-]*$/.test(name) || name.length > 214)
    throw new Error(`${name} is not a valid package name: npm allows lower-case letters, digits, - . and _`);
  if (existsSync(folder) && readdirSync(folder).length > 0)
    throw new Error(`${folder} already exists and is not empty: choose another name`);

  mkdirSync(folder, { recursive: true });
  for (const part of ['common', kind]) cpSync(join(TEMPLATES_DIR, part), folder, { recursive: true });
  // The template has no leading dot, because npm omits `.gitignore` files from packages.
  renameSync(join(folder, 'gitignore'), join(folder, '.gitignore'));
  writeFileSync(join(folder, 'package.json'), `${JSON.stringify(buildManifest(kind, name), null, 2)}\n`);
  for (const file of ['README.md', 'src/index.ts'])
    replaceTemplateName(join(folder, file), KINDS[kind].example, name);
  return folder;
}

function buildManifest(kind: PluginKind, name: string): object {
  const { title, needs, testsNeed } = KINDS[kind];
  const own = JSON.parse(readFileSync(fileURLToPath(new URL('../package.json', import.meta.url)), 'utf8'));
  const core = coreRangeOf(kind);
  const ranges = (names: readonly string[]): object =>
    Object.fromEntries(names.map((each) => [each, `^${own.version}`]));
  return {
    name,
    version: '0.1.0',
    description: `A plugin for Smalti: ${title}.`,
    keywords: ['smalti', 'smalti-plugin', `smalti-${kind}`],
    license: 'MIT',
    type: 'module',
    exports: {
      '.': { types: './dist/index.d.ts', default: './dist/index.js' },
      './package.json': './package.json',
    },
    // TypeScript ignores `exports` under `moduleResolution: node10`.
    types: './dist/index.d.ts',
    files: ['dist'],
    engines: { node: '>=26' },
    scripts: { test: 'node --test "test/*.test.ts"', build: 'tsc', prepack: 'tsc' },
    ...(needs.length === 0 ? {} : { dependencies: ranges(needs) }),
    peerDependencies: { '@smalti/core': core },
    devDependencies: {
      ...ranges(testsNeed),
      '@smalti/core': core,
      '@types/node': '^26.0.0',
      typescript: '^7.1.0',
    },
  };
}

/**
 * Replaces the template's name with the package's name wherever users, error messages and other nodes see it.
 */
function replaceTemplateName(file: string, example: string, name: string): void {
  const renamed = readFileSync(file, 'utf8')
    .replaceAll(`example.com/${example}/`, `${name}/`)
    .replaceAll(new RegExp(`(\\{\\s+name: |from )'${example}'`, 'g'), `$1'${name}'`)
    .replace(`# ${example}\n`, `# ${name}\n`)
    // Status and logs show the short name, without the scope.
    .replaceAll(`'${example}'`, `'${basename(name).replace(/[._]/g, '-')}'`);
  writeFileSync(file, renamed);
}
