import { drawTarget, type Fault, noUndo, resolveTarget } from './fault.ts';

/** The probability of picking a checkpoint file. Only a few of a node's files hold its essential state. */
const CHECKPOINT_FILE_SHARE = 0.6;

/** Part of a log or of another file is unreadable for a while. */
export const unreadableFile: Fault = {
  name: 'unreadable file',
  draw: (random, nodes) => ({
    target: drawTarget(random, nodes),
    where: random.next(),
    after: random.below(2),
    times: 1 + random.below(4),
    restarts: random.chance(0.7),
  }),
  inject: (world, params) => {
    const member = resolveTarget(world, params);
    const { where, after, times, restarts } = params;
    if (member.lost || member.heldDown) return null;
    const { disk } = member.sim;
    const isOfCheckpoint = (Number(where) * 7919) % 1 < CHECKPOINT_FILE_SHARE;
    const paths = disk.paths().filter((each) => each.includes('checkpoints/') === isOfCheckpoint);
    const path = paths[Math.floor(Number(where) * paths.length)];
    const { budget } = world;
    // Losing any file other than a checkpoint file means that none of the node's data can be trusted.
    const isWithinBudget =
      path !== undefined && (isOfCheckpoint ? budget.tryCorrupt(member.id) : budget.tryLoseDisk(member.id));
    if (!isWithinBudget) return null;
    disk.fail({ kind: 'read', path, after: Number(after), times: Number(times) });
    const [, index] = /\/manifest-(\d+)$/.exec(path) ?? [];
    if (index !== undefined) {
      const exists = () => disk.paths().includes(path);
      world.oracle.checkpoints.unreadableManifests.push({ node: member.id, index: Number(index), exists });
    }
    world.note(`${path} of ${member.id} cannot be read`);
    member.mayExit = true;
    if (restarts === true && member.sim.running) world.restart(member);
    return noUndo;
  },
};
