import type { ChunkName, SmaltiError } from '@smalti/core';
import type { MemorySnapshotStore } from '@smalti/storage-memory';
import type { TestNode } from 'smalti/internal';
import type { App } from '../app.ts';
import type { Cluster } from '../cluster.ts';
import type { Fault } from '../plan.ts';
import { apiOf, hasServiceApi, identityOf } from './api.ts';
import type { Deployment } from './deployment.ts';
import { runGreedyCaller } from './greedy-caller.ts';
import { OLDER_LEADER } from './indexes/workload.ts';
import { SLOW_CLAIM } from './mails/workload.ts';
import { runTwoBacklogs } from './two-backlogs.ts';

/** Only the runs with a service have these faults. */
export const SERVICE_FAULTS: Readonly<Record<string, Fault>> = {
  /**
   * The leader is cut off from its peers while a handler runs, so that the run is discarded. Before a switch,
   * any replica can be.
   */
  'interrupted-round': {
    suits: ({ durable }) => durable !== 1,
    async inject(cluster) {
      const { sim } = cluster.world;
      return await atNextRun(cluster, async (node) => {
        const peers = cluster.nodes.filter((each) => each !== node);
        cluster.world.note('network', `separates ${node.id} from its peers during a round`);
        for (const { id } of peers) sim.network.cut(node.id, id);
        await cluster.hold(1_000, 6_000);
        for (const { id } of peers) {
          sim.network.reset(node.id, id);
          sim.network.heal(node.id, id);
        }
      });
    },
  },
  /** A member restarts at once with edited handlers, and replays its log. */
  edit: {
    suits: ({ durable }) => durable > 0,
    inject: (cluster) =>
      cluster.withHosts(cluster.durable, 1, async ([node]) => {
        if (node === undefined) return;
        cluster.crash(node);
        await cluster.start(node);
      }),
  },
  /**
   * The members go from `defineMachine` to the service one at a time, among other faults. A plan has either
   * this fault or `upgrade` for that.
   */
  switch: { suits: () => false, inject: switchMembers },
  'older-leader': OLDER_LEADER,
  'slow-claim': SLOW_CLAIM,
  /** Commands and a query exceed their time limit, among other faults. */
  overrun: { inject: overrunHandlers },
  /**
   * The same happens in a healthy cluster, which must keep its leader. Ephemeral members hand the leadership
   * over for other reasons.
   */
  'lone-overrun': {
    solo: 'rough',
    suits: ({ durable, ephemeral }) => durable >= 3 && ephemeral === 0,
    async inject(cluster) {
      const term = () => cluster.leader?.process?.member.group.status().term;
      const before = term();
      const wasInjected = await overrunHandlers(cluster);
      if (term() !== before)
        cluster.world.fail('failed-calls-store-nothing', `slow handlers have ended the term ${before}`);
      return wasInjected;
    },
  },
  /** Handlers take time, and one process sends a burst of slow calls, among other faults. */
  'greedy-caller': {
    async inject(cluster) {
      const { deployment, liveApps } = cluster;
      // The burst needs the service's definition, but `upgrade` restarts no client, and `switch` skips those
      // that another fault holds.
      if (liveApps.length > 0 && !liveApps.some(hasServiceApi) && deployment?.hasSwitched)
        await upgradeClients(cluster);
      return await runGreedyCaller(cluster, false);
    },
  },
  /** The same happens in a healthy cluster, where the waits of the other processes have a bound. */
  'lone-greedy-caller': {
    solo: 'rough',
    suits: ({ ephemeral }) => ephemeral === 0,
    inject: (cluster) => runGreedyCaller(cluster, true),
  },
  /** The leader and a follower each keep more commands waiting than a round can take. */
  'two-backlogs': {
    solo: 'rough',
    suits: ({ durable, ephemeral }) => durable > 1 && ephemeral === 0,
    inject: runTwoBacklogs,
  },
  /** A paged node fails to read a chunk. Mostly, that happens in a handler on the leader. */
  'unreadable-chunk': {
    suits: ({ service }) => service?.isPaged === true,
    inject: failNextRead,
  },
  /** An unpaged member restarts with corrupt chunks. */
  'corrupt-checkpoint': {
    suits: ({ service, durable }) => service?.isPaged === false && durable >= 3,
    inject: (cluster) =>
      cluster.withHosts(
        cluster.durable.filter((node) => mayCorrupt(cluster, node)),
        1,
        async ([node]) => {
          if (node === undefined) return;
          cluster.crash(node);
          const names = cluster.world.random.shuffle([...storeOf(node).data.parts.keys()]);
          for (const name of names.slice(0, 4)) corrupt(cluster, node, name);
          await cluster.start(node);
        },
      ),
  },
};

async function switchMembers(cluster: Cluster): Promise<boolean> {
  const [{ random }, deployment] = [cluster.world, cluster.deployment as Deployment];
  if (!deployment.startsPredecessor) return false;
  deployment.startsPredecessor = false;
  const restart = (nodes: TestNode[], isGraceful: boolean) =>
    cluster.withHosts(nodes, 1, async ([node]) => {
      if (node === undefined) return;
      if (isGraceful) await cluster.close(node);
      else cluster.crash(node);
      await cluster.hold(10, 2_000);
      await cluster.start(node);
    });
  while (deployment.oldNodes.length > 0) {
    await cluster.hold(100, 6_000);
    await restart(deployment.oldNodes, random.chance(0.5));
  }
  // The first node to switch often fails, while calls in both forms are in flight.
  const switched = () =>
    cluster.nodes.filter(
      ({ process }) => process?.member.group.status().machineVersion.inForce === deployment.version,
    );
  await cluster.holdUntil(30_000, () => switched().length > 0);
  if (random.chance(0.5)) await restart(switched(), false);
  await cluster.holdUntil(30_000, () => deployment.hasSwitched);
  await upgradeClients(cluster);
  return true;
}

