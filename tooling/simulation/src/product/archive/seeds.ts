/**
 * The seeds `archive-N` have few writes, and many events that concern the archive: the switch of its layout,
 * gaps, wrong clocks, a copy of the data directories, and retention. They omit the two stated limits of
 * retention: no original is stopped or cut off from the archive for minutes before it has archived a state of
 * its own, and no process is copied with its memory.
 */
import { SimRandom } from '@smalti/simulator';
import { drawIndexLimits } from '../../limits/draw.ts';
import { Cluster } from '../cluster.ts';
import type { Plan } from '../plan.ts';
import { checkRecover, checkRestoredIndexes, restoreIndexes } from '../service/indexes/restores.ts';
import type { World } from '../world.ts';
import {
  auditOriginal,
  checkReplay,
  MAX_BACKUP_MS,
  pickPoint,
  restore,
  verifyBackups,
  waitForFirstBackup,
} from './backups.ts';
import { CopiedCluster, expectForkWarning } from './copied-directories.ts';
import { configure, Site } from './site.ts';

/** A leader that has lasted this long must apply retention. */
const RETENTION_DELAY_MS = 330_000;
/** A switch writes its record to the log, and then objects to these folders. */
export const SWITCH_STEPS = ['record', 'epochs', 'packs', 'manifests', 'segments'];

/** A run counts `archive seed with NAME` once if it has counted the situation on the right at all. */
export const ARCHIVE_SITUATIONS = {
  'a fork': 'archive with a fork',
  'a gap': 'gap in the log',
  'a wrong clock': 'fault wrong-clock',
  'a refused time': 'time that is refused',
  'a deleted segment': 'deleted segment',
  'a deleted checkpoint': 'deleted checkpoint',
  'a crash in the switch': 'crash in a switch',
  'a named history after a fork': 'named history after a fork',
  'a lost epoch': 'newer state that is lost-epoch',
};

/**
 * Each function starts a fresh copy of the original's data directories, and returns the sites that run
 * afterwards.
 */
const FORKS = {
  /** The copy starts some time after the snapshot. */
  async beside(original, copy) {
    await original.injectFaults(1);
    await copy.start();
    return [original, copy];
  },
  /** Both clusters start at the same instant, so their elections can have the same term, index and time. */
  async twins(original, copy) {
    // A sole voter needs no random timeout to win its election.
    for (const { cluster } of [original, copy])
      if (cluster.nodes.length === 1)
        configure(cluster, {}, { timing: { electionMinMs: 1_000, electionMaxMs: 1_001 } });
    original.stop();
    await Promise.all([original.start(), copy.start()]);
    await Promise.all([original.backUp(), copy.backUp()]);
    return [original, copy];
  },
  /** The original writes nothing by itself until the copy has applied retention. */
  async 'idle original'(original, copy) {
    await copy.start();
    await applyRetention([copy]);
    return [original, copy];
  },
  /** Only the copy archives the indexes of a gap in the original's log. */
  async 'in a gap'(original, copy) {
    await original.leaveGap(async () => {
      await copy.start();
      await copy.backUp();
      if (copy.cluster.world.random.chance(0.5)) await copy.passDays();
      copy.stop();
    });
    return [original];
  },
  /** The copy replaces the original, whose later writes stay in the archive. */
  async rollback(original, copy) {
    await original.injectFaults(1);
    await original.backUp();
    original.stop();
    await copy.start();
    return [copy];
  },
} satisfies Record<string, (original: Site, copy: Site) => Promise<Site[]>>;

export interface ArchivePlan {
  readonly fork: keyof typeof FORKS;
}

/** Draws the plan of the seed `archive-N`. Odd seeds run a service. */
export function drawArchivePlan(number: number): Plan {
  const seed = `archive-${number}`;
  const random = new SimRandom(`plan ${seed}`);
  const fork = random.pick(Object.keys(FORKS)) as ArchivePlan['fork'];
  const indexLimits = drawIndexLimits(new SimRandom(`indexes ${seed}`));
  const shape: Plan['shape'] = {
    durable: random.pick([1, 3] as const),
    ephemeral: 0,
    clients: 0,
    isEmbedded: false,
    tuning: 'default',
    hasArchive: true,
    maxDelayMs: 10,
    hasBalancer: false,
    credential: undefined,
    hasGreedyHolder: false,
    hasMemoryLimit: false,
    hasQueueControls: false,
    ...(number % 2 === 1 && { service: { isPaged: random.chance(0.3), origin: 'new', indexLimits } }),
  };
  const archive = { fork };
  return { seed, shape, workloads: [], faults: [], lanes: 1, isLiveness: false, restores: true, archive };
}

export async function runArchivePlan(world: World, { fork }: ArchivePlan): Promise<void> {
  const cluster = new Cluster(world, '', []);
  const ids = Array.from({ length: cluster.shape.durable }, (_, i) => `n${i + 1}`);
  for (const id of ids) cluster.addNode(id, ids);
  await forkAfterSwitch(cluster, fork);
  for (const [name, counted] of Object.entries(ARCHIVE_SITUATIONS))
    if (world.counts.has(counted)) world.count(`archive seed with ${name}`);
}

