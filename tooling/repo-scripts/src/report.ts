/**
 * Summarizes Vitest's JSON reports: the counts, the failed tests, those that were skipped for an unmet
 * requirement, and the times.
 */
import { basename, relative } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { REQUIREMENTS, type RequirementName } from '@smalti/config/requirements';
import type { NotInstalled } from './set-up.ts';

export interface Counts {
  readonly passed: number;
  readonly failed: number;
}

/** The fields of Vitest's JSON report that are used for counts and failures. */
export interface VitestReport {
  readonly success: boolean;
  readonly numPassedTests: number;
  readonly numFailedTests: number;
  readonly testResults: readonly FileReport[];
  /**
   * The errors outside any test, each with the test file that was running. The shared Vitest settings write
   * them to a second file.
   */
  readonly unhandled?: readonly { readonly file?: string; readonly text: string }[];
}

interface FileReport {
  /** The path of the test file. */
  readonly name: string;
  readonly status: string;
  /** When the file's first test began and its last test ended, in milliseconds. */
  readonly startTime?: number;
  readonly endTime?: number;
  /** The error, if the file could not be loaded. */
  readonly message: string;
  readonly assertionResults: readonly {
    readonly fullName: string;
    readonly status: string;
    readonly failureMessages: readonly string[];
    readonly meta?: { readonly lacks?: readonly RequirementName[] };
  }[];
}

/**
 * The number of lines of each failure that the final summary repeats: the error, the expectation and the
 * location.
 */
const MAX_FAILURE_LINES = 24;

/**
 * Counts one report. A file that could not be loaded counts as one failed test. So does each error outside
 * any test, and a run that failed for no reason that its report names.
 */
export function countReport(report: VitestReport): Counts {
  const notLoaded = report.testResults.filter(
    (file) => file.status === 'failed' && file.assertionResults.length === 0,
  ).length;
  const failed = report.numFailedTests + notLoaded + (report.unhandled?.length ?? 0);
  return { passed: report.numPassedTests, failed: failed === 0 && !report.success ? 1 : failed };
}

/** Lists the failed tests and their errors, because some readers see only the end of a long output. */
export function listFailures({ testResults, unhandled = [] }: VitestReport): string[] {
  const ofTests = testResults.flatMap(({ name, status, message, assertionResults }) => {
    const failed = assertionResults.filter((test) => test.status === 'failed');
    if (status === 'failed' && assertionResults.length === 0)
      return [formatFailure(name, 'not loaded', message)];
    return failed.map((test) => formatFailure(name, test.fullName, test.failureMessages.join('\n')));
  });
  return [
    ...ofTests,
    ...unhandled.map(({ file = 'no file', text }) => formatFailure(file, 'unhandled error', text)),
  ];
}

function formatFailure(file: string, test: string, message: string): string {
  const lines = stripVTControlCharacters(message).split('\n').slice(0, MAX_FAILURE_LINES);
  return [`${basename(file)}: ${test}`, ...lines.map((line) => `  ${line}`)].join('\n');
}

export function addCounts(a: Counts, b: Counts): Counts {
  return { passed: a.passed + b.passed, failed: a.failed + b.failed };
}

/** A test that was skipped because this machine does not meet its requirements. */
export interface Skip {
  readonly file: string;
  readonly lacks: readonly RequirementName[];
}

export function listSkips({ testResults }: VitestReport): Skip[] {
  return testResults.flatMap(({ name, assertionResults }) =>
    assertionResults.flatMap(({ meta }) =>
      meta?.lacks === undefined ? [] : [{ file: basename(name), lacks: meta.lacks }],
    ),
  );
}

/**
 * Returns the lines that close a test run, and whether the run passed. In CI, a skipped test counts as
 * failed.
 */
export function concludeRun(
  counts: Counts,
  skips: readonly Skip[],
  { reasons, advice }: NotInstalled,
  isCi: boolean,
): { readonly lines: readonly string[]; readonly isPassed: boolean } {
  const lines = [...new Set(skips.flatMap(({ lacks }) => lacks))].flatMap((name) => {
    const files = skips.filter(({ lacks }) => lacks.includes(name)).map(({ file }) => file);
    return [
      `skipped ${files.length} ${files.length === 1 ? 'test' : 'tests'} for lack of ${REQUIREMENTS[name].what}`,
      `  why: ${reasons.get(name) ?? 'this machine or user does not provide that, and the set-up cannot install it'}`,
      `  in: ${[...new Set(files)].join(', ')}`,
    ];
  });
  if (skips.length > 0) lines.push(...advice);
  if (isCi && skips.length > 0) lines.push('CI is set, so the skipped tests count as failed');
  const all = addCounts(counts, { passed: 0, failed: isCi ? skips.length : 0 });
  const skipped = isCi || skips.length === 0 ? '' : `, ${skips.length} skipped`;
  return { lines: [...lines, `${summaryLine(all)}${skipped}`], isPassed: all.failed === 0 };
}

export function summaryLine(counts: Counts): string {
  return `${counts.passed} passed, ${counts.failed} failed`;
}

/** How long a phase of the test command or a test file took. */
export interface Timing {
  readonly name: string;
  readonly ms: number;
}

const SLOWEST_FILE_COUNT = 15;

/** Returns the time of each test file, named by its path from `root`. */
export function fileTimesOf({ testResults }: VitestReport, root: string): Timing[] {
  return testResults.map(({ name, startTime = 0, endTime = startTime }) => ({
    name: relative(root, name).replaceAll('\\', '/'),
    ms: endTime - startTime,
  }));
}

/** Returns the lines that list the time of each phase, the total, and the slowest test files. */
export function formatTimings(phases: readonly Timing[], files: readonly Timing[]): string[] {
  const total = { name: 'in all', ms: phases.reduce((sum, { ms }) => sum + ms, 0) };
  const slowest = files.toSorted((a, b) => b.ms - a.ms).slice(0, SLOWEST_FILE_COUNT);
  return [...[...phases, total].map(formatTiming), 'the slowest test files:', ...slowest.map(formatTiming)];
}

export function formatTiming({ name, ms }: Timing): string {
  return `${(ms / 1_000).toFixed(1).padStart(8)} s  ${name}`;
}
