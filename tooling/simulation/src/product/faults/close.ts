import { TestClient, type TestNode } from 'smalti/internal';
import type { App } from '../app.ts';
import { type Cluster, isEphemeral } from '../cluster.ts';
import type { Fault, Shape } from '../plan.ts';

/**
 * How much longer than its timeout `close()` may take. A client also waits for its pending writes, which a
 * member does afterwards.
 */
const GRACE_MS = { member: 1_100, client: 6_100 };

const suitsShape = ({ durable }: Shape) => durable > 0;

async function drain(cluster: Cluster, app: App, timeoutMs: number): Promise<void> {
  const { world, workloads } = cluster;
  const drained = app.drain(timeoutMs).then(async () => {
    world.count(app.hasTimedOut ? 'close that times out' : 'close that drains');
    for (const workload of workloads) workload.checkClose?.(app, true);
    if (!app.isMember) await app.smalti.close();
  });
  for (const workload of workloads) workload.checkClose?.(app, false);
  await world.within(
    'close-ends',
    timeoutMs + GRACE_MS[app.isMember ? 'member' : 'client'],
    `close() of ${app.id}`,
    drained,
  );
  // Work that has outlasted the timeout goes on until the process exits.
  await world.sleep(world.random.between(0, 2_000));
}

async function restart(cluster: Cluster, host: TestNode | TestClient, timeoutMs: number): Promise<void> {
  const { durable, hasBalancer, credential } = cluster.shape;
  const app = cluster.apps.get(host.id);
  cluster.world.note(host.id, `drains for at most ${timeoutMs} ms`);
  if (app?.isOpen) await drain(cluster, app, timeoutMs);
  const closeAndStart = () => cluster.close(host).then(() => cluster.start(host));
  // A balancer may send a client to the stopped node again, and a client's password may have changed since it
  // connected.
  const isGentle = host instanceof TestClient || (durable >= 3 && !hasBalancer && credential === undefined);
  await (isGentle ? closeAndStart() : cluster.calm.suspend(closeAndStart));
}

/** Restarts a process. If that is a client, its node follows. */
async function restartOne(cluster: Cluster, timeoutMs: number): Promise<void> {
  const host = cluster.hostOf(
    cluster.pickApp(cluster.liveApps.filter((app) => !isEphemeral(cluster.hostOf(app)))),
  );
  const node = cluster.nodes.find(({ id }) => id === cluster.lastDialled.get(host.id));
  for (const each of node === undefined ? [host] : [host, node]) await restart(cluster, each, timeoutMs);
}

/** A process calls `close()`, and starts again. */
export const faults: Record<string, Fault> = {
  close: { solo: 'gentle', suits: suitsShape, inject: (cluster) => restartOne(cluster, 20_000) },
  'hasty-close': {
    solo: 'gentle',
    suits: suitsShape,
    inject: (cluster) => restartOne(cluster, cluster.world.random.pick([0, 50, 300])),
  },
  /**
   * The members of a service restart one after the other. They get edited code, or replace their machine from
   * `defineMachine`.
   */
  upgrade: {
    solo: 'gentle',
    suits: () => false,
    async inject(cluster) {
      if (cluster.deployment !== null) cluster.deployment.startsPredecessor = false;
      for (const node of cluster.durable) {
        await restart(cluster, node, 1_000);
        await cluster.calm.recover();
      }
      cluster.upgradeEndedAt = cluster.world.sim.now;
    },
  },
};