async function forkAfterSwitch(cluster: Cluster, fork: keyof typeof FORKS): Promise<void> {
  const { world } = cluster;
  const { random } = world;
  const retention = random.pick([{}, { archiveGenerations: 1, archiveDays: 0 }]);
  configure(cluster, { archiveEveryMs: random.pick([60_000, 900_000]), ...retention });
  const original = new Site(cluster);
  await switchLayout(original);

  // From here on, the nodes compact their logs as early as they can.
  configure(cluster, {}, { checkpoints: { keepBytes: 0 } });
  original.stop();
  await original.start();
  original.maxPauseMs = random.pick([4_000, 10_000, 30_000]);
  const faults = [
    () => original.setClocksWrong(),
    () => original.leaveGap(() => (random.chance(0.5) ? original.setClocksWrong() : original.restart())),
    () => original.injectFaults(random.below(3)),
  ];
  for (const inject of random.shuffle(faults)) await inject();
  if (fork === 'idle original') original.maxPauseMs = null;
  if (fork !== 'beside') await original.backUp();

  const copy = new Site(new CopiedCluster(cluster), original);
  const running = await FORKS[fork](original, copy);
  await Promise.all(running.map((site) => site.injectFaults(random.below(3))));
  for (const site of running) site.cluster.archiveFaults = 0;
  if (fork !== 'idle original') await applyRetention(running);
  await checkLastBackups(world, running);
  await restoreOriginal(cluster);
}

/**
 * Starts the cluster, and crashes nodes at some steps of its switch. The nodes keep their logs, so the
 * archived log must get no gap.
 */
async function switchLayout(site: Site): Promise<void> {
  const { cluster } = site;
  const { world } = cluster;
  const { random, archiveOracle } = world;
  const steps = new Set(random.shuffle(SWITCH_STEPS).slice(0, 1 + random.below(4)));
  let crashes = Promise.resolve();
  const crashAt = (step: string): void => {
    if (!steps.delete(step)) return;
    crashes = crashes.then(async () => {
      // A crash just after a log write can precede its replication, its commit or the checkpoint.
      await world.sleep(step === 'record' ? random.pick([0, 5, 20, 50]) * random.next() : 0);
      world.note('fault', `crash at the ${step} of the switch`);
      world.count(`crash at the ${step} of a switch`);
      world.count('crash in a switch');
      site.stop(site.pickNodes());
      await archiveOracle.audit();
      await world.sleep(random.between(0, 5_000));
      await site.start();
    });
  };
  site.log.onSwitchRecord = () => crashAt('record');
  archiveOracle.onStored = (key) => key.startsWith('v2/') && crashAt(key.split('/').at(-2) as string);
  await site.start();
  await waitForFirstBackup(world);
  await site.backUp();
  steps.clear();
  await crashes;
  const histories = await archiveOracle.audit();
  const ranges = histories.flatMap((each) => each.ranges);
  if (ranges.some(({ from }, i) => from.index > (ranges[i - 1]?.to.index ?? from.index) + 1))
    world.fail('backups-restore', `the switch has left a gap: ${JSON.stringify(ranges)}`);
}

/**
 * Lets the leaders last until they may delete, and lets weeks pass. The history of a cluster that has stopped
 * must lose nothing.
 */
async function applyRetention(sites: readonly Site[]): Promise<void> {
  const { world } = (sites[0] as Site).cluster;
  for (const site of sites) site.maxPauseMs = 60_000;
  await Promise.all(sites.map((site) => site.backUp()));
  const passWeeks = async (count: number): Promise<void> => {
    for (let i = 0; i < count; i++) await Promise.all(sites.map((site) => site.passDays()));
  };
  // In half of the seeds, backups expire while a new leader must still wait.
  const earlyWeeks = world.random.pick([0, 5]);
  await passWeeks(earlyWeeks);
  await world.sleep(RETENTION_DELAY_MS);
  for (const history of await world.archiveOracle.audit())
    if (!sites.some(({ log }) => history.logs.includes(log)) && world.plan.archive?.fork !== 'idle original')
      world.archiveOracle.keep(history);
  await passWeeks(7 - earlyWeeks);
  await world.archiveOracle.audit();
}

async function checkLastBackups(world: World, running: readonly Site[]): Promise<void> {
  const indexes = await Promise.all(running.map((site) => site.backUp()));
  for (const { cluster } of running) await expectForkWarning(cluster);
  for (const site of running) site.stop();
  const histories = await world.archiveOracle.audit();
  for (const [i, { log }] of running.entries()) {
    const end = histories.find(({ logs }) => logs.includes(log))?.ranges.at(-1)?.to.index ?? 0;
    if (end < (indexes[i] as number))
      world.fail('backups-restore', `the ${log.name} reports a backup of entry ${indexes[i]}, but has none`);
  }
}

/** Restores a random point on a real node, which must replay the original's commands. */
async function restoreOriginal(original: Cluster): Promise<void> {
  const { world } = original;
  // The last requests of the stopped nodes may still arrive.
  await world.sleep(MAX_BACKUP_MS);
  await verifyBackups(world);
  const point = await pickPoint(world, await auditOriginal(original));
  const restored = new Cluster(world, 'r', []);
  const node = restored.addNode('rn1', ['rn1']);
  await restoreIndexes(original, restored, point, await restore(world, point, node));
  await restored.start(node);
  await world.waitFor('members-recover', 'restored members', () => node.process?.member.online === true);
  checkReplay(original, restored, point);
  await checkRestoredIndexes(restored);
  await checkRecover(original);
}
