import { decodeMessage, type GroupMessage } from '@smalti/wire';
import { check } from '../scripted-cluster.ts';
import { UpgradingCluster } from './upgrading-cluster.ts';

/** A run with this interval takes no checkpoint, so each start replays the whole log. */
const NO_CHECKPOINTS = 1_000_000;

async function startOld(seed: number, size = 3, checkpointEntries?: number): Promise<UpgradingCluster> {
  const cluster = new UpgradingCluster(seed, size, checkpointEntries);
  for (const id of cluster.ids) cluster.oldIds.add(id);
  return await cluster.ready();
}

function dropMessages({ tap }: UpgradingCluster, ...types: GroupMessage['type'][]): void {
  tap.arrive = (deliver, _, bytes) => {
    if (!types.includes(decodeMessage(bytes).body.type)) deliver();
  };
}

/** Crashes or cuts off a node under load, for long enough that it may need a checkpoint. */
async function disturb(cluster: UpgradingCluster): Promise<void> {
  const { random } = cluster.sim;
  const id = random.chance(0.5) ? (cluster.leader?.id ?? 'n1') : random.pick(cluster.ids);
  const isCrash = random.chance(0.5);
  if (isCrash) cluster.crash(id);
  else cluster.isolate(id);
  await cluster.load(random.below(80));
  if (isCrash) await cluster.boot(id);
  else cluster.heal();
}

async function settle(cluster: UpgradingCluster): Promise<void> {
  await cluster.sim.runFor(3_000);
  cluster.checkProblems();
  await cluster.untilLeader();
  await cluster.converge();
  cluster.checkProblems();
}

async function checkRefused(cluster: UpgradingCluster, id: string, by: readonly string[]): Promise<void> {
  const isConnected = () =>
    cluster
      .member(id)
      .group.status()
      .bonds.some((bond) => by.includes(bond.id));
  check(!(await cluster.runUntil(isConnected, 3_000)), `the older node ${id} was let in`);
}

/** Each scenario returns the cluster that it has run. */
export const SCENARIOS = {
  'no replica differs in a rolling upgrade with rollbacks, on replay, or after a recovery': async (seed) => {
    const cluster = await startOld(seed, seed % 2 === 0 ? 4 : 3, seed % 3 === 0 ? NO_CHECKPOINTS : undefined);
    await cluster.restartFromUnactivatedLog(15);
    const { random } = cluster.sim;
    while (cluster.oldIds.size > 0) {
      await cluster.load(20);
      const upgraded = cluster.ids.filter((id) => !cluster.oldIds.has(id));
      if (upgraded.length > 0 && random.chance(0.3)) await cluster.restartAs(random.pick(upgraded), 'old');
      else await cluster.restartAs(random.pick([...cluster.oldIds]), 'new');
      await cluster.load(random.below(20));
      await disturb(cluster);
    }
    await cluster.untilActivated();
    for (let round = 0; round < 3; round++) await disturb(cluster);
    for (const id of cluster.ids) await cluster.restartAs(id, 'new');
    await cluster.load(30);
    await settle(cluster);
    await cluster.recover('n1');
    await cluster.load(30);
    await settle(cluster);
    return cluster;
  },

  'a leader logs the base activation before its first command, although a member is absent': async (seed) => {
    const cluster = await new UpgradingCluster(seed, 3, NO_CHECKPOINTS).ready();
    await cluster.restartFromUnactivatedLog(15, ['n3']);
    await cluster.load(60);
    await settle(cluster);
    check(cluster.activationOf('n1') === 6, 'the group has the wrong activation');
    await cluster.boot('n3');
    await cluster.untilActivated();
    await cluster.load(10);
    await settle(cluster);
    return cluster;
  },

  'a new group begins with the newest activation only if all its founders are upgraded': async (seed) => {
    const cluster = new UpgradingCluster(seed, 3, NO_CHECKPOINTS);
    if (seed % 2 === 0) cluster.firstActivation = 7;
    else cluster.oldIds.add('n3');
    await cluster.start();
    await cluster.sim.runFor(3_000);
    await cluster.load(30);
    const { bonds, activation } = (await cluster.untilLeader()).group.status();
    check(bonds.length === 2, 'a founder was left out');
    check(activation.inForce === cluster.firstActivation, 'the group has the wrong activation');
    await settle(cluster);
    if (cluster.oldIds.size === 0) await cluster.recover('n1');
    await cluster.load(10);
    return cluster;
  },

  'an absent learner and a member without a state delay the activation': async (seed) => {
    const cluster = await startOld(seed, 4);
    cluster.crash('n4');
    for (const id of ['n1', 'n2', 'n3']) await cluster.restartAs(id, 'new');
    await settle(cluster);
    const blockers = () => String(cluster.leader?.group.status().activation.blockedBy);
    check(blockers() === 'n4', `the status names ${blockers()}, not the absent learner`);
    // A member sends its first report when it has loaded its state.
    dropMessages(cluster, 'checkpoint-report');
    await cluster.restartAs('n4', 'new');
    await settle(cluster);
    check(cluster.activationOf('n1') === 6, 'the activation has not waited for a report');
    dropMessages(cluster);
    await cluster.restartAs('n4', 'new');
    await cluster.untilActivated();
    return cluster;
  },

  'a node refuses an older peer once it has stored the activation, committed or not': async (seed) => {
    const cluster = await startOld(seed);
    for (const id of ['n1', 'n2']) await cluster.restartAs(id, 'new');
    cluster.crash('n3');
    await settle(cluster);
    const { id: leader, group } = await cluster.untilLeader();
    const { last } = group.status().log;
    dropMessages(cluster, 'append');
    await cluster.restartAs('n3', 'new');
    await cluster.until('the leader has logged it', () => group.status().log.last > last);
    await cluster.sim.runFor(50);
    await cluster.restartAs('n3', 'old');
    await checkRefused(cluster, 'n3', [leader]);
    dropMessages(cluster);
    cluster.crash('n3');
    cluster.oldIds.clear();
    await cluster.boot('n3');
    await cluster.untilActivated();

    // Only the checkpoints have the activation after this.
    await cluster.load(100);
    await settle(cluster);
    await cluster.restartAs('n3', 'old');
    for (const id of ['n1', 'n2']) await cluster.restartAs(id, 'new');
    await checkRefused(cluster, 'n3', ['n1', 'n2']);
    return cluster;
  },

  'a node that was recovered before the activation waits for its older peers': async (seed) => {
    const cluster = await startOld(seed);
    await cluster.load(30);
    await cluster.restartAs('n1', 'new');
    await settle(cluster);
    await cluster.recover('n1', ['n2', 'n3']);
    await settle(cluster);
    check(cluster.activationOf('n1') === 6, 'the recovered node has locked its older peers out');
    for (const id of ['n2', 'n3']) await cluster.boot(id);
    await cluster.until('all are voters', () => cluster.running.every(({ group }) => group.status().voter));
    await cluster.load(30);
    await settle(cluster);
    return cluster;
  },
} satisfies Record<string, (seed: number) => Promise<UpgradingCluster>>;

export type ScenarioName = keyof typeof SCENARIOS;
