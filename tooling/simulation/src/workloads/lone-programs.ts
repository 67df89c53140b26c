import { SimRandom } from '@smalti/simulator';
import { drawComponentScenario } from '../parts/catalogue.ts';
import { StandaloneProgram } from '../parts/standalone-program.ts';
import type { Workload } from './workload.ts';

/** The fraction of runs with this workload. */
const SHARE = 1 / 3;

/** Programs outside the cluster that use one product component on its own, each with its own machine and clock. */
export const lonePrograms: Workload = {
  name: 'lone programs',
  onlyIf: ({ seed }) => new SimRandom(`lone programs ${seed}`).chance(SHARE),
  everyMs: [1_000, 4_000],
  act: ({ world: { settings, sim, truth } }) => {
    const program = new StandaloneProgram(`lone program ${settings.seed} ${sim.now}`);
    const { name, run } = drawComponentScenario(program.random);
    const work = async (): Promise<void> => run(program);
    work().catch((error: Error) =>
      truth.violate('a standalone component keeps its contract', `${name}: ${error.message}`),
    );
  },
};
