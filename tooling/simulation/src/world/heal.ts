import type { World } from './world.ts';

/** Undoes all faults and restarts every node that can run. */
export function heal(world: World): void {
  const { sim, settings, crashPoints, reorderer, members, ids, faultyProviders, latency } = world;
  const { network } = sim;
  world.isHealed = true;
  network.heal();
  network.set({ delay: settings.delay, bytesPerMs: settings.bytesPerMs, loss: 0 });
  crashPoints.clear();
  reorderer.duplicateShare = 0;
  reorderer.delayShare = 0;
  for (const member of members) {
    const { disk, wall } = member.sim;
    disk.clearFaults();
    disk.releaseSyncs();
    member.diskHangs = false;
    disk.capacity = Number.POSITIVE_INFINITY;
    disk.latency = latency;
    wall.drift = 0;
    member.heldDown = false;
    const faulty = faultyProviders.get(member.id);
    if (faulty !== undefined) faulty.lie = null;
    world.corrupterOf(member.id).share = 0;
    if (world.plugins !== null) world.plugins.faultsOf(member.id).misbehavior = null;
    if (member.sim.process.paused) member.sim.resume();
    for (const other of ids) if (other !== member.id) network.setDirection(member.id, other, {});
    // A store does not recover from a disk failure. The disk is repaired, and the operator restarts the node
    // as its status advises.
    if (member.live?.status().trouble?.includes('start the node again')) world.kill(member);
    world.announcePeerAddresses(member);
    world.boot(member);
  }
}
