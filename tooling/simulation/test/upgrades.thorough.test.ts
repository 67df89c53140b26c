import { describe, expect, it } from 'vitest';
import { formatTimeline } from '../src/run/failure.ts';
import { draw, type PlannedFault } from '../src/run/plan.ts';
import { type Outcome, runPlan } from '../src/run/run-plan.ts';

const IDS = ['n1', 'n2', 'n3', 'n4', 'n5'];

/**
 * Runs a simulation in which each initial member is restarted with the new code, in addition to the seed's
 * usual faults.
 */
function runWithUpgrade(seed: number, atOnce = false): Promise<Outcome> {
  const { settings, faults, ...plan } = draw(seed, { lengthMs: 12_000 });
  const kills = IDS.map(
    (target, i): PlannedFault => ({
      at: 500 + i * 1_500,
      fault: 'kill',
      params: { target },
      forMs: 300,
    }),
  );
  const all = [...faults, ...kills].sort((a, b) => a.at - b.at);
  return runPlan({ ...plan, settings: { ...settings, upgrades: { atOnce } }, faults: all });
}

describe('nodes that are upgraded one by one', () => {
  let raised = 0;
  // In seed 8 the only voter loses the end of its log, so that a learner has more entries than the voter.
  const seeds = [8, 1, 2, 3, 4, 5, 6, 7, 9];
  for (const seed of seeds) {
    it(`violate nothing (seed ${seed})`, async () => {
      const outcome = await runWithUpgrade(seed);
      const { violation, timeline } = outcome;
      expect(violation === null ? '' : [violation.what, ...formatTimeline(outcome)].join('\n')).toBe('');
      if (timeline.some(({ what }) => what.startsWith('version 2 is in force'))) raised += 1;
    });
  }

  // A run in which a member is gone for good cannot upgrade, because that member never reports its version.
  it('reach the new version in many runs', () => {
    expect(raised).toBeGreaterThan(seeds.length / 4);
  });

  it('are detected if they enable new behaviour too early', async () => {
    const expected = 'checkpoints at one index are equal';
    const found: string[] = [];
    for (let seed = 1; seed <= 16 && !found.includes(expected); seed++) {
      const { violation } = await runWithUpgrade(seed, true);
      if (violation !== null) found.push(violation.invariant);
    }
    expect(found).toContain(expected);
  });
});
