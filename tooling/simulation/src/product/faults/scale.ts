import type { TestNode } from 'smalti/internal';
import type { Cluster } from '../cluster.ts';
import type { Fault } from '../plan.ts';

/** Adds fewer than `limit` ephemeral members, and waits until they have joined. */
async function scaleUp(cluster: Cluster, limit: number): Promise<void> {
  for (let added = cluster.world.random.below(limit); added > 0 && cluster.nodes.length < 12; added--)
    await cluster.addEphemeral();
  await cluster.holdUntil(30_000, () => cluster.nodes.every(({ process }) => process?.member.online));
  await cluster.hold(0, 5_000);
}

/** Stops all but `staying` of the ephemeral members, and starts new ones a while later. */
async function scaleDown(
  cluster: Cluster,
  staying: number,
  close: (nodes: TestNode[]) => Promise<unknown>,
): Promise<void> {
  await cluster.withHosts(cluster.ephemeral, Math.max(0, cluster.ephemeral.length - staying), close);
  await cluster.hold(0, 5_000);
  while (cluster.ephemeral.length < cluster.shape.ephemeral) await cluster.addEphemeral();
}

/**
 * Cuts all links, or those of one member, for less time than a closing member waits. Connections break at
 * once or after a timeout.
 */
async function interruptNetwork(cluster: Cluster): Promise<void> {
  const { world, nodes, shape } = cluster;
  const { random } = world;
  const { network } = world.sim;
  const ids = nodes.map(({ id }) => id);
  const [isolated, resets] = [random.chance(0.5) ? ids : [random.pick(ids)], random.chance(0.6)];
  world.note('network', `${resets ? 'resets and cuts' : 'cuts'} all links of ${isolated.join(', ')}`);
  network.partition(isolated.map((id) => [id]));
  for (const a of resets ? isolated : []) for (const b of ids) if (a !== b) network.reset(a, b);
  // The wait of a closing member is 15 election timeouts, which must also cover redialling and an election.
  await world.sleep(random.between(200, shape.tuning === 'quick' ? 2_000 : 8_000));
  world.note('network', 'repairs these links');
  network.heal();
}

/**
 * Closes the nodes at once or in turn. The network fails shortly before the first of these calls, or in the
 * middle of any.
 */
async function closeWithoutNetwork(cluster: Cluster, nodes: readonly TestNode[]): Promise<void> {
  const { world, shape } = cluster;
  const { random } = world;
  const batches = random.chance(0.5) ? [nodes] : nodes.map((node) => [node]);
  const troubled = random.pick([batches.length - 1, random.below(batches.length)]);
  for (const [place, batch] of batches.entries()) {
    const cutInMs = random.chance(0.5) ? -random.between(0, 1_500) : random.between(0, 10 * shape.maxDelayMs);
    await Promise.all([
      place === troubled && world.sleep(Math.max(0, cutInMs)).then(() => interruptNetwork(cluster)),
      world.sleep(Math.max(0, -cutInMs)).then(() => Promise.all(batch.map((node) => cluster.close(node)))),
    ]);
  }
}

export const faults: Record<string, Fault> = {
  /** An autoscaler adds ephemeral members, and then stops many at once. */
  scale: {
    suits: ({ ephemeral }) => ephemeral > 0,
    async inject(cluster) {
      const { random } = cluster.world;
      await scaleUp(cluster, 6);
      const staying = cluster.shape.durable === 0 ? 1 + random.below(3) : random.below(2);
      await scaleDown(cluster, staying, (nodes) => Promise.all(nodes.map((node) => cluster.close(node))));
    },
  },
  /**
   * The network fails during the scale-down of a group without durable members, in which a lost vote cannot
   * come back.
   */
  'cut-scale-down': {
    suits: () => false,
    isMandatoryFor: ({ durable }) => durable === 0,
    async inject(cluster) {
      await scaleUp(cluster, 2);
      await scaleDown(cluster, cluster.world.random.pick([1, 1, 2]), (nodes) =>
        closeWithoutNetwork(cluster, nodes),
      );
    },
  },
};
