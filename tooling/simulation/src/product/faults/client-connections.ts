import type { App } from '../app.ts';
import { canBeCalm } from '../calm.ts';
import { type Cluster, memberOf } from '../cluster.ts';
import type { Fault, Shape } from '../plan.ts';
import { apiOf } from '../service/api.ts';

/**
 * When its node becomes unusable, a client must get a write acknowledged by another node within this time,
 * which includes an election.
 */
const MAX_FAILOVER_MS = { quick: 9_000, default: 13_000, small: 13_000 };
const MAX_WAKE_MS = 10_000;
/**
 * A request that opens a client session may be resent for this long. It would reopen a younger session, which
 * no real eviction allows.
 */
const SESSION_OPEN_RETRY_MS = 3_000;

/** The client's probe checks, with a looser bound, how clients with a balancer or a credential move on. */
const failsOverQuickly = (shape: Shape) =>
  canBeCalm(shape) && shape.durable >= 3 && !shape.hasBalancer && shape.credential === undefined;

/** Returns a fault that is aimed at one client and at the node that it is connected to. */
function clientFault(
  inject: (cluster: Cluster, app: App, node: string) => Promise<void>,
  suits = (_: Shape) => true,
): Fault {
  return {
    solo: 'rough',
    suits: (shape) => shape.clients > 0 && suits(shape),
    inject(cluster) {
      const app = cluster.pickApp(cluster.liveApps.filter(({ isMember }) => !isMember));
      const node = cluster.lastDialled.get(app.host.name) as string;
      cluster.world.note('fault', `is aimed at ${app.id} and ${node}`);
      return inject(cluster, app, node);
    },
  };
}

/** Blocks the replies from a client's node for a moment, and then resets the connection. */
async function loseReplies(
  { world, lastDialled }: Cluster,
  { host }: App,
  ms = world.random.between(0, 200),
): Promise<void> {
  const [{ network }, node] = [world.sim, lastDialled.get(host.name) as string];
  network.cutOneWay(node, host.name);
  await world.sleep(ms);
  network.heal(node, host.name);
  network.reset(node, host.name);
}

/**
 * Puts the current connections of the client's node at the hard limit of the budget for replies, where
 * replies of random sizes count as large. Returns the function that ends this.
 */
function refuseRoom({ world, nodes, lastDialled }: Cluster, { host }: App): () => void {
  const node = nodes.find(({ id }) => id === lastDialled.get(host.name));
  const accounts = [...(node?.endpoint?.connections ?? [])].map(({ account }) => account);
  const isSmall = new Map([
    [0, true],
    [Number.POSITIVE_INFINITY, false],
  ]);
  const waiters = new Set<() => void>();
  for (const account of accounts)
    account.admit = (bytes, wake) => {
      if (isSmall.getOrInsertComputed(bytes, () => world.random.chance(0.6))) return true;
      waiters.add(wake);
      return false;
    };
  return () => {
    for (const account of accounts) Reflect.deleteProperty(account, 'admit');
    for (const wake of waiters) node?.host.ports.clock.setTimer(0, wake);
  };
}

async function checkFailover({ world, shape }: Cluster, app: App, why: string): Promise<void> {
  const write = app.probes.cell('probe').set(app.id, { timeoutMs: MAX_FAILOVER_MS[shape.tuning] });
  await write.catch((error) => {
    // The client may learn only now that an earlier fault has ended its session.
    if (error.code !== 'SESSION_UNKNOWN')
      world.fail('clients-move-on', `${app.id} did not leave a node that ${why}: ${error}`);
  });
}

/** Makes a write from another process while the client is cut off, and then makes the client reconnect. */
async function writeWhileAway(cluster: Cluster, app: App, write: () => Promise<unknown>): Promise<void> {
  const { world, callMs } = cluster;
  await world.sleep(2 * callMs);
  world.sim.network.partition([[app.host.name]]);
  await write();
  await world.sleep(callMs);
  world.sim.network.heal();
  await loseReplies(cluster, app);
}

async function wakeWorker(cluster: Cluster, worker: App, producer: App): Promise<void> {
  const { world, prefix } = cluster;
  const taken = worker.smalti.queue(`${prefix}wake`).take();
  await writeWhileAway(cluster, worker, () => producer.smalti.queue(`${prefix}wake`).put(1));
  const what = 'a worker to wake for a job that was put while it was away';
  const job = await world.within('jobs-run', MAX_WAKE_MS, what, taken);
  await job?.done();
}

async function wakeLiveQuery(cluster: Cluster, reader: App, writer: App): Promise<void> {
  const { world } = cluster;
  const value = world.sim.now;
  const read = async (): Promise<void> => {
    for await (const values of apiOf(reader).live.probes('wake')) if (values.includes(value)) return;
    world.fail('live-queries-follow', `a live query of ${reader.id} has ended while it was away`);
  };
  const seen = read();
  await writeWhileAway(cluster, reader, () => writer.probes.cell('wake').set(value));
  const what = 'a live query to show a write that was made while it was away';
  await world.within('live-queries-follow', MAX_WAKE_MS, what, seen);
}

