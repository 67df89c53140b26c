import type { Fault } from '../plan.ts';

/**
 * The members and clients are split into two groups. Clients behind a balancer may keep their links to both.
 */
export const fault: Fault = {
  isMandatoryFor: ({ hasBalancer, durable }) => hasBalancer === true && durable > 1,
  async inject(cluster) {
    const { world } = cluster;
    const clients = cluster.shape.hasBalancer && world.random.chance(0.7) ? [] : cluster.clients;
    const ids = world.random.shuffle([...cluster.nodes, ...clients].map(({ id }) => id));
    const side = ids.splice(0, 1 + world.random.below(Math.floor(ids.length / 2)));
    world.note('network', `separates ${side.join(', ')} from the rest`);
    for (const a of side) for (const b of ids) world.sim.network.cut(a, b);
    await cluster.hold(100, 30_000);
    // The partition lasts until the clients have left the nodes without a leader, so that a client that stays
    // is noticed.
    const hasLeft = ({ id }: { id: string }) => cluster.apps.get(id)?.state !== 'no-leader';
    if (cluster.shape.hasBalancer) await cluster.holdUntil(80_000, () => cluster.clients.every(hasLeft));
    world.note('network', `reconnects ${side.join(', ')}`);
    for (const a of side) for (const b of ids) world.sim.network.heal(a, b);
  },
};
