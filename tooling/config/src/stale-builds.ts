/** Finds the build outputs that are older than their sources. */
import {
  existsSync,
  lstatSync,
  readdirSync,
  readFileSync,
  realpathSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';

/** The stale outputs, which `load-sources.ts` must not load. All paths are absolute. */
export interface StaleBuilds {
  /** The folders of packages whose sources changed after their last build. */
  readonly packages: readonly string[];
  /** Outdated files that only a build can create, so that no source can replace them. */
  readonly generated: readonly string[];
}

/** Returns the sources from which a file of the package in `folder` is made. */
type InputsOf = (folder: string) => string[];

const RUNTIME = ['dependencies', 'peerDependencies'];

const bundledSources: InputsOf = (folder) =>
  withDependencies(folder, RUNTIME).map((each) => join(each, 'src'));

/** The files in `dist` that are not compiled from one source file, by package. The chunks of a bundle load only through its entry point. */
const GENERATED: Readonly<Record<string, Readonly<Record<string, InputsOf>>>> = {
  '@smalti/node-cluster': { 'dist/main.js': bundledSources },
  '@smalti/server': {
    'dist/command.bundle.js': bundledSources,
    'dist/dashboard/embedded-files.js': (folder) => [join(folder, 'src/dashboard/browser')],
  },
};

const BUILD_RECORD = join(import.meta.dirname, '../../../node_modules/.smalti-built-at');

/**
 * Records that all packages were built from the sources as they were at `startedAtMs`. The times of the outputs cannot show this, because
 * Turborepo leaves them alone if a source was rewritten with the same content, as by a rebase.
 */
export function recordFullBuild(startedAtMs: number): void {
  writeFileSync(BUILD_RECORD, String(startedAtMs));
}

function lastFullBuild(): number {
  return existsSync(BUILD_RECORD) ? Number(readFileSync(BUILD_RECORD, 'utf8')) : 0;
}

/** Checks the package in `folder` and all workspace packages that its tests can import. */
export function findStaleBuilds(folder: string, fullBuildMs = lastFullBuild()): StaleBuilds {
  const changedAfter = (sources: string, madeAtMs: number) =>
    lastChange(sources) > Math.max(madeAtMs, fullBuildMs);
  const built = withDependencies(folder, [...RUNTIME, 'devDependencies']).filter((each) =>
    existsSync(join(each, 'dist')),
  );
  const packages = built.filter((each) => changedAfter(join(each, 'src'), lastWrite(join(each, 'dist'))));
  // A bundle is made from the builds of other packages, so a new bundle of a stale build is stale too.
  const isUnbuilt = (sources: string) => packages.some((each) => sources === join(each, 'src'));
  const generated = built.flatMap((each) =>
    generatedFiles(each).flatMap(([file, inputsOf]) => {
      const madeAt = statSync(file, { throwIfNoEntry: false })?.mtimeMs;
      if (madeAt === undefined) return [];
      return inputsOf(each).some((input) => isUnbuilt(input) || changedAfter(input, madeAt)) ? [file] : [];
    }),
  );
  return { packages, generated };
}

/** Returns the environment variables that make a process avoid these builds. */
export function preloadVariables(stale: StaleBuilds): Record<string, string> {
  if (stale.packages.length + stale.generated.length === 0) return {};
  const preload = new URL('load-sources.ts', import.meta.url);
  return { SMALTI_STALE: JSON.stringify(stale), NODE_OPTIONS: `--import=${preload}` };
}

/** Returns the stale builds that were found when this test run started. */
export function staleBuildsOfRun(): StaleBuilds {
  return JSON.parse(process.env.SMALTI_STALE ?? '{ "packages": [], "generated": [] }');
}

/** Returns an environment for a child process that inherits only `PATH` and the protection from stale builds. */
export function cleanEnvironment(): Record<string, string | undefined> {
  return { PATH: process.env.PATH, ...preloadVariables(staleBuildsOfRun()) };
}

/**
 * Returns the source of `file` if it belongs to a stale build, and otherwise `file` itself.
 * @throws Error if the file is outdated and has no source.
 */
export function currentFile({ packages, generated }: StaleBuilds, file: string): string {
  if (generated.includes(file))
    throw new Error(`${file} is older than its sources; run \`pnpm build\`, then run the test again`);
  const folder = packages.find((each) => file.startsWith(join(each, 'dist/')));
  if (folder === undefined || generatedFiles(folder).some(([each]) => each === file)) return file;
  const script = join(folder, 'src', file.slice(join(folder, 'dist/').length));
  // Code that is generated from schemas is JavaScript in `src` too.
  const source = [script.replace(/\.js$/, '.ts'), script].find((each) => existsSync(each));
  if (source === undefined)
    throw new Error(
      `the source of ${file} was deleted or renamed; correct the import or the package's exports`,
    );
  return source;
}

function generatedFiles(folder: string): [file: string, inputsOf: InputsOf][] {
  const files = GENERATED[manifestOf(folder).name] ?? {};
  return Object.entries(files).map(([name, inputsOf]) => [join(folder, name), inputsOf]);
}

function manifestOf(folder: string) {
  return JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
}

/** Returns `folder` and the folders of the workspace packages that it depends on through these fields, directly or indirectly. */
function withDependencies(folder: string, fields: readonly string[]): string[] {
  const found = new Set([realpathSync(folder)]);
  for (const each of found) {
    const manifest = manifestOf(each);
    for (const [name, range] of fields.flatMap((field) => Object.entries<string>(manifest[field] ?? {}))) {
      const link = join(each, 'node_modules', name);
      if (range.startsWith('workspace:') && existsSync(link)) found.add(realpathSync(link));
    }
  }
  return [...found];
}

/**
 * Returns when anything under `folder` last changed, in milliseconds. A deletion or a rename shows in the time of the directory. A file
 * that was restored with its old modification time shows in its status change time.
 */
function lastChange(folder: string): number {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  return ['.', ...names].reduce((newest, name) => {
    const { mtimeMs, ctimeMs } = lstatSync(join(folder, name));
    return Math.max(newest, mtimeMs, ctimeMs);
  }, 0);
}

/** Returns the modification time of the newest file under `folder`, in milliseconds. */
function lastWrite(folder: string): number {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .reduce((newest, entry) => Math.max(newest, statSync(join(entry.parentPath, entry.name)).mtimeMs), 0);
}
