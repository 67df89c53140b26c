import { seeds, THOROUGH } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { FAULTS, LONG_FAULTS, STAGED_FAULTS } from '../src/faults/catalogue.ts';
import { LOAD_SITUATIONS } from '../src/faults/loads.ts';
import { formatTimeline } from '../src/run/failure.ts';
import { draw, type Plan } from '../src/run/plan.ts';
import { type Outcome, runPlan } from '../src/run/run-plan.ts';
import { Totals } from '../src/run/totals.ts';
import { coverFeatures } from '../src/seed-cover.ts';
import { WORKLOADS } from '../src/workloads/catalogue.ts';

/**
 * Together these seeds draw every fault, every workload and every kind of cluster. The first test prints the
 * seeds to use when the plans have changed. The seeds 3, 38, 58, 91, 94 and 149 concentrate on slow loads:
 * keep enough of that kind to reach each of their situations.
 */
const DEFAULT_SEEDS = [3, 4, 38, 58, 68, 91, 94, 123, 149, 179, 268, 621, 943];
const SEEDS = seeds(DEFAULT_SEEDS, 100);
/** Short runs cover more situations per second. A plan with a slow leader needs more than 15 seconds. */
const DEFAULT_LENGTH_MS = 16_000;
/** The first `CANDIDATE_SEEDS` plans draw everything that a plan can have. */
const CANDIDATE_SEEDS = 1_000;

const drawPlan = (seed: number) =>
  draw(seed, DEFAULT_SEEDS.includes(seed) ? { lengthMs: DEFAULT_LENGTH_MS } : {});

function featuresOf(seed: number): string[] {
  const { faults, workloads, settings } = draw(seed, { lengthMs: DEFAULT_LENGTH_MS });
  const kinds = [
    'autopilot',
    'checkpoints',
    'leases',
    'loads',
    'plugins',
    'poison',
    'quiet',
    'reluctant',
    'succeeds',
    'upgrades',
  ] as const;
  return [
    ...faults.map(({ fault }) => `the fault ${fault}`),
    ...workloads.map((name) => `the workload ${name}`),
    `bootstrap by ${settings.founding}`,
    ...kinds.map((kind) => `${settings[kind] ? 'with' : 'without'} ${kind}`),
  ];
}

it('the default seeds draw every fault, workload and kind of cluster', () => {
  // All default runs are equally long.
  const candidateOf = (seed: number) => ({ seed, cost: 1, features: featuresOf(seed) });
  const candidates = Array.from({ length: CANDIDATE_SEEDS }, (_, i) => candidateOf(i + 1));
  const all = new Set([
    ...candidates.flatMap(({ features }) => features),
    ...[...FAULTS, ...LONG_FAULTS, ...STAGED_FAULTS].map(({ name }) => `the fault ${name}`),
    ...WORKLOADS.map(({ name }) => `the workload ${name}`),
  ]);
  const drawn = new Set(DEFAULT_SEEDS.flatMap(featuresOf));
  const missing = [...all].filter((feature) => !drawn.has(feature));
  const chosen =
    missing.length === 0
      ? DEFAULT_SEEDS
      : coverFeatures([...all], candidates, DEFAULT_SEEDS.map(candidateOf));
  expect(missing, `set DEFAULT_SEEDS to [${chosen.join(', ')}]`).toEqual([]);
});

function formatViolation(outcome: Outcome): string {
  return outcome.violation === null ? '' : [outcome.violation.what, ...formatTimeline(outcome)].join('\n');
}

describe('random faults violate no invariant', () => {
  const totals = new Totals();
  for (const seed of SEEDS) {
    it(`seed ${seed}`, async () => {
      const outcome = await runPlan(drawPlan(seed));
      expect(formatViolation(outcome)).toBe('');
      totals.add(outcome);
    });
  }

  it('the runs covered the situations that matter', () => {
    const { calls, virtualMs, elections, sessions, truncations, crashes } = totals.counts;
    expect((calls * 1000) / virtualMs).toBeGreaterThan(200);
    for (const count of [elections, sessions, truncations, crashes])
      expect(count).toBeGreaterThan(SEEDS.length / 4);
    const { agreed, installs, restarts, pruned } = totals.counts;
    for (const count of [agreed, installs, restarts]) expect(count).toBeGreaterThan(SEEDS.length);
    expect(pruned).toBeGreaterThan(100 * SEEDS.length);
  });

  it('the runs hit slow loads with each of their faults, and saw each outcome', () => {
    expect(LOAD_SITUATIONS.filter((name) => totals.faults[name] === 0)).toEqual([]);
  });
});

describe.runIf(THOROUGH)('each fault on its own', () => {
  it.each([...FAULTS, ...STAGED_FAULTS].map(({ name }) => name))(
    '%s happens, and nothing is violated',
    async (name) => {
      const plan = draw(`only ${name}`, { lengthMs: 12_000 });
      const some = plansWith(name);
      // The idle group does not replace members that lose their disks, so it cannot survive every fault.
      const outcome = await runPlan({ ...plan, settings: { ...plan.settings, quiet: false }, faults: some });
      expect(formatViolation(outcome)).toBe('');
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
