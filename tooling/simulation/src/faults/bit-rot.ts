import { pickFile, pickWrittenOffset } from './disk-targets.ts';
import { drawTarget, type Fault, noUndo, resolveTarget } from './fault.ts';

/** The probability that the flipped bit is in a file other than the log. */
const NON_LOG_SHARE = 1 / 3;

/** The probability that the node is running when the bit flips. */
const WHILE_RUNNING_SHARE = 1 / 4;

/**
 * Flips a bit of synced data, usually while the node is down. The node must detect it, and stay down if it
 * needs that data.
 */
export const bitRot: Fault = {
  name: 'bit rot',
  weight: 0.5,
  draw: (random, nodes) => ({
    target: drawTarget(random, nodes),
    where: random.next(),
    bit: random.below(8),
  }),
  inject: (world, params) => {
    const member = resolveTarget(world, params);
    if (member.lost || member.heldDown || !world.budget.tryLoseDisk(member.id)) return null;
    const where = Number(params.where);
    const isAwake = (where * 1_299_709) % 1 < WHILE_RUNNING_SHARE;
    if (member.sim.running && !isAwake) world.powerLoss(member);
    world.oracle.mirror(member.id).damaged = true;
    const { disk } = member.sim;
    const isOfLog = (where * 104_729) % 1 >= NON_LOG_SHARE;
    const path = pickFile(disk, where, isOfLog);
    const offset = path === undefined ? null : pickWrittenOffset(disk, path, (where * 7919) % 1);
    if (path !== undefined && offset !== null) {
      disk.corrupt(path, offset, 1 << Number(params.bit));
      world.note(`a bit of ${path} turns over, at ${offset}`);
    }
    world.boot(member);
    return noUndo;
  },
};
