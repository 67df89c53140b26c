import { type App, AppCluster, type BackendName, settingsOf, type Workload } from './app-cluster.ts';
import { CLIENT_DISRUPTIONS } from './client-disruptions.ts';
import { HistoryWorkload } from './histories.ts';
import { JobFeatureWorkload } from './job-features.ts';
import { JobLimitWorkload } from './job-limits.ts';
import { JobWorkload } from './jobs.ts';
import { LockWorkload } from './locks.ts';
import { TransactionWorkload } from './transactions.ts';
import { WatchWorkload } from './watches.ts';

const WORKLOADS = {
  histories: (cluster) => new HistoryWorkload(cluster),
  locks: (cluster) => new LockWorkload(cluster),
  transactions: (cluster) => new TransactionWorkload(cluster),
  jobs: (cluster) => new JobWorkload(cluster),
  jobLimits: (cluster) => new JobLimitWorkload(cluster),
  jobFeatures: (cluster) => new JobFeatureWorkload(cluster),
  watches: (cluster) => new WatchWorkload(cluster),
} satisfies Record<string, (cluster: AppCluster) => Workload>;

export type WorkloadName = keyof typeof WORKLOADS;

/** The result of one run. */
export interface Report {
  /** The invariants that were violated. */
  readonly problems: readonly string[];
  readonly counts: Readonly<Record<string, number>>;
  /** The disruptions with their virtual times, one per line. */
  readonly story: string;
}

/** Injects a fault into a process, and returns a description of it. */
type Disruption = (cluster: AppCluster, app: App) => Promise<string>;

/** Waits for a time that may be shorter or longer than a lease. */
function sleepRandomly({ sim }: AppCluster): Promise<void> {
  return sim.runFor(sim.random.between(300, 3_000));
}

async function closeAndRestart(cluster: AppCluster, app: App, timeoutMs: number): Promise<string> {
  await cluster.close(app, timeoutMs, cluster.sim.random.between(0, 2_000));
  await cluster.boot(app.member.id);
  return `${app.name} closed with a timeout of ${timeoutMs} ms`;
}

const DISRUPTIONS: readonly Disruption[] = [
  (cluster, app) => closeAndRestart(cluster, app, 20_000),
  (cluster, app) => closeAndRestart(cluster, app, cluster.sim.random.pick([0, 50, 300])),
  async (cluster, app) => {
    const { sim } = cluster;
    const [calledAt, count] = [sim.now, 2_000 + sim.random.below(2_000)];
    const map = app.smalti.map<number>('burst');
    const readShare = sim.random.pick([0, 0.5, 0.9, 1]);
    const call = (i: number) => (i % 100 < 100 * readShare ? map.get('key') : map.set('key', i));
    const [error] = (await cluster.resultOf('a burst', app.burst(count, call))) ?? [];
    if (error !== undefined) cluster.checkFailure(app, 'a call of a burst', calledAt, error);
    if (sim.now > calledAt + 1_000) cluster.count('bursts longer than a second');
    return `${app.name} made ${count} calls at once`;
  },
  async (cluster, { name, member }) => {
    cluster.disturb();
    cluster.kill(member.id);
    await sleepRandomly(cluster);
    await cluster.boot(member.id);
    return `${name} was killed`;
  },
  async (cluster, { name, member, client }) => {
    const pausedAt = cluster.sim.now;
    cluster.disturb();
    member.sim.pause();
    await sleepRandomly(cluster);
    if (client !== null) client.sleptMs += cluster.sim.now - pausedAt;
    member.sim.resume();
    return `${name} was paused`;
  },
  async (cluster, { name, member }) => {
    cluster.disturb();
    cluster.isolate(member.id);
    await sleepRandomly(cluster);
    cluster.heal();
    return `${name} was cut off`;
  },
  async (cluster) => {
    cluster.disturb();
    const { id, group } = await cluster.untilLeader();
    await cluster.resultOf(
      'a leader change',
      group.members.transfer().catch(() => {}),
    );
    return `${id} handed leadership over`;
  },
  async (cluster, { name, member }) => {
    cluster.disturb();
    cluster.isolate(member.id);
    await cluster.waitFor('another leader', () => (cluster.leader ?? member) !== member);
    // Take two checkpoints, because the log is kept back to the second-newest checkpoint.
    for (let i = 0; i < 2; i++) {
      await cluster.sim.runFor(400);
      const { group } = await cluster.untilLeader();
      await cluster.resultOf(
        'a checkpoint',
        group.checkpoints.take().catch(() => {}),
      );
    }
    await cluster.sim.runFor(400);
    cluster.heal();
    return `${name} was cut off while the log was compacted`;
  },
];

/** Restarts one process after the other with the newest code. */
async function upgrade(cluster: AppCluster): Promise<string> {
  cluster.codeVersion = 4;
  for (const app of cluster.apps) {
    await cluster.recover();
    await closeAndRestart(cluster, app, 1_000);
  }
  cluster.count('upgrades');
  return 'the group was upgraded to machine version 4';
}

function targetOf({ sim, apps, leader, workload }: AppCluster): App {
  const { random } = sim;
  const chosen = random.chance(0.6) ? workload.target : apps.find((app) => app.member === leader);
  return chosen?.isAlive && random.chance(0.85) ? chosen : random.pick(apps);
}

/** Runs a workload under every disruption once, in random order, and stops at the first problem. Equal seeds give equal reports. */
export async function runRounds(
  name: WorkloadName,
  seed: number,
  backend: BackendName = 'members',
): Promise<Report> {
  const cluster = await new AppCluster(seed, WORKLOADS[name], backend).start();
  const { sim, workload, problems, counts } = cluster;
  const troubles = sim.random.shuffle<Disruption>([
    ...DISRUPTIONS,
    ...(backend === 'clients' ? CLIENT_DISRUPTIONS : []),
    ...(workload.troubles ?? []),
  ]);
  if (settingsOf(seed).upgrades) troubles.splice(troubles.length / 2, 0, upgrade);
  const story: string[] = [];
  for (const trouble of troubles) {
    // Some disruptions hit a cluster that has not recovered from the last fault.
    if (story.length === 0 || cluster.isCalmSince(sim.now) || sim.random.chance(0.75)) {
      await cluster.recover();
      await sim.runFor(sim.random.between(1_000, 4_000));
    }
    await workload.prepare?.();
    if (problems.size > 0) break;
    const beganAt = Math.round(sim.now);
    const what = await trouble(cluster, targetOf(cluster));
    story.push(`${beganAt} to ${Math.round(sim.now)} ms: ${what}`);
  }
  await cluster.recover();
  if (problems.size === 0) await workload.finish();
  for (const { id, faults } of cluster.members.values())
    for (const fault of faults) cluster.report(`${id} stopped: ${fault}`);
  return { problems: [...problems], counts, story: story.join('\n') };
}
