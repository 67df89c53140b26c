/** Runs a seed as `pnpm sim --core` does. A problem starts with the name of the violated invariant. */
export async function simulate(seed: number): Promise<readonly string[]> {
  await import('../../limits/load.ts');
  const { draw } = await import('../../run/plan.ts');
  const { runPlan } = await import('../../run/run-plan.ts');
  const { violation } = await runPlan(draw(seed));
  return violation === null ? [] : [`${violation.invariant}: ${violation.what}`];
}
