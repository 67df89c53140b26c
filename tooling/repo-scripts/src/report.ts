/** Counts tests from the JSON reports of Vitest, and says which failed. */
import { basename } from 'node:path';
import { stripVTControlCharacters } from 'node:util';

export interface Counts {
  readonly passed: number;
  readonly failed: number;
}

/** The part of Vitest's JSON report that is counted, and told of what failed. */
export interface VitestReport {
  readonly success: boolean;
  readonly numPassedTests: number;
  readonly numFailedTests: number;
  readonly testResults: readonly FileReport[];
}

interface FileReport {
  /** The file. */
  readonly name: string;
  readonly status: string;
  /** Why it could not be loaded. */
  readonly message: string;
  readonly assertionResults: readonly {
    readonly fullName: string;
    readonly status: string;
    readonly failureMessages: readonly string[];
  }[];
}

/** Of a failure so many lines are repeated: the error, what was expected, and where. */
const REPEATED_LINES = 24;

/**
 * Counts one report. A file that could not be loaded counts as one failed test, and so does a run that failed although
 * no test did, for instance because of an error outside of any test.
 */
export function countReport(report: VitestReport): Counts {
  const notLoaded = report.testResults.filter(
    (file) => file.status === 'failed' && file.assertionResults.length === 0,
  ).length;
  const failed = report.numFailedTests + notLoaded;
  return { passed: report.numPassedTests, failed: failed === 0 && !report.success ? 1 : failed };
}

/** Which tests failed, and how: the end of a long output is all that some who look at it are shown. */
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
