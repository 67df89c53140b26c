/** Restarts durable members that connect first, and then take a while to load their checkpoints. */
import type { Smalti } from 'smalti';
import type { TestNode } from 'smalti/internal';
import { App } from './app.ts';
import { type Cluster, memberOf, statusOf } from './cluster.ts';
import { MAX_RECOVERY_MS, type World } from './world.ts';

/** A starting node sees checkpoints of this size, so that it defers the load of a small state. */
const LARGE_BYTES = 1024 ** 3;
/** A node reads the root of its checkpoint once before it connects, and again when its load begins. */
const LOADING_READ = 2;
/** With the default tuning, no number of checkpoints compacts so short a log. */
const MAX_CHECKPOINTS = 8;

const QUORUM_SITUATION = 'write that a loading member has stored';
const FETCH_SITUATION = 'load that a fetch has replaced';
/** The names of the situations that the scenarios count. */
export const SLOW_LOAD_SITUATIONS = [QUORUM_SITUATION, FETCH_SITUATION];

/** A start whose load waits until it is resumed. */
class HeldStart {
  readonly done: Promise<void>;
  #heldRead: (() => void) | null = null;
  #isResumed = false;

  constructor(cluster: Cluster, node: TestNode) {
    const { openStores } = node;
    node.openStores = (platform) => {
      node.openStores = openStores;
      const stores = node.openStores(platform);
      const store = stores.checkpoints;
      const [get, manifests] = [store.get.bind(store), store.manifests.bind(store)];
      const root = manifests().findLast(({ agreed }) => agreed)?.root;
      let reads = 0;
      store.manifests = () =>
        reads === 0 ? manifests().map((each) => ({ ...each, bytes: LARGE_BYTES })) : manifests();
      store.get = (name, done) => {
        if (name !== root || ++reads !== LOADING_READ || this.#isResumed) get(name, done);
        else this.#heldRead = () => get(name, done);
      };
      return stores;
    };
    this.done = cluster.start(node);
  }

  get isHeld(): boolean {
    return this.#heldRead !== null;
  }

  resume(): void {
    this.#isResumed = true;
    this.#heldRead?.();
  }
}

/** Runs three scenarios in a cluster that has recovered, while its workloads go on. */
export async function runSlowLoads(cluster: Cluster): Promise<void> {
  for (const scenario of [loadAsPartOfQuorum, loadBehindCompaction, loadEverywhere]) {
    await cluster.calm.recover();
    await takeCheckpoint(cluster);
    cluster.hasSoloFault = true;
    await cluster.world.within(
      'members-recover',
      2 * MAX_RECOVERY_MS,
      `the end of ${scenario.name}`,
      cluster.calm.suspend(() => scenario(cluster)),
    );
    cluster.hasSoloFault = false;
  }
  await cluster.calm.recover();
}

/** Takes a checkpoint of a changed state, and waits until the members have stored it. */
async function takeCheckpoint(cluster: Cluster): Promise<void> {
  const { leader, world } = cluster;
  if (leader !== undefined) await write(cluster, leader);
  await memberOf(leader)
    ?.group.checkpoints.take()
    .catch(() => {});
  await world.sleep(1_000);
}

/** Repeats a write on this node until it succeeds. */
async function write(cluster: Cluster, { id, host, process }: TestNode): Promise<void> {
  const app = new App(cluster, host, process?.api as Smalti, true);
  while ((await app.attempt(app.probes.cell('progress').set(id))) === undefined) await app.sleep(100);
}

/** Unlike `cluster.holdUntil`, it also returns after liveness mode has frozen the faults. */
async function sleepUntil(world: World, limitMs: number, holds: () => boolean): Promise<void> {
  const end = world.sim.now + limitMs;
  while (!holds() && world.sim.now < end) await world.sleep(50);
}

function followersOf(cluster: Cluster): TestNode[] {
  return cluster.world.random.shuffle(cluster.durable.filter((node) => node !== cluster.leader));
}

/** A write must succeed although the leader's quorum needs a member that has no state. */
async function loadAsPartOfQuorum(cluster: Cluster): Promise<void> {
  const { world, leader } = cluster;
  const [loading, ...others] = followersOf(cluster);
  if (leader === undefined || loading === undefined) return;
  const down = others.slice(0, Math.floor(cluster.durable.length / 2));
  cluster.crash(loading);
  const start = new HeldStart(cluster, loading);
  const isLoading = () => statusOf(leader)?.members.some((each) => each.id === loading.id && each.loading);
  await sleepUntil(world, 10_000, () => isLoading() === true);
  if (isLoading()) {
    for (const node of down) cluster.crash(node);
    await write(cluster, leader);
    world.count(QUORUM_SITUATION);
  }
  start.resume();
  await Promise.all([start.done, ...down.map((node) => cluster.revive(node))]);
}

/** A member returns after the others have compacted their logs, so that it may drop its load for a fetch. */
async function loadBehindCompaction(cluster: Cluster): Promise<void> {
  const [node] = followersOf(cluster);
  if (node === undefined) return;
  const last = statusOf(node)?.log.last ?? 0;
  cluster.crash(node);
  const isCompacted = () =>
    cluster.durable.every((each) => (statusOf(each)?.log.first ?? Infinity) > last + 1);
  for (let i = 0; i < MAX_CHECKPOINTS && !isCompacted(); i++) await takeCheckpoint(cluster);
  const start = new HeldStart(cluster, node);
  await sleepUntil(cluster.world, 5_000, () => node.process !== null);
  if (node.process !== null && start.isHeld) cluster.world.count(FETCH_SITUATION);
  start.resume();
  await start.done;
}

/** All durable members restart at once, and their loads end at different times. */
async function loadEverywhere(cluster: Cluster): Promise<void> {
  const nodes = cluster.durable;
  for (const node of nodes) cluster.crash(node);
  const restart = async (node: TestNode): Promise<void> => {
    const start = new HeldStart(cluster, node);
    await cluster.world.sleep(cluster.world.random.between(100, 5_000));
    start.resume();
    await start.done;
  };
  await Promise.all(nodes.map(restart));
}
