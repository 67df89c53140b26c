import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join, normalize, relative } from 'node:path';
import { configDefaults, defineConfig, type Plugin, type ViteUserConfig } from 'vitest/config';
import type { Reporter } from 'vitest/node';
import { currentFile, findStaleBuilds, preloadVariables } from './stale-builds.ts';
import { THOROUGH } from './thorough.ts';

type Settings = NonNullable<ViteUserConfig['test']>;

/** Where the root test command collects the JSON reports of this run; unset when one package is tested alone. */
const reports = process.env.SMALTI_TEST_REPORTS;
const root = join(import.meta.dirname, '..', '..', '..');

const include = ['test/**/*.test.ts'];
const exclude = [
  ...configDefaults.exclude,
  ...(THOROUGH ? [] : ['**/*.thorough.test.ts']),
  // Mutation testing leaves out the tests with real processes.
  ...(process.env.SMALTI_TESTS === 'others' ? ['test/processes/**'] : []),
];

const usual: Settings = {
  // This timeout is far longer than any test takes on a busy machine, so a test that reaches it has hung.
  testTimeout: THOROUGH ? 900_000 : 120_000,
  hookTimeout: 60_000,
  setupFiles: ['strict-patterns.ts', ...(existsSync('node_modules/fast-check') ? ['seeded.ts'] : [])].map(
    (name) => join(import.meta.dirname, name),
  ),
};

/**
 * Settings that let Node.js load sources and tests natively, which takes half as long as with Vite. Only modules that Vite loads can be
 * mocked.
 */
const byNode: Settings = {
  isolate: false,
  experimental: { viteModuleRunner: false, nodeLoader: false },
};

/** Writes the errors outside any test beside the JSON report, which omits them although they fail the run. */
function unhandledErrorsInto(folder: string): Reporter {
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

const reporters: NonNullable<Settings['reporters']> = reports
  ? ['default', ['json', { outputFile: join(reports, 'tests.json') }], unhandledErrorsInto(reports)]
  : ['default'];

/** Mutation testing replaces sources, which requires Vite to load all of them. */
const isReplaced = process.env.SMALTI_REPLACED !== undefined;

/**
 * Makes the tests, and the processes that they start, load every package with a stale build from its sources. A current build is used as
 * it is, because it loads two to three times as fast.
 * @returns the plugins that do the same for the modules that Vite loads.
 */
function replaceStaleBuilds(): Plugin[] {
  const stale = findStaleBuilds(process.cwd());
  if (stale.packages.length + stale.generated.length === 0) return [];
  // Vitest can load these settings more than once.
  if (process.env.SMALTI_STALE === undefined) {
    const names = (paths: readonly string[]) => paths.map((path) => relative(root, path)).join(', ');
    if (stale.packages.length > 0)
      console.warn(`Loading from source, because the build is stale: ${names(stale.packages)}`);
    if (stale.generated.length > 0)
      console.warn(`Tests that load ${names(stale.generated)} fail until you run \`pnpm build\`.`);
    const { SMALTI_STALE, NODE_OPTIONS } = preloadVariables(stale);
    process.env.SMALTI_STALE = SMALTI_STALE;
    process.env.NODE_OPTIONS = `${process.env.NODE_OPTIONS ?? ''} ${NODE_OPTIONS}`.trim();
  }
  return [
    {
      name: 'replace-stale-builds',
      enforce: 'pre',
      async resolveId(id, importer, options) {
        const resolved = await this.resolve(id, importer, options);
        if (resolved === null) return null;
        const file = normalize(resolved.id);
        const current = currentFile(stale, file);
        return current === file ? resolved : this.resolve(current, importer, options);
      },
    },
  ];
}

/**
 * Turborepo, which sets `TURBO_HASH`, and `pnpm test` and `pnpm check`, which set `SMALTI_BUILT`, build before they test. Every task in `turbo.json` that
 * runs Vitest must therefore depend on `^build`.
 */
const isBuilt = (process.env.TURBO_HASH ?? process.env.SMALTI_BUILT) !== undefined;
const plugins = isBuilt || isReplaced ? [] : replaceStaleBuilds();

/**
 * @param mocking the test files that mock modules.
 * @param measuring the test files that depend on the size of the heap. Each gets a new process, which holds no garbage of other files.
 */
export function testsWith(mocking: readonly string[], measuring: readonly string[] = []): ViteUserConfig {
  if (isReplaced) return defineConfig({ test: { ...usual, include, exclude, reporters } });
  const others = { ...usual, ...byNode, include, exclude: [...exclude, ...mocking, ...measuring] };
  const apart = [
    { ...usual, include: [...mocking], exclude, name: 'mocking' },
    { ...usual, ...byNode, isolate: true, include: [...measuring], exclude, name: 'measuring' },
  ].filter((project) => project.include.length > 0);
  if (apart.length === 0) return defineConfig({ test: { ...others, reporters } });
  const projects = [{ ...others, name: 'others' }, ...apart].map((test) => ({ plugins, test }));
  return defineConfig({ test: { reporters, projects } });
}

export default testsWith([]);
