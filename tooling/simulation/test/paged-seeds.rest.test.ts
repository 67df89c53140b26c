import { seeds, THOROUGH } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import type { Oracle } from '../src/observe/oracle.ts';
import { formatTimeline } from '../src/run/failure.ts';
import { drawPaged, pagedSeed } from '../src/run/paged-plan.ts';
import { runPlan } from '../src/run/run-plan.ts';
import { Totals } from '../src/run/totals.ts';
import { CONVERSION_POINTS, PAGING_POINTS } from '../src/world/crash-points.ts';

/** These seeds are cheap, and together they reach all the `SITUATIONS`. */
const DEFAULT_SEEDS = [21, 205, 209, 266, 294];

const SITUATIONS = [
  'paging switched',
  'view declined',
  'snapshot stored',
  'private checkpoint',
  'rotten chunk of a view',
  'failed read of a view',
  'failed read of the initial state',
  'local repair',
  'all nodes damaged',
  'oldestVersion raised',
  'conversion step',
  'conversion ended',
  ...[...PAGING_POINTS, ...CONVERSION_POINTS].map((point) => `paged crash ${point}`),
];
/** A few seeds reach these only by luck, which any change of the product's timing can end. */
const RARE_SITUATIONS = [
  'fetch of a lagging member',
  'overlay above twice its limit',
  'repair from peers',
  'paged crash in an install',
];

describe('paged nodes violate no invariant', () => {
  const totals = new Totals();
  for (const seed of seeds(DEFAULT_SEEDS, 100).map(pagedSeed)) {
    it(`seed ${seed}`, async () => {
      const outcome = await runPlan(drawPaged(seed));
      const { violation } = outcome;
      expect(violation === null ? '' : [violation.what, ...formatTimeline(outcome)].join('\n')).toBe('');
      totals.add(outcome);
    });
  }

  it('the runs reached every crash point, and every kind of damage and repair', () => {
    const wanted = THOROUGH ? [...SITUATIONS, ...RARE_SITUATIONS] : SITUATIONS;
    expect(wanted.filter((name) => !totals.faults[name])).toEqual([]);
  });
});

it('a failed read of a view switches off no check of the node', async () => {
  const oracles: Oracle[] = [];
  const outcome = await runPlan(drawPaged(pagedSeed(3)), [
    (oracle) => {
      oracles.push(oracle);
      return { name: 'captures the oracle' };
    },
  ]);
  expect([outcome.violation, [...(oracles[0] as Oracle).checkpoints.corruptNodes]]).toEqual([null, []]);
  expect(outcome.counts.faults['paged state damaged']).toBeGreaterThan(0);
});
