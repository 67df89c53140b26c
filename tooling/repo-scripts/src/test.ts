/**
 * The repository's test command. It installs what the tests need, then builds, checks and tests everything. It continues after failures
 * so that one run shows them all, and ends with the line `N passed, N failed`, followed by `, N skipped` if requirements were not met.
 *
 * With names, it only runs the test files whose paths contain one of them, from the sources.
 *
 * Usage: node run.js test [--no-install] [NAME... | --thorough [PART]...]
 */
import { randomInt } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { requirementsOfRun } from '@smalti/config/requirements';
import {
  addCounts,
  type Counts,
  concludeRun,
  countReport,
  fileTimesOf,
  formatTimings,
  listFailures,
  listSkips,
  type Skip,
  summaryLine,
  type Timing,
} from './report.ts';
import { installRequirements } from './set-up.ts';
import { type Batch, findTestFiles, PARTS, partOf, planStages, type Stage } from './test-parts.ts';
import { lint, root, runNode, turbo, typecheck, vitestCommand } from './turbo.ts';

/** Fresh seeds start at a number up to this one. */
const MAX_FIRST_SEED = 900_000_000;

/** A batch of the default run that takes this long has hung. Without a limit, each of its tests could wait for its own timeout. */
const MAX_BATCH_MS = 15 * 60_000;

const { isThorough, mayInstall, names, parts, files } = parseArguments(process.argv.slice(2));
const hasNameFilter = names.length > 0;
const seed = process.env.SMALTI_SEED || String(randomInt(1_000, MAX_FIRST_SEED));
const seedLines = isThorough ? [`fresh seeds start at ${seed}; SMALTI_SEED=${seed} repeats them`] : [];
for (const line of seedLines) console.log(line);

const scratch = mkdtempSync(join(tmpdir(), 'smalti-test-reports-'));
const env = {
  ...(isThorough ? { SMALTI_THOROUGH: '1', SMALTI_SEED: seed } : {}),
  ...(hasNameFilter ? {} : { SMALTI_BUILT: '1' }),
  // Share a compile cache, because tests start hundreds of processes, mostly of the same programs.
  NODE_COMPILE_CACHE: join(scratch, 'compiled'),
};

let counts: Counts = { passed: 0, failed: 0 };
const failures: string[] = [];
const skips: Skip[] = [];
const phases: Timing[] = [];
const fileTimes: Timing[] = [];

const notInstalled = await runPhase('set-up', () =>
  installRequirements(requirementsOfRun(isThorough), { mayInstall }),
);
if (hasNameFilter) await runPhase('tests', () => runBatch({ folder: '.', files }));
else await runParts();
rmSync(scratch, { recursive: true });

console.log(`\n=== times\n${formatTimings(phases, fileTimes).join('\n')}`);

console.log(`\n=== summary`);
const isCi = !['', 'false', '0'].includes(process.env.CI ?? '');
const { lines, isPassed } = concludeRun(counts, skips, notInstalled, isCi);
for (const line of [...failures, ...seedLines, ...lines]) console.log(line);
process.exitCode = isPassed ? 0 : 1;

function parseArguments(args: readonly string[]) {
  const all = Object.keys(PARTS);
  const takesParts = args.includes('--thorough');
  const isThorough = takesParts || process.env.SMALTI_THOROUGH === '1';
  const words = args.filter((arg) => !['--', '--thorough', '--no-install'].includes(arg));
  const unknown = words.find((word) => (takesParts ? !all.includes(word) : word.startsWith('-')));
  if (unknown !== undefined) {
    exitWithUsageError(`unknown argument "${unknown}"; use one of these commands:
  pnpm test [--no-install] [NAME]...
  pnpm test:thorough [--no-install] [PART]...   with the parts ${all.join(', ')}
  pnpm vitest [OPTION]... [NAME]...`);
  }
  const names = takesParts ? [] : words;
  const parts = takesParts && words.length > 0 ? words : all;
  const inParts = findTestFiles(root, isThorough).filter((path) => parts.includes(partOf(path) ?? ''));
  const files =
    names.length === 0 ? inParts : [...new Set(names.flatMap((name) => selectFiles(inParts, name)))];
  return {
    isThorough,
    mayInstall: names.length === 0 && !args.includes('--no-install'),
    names,
    parts,
    files,
  };
}

function selectFiles(paths: readonly string[], name: string): readonly string[] {
  const found = paths.filter((path) => join(path).includes(join(name)));
  if (found.length > 0) return found;
  return exitWithUsageError(
    `no test file has "${name}" in its path; a thorough test also needs SMALTI_THOROUGH=1`,
  );
}

