/**
 * Compiles a program that imports every entry point of the published packages, with all declarations checked.
 * The packages are laid out as installed: with their dependencies and without their devDependencies. Needs a
 * build.
 */
import { spawnSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { isInternal } from './manifests.ts';
import { type Package, TSC, type Violation } from './repository.ts';

/** The source of a consumer's host types: the `dom` library or `@types/node`. */
export type HostTypes = 'DOM' | 'Node.js';

/**
 * Both hosts declare `AbortSignal` and similar types. Packages must not need types that only one of them
 * declares.
 */
const COMPILER_OPTIONS: Readonly<Record<HostTypes, object>> = {
  DOM: { lib: ['es2023', 'dom'], types: [] },
  'Node.js': { lib: ['es2023'], types: ['node'] },
};

const packageFolder = join(import.meta.dirname, '..');

export function checkConsumer(root: string, published: readonly Package[], host: HostTypes): Violation[] {
  const scratch = mkdtempSync(join(tmpdir(), 'smalti-consumer-'));
  try {
    const modules = join(scratch, 'node_modules');
    for (const each of published) install(root, each, modules);
    if (host === 'Node.js') link(join(packageFolder, 'node_modules'), '@types/node', modules);
    // Only this repository's packages import an `internal` entry point, and those packages have the Node.js
    // types.
    const entries = published
      .flatMap(({ manifest }) => entryPoints(manifest))
      // The adapters need their frameworks' types, with which the test of the `smalti` package compiles them.
      .filter((entry) => !entry.startsWith('smalti/adapters/'))
      .filter((entry) => host === 'Node.js' || !isInternal(entry));
    writeFileSync(join(scratch, 'package.json'), '{"type":"module"}');
    writeFileSync(join(scratch, 'main.ts'), entries.map((entry) => `import '${entry}';\n`).join(''));
    const compilerOptions = {
      target: 'es2023',
      module: 'nodenext',
      strict: true,
      exactOptionalPropertyTypes: true,
      noUncheckedSideEffectImports: true,
      noEmit: true,
      skipLibCheck: false,
      ...COMPILER_OPTIONS[host],
    };
    writeFileSync(join(scratch, 'tsconfig.json'), JSON.stringify({ compilerOptions, files: ['main.ts'] }));
    return compile(scratch, published);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

/**
 * Installs a package's declarations and libraries. The declarations are copied, not linked, because imports
 * in the build folder would resolve more modules than a consumer has.
 */
function install(root: string, { folder, manifest }: Package, modules: string): void {
  const [from, to] = [join(root, folder), join(modules, manifest.name)];
  mkdirSync(to, { recursive: true });
  cpSync(join(from, 'package.json'), join(to, 'package.json'));
  const declares = (path: string): boolean => !/\.[^/\\]+$/.test(path) || path.endsWith('.d.ts');
  cpSync(join(from, 'dist'), join(to, 'dist'), { recursive: true, filter: declares });
  for (const name of Object.keys(manifest.dependencies ?? {})) {
    if (!name.startsWith('@smalti/')) link(join(from, 'node_modules'), name, modules);
  }
  // A program that uses React has installed its types.
  if (manifest.peerDependencies?.react !== undefined)
    link(join(from, 'node_modules'), '@types/react', modules);
}

function link(from: string, name: string, modules: string): void {
  const to = join(modules, name);
  if (existsSync(to)) return;
  mkdirSync(dirname(to), { recursive: true });
  symlinkSync(realpathSync(join(from, name)), to, 'junction');
}

function entryPoints({ name, exports }: Package['manifest']): string[] {
  return Object.entries(typeof exports === 'object' ? exports : {})
    .filter(([, target]) => typeof target === 'object')
    .map(([entry]) => name + entry.slice(1));
}

function compile(scratch: string, published: readonly Package[]): Violation[] {
  const tsc = spawnSync(process.execPath, [TSC, '-p', scratch, '--pretty', 'false'], {
    cwd: packageFolder,
    encoding: 'utf8',
  });
  if (tsc.error !== undefined) throw tsc.error;
  if (tsc.status === 0) return [];
  const violations = tsc.stdout.split('\n').flatMap((text): Violation[] => {
    const [, name, path, line, message] =
      /node_modules\/(@smalti\/[^/]+)\/(\S+)\((\d+),\d+\): (.*)$/.exec(text) ?? [];
    const { folder } = published.find(({ manifest }) => manifest.name === name) ?? {};
    if (folder === undefined || message === undefined) return [];
    return [{ path: `${folder}/${path}`, line: Number(line), message }];
  });
  if (violations.length === 0) throw new Error(`tsc failed: ${tsc.stdout}${tsc.stderr}`);
  return violations;
}
