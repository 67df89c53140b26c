import { often } from '@smalti/config/thorough';
import { SimRandom } from '@smalti/simulator';
import { describe, expect, it, vi } from 'vitest';
import { draw } from '../src/run/plan.ts';
import { runPlan } from '../src/run/run-plan.ts';
import { LOG_SCENARIOS } from '../src/standalone/logs/catalogue.ts';
import { StandaloneProgram } from '../src/standalone/logs/standalone-program.ts';
import { standaloneStores } from '../src/workloads/standalone-stores.ts';

describe('a standalone store', () => {
  it.each([...new Set(LOG_SCENARIOS)])('keeps its contract: $name', ({ run }) => {
    for (let i = 0; i < often(10, 300); i++) run(new StandaloneProgram(`test ${i}`));
  });

  it('is put through compliance cases at the end of a run', async () => {
    const finish = vi.spyOn(standaloneStores, 'finish');
    const outcome = await runPlan({
      ...draw(1, { lengthMs: 1 }),
      workloads: ['bursts', standaloneStores.name],
    });
    expect(outcome.violation).toBeNull();
    expect(finish).toHaveResolvedTimes(1);
  });

  it('violates the invariant if it fails such a case', async () => {
    const violate = vi.fn();
    const failing = { missing: [], run: () => Promise.reject(new Error('a broken store')) };
    using _drawn = vi.spyOn(SimRandom.prototype, 'shuffle').mockReturnValue([failing]);
    await standaloneStores.finish({ settings: { seed: 1 }, oracle: { violate } } as never);
    expect(violate).toHaveBeenCalledWith(expect.any(String), expect.stringContaining('a broken store'));
  });
});
