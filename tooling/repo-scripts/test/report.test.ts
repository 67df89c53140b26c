import { describe, expect, it } from 'vitest';
import {
  addCounts,
  concludeRun,
  countReport,
  fileTimesOf,
  formatTimings,
  listFailures,
  listSkips,
  summaryLine,
  type VitestReport,
} from '../src/report.ts';

const passing: VitestReport = {
  success: true,
  numPassedTests: 3,
  numFailedTests: 0,
  testResults: [
    { name: '/a/passing.test.ts', status: 'passed', message: '', assertionResults: [passed('a')] },
  ],
};

function passed(fullName: string) {
  return { fullName, status: 'passed', failureMessages: [] };
}

describe('countReport', () => {
  it('counts tests', () => {
    expect(countReport(passing)).toEqual({ passed: 3, failed: 0 });
    const failing = { ...passing, success: false, numPassedTests: 1, numFailedTests: 2 };
    expect(countReport(failing)).toEqual({ passed: 1, failed: 2 });
  });

  it('counts a file that could not be loaded', () => {
    const broken = {
      name: '/a/broken.test.ts',
      status: 'failed',
      message: 'no such module',
      assertionResults: [],
    };
    const report = { ...passing, success: false, testResults: [...passing.testResults, broken] };
    expect(countReport(report)).toEqual({ passed: 3, failed: 1 });
  });

  it('counts a run that failed without a reason', () => {
    expect(countReport({ ...passing, success: false })).toEqual({ passed: 3, failed: 1 });
  });
});

describe('listFailures', () => {
  it('names each test that failed, with its error', () => {
    const red = '\u001b[31mexpected 1 to be 2\u001b[39m\n    at adds (a.test.ts:3:5)';
    const failing = { fullName: 'a sum adds', status: 'failed', failureMessages: [red] };
    const file = {
      name: '/a/sum.test.ts',
      status: 'failed',
      message: '',
      assertionResults: [passed('is'), failing],
    };
    const report = {
      ...passing,
      success: false,
      numFailedTests: 1,
      testResults: [...passing.testResults, file],
    };
    expect(listFailures(report)).toEqual([
      'sum.test.ts: a sum adds\n  expected 1 to be 2\n      at adds (a.test.ts:3:5)',
    ]);
    expect(listFailures(passing)).toEqual([]);
  });

  it('names an error outside any test, which also counts as a failure', () => {
    const report = { ...passing, unhandled: [{ file: '/a/passing.test.ts', text: 'Error: closed' }] };
    expect(listFailures(report)).toEqual(['passing.test.ts: unhandled error\n  Error: closed']);
    expect(countReport(report)).toEqual({ passed: 3, failed: 1 });
  });

  it('names a file that could not be loaded', () => {
    const file = {
      name: '/a/sum.test.ts',
      status: 'failed',
      message: 'no such module',
      assertionResults: [],
    };
    expect(listFailures({ ...passing, success: false, testResults: [file] })).toEqual([
      'sum.test.ts: not loaded\n  no such module',
    ]);
  });
});

describe('the summary', () => {
  it('is the sum, in one line', () => {
    expect(summaryLine(addCounts({ passed: 1, failed: 2 }, { passed: 3, failed: 4 }))).toBe(
      '4 passed, 6 failed',
    );
  });
});

describe('tests that lack a requirement', () => {
  const skipped = { fullName: 'resolves', status: 'skipped', failureMessages: [] };
  const assertionResults = [
    { ...skipped, meta: { lacks: ['dnsmasq', 'namespaces'] as const } },
    skipped,
    passed('a'),
  ];
  const skips = listSkips({
    ...passing,
    testResults: [{ name: '/a/dns.test.ts', status: 'passed', message: '', assertionResults }],
  });
  const conclude = (isCi: boolean) =>
    concludeRun(
      { passed: 3, failed: 0 },
      skips,
      { reasons: new Map([['dnsmasq', 'no root']]), advice: ['a command'] },
      isCi,
    );

  it('are named with the reason, and counted once', () => {
    expect(conclude(false)).toEqual({
      isPassed: true,
      lines: [
        'skipped 1 test for lack of dnsmasq',
        '  why: no root',
        '  in: dns.test.ts',
        expect.stringContaining('network namespaces'),
        expect.stringContaining('why:'),
        '  in: dns.test.ts',
        'a command',
        '3 passed, 0 failed, 1 skipped',
      ],
    });
  });

  it('fail a run in CI', () => {
    const { lines, isPassed } = conclude(true);
    expect([isPassed, lines.at(-1)]).toEqual([false, '3 passed, 1 failed']);
    expect(
      concludeRun({ passed: 3, failed: 0 }, [], { reasons: new Map(), advice: ['a command'] }, true),
    ).toEqual({
      isPassed: true,
      lines: ['3 passed, 0 failed'],
    });
  });
});

it('lists the time of each phase, and the 15 slowest files', () => {
  const testResults = Array.from({ length: 20 }, (_, i) => ({
    name: `/repo/packages/a/${i}.test.ts`,
    status: 'passed',
    message: '',
    assertionResults: [],
    startTime: 5_000,
    endTime: 5_000 + 100 * i,
  }));
  const phases = [
    { name: 'build', ms: 1_240 },
    { name: 'test', ms: 600_000 },
  ];
  const lines = formatTimings(phases, fileTimesOf({ ...passing, testResults }, '/repo'));
  expect(lines.slice(0, 5)).toEqual([
    '     1.2 s  build',
    '   600.0 s  test',
    '   601.2 s  in all',
    'the slowest test files:',
    '     1.9 s  packages/a/19.test.ts',
  ]);
  expect(lines.at(-1)).toBe('     0.5 s  packages/a/5.test.ts');
});
