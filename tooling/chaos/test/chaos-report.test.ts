import { expect, it } from 'vitest';
import { type ChaosReport, formatSummary, missingEvents } from '../src/run/chaos-report.ts';

const outcomes = { ok: 9, refused: 2, open: 1, dropped: 1 };
const report: ChaosReport = {
  seed: '7',
  nodes: 3,
  rounds: 2,
  outcomes,
  nemeses: { kill: 1, pause: 1 },
  slowestWritableMs: 12.4,
  slowestRecoveryMs: 800,
  slowestStartMs: 700,
  judgement: { faults: [], operations: 10, keys: 2, steps: 11 },
  problems: [],
  history: '/tmp/history.json',
  keptDirectory: null,
};

it('a run that covered everything is conclusive', () => {
  expect(missingEvents({ kill: 1, pause: 3 }, outcomes)).toEqual([]);
});

it('a run that missed an operation, or had no unknown outcome, is inconclusive', () => {
  expect(missingEvents({ kill: 1, pause: 0 }, outcomes)).toEqual([expect.stringContaining("no 'pause'")]);
  expect(missingEvents({ kill: 1 }, { ...outcomes, open: 0 })).toEqual([
    expect.stringContaining("no 'open'"),
  ]);
});

it('the final report lists the failures and the location of the traces', () => {
  expect(formatSummary(report)).toMatch(/verdict: all checks passed$/);
  const bad = formatSummary({ ...report, problems: ['n1 lost its log'], keptDirectory: '/tmp/kept' });
  expect(bad).toMatch(/^WRONG: n1 lost its log$/m);
  expect(bad).toMatch(/^data and logs are kept in \/tmp\/kept$/m);
  expect(bad).toMatch(/verdict: 1 checks failed$/);
});
