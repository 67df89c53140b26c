/**
 * These archive seeds copy a cluster while it still writes layout 1, as a rehearsal of an upgrade does, and
 * roll back the release after a switch. They have no wrong clocks, and the copy deletes nothing, because
 * layout 1 promises less about both.
 */
import { type Cluster, memberOf } from '../cluster.ts';
import { waitForNewLayout } from './backups.ts';
import { CopiedCluster } from './copied-directories.ts';
import { Site } from './site.ts';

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
    if (random.chance(0.5)) await copy.runWithoutArchive();
    await copy.start();
    // Any guess that the original has gone quiet would now seem safe.
    if (random.chance(0.5)) await copy.passDays();
    await copy.backUp();
    await copy.restart();
    await expectLayout(copy, 1);
    await world.archiveOracle.checkDefaultState();
    if (random.chance(0.5)) {
      await rollBackRelease(original);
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
    await expectLayout(original, 1);
    await requestSwitch(original);
    await world.archiveOracle.checkDefaultState();
    await rollBackRelease(original);
    original.stop();
    world.count('rollback of the release');
  },
} satisfies Record<string, (original: Site) => Promise<void>>;

async function expectLayout(site: Site, expected: 1 | 2): Promise<void> {
  await site.backUp();
  const layout = memberOf(site.cluster.leader)?.archive?.status.layout;
  if (layout !== expected)
    site.cluster.world.fail(
      'backups-restore',
      `the ${site.log.name} reports layout ${layout} instead of ${expected}`,
    );
}

async function requestSwitch(site: Site): Promise<void> {
  site.stop();
  site.requestNewLayout();
  await site.start();
  await waitForNewLayout(site.cluster.world);
  await expectLayout(site, 2);
}

/** A node that may not list the keys under `v2/` writes the objects that an older release would. */
async function rollBackRelease(site: Site): Promise<void> {
  site.stop();
  site.cluster.world.archiveOracle.refuseNewLayout(site.log);
  await site.start();
  await expectLayout(site, 1);
}
