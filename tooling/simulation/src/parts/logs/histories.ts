import type { ComponentScenario } from '../component-scenario.ts';
import { KeptLogs } from './kept-logs.ts';

/** Modifies logs and crashes at random points. Acknowledged changes must be present after a restart. */
export const logHistory: ComponentScenario = {
  name: 'a history of logs',
  run: (program) => {
    const { random, sim } = program;
    const logs = new KeptLogs(program);
    for (let round = 3 + random.below(5); round > 0; round--) {
      for (let left = 1 + random.below(8); left > 0; left--) logs.change();
      if (random.chance(0.5)) logs.complete();
      else for (let steps = random.below(40); steps > 0; steps--) sim.step();
      if (random.chance(0.4)) continue;
      if (random.chance(0.3)) logs.close();
      program.restart(random.pick(['kill', 'power loss']));
      logs.open();
    }
  },
};
