import { often } from '@smalti/config/thorough';
import { describe, expect, it, vi } from 'vitest';
import { Chaos } from '../support/chaos.ts';

// Make term tables so short that nearly all are truncated, and an old table is kept for the entries beyond
// the end of a new table.
vi.mock('../../../src/engine/log/term-table.ts', async (original) => ({
  ...(await original<object>()),
  MAX_TERM_ROWS: 2,
}));

/** Set SMALTI_SEEDS=from-to to run more or different seeds. */
const [from = 1, to = often(10, 40)] = (process.env.SMALTI_SEEDS ?? '')
  .split('-')
  .filter(Boolean)
  .map(Number);

describe('random histories with short term tables', () => {
  for (const size of [3, 5, 7]) {
    it(`catch up in stages, with ${size} nodes`, { timeout: 600_000 }, () => {
      let cut = 0;
      for (let seed = from; seed <= to; seed++) {
        try {
          const { cluster } = new Chaos({ size, seed, rough: true, events: 200 });
          cut += cluster.sent.filter(({ message: m }) => m.type === 'catch-up' && m.through !== null).length;
        } catch (error) {
          throw new Error(`seed ${seed}: ${(error as Error).message}`, { cause: error });
        }
      }
      expect(cut).toBeGreaterThan(to - from + 1);
    });
  }

  it('H36: reach entries that a checkpoint covers and no table does', { timeout: 600_000 }, () => {
    let installs = 0;
    for (let seed = from; seed <= to; seed++) {
      try {
        const { cluster } = new Chaos({ size: 5, seed, rough: true, events: 200, checkpoints: true });
        for (const node of cluster.nodes.values())
          for (const fetcher of node.fetchers) installs += fetcher.installs;
      } catch (error) {
        throw new Error(`seed ${seed}: ${(error as Error).message}`, { cause: error });
      }
    }
    expect(installs).toBeGreaterThan(to - from + 1);
  });
});
