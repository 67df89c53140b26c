/**
 * The repository's test commands. Each builds, and then runs the test files of one run. The rest and the
 * thorough run also install what their tests need, lint and check the types. A command continues after
 * failures so that it shows them all, and ends with the line `N passed, N failed`, followed by `, N skipped`
 * if requirements were not met.
 *
 * With names, it only runs the test files of any run whose paths contain one of them, from the sources.
 *
 * Usage: node run.js test [--no-install] [--record-durations] [NAME... | --rest | --thorough [PART]...]
 */
import { randomInt } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { requirementsOfRun } from '@smalti/config/requirements';
import { Progress } from './progress.ts';
import {
  addCounts,
  type Counts,
  concludeRun,
  countReport,
  fileTimesOf,
  formatTiming,
  formatTimings,
  listFailures,
  listSkips,
  type Skip,
  summaryLine,
  type Timing,
} from './report.ts';
import { installRequirements, thisHost } from './set-up.ts';
import { estimateSeconds, readDurations, updateRows, writeDurations } from './test-durations.ts';
import {
  type Batch,
  findTestFiles,
  PARTS,
  partOf,
  planStages,
  type Run,
  runOf,
  type Stage,
} from './test-parts.ts';
import { build, lint, type Outcome, root, runAsync, typecheck, vitestCommand } from './turbo.ts';

/** Fresh seeds start at a number up to this one. */
const MAX_FIRST_SEED = 900_000_000;

/**
 * Outside a thorough run, a batch that prints nothing for this long has hung. Without a limit, each of its
 * tests could wait for its own timeout. Vitest prints a line after each file, so the limit must exceed the
 * time of the slowest file, which is two minutes on a fast host and eight times that on a slow one.
 */
const MAX_SILENCE_MS = 30 * 60_000;

const {
  run,
  mayInstall,
  recordsDurations,
  names,
  parts,
  files: allFiles,
} = parseArguments(process.argv.slice(2));
const progress = new Progress();
const isThorough = run === 'thorough';
const tableName = isThorough ? 'thorough' : 'default';
const hasNameFilter = names.length > 0;
const isQuick = run === 'quick' && !hasNameFilter;
const seed = process.env.SMALTI_SEED || String(randomInt(1_000, MAX_FIRST_SEED));
const seedLines = isThorough ? [`fresh seeds start at ${seed}; SMALTI_SEED=${seed} repeats them`] : [];
for (const line of seedLines) progress.log(line);

const scratch = mkdtempSync(join(tmpdir(), 'smalti-test-reports-'));
const env = {
  ...(isThorough ? { SMALTI_THOROUGH: '1', SMALTI_SEED: seed } : {}),
  ...(hasNameFilter ? {} : { SMALTI_BUILT: '1' }),
  ...(isQuick ? { SMALTI_QUICK: '1' } : {}),
  // Share a compile cache, because tests start hundreds of processes, mostly of the same programs.
  NODE_COMPILE_CACHE: join(scratch, 'compiled'),
};

let counts: Counts = { passed: 0, failed: 0 };
let finishedFileCount = 0;
const failures: string[] = [];
const skips: Skip[] = [];
const phases: Timing[] = [];
const fileTimes: Timing[] = [];

const notInstalled = isQuick
  ? { reasons: new Map(), advice: [] }
  : await runPhase('set-up', () =>
      installRequirements(requirementsOfRun(isThorough), { mayInstall, host: thisHost(progress) }),
    );
if (hasNameFilter) await runPhase('tests', () => runBatch({ folder: '.', files: allFiles }));
else await runParts();
rmSync(scratch, { recursive: true });
if (recordsDurations) recordDurations();

progress.log(`\n=== times\n${formatTimings(phases, fileTimes).join('\n')}`);

progress.log(`\n=== summary`);
if (isQuick) {
  const count = findTestFiles(root, 'rest').length;
  progress.log(
    `left to "npx -y pnpm@12 test:rest": the linter, the type check, and ${count} test files that are slow or need redis-server`,
  );
}
const isCi = !['', 'false', '0'].includes(process.env.CI ?? '');
const { lines, isPassed } = concludeRun(counts, skips, notInstalled, isCi);
for (const line of [...failures, ...seedLines, ...lines]) progress.log(line);
process.exitCode = isPassed ? 0 : 1;

function parseArguments(args: readonly string[]) {
  const all = Object.keys(PARTS);
  const [takesParts, isRest] = [args.includes('--thorough'), args.includes('--rest')];
  const words = args.filter(
    (arg) => !['--', '--rest', '--thorough', '--no-install', '--record-durations'].includes(arg),
  );
  const unknown = words.find((word) => (takesParts ? !all.includes(word) : isRest || word.startsWith('-')));
  if (unknown !== undefined) {
    exitWithUsageError(`unknown argument "${unknown}"; use one of these commands:
  pnpm test [--record-durations] [NAME]...
  pnpm test:rest [--no-install] [--record-durations]
  pnpm test:thorough [--no-install] [--record-durations] [PART]...   with the parts ${all.join(', ')}
  pnpm vitest [OPTION]... [NAME]...`);
  }
  const names = takesParts ? [] : words;
  const parts = takesParts && words.length > 0 ? words : all;
  const matches = names.map(findNamedFiles);
  const needsThorough = matches.some((paths) => paths.every((path) => runOf(path) === 'thorough'));
  const isThorough = takesParts || needsThorough || process.env.SMALTI_THOROUGH === '1';
  const run: Run = isThorough ? 'thorough' : isRest ? 'rest' : 'quick';
  const files =
    names.length === 0
      ? findTestFiles(root, run).filter((path) => parts.includes(partOf(path) ?? ''))
      : [...new Set(matches.flat())].filter((path) => isThorough || runOf(path) !== 'thorough');
  return {
    run,
    mayInstall: names.length === 0 && !args.includes('--no-install'),
    recordsDurations: args.includes('--record-durations'),
    names,
    parts,
    files,
  };
}

