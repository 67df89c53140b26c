/**
 * These archive seeds copy a cluster while it still writes layout 1, as a rehearsal of an upgrade does, and
 * roll back the release after a switch. They have no wrong clocks, and the copy deletes nothing, because
 * layout 1 promises less about both.
 */
import { type Cluster, memberOf } from '../cluster.ts';
import { MAX_BACKUP_MS, waitForNewLayout } from './backups.ts';
import { CopiedCluster } from './copied-directories.ts';
import { Site } from './site.ts';

const REFUSAL = 'has backups in layout 1';

/** Each function takes a cluster that has backups in layout 1 only, and leaves all sites stopped. */
export const UPGRADE_FORKS = {
  /** The copy is upgraded without a request, and the operator may then give it one. */
  async 'before the upgrade'(original) {
    const { world } = original.cluster;
    const { random } = world;
    const copy = new Site(new CopiedCluster(original.cluster as Cluster), original);
    if (random.chance(0.5)) await original.backUp();
    const isRunning = random.chance(0.6);
    if (!isRunning) original.stop();
    await copy.startWithoutArchive();
    // Any guess that the original has gone quiet would now seem safe.
    if (random.chance(0.5)) await copy.passDays();
    await expectRefusal(copy);
    await world.archiveOracle.checkDefaultState();
    if (random.chance(0.5)) {
      await runOldRelease(original);
      await requestSwitch(copy);
      await world.archiveOracle.checkDefaultState();
      await original.backUp();
    }
    for (const site of [original, copy]) site.stop();
    world.count('fork before an upgrade');
  },
  /** The cluster switches, and then runs the older release again. */
  async 'older release'(original) {
    const { world } = original.cluster;
    await original.restart();
    await original.backUp();
    await requestSwitch(original);
    await world.archiveOracle.checkDefaultState();
    await runOldRelease(original);
    original.stop();
    world.count('rollback of the release');
  },
} satisfies Record<string, (original: Site) => Promise<void>>;

/** The leader must raise the alert, and a node must refuse to start while it reaches the archive. */
async function expectRefusal(site: Site): Promise<void> {
  const { cluster } = site;
  const { world, archiveFaults } = cluster;
  cluster.archiveFaults = 0;
  await world.eventually('backups-restore', MAX_BACKUP_MS, () => {
    const error = memberOf(cluster.leader)?.archive?.status.error;
    return error?.includes(REFUSAL) ? null : `the ${site.log.name} reports ${error}`;
  });
  site.stop();
  for (const node of cluster.nodes) {
    const result = await cluster.start(node).catch(({ message }: Error) => message);
    if (!result?.includes(REFUSAL)) world.fail('backups-restore', `${node.id} is not refused: ${result}`);
  }
  site.stop();
  cluster.archiveFaults = archiveFaults;
}

async function requestSwitch(site: Site): Promise<void> {
  site.stop();
  site.requestNewLayout();
  await site.start();
  await waitForNewLayout(site.cluster.world);
  await site.backUp();
}

async function runOldRelease(site: Site): Promise<void> {
  site.stop();
  (site.cluster as Cluster).writesOldLayout = true;
  await site.start();
  await site.backUp();
}
