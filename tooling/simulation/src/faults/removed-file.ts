import { drawTarget, type Fault, nothing, targetOf } from './fault.ts';
import { fileAt } from './written.ts';

/** The probability of picking a log file. There are few of them, and each is needed. */
const OF_LOGS = 0.7;

/** One file of a stopped node is deleted, as if to free space or by an incomplete copy of the directory. */
export const removedFile: Fault = {
  name: 'removed file',
  draw: (random, nodes) => ({ target: drawTarget(random, nodes), where: random.next() }),
  inject: (world, params) => {
    const member = targetOf(world, params);
    if (member.lost || member.heldDown || !world.budget.spend(member.id)) return null;
    if (member.sim.running) world.powerLoss(member);
    world.truth.mirror(member.id).damaged = true;
    const where = Number(params.where);
    const isOfLog = (where * 104_729) % 1 < OF_LOGS;
    const { disk } = member.sim;
    const path = fileAt(disk, where, isOfLog);
    if (path !== undefined) {
      disk.remove(path);
      world.tell(`${path} of ${member.id} is removed`);
    }
    world.boot(member);
    return nothing;
  },
};
