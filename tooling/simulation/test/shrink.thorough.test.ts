import { expect, it } from 'vitest';
import type { CheckerFactory } from '../src/observe/checker.ts';
import { failureLines } from '../src/run/failure.ts';
import { draw, type Plan } from '../src/run/plan.ts';
import { type Outcome, runPlan } from '../src/run/run-plan.ts';
import { shrinkPlan } from '../src/run/shrink-plan.ts';

/** An invariant that fails as soon as a process exits for the second time. */
const noNodeEndsTwice: CheckerFactory = (oracle) => {
  const ended = new Map<string, number>();
  return {
    name: 'no node ends twice',
    ended: (node) => {
      ended.set(node, (ended.get(node) ?? 0) + 1);
      if (ended.get(node) === 2) oracle.violate('no node ends twice', `${node} ended a second time`);
    },
  };
};

const run = (plan: Plan): Promise<Outcome> => runPlan(plan, [noNodeEndsTwice]);

it('keeps only the faults that a failure needs, and prints how to reproduce it', async () => {
  const failed = await run(draw(1, { lengthMs: 12_000 }));
  expect(failed.violation?.invariant).toBe('no node ends twice');
  const { outcome, shrunk } = await shrinkPlan(failed, { run });
  expect(shrunk.minimal).toBe(true);
  expect(shrunk.items.length).toBeLessThan(failed.plan.faults.length);
  expect(outcome.violation?.invariant).toBe('no node ends twice');
  for (const left of shrunk.items) {
    const others = shrunk.items.filter((item) => item !== left);
    expect((await run({ ...failed.plan, faults: others })).violation).toBeNull();
  }
  // A plan is plain data, so its printed form reproduces the run.
  const again = await run(JSON.parse(JSON.stringify(outcome.plan)) as Plan);
  expect(again.digest).toBe(outcome.digest);

  const lines = failureLines(outcome, 'abc1234').join('\n');
  for (const reported of ['seed 1 of commit abc1234', 'no node ends twice', '--seed 1 --trace', 'is down']) {
    expect(lines).toContain(reported);
  }
});

it('does not shrink a plan that passes', async () => {
  const outcome = await runPlan(draw(1, { lengthMs: 500 }));
  await expect(shrinkPlan(outcome)).rejects.toThrow('does not fail');
});
