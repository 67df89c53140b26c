import { pickFile } from './disk-targets.ts';
import { drawTarget, type Fault, noUndo, resolveTarget } from './fault.ts';

/** The probability of picking a log file. There are few of them, and each is needed. */
const LOG_FILE_SHARE = 0.7;

/** One file of a stopped node is deleted, as if to free space or by an incomplete copy of the directory. */
export const removedFile: Fault = {
  name: 'removed file',
  draw: (random, nodes) => ({ target: drawTarget(random, nodes), where: random.next() }),
  inject: (world, params) => {
    const member = resolveTarget(world, params);
    if (member.lost || member.heldDown || !world.budget.tryLoseDisk(member.id)) return null;
    if (member.sim.running) world.powerLoss(member);
    world.oracle.mirror(member.id).damaged = true;
    const where = Number(params.where);
    const isOfLog = (where * 104_729) % 1 < LOG_FILE_SHARE;
    const { disk } = member.sim;
    const path = pickFile(disk, where, isOfLog);
    if (path !== undefined) {
      disk.remove(path);
      world.note(`${path} of ${member.id} is removed`);
    }
    world.boot(member);
    return noUndo;
  },
};
