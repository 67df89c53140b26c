import { existsSync, globSync, mkdirSync, writeFileSync } from 'node:fs';
import { basename, delimiter, dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { configDefaults, type ViteUserConfig } from 'vitest/config';
import type { Reporter } from 'vitest/node';
import { THOROUGH } from './thorough.ts';

type Settings = NonNullable<ViteUserConfig['test']>;

/**
 * Where the root test command collects the JSON reports of this run; unset when one package is tested alone.
 */
const reportsFolder = process.env.SMALTI_TEST_REPORTS;
const root = join(import.meta.dirname, '..', '..', '..');

const include = ['test/**/*.test.ts'];
const exclude = [
  ...configDefaults.exclude,
  ...(THOROUGH ? [] : ['**/*.thorough.test.ts']),
  // Mutation testing and `pnpm check` leave out the tests with real processes.
  ...(process.env.SMALTI_TESTS === 'others' ? ['test/processes/**'] : []),
];

const defaultSettings: Settings = {
  // A test that reaches this timeout has hung. It allows for a host that is ten times slower than a fast one,
  // so a test should not set a shorter one.
  testTimeout: THOROUGH ? 900_000 : 300_000,
  hookTimeout: 60_000,
  // Many tests run a compliance suite on a plugin that lacks an ability on purpose.
  execArgv: ['--disable-warning=SkippedCasesWarning'],
};

/**
 * Settings that let Node.js load sources and tests natively, which takes half as long as with Vite. Only
 * modules that Vite loads can be mocked.
 */
const nativeLoading: Settings = {
  isolate: false,
  experimental: { viteModuleRunner: false, nodeLoader: false },
};

/** Writes the errors outside any test beside the JSON report, which omits them although they fail the run. */
function unhandledErrorReporter(folder: string): Reporter {
  return {
    onTestRunEnd(_, errors) {
      const found = errors.map(({ stack, message, VITEST_TEST_PATH: file }) => ({
        file,
        text: stack ?? message,
      }));
      mkdirSync(folder, { recursive: true });
      writeFileSync(join(folder, 'unhandled.json'), JSON.stringify(found));
    },
  };
}

const reporters: NonNullable<Settings['reporters']> = reportsFolder
  ? [
      'default',
      ['json', { outputFile: join(reportsFolder, 'tests.json') }],
      unhandledErrorReporter(reportsFolder),
    ]
  : ['default'];

/** Mutation testing replaces sources, which requires Vite to load all of them. */
const hasReplacedSources = process.env.SMALTI_REPLACED !== undefined;

/** The export condition that resolves the packages of this repository to their sources. */
const SOURCE_CONDITION = '@smalti/source';

/**
 * Turborepo, which sets `TURBO_HASH`, and the commands that set `SMALTI_BUILT` build before they test. Their
 * tests import the build, which loads two to three times as fast as the sources. Every task in `turbo.json`
 * that runs Vitest must therefore depend on `^build`.
 */
const isBuilt = (process.env.TURBO_HASH ?? process.env.SMALTI_BUILT) !== undefined;

/** Vitest passes these conditions to Vite and to its workers. */
const resolveConfig: ViteUserConfig = isBuilt
  ? {}
  : { ssr: { resolve: { conditions: [SOURCE_CONDITION, 'node'] } } };

/** The processes and threads that a test starts inherit the condition through this variable. */
const env = isBuilt
  ? {}
  : { NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --conditions=${SOURCE_CONDITION}` };

const ownFile = (name: string) => join(import.meta.dirname, name);

/** A run on the build never watches for edits, so Vitest needs no graph of the modules. */
const quickImports = isBuilt ? [ownFile('quick-imports.ts')] : [];

/**
 * No test mocks anything that these large packages import, so Node.js loads their builds even where Vite
 * loads the test.
 */
const NEVER_MOCKED = /\/packages\/(core|wire|raft|keyspace|collections|machine|simulator)\/dist\//;

/** Returns the setup file that seeds fast-check, if the package in `folder` uses that library. */
function seedingFiles(folder: string): string[] {
  return existsSync(join(folder, 'node_modules/fast-check')) ? [ownFile('seeded.ts')] : [];
}

/** The special needs of a package's tests. Test files are given as globs from the package's folder. */
export interface TestNeeds {
  /** The test files that mock modules. */
  readonly mocking?: string[];
  /**
   * The test files that depend on the size of the heap. Each gets a new process, which holds no garbage of
   * other files.
   */
  readonly measuring?: string[];
  /** The test files that run or read the build. A run that includes one of them updates the build first. */
  readonly built?: string[];
  /** The absolute paths of modules to load before each test file. */
  readonly setup?: string[];
}

/** Returns the configuration of one package. */
export function testsWith({
  mocking = [],
  measuring = [],
  built = [],
  setup = [],
}: TestNeeds): ViteUserConfig {
  const setupFiles = [ownFile('strict-patterns.ts'), ...seedingFiles('.'), ...setup];
  const byVite = { ...defaultSettings, env, setupFiles, include, exclude };
  if (hasReplacedSources) return { ...resolveConfig, test: { ...byVite, reporters } };
  const native = { ...byVite, ...nativeLoading, setupFiles: [...quickImports, ...setupFiles] };
  const apart = [
    { ...byVite, name: 'mocking', include: mocking, server: { deps: { external: [NEVER_MOCKED] } } },
    { ...native, name: 'measuring', include: measuring, isolate: true },
    { ...native, name: 'built', include: isBuilt ? [] : built, env: {}, globalSetup: ownFile('build.ts') },
  ].filter((project) => project.include.length > 0);
  const others = { ...native, exclude: [...exclude, ...apart.flatMap((project) => project.include)] };
  if (apart.length === 0) return { ...resolveConfig, test: { ...others, reporters } };
  const projects = [{ ...others, name: 'others' }, ...apart].map((test) => ({ test }));
  return { ...resolveConfig, test: { reporters, projects } };
}

/**
 * Returns the configuration of the root. The packages become inline projects, which share one Vite server. As
 * a list of files, each would start its own server, and `--changed` would parse the shared sources once for
 * each.
 */
export async function allTests(): Promise<ViteUserConfig> {
  const files = globSync('{packages,apps,tooling}/*/vitest.config.ts', { cwd: root });
  const projects = (await Promise.all(files.map((file) => loadProjects(join(root, file))))).flat();
  const coverage = { exclude: ['tooling/**', '**/{test,dist,generated}/**'] };
  return { ...resolveConfig, test: { reporters, coverage, projects } };
}

/**
 * Loads a package's projects, and gives them the working directory and the `PATH` that the package's scripts
 * have.
 */
async function loadProjects(configFile: string): Promise<{ test: Settings }[]> {
  const dir = dirname(configFile);
  const { default: config } = await import(pathToFileURL(configFile).href);
  const projects: { test: Settings }[] = config.test.projects ?? [config];
  const PATH = [join(dir, 'node_modules/.bin'), process.env.PATH].join(delimiter);
  const fromRoot = (globs: string[] = []) =>
    globs.map((glob) => `${basename(dirname(dir))}/${basename(dir)}/${glob}`);
  return projects.map(({ test: { name = 'others', setupFiles = [], ...test } }) => ({
    test: {
      ...test,
      include: fromRoot(test.include),
      exclude: fromRoot(test.exclude),
      name: name === 'others' ? basename(dir) : `${basename(dir)}:${name}`,
      env: { ...test.env, PATH, TEST_PACKAGE_DIR: dir },
      setupFiles: [ownFile('enter-package.ts'), seedingFiles(dir), setupFiles].flat(),
    },
  }));
}

export default testsWith({});
