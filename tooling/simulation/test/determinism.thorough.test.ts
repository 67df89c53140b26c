import { expect, it } from 'vitest';
import { draw } from '../src/run/plan.ts';
import { runPlan } from '../src/run/run-plan.ts';

it('a seed gives the same run twice, to the last event, and another seed gives a different run', async () => {
  const run = (seed: number) => runPlan(draw(seed, { lengthMs: 12_000 }));
  const [first, other, again] = [await run(3), await run(14), await run(3)];
  expect(again.digest).toBe(first.digest);
  expect(again.counts).toEqual(first.counts);
  expect(again.timeline).toEqual(first.timeline);
  expect(other.digest).not.toBe(first.digest);
});
