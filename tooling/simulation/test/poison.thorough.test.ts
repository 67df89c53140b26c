import { describe, expect, it } from 'vitest';
import { formatTimeline } from '../src/run/failure.ts';
import { draw } from '../src/run/plan.ts';
import { type Outcome, runPlan } from '../src/run/run-plan.ts';
import { nodeIds, type PoisonSettings } from '../src/world/settings.ts';

/** Each of these runs skips a command. In about half of all seeds, no machine reaches a poison command. */
const SEEDS = [2, 3, 6, 7, 13];

const ALL_NODES = nodeIds({ nodes: 5, others: 3 });

/** Runs the seed with clients that send poison commands, in addition to the seed's usual faults. */
function runWithPoison(seed: number, poison: PoisonSettings): Promise<Outcome> {
  const { settings, ...plan } = draw(seed, { lengthMs: 12_000 });
  const workloads = [...new Set([...plan.workloads, 'poison'])];
  return runPlan({ ...plan, workloads, settings: { ...settings, poison } });
}

function formatViolation(outcome: Outcome): string {
  return outcome.violation === null ? '' : [outcome.violation.what, ...formatTimeline(outcome)].join('\n');
}

describe('poison commands', () => {
  const counts = { refused: 0, failures: 0 };

  it.each(SEEDS)('H47: are skipped, and nothing is violated (seed %i)', async (seed) => {
    const outcome = await runWithPoison(seed, { nodes: ALL_NODES, mends: false });
    expect(formatViolation(outcome)).toBe('');
    expect(outcome.counts.skipped).toBeGreaterThan(0);
    counts.refused += outcome.counts.refusedSkips;
  });

  it.each(SEEDS)(
    'are skipped or applied while nodes are upgraded to code that can apply them (seed %i)',
    async (seed) => {
      const outcome = await runWithPoison(seed, { nodes: ALL_NODES, mends: true });
      expect(formatViolation(outcome)).toBe('');
      counts.failures += outcome.counts.failures;
    },
  );

  it('occurred in these runs', () => {
    expect(counts.refused).toBeGreaterThan(4);
    expect(counts.failures).toBeGreaterThan(8);
  });

  it.each([1, 2, 3])('are never skipped if only one machine fails (seed %i)', async (seed) => {
    const outcome = await runWithPoison(seed, { nodes: ['n2'], mends: seed === 2 });
    expect(formatViolation(outcome)).toBe('');
    expect(outcome.counts.skipped).toBe(0);
  });
});
