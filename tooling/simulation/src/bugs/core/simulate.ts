import type { Plan } from '../../run/plan.ts';

/**
 * Runs a seed of the core without its slow loads, which would take time from the other faults. A problem
 * starts with the name of the violated invariant.
 */
export async function simulate(seed: number): Promise<readonly string[]> {
  await import('../../limits/load.ts');
  const { draw } = await import('../../run/plan.ts');
  return await findProblems(draw(seed, { hasSlowLoads: false }));
}

/** Runs a seed as `pnpm sim --core` does. */
export async function simulateSlowLoads(seed: number): Promise<readonly string[]> {
  await import('../../limits/load.ts');
  const { draw } = await import('../../run/plan.ts');
  return await findProblems(draw(seed));
}

/** Runs a seed's cluster through a long series of slow elections, without other faults. */
export async function simulateSlowElections(seed: number): Promise<readonly string[]> {
  await import('../../limits/load.ts');
  const { draw } = await import('../../run/plan.ts');
  const lengthMs = 90_000;
  const faults = [{ at: 0, fault: 'slow elections', params: { syncMs: 1_000 }, forMs: lengthMs }];
  return await findProblems({
    ...draw(seed, { hasSlowLoads: false }),
    workloads: ['trickle'],
    faults,
    lengthMs,
  });
}

/** Runs a seed as `pnpm sim --paged` does. */
export async function simulatePaged(seed: number): Promise<readonly string[]> {
  await import('../../limits/load.ts');
  const { drawPaged, pagedSeed } = await import('../../run/paged-plan.ts');
  return await findProblems(drawPaged(pagedSeed(seed)));
}

async function findProblems(plan: Plan): Promise<readonly string[]> {
  const { runPlan } = await import('../../run/run-plan.ts');
  const { violation } = await runPlan(plan);
  return violation === null ? [] : [`${violation.invariant}: ${violation.what}`];
}
