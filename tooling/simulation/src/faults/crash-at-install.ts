import { INSTALL_STEPS, type InstallStep } from '../world/crash-points.ts';
import { type Fault, noUndo } from './fault.ts';

/** The next node to install a checkpoint crashes just before or after one step of the install. */
export const crashAtInstall: Fault = {
  name: 'crash at an install',
  weight: 1.5,
  draw: (random) => ({
    step: random.pick(INSTALL_STEPS),
    ending: random.pick(['power loss', 'kill']),
    downMs: Math.round(random.between(20, 2_000)),
  }),
  inject: (world, { step, ending, downMs }) => {
    world.crashPoints.atInstall(step as InstallStep, ending as 'kill', (member) => {
      world.bootAfter(member, Number(downMs));
    });
    return noUndo;
  },
};