export const faults: Record<string, Fault> = {
  /**
   * In the second half, the node also postpones replies, so that a connection ends with some of them unsent.
   */
  'lost-replies': clientFault(async (cluster, app) => {
    for (let i = 0; i < 12; i++) {
      await loseReplies(cluster, app);
      await cluster.hold(0, 3 * cluster.callMs);
    }
    for (let i = 0; i < 8; i++) {
      await cluster.hold(cluster.callMs, 4 * cluster.callMs);
      const giveRoom = refuseRoom(cluster, app);
      await cluster.hold(2 * cluster.callMs, 6 * cluster.callMs);
      if (i % 4 > 0) await loseReplies(cluster, app, 0);
      giveRoom();
    }
  }),

  /** The node is cut off from its peers, but not from its clients. */
  'leaderless-node': clientFault(async (cluster, app, node) => {
    const { world } = cluster;
    for (const { id } of cluster.nodes) world.sim.network.cut(node, id);
    await checkFailover(cluster, app, 'has no leader');
    // The client cycles through the addresses as it reconnects, so it reaches the stale node again.
    for (const _ of cluster.durable) {
      await loseReplies(cluster, app);
      await world.sleep(400);
    }
    world.sim.network.heal();
  }, failsOverQuickly),

  /** The node falls silent for the client, and the operating system does not reset the connection. */
  'silent-node': clientFault(async (cluster, app, node) => {
    const { network } = cluster.world.sim;
    const { detectionMs } = network;
    network.detectionMs = MAX_FAILOVER_MS[cluster.shape.tuning] + 1_000;
    network.cut(node, app.host.name);
    network.detectionMs = detectionMs;
    await checkFailover(cluster, app, 'is silent');
    network.heal();
    network.reset(node, app.host.name);
  }, failsOverQuickly),

  /**
   * Commands that the node forwards arrive after the client has resent them elsewhere, and other nodes lag
   * behind what it has seen.
   */
  'lagging-nodes': clientFault(
    async (cluster, app, node) => {
      const { random, sim } = cluster.world;
      const ids = cluster.durable.map(({ id }) => id);
      const slow = [random.pick(ids), random.pick(ids)];
      for (const peer of ids) {
        sim.network.setDirection(node, peer, { delay: [250, 350] });
        for (const id of slow) sim.network.setDirection(peer, id, { delay: [250, 350] });
      }
      for (let i = 0; i < 6; i++) {
        await cluster.world.sleep(random.between(100, 600));
        await loseReplies(cluster, app);
      }
      for (const from of ids) for (const to of ids) sim.network.setDirection(from, to, {});
      await cluster.world.sleep(350);
    },
    ({ durable }) => durable >= 3,
  ),

  /**
   * The client's writes are applied, but the replies are lost, and all client sessions are closed before it
   * resends them.
   */
  'session-eviction': clientFault(async (cluster, app) => {
    const { world, sessions, callMs } = cluster;
    const lost = loseReplies(cluster, app, 300 + 3 * callMs);
    await world.sleep(300 + 2 * callMs);
    for (const [session, openedAt] of sessions)
      if (openedAt < world.sim.now - SESSION_OPEN_RETRY_MS && sessions.delete(session))
        memberOf(cluster.leader)?.group.closeSession?.(session);
    await lost;
  }),

  /**
   * One node alone believes that memory is full, and refuses resent writes that another node has already
   * applied.
   */
  'full-node': clientFault(
    async (cluster) => {
      const { random } = cluster.world;
      const node = random.pick(cluster.durable);
      const [member, clients] = [
        memberOf(node) as object,
        cluster.liveApps.filter(({ isMember }) => !isMember),
      ];
      Object.defineProperty(member, 'memory', { value: { full: [node.id] }, configurable: true });
      cluster.noteFullMemory(true);
      for (let i = 0; i < 20; i++) {
        await loseReplies(cluster, random.pick(clients));
        await cluster.hold(0, cluster.callMs);
      }
      Reflect.deleteProperty(member, 'memory');
      cluster.noteFullMemory(false);
    },
    ({ durable, hasMemoryLimit }) => durable >= 3 && !hasMemoryLimit,
  ),

  /**
   * A job or a write arrives while the only worker of its queue or a live query reconnects, and nothing else
   * would wake that reader.
   */
  'missed-wake': clientFault(
    (cluster, reader) => {
      const writer = cluster.world.random.pick(cluster.liveApps.filter((app) => app !== reader));
      return (cluster.deployment === null ? wakeWorker : wakeLiveQuery)(cluster, reader, writer);
    },
    // The clients from before a rolling switch have no live queries.
    (shape) =>
      canBeCalm(shape) && shape.credential === undefined && shape.service?.origin !== 'rolling switch',
  ),
};
