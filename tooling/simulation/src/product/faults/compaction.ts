import { memberOf } from '../cluster.ts';
import type { Fault } from '../plan.ts';
import { MAX_RECOVERY_MS } from '../world.ts';

/**
 * A process and its node are cut off while the others compact their logs, so that the node must catch up by
 * snapshot.
 */
export const fault: Fault = {
  solo: 'rough',
  suits: ({ durable, tuning }) => durable >= 3 && tuning !== 'default',
  async inject(cluster) {
    const { world } = cluster;
    const { name } = cluster.pickApp().host;
    const node = cluster.lastDialled.get(name) ?? name;
    world.note('network', `separates ${node} from the other nodes`);
    world.sim.network.partition([[name, node]]);
    await world.eventually('majority-makes-progress', MAX_RECOVERY_MS, () =>
      (cluster.leader?.id ?? node) === node ? 'the majority has no leader' : null,
    );
    // The log is kept back to the second-newest checkpoint.
    for (let i = 0; i < 2; i++) {
      await world.sleep(400);
      await memberOf(cluster.leader)
        ?.group.checkpoints.take()
        .catch(() => {});
    }
    await world.sleep(400);
    world.sim.network.heal();
  },
};
