/**
 * The `check` command: a quick check of what has changed. It runs the typecheck, lint, and as many of the nearest tests
 * as fit into two minutes. It exits with 1 if something failed, and with 2 if it had no time for some of the affected tests.
 *
 * Usage: node run.js check [--since COMMIT]
 */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { type Package, packageOf, readRepository, type TouchedTest, touchedTests } from '@smalti/repo-checks';
import { type CheckResult, checkVerdict } from './report.ts';
import { findTestFiles } from './test-parts.ts';
import { lint, root, run, turbo, typecheck, vitestCommand } from './turbo.ts';

const LIMIT_MS = 110_000;
/** The assumed duration of a test file that has never run here, and the startup overhead per package. */
const UNKNOWN_MS = 1_000;
const START_MS = 3_000;

const began = performance.now();
const { values } = parseArgs({
  args: process.argv.slice(2).filter((arg) => arg !== '--'),
  options: { since: { type: 'string' } },
});
const since = values.since ?? commonWithMain();
const changed = [
  ...git('diff', '--name-only', '--diff-filter=d', since),
  ...git('ls-files', '--others', '--exclude-standard'),
];
if (changed.length === 0) {
  console.log(`nothing has changed since ${since}; --since COMMIT compares with another commit`);
} else {
  process.exitCode = check();
}

/** Returns the exit code. */
function check(): number {
  const failed = [
    failureOf('lint', lint()),
    failureOf('rules', run(process.execPath, ['tooling/repo-checks/src/main.ts'], { output: 'inherit' })),
    failureOf('build', turbo(['run', 'build', '--output-logs=errors-only'], { output: 'inherit' })),
    failureOf('types', typecheck()),
  ].flat();
  const tests = test();
  const { text, exitCode } = checkVerdict({ ...tests, failed: [...failed, ...tests.failed] });
  console.log(`\n${text}`);
  return exitCode;
}

function test(): CheckResult {
  const repository = readRepository();
  const defaultFiles = new Set(findTestFiles(root, false));
  const touched = touchedTests(repository, changed).filter(({ path }) => defaultFiles.has(path));
  const chosen = choose(touched);
  const packages = new Set(chosen.map(({ path }) => (packageOf(repository, path) as Package).folder));
  const finished = new Set<string>();
  const failed = [...packages].flatMap((folder) => {
    const files = chosen.map(({ path }) => path).filter((path) => path.startsWith(`${folder}/`));
    const result = runTests(folder, files);
    // The run was interrupted, so it is unknown how many files completed.
    if (result === null) return [];
    for (const file of files) finished.add(file);
    return failureOf(`tests of ${folder}`, result);
  });
  const seconds = Math.round((performance.now() - began) / 1_000);
  const unfinished = touched.map(({ path }) => path).filter((path) => !finished.has(path));
  return { failed, unfinished, affected: touched.length, seconds };
}

/** @returns null if there was not enough time. */
function runTests(folder: string, files: readonly string[]) {
  const timeoutMs = Math.round(LIMIT_MS - (performance.now() - began));
  if (timeoutMs <= 0) return null;
  const { args, cwd, env } = vitestCommand(folder, files);
  const result = run(process.execPath, args, { output: 'inherit', cwd, env, timeoutMs });
  return (result.error as NodeJS.ErrnoException | undefined)?.code === 'ETIMEDOUT' ? null : result;
}

/** Selects as many tests as fit in the time limit, based on their last durations. */
function choose(touched: readonly TouchedTest[]): readonly TouchedTest[] {
  const durations = lastDurations();
  const packages = new Set<string>();
  let leftMs = LIMIT_MS - (performance.now() - began);
  return touched.filter(({ path }) => {
    const folder = path.split('/').slice(0, 2).join('/');
    const ms = (durations.get(path) ?? UNKNOWN_MS) + (packages.has(folder) ? 0 : START_MS);
    if (ms > leftMs) return false;
    leftMs -= ms;
    packages.add(folder);
    return true;
  });
}

/** Reads the test durations that Vitest has cached on this machine. */
function lastDurations(): ReadonlyMap<string, number> {
  const durations = new Map<string, number>();
  for (const path of globSync('*/*/node_modules/.vite/vitest/*/results.json', { cwd: root })) {
    const folder = path.split(/[\\/]/).slice(0, 2).join('/');
    try {
      const { projects } = JSON.parse(readFileSync(join(root, path), 'utf8'));
      for (const { files } of Object.values<{ files: Record<string, { duration: number }> }>(projects))
        for (const [name, { duration }] of Object.entries(files))
          durations.set(`${folder}/${name}`, duration);
    } catch {
      // Another Vitest version wrote the cache, so the durations are unknown.
    }
  }
  return durations;
}

/** Returns the step's name if it failed, and otherwise nothing. */
function failureOf(
  name: string,
  { status, error }: { readonly status: number | null; readonly error?: Error },
): string[] {
  if (status === 0) return [];
  console.log(`\n${name} failed${error === undefined ? '' : `: ${error.message}`}`);
  return [name];
}

/** Returns the merge base with `main`. On `main` itself, returns the last pushed commit. */
function commonWithMain(): string {
  const [branch] = git('rev-parse', '--abbrev-ref', 'HEAD');
  const main = branch === 'main' ? 'origin/main' : 'main';
  try {
    return git('merge-base', 'HEAD', main)[0] ?? 'HEAD';
  } catch {
    return 'HEAD';
  }
}

function git(...args: readonly string[]): readonly string[] {
  const { status, stdout, stderr } = run('git', args, { output: 'pipe' });
  if (status !== 0) throw new Error(`git ${args.join(' ')}: ${stderr}`);
  return stdout.split('\n').filter((line) => line !== '');
}