/**
 * Restarts the clients, which get the service's definition once the members have switched. The last client
 * keeps its old one.
 */
function upgradeClients(cluster: Cluster): Promise<boolean> {
  return cluster.withHosts(cluster.clients.slice(0, -1), cluster.clients.length, async (clients) => {
    for (const client of clients) cluster.crash(client);
    for (const client of clients) await cluster.start(client);
  });
}

/** For some seconds, some calls are slow in one run, as in a stalled process, and others in every run. */
async function overrunHandlers(cluster: Cluster): Promise<boolean> {
  const [{ world }, deployment] = [cluster, cluster.deployment as Deployment];
  if (!deployment.hasSwitched || deployment.isSlow !== null) return false;
  const slowRunsLeft = new Map<unknown, number>();
  deployment.isSlow = ({ id }) => {
    const left = slowRunsLeft.get(id) ?? world.random.pick([0, 0, 0, 0, 1, Number.POSITIVE_INFINITY]);
    slowRunsLeft.set(id, left - 1);
    return left > 0 && !cluster.isFrozen;
  };
  const apps = cluster.liveApps.filter(
    (app) => app.isOpen && app.isRunning && deployment.offersServiceTo(app),
  );
  if (apps.length > 0) sendEndlessQuery(cluster, world.random.pick(apps));
  await cluster.hold(3_000, 10_000);
  deployment.isSlow = null;
  deployment.overrunEndedAt = world.sim.now;
  return true;
}

function sendEndlessQuery(cluster: Cluster, app: App): void {
  const { world } = cluster;
  const answered = apiOf(app).queries.endless(world.random.uint32(), identityOf(cluster, app).options);
  const checked = answered.then(
    () => world.fail('failed-calls-store-nothing', `the endless query of ${app.id} has returned a result`),
    (error: SmaltiError) => {
      if (error.details?.reason !== 'query-limit') throw error;
      world.count('service query that times out');
    },
  );
  void app.attempt(checked);
}

/** Starts `inject` within the next run of a handler. Returns false if none runs soon. */
async function atNextRun(cluster: Cluster, inject: (node: TestNode) => Promise<void>): Promise<boolean> {
  const deployment = cluster.deployment as Deployment;
  if (deployment.onRun !== null) return false;
  let injected: Promise<void> | undefined;
  deployment.onRun = (node) => {
    deployment.onRun = null;
    if (!cluster.isFrozen) injected = inject(node);
  };
  await cluster.holdUntil(5_000, () => injected !== undefined);
  if (injected === undefined) deployment.onRun = null;
  await injected;
  return injected !== undefined;
}

/** The chunk is corrupt if the group can bear that, and otherwise fails a single read. */
async function failNextRead(cluster: Cluster): Promise<boolean> {
  const [{ world }, deployment] = [cluster, cluster.deployment as Deployment];
  if (deployment.failsRead !== null) return false;
  const anyReadAt = world.sim.now + (world.random.chance(0.7) ? 5_000 : 0);
  let hasFailed = false;
  deployment.failsRead = (node, name) => {
    const isInHandler = deployment.lastRun?.steps.length === 0;
    if (hasFailed || cluster.isFrozen || (!isInHandler && world.sim.now < anyReadAt)) return false;
    hasFailed = true;
    world.note(node.id, `fails to read the chunk ${name.slice(0, 8)}`);
    world.count(isInHandler ? 'service failed read in a handler' : 'service failed read elsewhere');
    deployment.damagedNodes.add(node.id);
    if (!mayCorrupt(cluster, node) || world.random.chance(0.4)) return true;
    corrupt(cluster, node, name);
    return false;
  };
  // A cache may hold the whole state, but not the chunks of a new checkpoint.
  cluster.leader?.process?.member.group.checkpoints.take().catch(() => {});
  await cluster.holdUntil(10_000, () => hasFailed);
  deployment.failsRead = null;
  return hasFailed;
}

function mayCorrupt({ deployment, shape }: Cluster, { id }: TestNode): boolean {
  return 2 * new Set(deployment?.corruptedNodes).add(id).size < shape.durable;
}

function corrupt({ world, deployment }: Cluster, node: TestNode, name: ChunkName): void {
  const { parts } = storeOf(node).data;
  const bytes = parts.get(name);
  if (bytes === undefined) return;
  const place = world.random.below(bytes.length);
  parts.set(
    name,
    bytes.map((byte, i) => (i === place ? byte ^ 1 : byte)),
  );
  world.note(node.id, `has a flipped bit in the chunk ${name.slice(0, 8)}`);
  deployment?.damagedNodes.add(node.id);
  deployment?.corruptedNodes.add(node.id);
}

function storeOf({ stores }: TestNode): MemorySnapshotStore {
  return stores?.checkpoints as MemorySnapshotStore;
}
