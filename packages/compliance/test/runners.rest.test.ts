import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { THOROUGH } from '@smalti/config/thorough';
import { describe, expect, it, vi } from 'vitest';
import {
  type CaseReport,
  failuresOf,
  registerCases,
  reportOf,
  type SuiteCase,
  showReport,
  stateMachineSuite,
} from '../src/index.ts';
import { bindCase } from '../src/suite/bind-case.ts';
import { same } from '../src/suite/expect.ts';
import { skip } from '../src/suite/skip.ts';
import { shelves } from './shelves.ts';

/** Runs the suite under node:test, in a process of its own. */
function underNodeTest(planted: object): Promise<{ readonly code: number; readonly output: string }> {
  const file = fileURLToPath(new URL('./under-node-test.ts', import.meta.url));
  // Use a clean environment, so that the child does not think it is part of this test run.
  const { PATH, NODE_OPTIONS } = process.env;
  const env = { PATH, NODE_OPTIONS, SMALTI_PLANTED: JSON.stringify(planted) };
  return new Promise((resolve) => {
    execFile(process.execPath, ['--test', '--test-reporter=tap', file], { env }, (error, output) => {
      resolve({ code: error === null ? 0 : Number(error.code), output });
    });
  });
}

describe('under node:test', () => {
  it('a suite passes, and skips cases of undeclared abilities', async () => {
    const { code, output } = await underNodeTest({});
    expect(code, output).toBe(0);
    expect(output).toMatch(/ok \d+ - is deterministic/);
    expect(output).toMatch(/ok \d+ - returns a time or null as its next deadline.*# SKIP/);
    expect(output).toMatch(/^# fail 0$/m);
  });

  it.runIf(THOROUGH)('a failing suite names the case and the reason', async () => {
    const { code, output } = await underNodeTest({ keepsBytes: true });
    expect(code).not.toBe(0);
    expect(output).toMatch(/not ok \d+ - keeps no references to the commands/);
    expect(output).toContain('state-machine/own-copies, seed 1');
  });
});

describe('a report', () => {
  const clock = (): { now(): number } => {
    let time = 0;
    return {
      now: () => {
        time += 7.3;
        return time;
      },
    };
  };
  const bad = (why: unknown): SuiteCase => ({
    id: 'x/bad',
    title: 'is bad',
    requires: [],
    missing: [],
    run: () => Promise.reject(why),
  });

  const skipping = (id: string, reason: string, requires: string[] = []): SuiteCase =>
    bindCase({ name: 'x' }, { id, title: id, requires }, async () => skip(reason));

  it('lists the outcome of each case, and the totals', async () => {
    const cases = stateMachineSuite(shelves({ keepsBytes: true }), { seeds: 1 });
    const seen: CaseReport[] = [];
    const { descriptor: plugin } = shelves().create();
    const report = await reportOf(cases, { plugin, clock: clock(), onCase: (each) => seen.push(each) });
    expect(report).toMatchObject({ format: 1, suite: 'state-machine', plugin, failed: 1, skipped: 14 });
    expect(report.passed).toBe(cases.length - 15);
    expect(report.cases).toEqual(seen);
    expect(report.cases.map(({ id }) => id)).toEqual(cases.map(({ id }) => id));
    expect(report.cases.find(({ outcome }) => outcome === 'failed')).toMatchObject({
      id: 'state-machine/own-copies',
      error: { name: 'ComplianceError', message: expect.stringMatching(/own-copies, seed 1: .*should be/) },
      ms: 7,
    });
    expect(report.cases.find(({ outcome }) => outcome === 'skipped')).toMatchObject({
      id: 'state-machine/group-commit',
      missing: ['group-commit'],
      error: null,
      ms: null,
    });
  });

  it('is plain data, the same for equal runs', async () => {
    const run = () => reportOf(stateMachineSuite(shelves(), { seeds: 1 }));
    const [one, other] = [await run(), await run()];
    expect(showReport(one)).toBe(showReport(other));
    expect(JSON.parse(showReport(one))).toEqual(one);
  });

  it('has the reason of a case that skips itself, as does the test runner', async () => {
    const cases = [skipping('a', 'no tool')];
    expect(await reportOf(cases)).toMatchObject({ passed: 0, skipped: 1, cases: [{ reason: 'no tool' }] });

    const register = Object.assign(vi.fn(), { skip: vi.fn() });
    registerCases({ describe: (_, body) => body(), it: register }, 'x', cases);
    const context = { skip: vi.fn() };
    await register.mock.calls[0]?.[1](context);
    expect(context.skip).toHaveBeenCalledWith('no tool');
  });

  it('is not needed to see what was skipped: each run prints that, with the reasons', async () => {
    const cases = [skipping('a', 'no tool'), skipping('b', '', ['full']), skipping('c', 'no tool')];
    using warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
    const register = Object.assign(vi.fn(), { skip: vi.fn() });
    registerCases({ describe: (_, body) => body(), it: register }, 'x', cases);
    for (const [, test] of register.mock.calls) await test();
    await failuresOf(cases);
    const list = `skipped 3 of 3 compliance cases, so their rules are untested:
- no tool (x/a, x/c)
- not declared: full (x/b)`;
    expect(warn.mock.calls.map(([text]) => text)).toEqual([list, list]);
  });

  it('names the rule of a case that fails with any error, and shows where long values differ', async () => {
    const failing = (run: () => void) =>
      bindCase({ name: 'x' }, { id: 'a', title: 'keeps its data' }, async () => run());
    const [long, other] = ['a', 'b'].map((middle) => `${'.'.repeat(9000)}${middle}${'.'.repeat(9000)}`);
    const { cases } = await reportOf([failing(() => BigInt(0.5)), failing(() => same(long, other, 'it'))]);
    expect(cases.map(({ error }) => error?.message)).toEqual([
      expect.stringMatching(/^x\/a: RangeError: .*\nThe broken rule: keeps its data$/),
      expect.stringMatching(/^x\/a: it is …\.{100}a\.{299}…, but should be …\.{100}b\.{299}…\n/),
    ]);
  });

  it('records any value that a case throws', async () => {
    const report = await reportOf([bad('a word'), bad(new TypeError('wrong')), bad(undefined)]);
    expect(report.cases.map(({ error }) => error)).toEqual([
      { name: 'Error', message: 'a word' },
      { name: 'TypeError', message: 'wrong' },
      { name: 'Error', message: 'undefined' },
    ]);
    expect(await reportOf([])).toMatchObject({ suite: '', passed: 0, cases: [] });
  });
});
