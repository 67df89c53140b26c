/**
 * The repository's test command. It installs what the tests need, then builds, checks and tests everything. It continues after failures
 * so that one run shows them all, and ends with the line `N passed, N failed`, followed by `, N skipped` if requirements were not met.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { THOROUGH } from '@smalti/config/thorough';
import {
  add,
  type Counts,
  conclusion,
  countReport,
  failuresOf,
  fileTimesOf,
  type Skip,
  skipsOf,
  summaryLine,
  type Timing,
  timesOf,
} from './report.ts';
import { setUp } from './set-up.ts';
import { reportName, testedPackages } from './tested-packages.ts';
import { lint, root, turbo, turboBeside } from './turbo.ts';

/** These tests use real processes and real time. They run last and one at a time, so that other tests do not starve them. */
const timed = [
  { name: '@smalti/integration-tests', folder: 'tooling/integration-tests', others: true },
  { name: '@smalti/compatibility', folder: 'tooling/compatibility', others: true },
  { name: '@smalti/chaos', folder: 'tooling/chaos', others: false },
] as const;

const reports = mkdtempSync(join(tmpdir(), 'smalti-test-reports-'));
const checking = { output: 'inherit' } as const;
const task = (name: string) => ['run', name, '--continue=dependencies-successful'];

const steps: { readonly name: string; readonly run: () => { readonly status: number | null } }[] = [
  { name: 'build', run: () => turbo([...task('build'), '--output-logs=errors-only'], checking) },
  { name: 'typecheck', run: () => turbo([...task('typecheck'), '--output-logs=errors-only'], checking) },
  { name: 'lint', run: lint },
];
/** The packages that a step tests, and which of their tests it runs: see the shared Vitest settings. */
interface TestStep {
  readonly name: string;
  /** Lists of packages. The lists are tested in parallel. Within each list, as many packages run at once as there are cores. */
  readonly filters: readonly (readonly string[])[];
  readonly which: 'others' | 'processes' | 'all';
  /** The folders of the packages, relative to the root. */
  readonly folders: readonly string[];
}

const apart = timed.filter(({ others }) => !others);
/**
 * These packages take longest to test. Turborepo would start with their dependencies, leaving them to run last while other cores are
 * idle.
 */
const longest = ['@smalti/simulation', '@smalti/integration-tests'];
const testSteps: readonly TestStep[] = [
  {
    name: 'test',
    filters: [longest, [...longest, ...apart.map(({ name }) => name)].map((name) => `!${name}`)],
    which: 'others',
    folders: testedPackages(root).filter((folder) => !apart.some((each) => each.folder === folder)),
  },
  ...timed.map(
    ({ name, folder, others }): TestStep => ({
      name: `test of ${name}`,
      filters: [[name]],
      which: others ? 'processes' : 'all',
      folders: [folder],
    }),
  ),
];
const reportsOf = ({ which }: TestStep) => join(reports, which);

let counts: Counts = { passed: 0, failed: 0 };
const failures: string[] = [];
const skips: Skip[] = [];
function fail(what: string): void {
  failures.push(what);
  counts = add(counts, { passed: 0, failed: 1 });
}

const phases: Timing[] = [];
async function phase<Result>(name: string, run: () => Result | Promise<Result>): Promise<Result> {
  console.log(`\n=== ${name}`);
  const started = performance.now();
  const result = await run();
  phases.push({ name, ms: performance.now() - started });
  return result;
}

const notInstalled = await phase('set-up', () => setUp(THOROUGH));

for (const { name, run } of steps) if ((await phase(name, run)).status !== 0) fail(`${name} failed`);

const failedSteps: string[] = [];
for (const step of testSteps) {
  const env = {
    SMALTI_TEST_REPORTS: reportsOf(step),
    SMALTI_TESTS: step.which,
    // Share a compile cache, because tests start hundreds of processes, mostly of the same programs.
    NODE_COMPILE_CACHE: join(reports, 'compiled'),
  };
  const how = [...task('test'), `--concurrency=${availableParallelism()}`, '--output-logs=new-only'];
  const codes = await phase(step.name, () =>
    Promise.all(
      step.filters.map((names) => turboBeside([...how, ...names.map((name) => `--filter=${name}`)], env)),
    ),
  );
  if (codes.some((code) => code !== 0)) failedSteps.push(step.name);
}

const files: Timing[] = [];
for (const step of testSteps) {
  for (const folder of step.folders) {
    const report = readReport(join(reportsOf(step), reportName(folder)));
    if (report === undefined) {
      fail(`${folder} did not report on its tests`);
      continue;
    }
    report.unhandled = readReport(join(reportsOf(step), `unhandled-${reportName(folder)}`));
    const result = countReport(report);
    if (result.failed > 0) failures.push(`${folder}: ${summaryLine(result)}`, ...failuresOf(report));
    counts = add(counts, result);
    skips.push(...skipsOf(report));
    files.push(...fileTimesOf(report, root));
  }
}
rmSync(reports, { recursive: true });
if (failures.length === 0) for (const name of failedSteps) fail(`${name} failed without a failed test`);

console.log(`\n=== times\n${timesOf(phases, files).join('\n')}`);

console.log(`\n=== summary`);
const isCi = !['', 'false', '0'].includes(process.env.CI ?? '');
const { lines, isPassed } = conclusion(counts, skips, notInstalled, isCi);
for (const line of [...failures, ...lines]) console.log(line);
process.exitCode = isPassed ? 0 : 1;

function readReport(file: string) {
  try {
    return JSON.parse(readFileSync(file, 'utf8'));
  } catch {
    return undefined;
  }
}
