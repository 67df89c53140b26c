/** Counts the tests in Vitest's JSON reports, and lists the failures. */
import { basename } from 'node:path';
import { stripVTControlCharacters } from 'node:util';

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
}

interface FileReport {
  /** The path of the test file. */
  readonly name: string;
  readonly status: string;
  /** The error, if the file could not be loaded. */
  readonly message: string;
  readonly assertionResults: readonly {
    readonly fullName: string;
    readonly status: string;
    readonly failureMessages: readonly string[];
  }[];
}

/** The number of lines of each failure that the final summary repeats: the error, the expectation and the location. */
const REPEATED_LINES = 24;

/**
 * Counts one report. A file that could not be loaded counts as one failed test. So does a run that failed without a failing test, for
 * instance because of an error outside any test.
 */
export function countReport(report: VitestReport): Counts {
  const notLoaded = report.testResults.filter(
    (file) => file.status === 'failed' && file.assertionResults.length === 0,
  ).length;
  const failed = report.numFailedTests + notLoaded;
  return { passed: report.numPassedTests, failed: failed === 0 && !report.success ? 1 : failed };
}

/** Lists the failed tests and their errors, because some readers see only the end of a long output. */
export function failuresOf({ testResults }: VitestReport): string[] {
  return testResults.flatMap(({ name, status, message, assertionResults }) => {
    const failed = assertionResults.filter((test) => test.status === 'failed');
    if (status === 'failed' && assertionResults.length === 0) return [described(name, 'not loaded', message)];
    return failed.map((test) => described(name, test.fullName, test.failureMessages.join('\n')));
  });
}

function described(file: string, test: string, message: string): string {
  const lines = stripVTControlCharacters(message).split('\n').slice(0, REPEATED_LINES);
  return [`${basename(file)}: ${test}`, ...lines.map((line) => `  ${line}`)].join('\n');
}

export function add(a: Counts, b: Counts): Counts {
  return { passed: a.passed + b.passed, failed: a.failed + b.failed };
}

/** The line that closes a test run. */
export function summaryLine(counts: Counts): string {
  return `${counts.passed} passed, ${counts.failed} failed`;
}
