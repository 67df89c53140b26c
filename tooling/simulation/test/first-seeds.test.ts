/*
 * Runs a few short seeds of each simulation. The files `*.rest.test.ts` have the seeds that together cover
 * every fault and workload.
 */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { formatTimeline } from '../src/run/failure.ts';
import { drawPaged, pagedSeed } from '../src/run/paged-plan.ts';
import { draw } from '../src/run/plan.ts';
import { runPlan } from '../src/run/run-plan.ts';

const MAIN = join(import.meta.dirname, '../src/main.ts');
const PRODUCT_SEEDS = ['119', 'service-85'];

it.each([
  ...[1, 2].map((seed) => [`${seed}`, draw(seed, { lengthMs: 5_000 })] as const),
  ...[1, 2].map(pagedSeed).map((seed) => [seed, drawPaged(seed, 5_000)] as const),
])('the seed %s of the core violates no invariant', async (_, plan) => {
  const outcome = await runPlan(plan);
  expect(outcome.violation && [outcome.violation.what, ...formatTimeline(outcome)].join('\n')).toBeNull();
  expect(outcome.counts.calls).toBeGreaterThan(0);
});

it('a seed of the whole product and one of services keep every promise', async () => {
  // This simulation replaces the global timers, so it runs in a process of its own.
  const flags = ['--no-warnings', '--min-semi-space-size=64', '--max-semi-space-size=64'];
  const args = [...flags, MAIN, '--product', '--seed', PRODUCT_SEEDS.join()];
  const { stdout } = await promisify(execFile)(process.execPath, args).catch((error) => error);
  expect(stdout).toMatch(new RegExp(`^${PRODUCT_SEEDS.length} seeds, .*: every promise held$`, 'm'));
});