/**
 * Returns the test files of all runs that a name selects. A name with the extension `.test.ts` need not have
 * the file's suffix.
 */
function findNamedFiles(name: string): readonly string[] {
  const isNamed = (path: string) =>
    [path, path.replace('.rest.test.ts', '.test.ts')].some((each) => join(each).includes(join(name)));
  const found = findTestFiles(root, 'thorough').filter(isNamed);
  return found.length > 0 ? found : exitWithUsageError(`no test file has "${name}" in its path`);
}

function exitWithUsageError(message: string): never {
  console.error(message);
  return process.exit(2);
}

async function runParts(): Promise<void> {
  await runPhase('build', () => runCheck('build', build));
  if (!isQuick && parts.includes('packages'))
    await runPhase('typecheck and lint', () =>
      Promise.all([runCheck('typecheck', typecheck), runCheck('lint', lint)]),
    );
  const durations = readDurations();
  const secondsOf = (path: string) => estimateSeconds(durations, tableName, path);
  for (const stage of planStages(allFiles, availableParallelism(), secondsOf))
    await runPhase(stage.name, () => runStage(stage));
  for (const name of isThorough ? parts : []) {
    const { bugs } = PARTS[name] ?? {};
    if (bugs !== undefined) await runPhase(name, () => progress.track(name, testPlantedBugs(name, bugs)));
  }
}

async function runPhase<Result>(name: string, run: () => Promise<Result>): Promise<Result> {
  progress.log(`\n=== ${name}`);
  const started = performance.now();
  const result = await run();
  phases.push({ name, ms: performance.now() - started });
  return result;
}

/** Runs a tool, and prints one line. The tool's output is printed only if it failed. */
async function runCheck(name: string, run: () => Promise<Outcome>): Promise<void> {
  const started = performance.now();
  const { status, output } = await progress.track(name, run());
  const result = `${name} ${status === 0 ? 'passed' : 'failed'}`;
  if (status !== 0) {
    progress.log(output);
    recordFailure(result);
  }
  progress.log(formatTiming({ name: result, ms: performance.now() - started }));
}

function recordFailure(what: string): void {
  failures.push(what);
  counts = addCounts(counts, { passed: 0, failed: 1 });
}

function recordDurations(): void {
  const durations = readDurations();
  const paths = findTestFiles(root, 'thorough').filter((path) => isThorough || runOf(path) !== 'thorough');
  const rows = updateRows(durations[tableName], fileTimes, paths);
  writeDurations({ ...durations, [tableName]: rows });
}

async function runStage({ batches, concurrency }: Stage): Promise<void> {
  const waiting = batches.values();
  const work = async () => {
    for (const batch of waiting) await runBatch(batch);
  };
  await Promise.all(Array.from({ length: concurrency }, work));
}

/**
 * Runs a batch, and prints one line. Vitest's output is printed only if the batch failed or was selected by
 * name.
 */
async function runBatch({ folder, files }: Batch): Promise<void> {
  const name =
    files.length === 1 ? files.join() : `${hasNameFilter ? names.join(' ') : folder}, ${files.length} files`;
  const reports = mkdtempSync(join(scratch, 'batch-'));
  const vitest = vitestCommand(folder, files);
  const started = performance.now();
  const running = runAsync([process.execPath, ...vitest.args, '--maxWorkers=1'], {
    cwd: vitest.cwd,
    env: { ...env, ...vitest.env, SMALTI_TEST_REPORTS: reports },
    ...(hasNameFilter ? { onOutput: progress.write } : {}),
    ...(isThorough || hasNameFilter ? {} : { maxSilenceMs: MAX_SILENCE_MS }),
  });
  const { status, output } = await progress.track(
    files.length === 1 || hasNameFilter ? name : folder,
    running,
  );
  finishedFileCount += files.length;
  if (status !== 0 && !hasNameFilter) progress.log(output);
  const report = readJson(join(reports, 'tests.json'));
  const ms = performance.now() - started;
  if (report === undefined)
    return recordFailure(`${name}: Vitest ended after ${Math.round(ms / 1_000)} s without a report`);
  report.unhandled = readJson(join(reports, 'unhandled.json'));
  const result = countReport(report);
  progress.log(
    `${formatTiming({ name, ms })}: ${summaryLine(result)} [${finishedFileCount}/${allFiles.length} files]`,
  );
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
  const command = [process.execPath, 'tooling/repo-scripts/src/launch.ts', 'sim:bugs', ...args];
  const { status, output } = await runAsync(command, {
    env: { NODE_COMPILE_CACHE: env.NODE_COMPILE_CACHE },
    onOutput: progress.write,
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