function exitWithUsageError(message: string): never {
  console.error(message);
  return process.exit(2);
}

async function runParts(): Promise<void> {
  await runCheckedPhase('build', build);
  if (parts.includes('packages')) {
    await runCheckedPhase('typecheck', typecheck);
    await runCheckedPhase('lint', lint);
  }
  for (const stage of planStages(files, availableParallelism()))
    await runPhase(stage.name, () => runStage(stage));
  for (const name of isThorough ? parts : []) {
    const { bugs } = PARTS[name] ?? {};
    if (bugs !== undefined) await runPhase(name, () => testPlantedBugs(name, bugs));
  }
}

async function runPhase<Result>(name: string, run: () => Result | Promise<Result>): Promise<Result> {
  console.log(`\n=== ${name}`);
  const started = performance.now();
  const result = await run();
  phases.push({ name, ms: performance.now() - started });
  return result;
}

async function runCheckedPhase(name: string, run: () => { readonly status: number | null }): Promise<void> {
  if ((await runPhase(name, run)).status !== 0) recordFailure(`${name} failed`);
}

function recordFailure(what: string): void {
  failures.push(what);
  counts = addCounts(counts, { passed: 0, failed: 1 });
}

function build() {
  const flags = ['--continue=dependencies-successful', '--output-logs=errors-only'];
  return turbo(['run', 'build', ...flags], { output: 'inherit' });
}

async function runStage({ batches, concurrency }: Stage): Promise<void> {
  const waiting = batches.values();
  const work = async () => {
    for (const batch of waiting) await runBatch(batch);
  };
  await Promise.all(Array.from({ length: concurrency }, work));
}

/** Runs a batch, and prints one line. Vitest's output is printed only if the batch failed or was selected by name. */
async function runBatch({ folder, files }: Batch): Promise<void> {
  const name =
    files.length === 1 ? files.join() : `${hasNameFilter ? names.join(' ') : folder}, ${files.length} files`;
  const reports = mkdtempSync(join(scratch, 'batch-'));
  const vitest = vitestCommand(folder, files);
  const started = performance.now();
  const { status, output } = await runNode([...vitest.args, '--maxWorkers=1'], {
    cwd: vitest.cwd,
    env: { ...env, ...vitest.env, SMALTI_TEST_REPORTS: reports },
    output: hasNameFilter ? 'inherit' : 'pipe',
    ...(isThorough || hasNameFilter ? {} : { timeoutMs: MAX_BATCH_MS }),
  });
  if (status !== 0 && !hasNameFilter) console.log(output);
  const report = readJson(join(reports, 'tests.json'));
  const seconds = ((performance.now() - started) / 1_000).toFixed(1);
  if (report === undefined) return recordFailure(`${name}: Vitest ended after ${seconds} s without a report`);
  report.unhandled = readJson(join(reports, 'unhandled.json'));
  const result = countReport(report);
  console.log(`${seconds.padStart(8)} s  ${name}: ${summaryLine(result)}`);
  counts = addCounts(counts, result);
  skips.push(...listSkips(report));
  fileTimes.push(...fileTimesOf(report, root));
  const reported = new Set(fileTimesOf(report, root).map((file) => file.name));
  const missing = files.filter((path) => !reported.has(path));
  if (result.failed > 0) failures.push(`${name}: ${summaryLine(result)}`, ...listFailures(report));
  else if (status !== 0) recordFailure(`${name}: Vitest failed without a failed test`);
  else if (missing.length > 0) recordFailure(`Vitest did not run ${missing.join(', ')}`);
}

/** Counts each planted bug as a test, which passes if the bug is found. */
async function testPlantedBugs(name: string, args: readonly string[]): Promise<void> {
  const command = ['tooling/repo-scripts/src/launch.ts', 'sim:bugs', ...args];
  const { status, output } = await runNode(command, {
    env: { NODE_COMPILE_CACHE: env.NODE_COMPILE_CACHE },
    output: 'inherit',
  });
  const [line, found = 0, all = 0] = /^(\d+) of (\d+) planted bugs were found$/m.exec(output) ?? [];
  const result = { passed: Number(found), failed: Number(all) - Number(found) };
  counts = addCounts(counts, result);
  if (result.failed > 0) failures.push(`${name}: ${line}`);
  else if (status !== 0 || result.passed === 0) recordFailure(`${name}: sim:bugs failed without a result`);
}

function readJson(file: string) {
  try {
    return JSON.parse(readFileSync(file, 'utf8'));
  } catch {
    return undefined;
  }
}
