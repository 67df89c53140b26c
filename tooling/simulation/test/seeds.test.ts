import { often, oneIn } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { FAULTS, STAGED } from '../src/faults/catalogue.ts';
import { timelineOf } from '../src/run/failure.ts';
import { draw, type Plan } from '../src/run/plan.ts';
import { type Outcome, runPlan } from '../src/run/run-plan.ts';
import { Totals } from '../src/run/totals.ts';

const SEEDS = often(4, 16);
/** Short runs cover more situations per second. `pnpm sim` does the long ones. */
const LENGTH_MS = often(12_000, 30_000);

function reported(outcome: Outcome): string {
  return outcome.violation === null ? '' : [outcome.violation.what, ...timelineOf(outcome)].join('\n');
}

describe('random faults violate no invariant', () => {
  const totals = new Totals();
  for (let seed = 1; seed <= SEEDS; seed++) {
    it(`seed ${seed}`, async () => {
      const outcome = await runPlan(draw(seed, { lengthMs: LENGTH_MS }));
      expect(reported(outcome)).toBe('');
      totals.add(outcome);
    });
  }

  it('the runs covered the situations that matter', () => {
    const { calls, virtualMs, elections, sessions, truncations, crashes } = totals.counts;
    expect((calls * 1000) / virtualMs).toBeGreaterThan(200);
    for (const count of [elections, sessions, truncations, crashes]) expect(count).toBeGreaterThan(SEEDS / 4);
    const { agreed, installs, restarts, pruned } = totals.counts;
    for (const count of [agreed, installs, restarts]) expect(count).toBeGreaterThan(SEEDS);
    expect(pruned).toBeGreaterThan(100 * SEEDS);
  });
});

describe('each fault on its own', () => {
  it.each(oneIn(10, [...FAULTS, ...STAGED]).map(({ name }) => name))(
    '%s happens, and nothing is violated',
    async (name) => {
      const plan = draw(`only ${name}`, { lengthMs: 12_000 });
      const some = plansWith(name);
      // The quiet group does not replace members that lose their disks, so it cannot survive every fault.
      const outcome = await runPlan({ ...plan, settings: { ...plan.settings, quiet: false }, faults: some });
      expect(reported(outcome)).toBe('');
      expect(outcome.counts.faults[name]).toBeGreaterThan(0);
    },
  );
});

/** Returns a plan that injects the fault every second. */
function plansWith(name: string): Plan['faults'] {
  const found: Plan['faults'][number][] = [];
  for (let seed = 0; found.length < 10; seed++) {
    const fault = draw(`${name} ${seed}`).faults.find((each) => each.fault === name);
    if (fault !== undefined)
      found.push({ ...fault, at: 500 + found.length * 1_000, forMs: Math.min(fault.forMs, 900) });
  }
  return found;
}
