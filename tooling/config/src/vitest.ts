import { existsSync } from 'node:fs';
import { join, relative } from 'node:path';
import { configDefaults, defineConfig, type ViteUserConfig } from 'vitest/config';

type Settings = NonNullable<ViteUserConfig['test']>;

/** Where the root test command collects a JSON report from every package; unset when one package is tested alone. */
const reports = process.env.SMALTI_TEST_REPORTS;
const root = join(import.meta.dirname, '..', '..', '..');
const reportName = `${relative(root, process.cwd()).replaceAll(/[\\/]/g, '-')}.json`;

/**
 * Tests of real processes want the machine for themselves: the root test command runs `processes` after all `others`.
 * Unset when one package is tested alone: both.
 */
const which = process.env.SMALTI_TESTS;
const processes = 'test/processes/**/*.test.ts';

const include = [which === 'processes' ? processes : 'test/**/*.test.ts'];
const exclude = which === 'others' ? [...configDefaults.exclude, processes] : configDefaults.exclude;

const usual: Settings = {
  // They wait most of the time, for elections and for each other.
  ...(which === 'processes' ? { maxWorkers: 2 } : {}),
  // Far beyond what any test takes on a busy machine: what ends at it hangs.
  testTimeout: 120_000,
  hookTimeout: 60_000,
  setupFiles: existsSync('node_modules/fast-check') ? [join(import.meta.dirname, 'seeded.ts')] : [],
};

/** Node.js loads sources and tests itself, in half of the time. What Vite loads can be replaced. */
const byNode: Settings = {
  isolate: false,
  experimental: { viteModuleRunner: false, nodeLoader: false },
};

const reporters: NonNullable<Settings['reporters']> = reports
  ? ['default', ['json', { outputFile: join(reports, reportName) }]]
  : ['default'];

/** Whoever tries the tests on changed sources has all of them loaded by Vite. */
const isReplaced = process.env.SMALTI_REPLACED !== undefined;

/** @param mocking files with tests that replace modules. */
export function testsWith(mocking: readonly string[]): ViteUserConfig {
  if (isReplaced) return defineConfig({ test: { ...usual, include, exclude, reporters } });
  const others = { ...usual, ...byNode, include, exclude: [...exclude, ...mocking] };
  if (mocking.length === 0) return defineConfig({ test: { ...others, reporters } });
  return defineConfig({
    test: {
      reporters,
      projects: [
        { test: { ...others, name: 'others' } },
        { test: { ...usual, include: [...mocking], exclude, name: 'mocking' } },
      ],
    },
  });
}

export default testsWith([]);
