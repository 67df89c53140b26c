import type { Fault } from '../plan.ts';
import { fault as clientRestart } from './client-restart.ts';

/**
 * The issuer of tickets misbehaves, or a new password reaches the nodes one by one while clients restart with
 * it.
 */
export const fault: Fault = {
  suits: () => false,
  isMandatoryFor: ({ credential }) => credential !== undefined,
  async inject(cluster) {
    const { world, credentials, shape } = cluster;
    if (shape.credential === 'ticket') {
      credentials.issuer = world.random.pick(['down', 'slow', 'late', 'stale', 'an error page'] as const);
      world.note('issuer', `is ${credentials.issuer}`);
      await cluster.hold(2_000, 45_000);
      credentials.issuer = 'healthy';
    } else if (credentials.outdatedNodes.size === 0) {
      credentials.password += 1;
      for (const { id } of cluster.durable) credentials.outdatedNodes.add(id);
      const restarted = clientRestart.inject(cluster);
      for (const node of world.random.shuffle(cluster.durable)) {
        await world.sleep(world.random.between(0, 5_000));
        world.note(node.id, `gets the password ${credentials.password}`);
        credentials.outdatedNodes.delete(node.id);
        node.access?.accept(credentials.passwordsOf(node.id));
      }
      await restarted;
    } else return false;
    return true;
  },
};
