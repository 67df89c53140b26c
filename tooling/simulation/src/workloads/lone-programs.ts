import { SimRandom } from '@smalti/simulator';
import { drawErrand } from '../parts/catalogue.ts';
import { LoneProgram } from '../parts/lone-program.ts';
import type { Workload } from './workload.ts';

/** Of so many runs one has them. */
const SHARE = 1 / 3;

/** Programs beside the cluster that use a part of the product by itself, each on a machine and in a time of its own. */
export const lonePrograms: Workload = {
  name: 'lone programs',
  onlyIf: ({ seed }) => new SimRandom(`lone programs ${seed}`).chance(SHARE),
  everyMs: [1_000, 4_000],
  act: ({ world: { settings, sim, truth } }) => {
    const program = new LoneProgram(`lone program ${settings.seed} ${sim.now}`);
    const { name, run } = drawErrand(program.random);
    const work = async (): Promise<void> => run(program);
    work().catch((error: Error) =>
      truth.violate('a part by itself keeps its word', `${name}: ${error.message}`),
    );
  },
};
