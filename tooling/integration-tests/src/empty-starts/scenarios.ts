/**
 * Scenarios in which complete nodes with an archive lose their disks, on virtual time. Each throws an error
 * that names the broken rule.
 */
import type { ArchiveObject, Discovery, SmaltiError } from '@smalti/core';
import { MemoryArchive } from '@smalti/storage-memory';
import { check } from '../scripted-cluster.ts';
import { TallyMachine } from '../tally-machine.ts';
import { type Settings, WholeCluster } from '../whole-cluster.ts';

/** Longer than the wait for an existing cluster, and than the time limit of the listing. */
const START_MS = 45_000;
const SERVES_EMPTY_STATE = 'an empty cluster has started beside the backups';

/** An archive whose listings wait while it is paused, and fail while it is down. */
class UnsteadyArchive extends MemoryArchive {
  isDown = false;
  pause: Promise<void> | null = null;
  pausedListings = 0;

  override async *list(prefix: string, signal: AbortSignal): AsyncGenerator<ArchiveObject, void> {
    if (this.isDown) throw new Error('the store is down');
    if (this.pause !== null) {
      this.pausedListings++;
      await this.pause;
    }
    yield* super.list(prefix, signal);
  }
}

class ArchivingCluster extends WholeCluster<string, string, number, TallyMachine> {
  readonly archive = new UnsteadyArchive();

  constructor(seed: number, size: number) {
    super({ seed, size, machine: () => new TallyMachine(), checksEarlierBackups: true });
  }

  override boot(id: string, more: Settings = {}) {
    return super.boot(id, { ...more, plugins: { archive: this.archive, ...more.plugins } });
  }

  get clusterIds(): string[] {
    return [...new Set(this.running.flatMap(({ group }) => group.status().cluster ?? []))];
  }

  /** The fatal errors of the nodes' newest processes. */
  get refusals(): string {
    return [...this.members.values()].flatMap(({ faults }) => faults).join('\n');
  }

  async writeAndBackUp(): Promise<void> {
    const { group } = await this.untilLeader();
    await group.execute('invoice');
    const manifest = new RegExp(`${group.status().cluster}/.*/manifests/`);
    const hasBackup = () => [...this.archive.objects.keys()].some((key) => manifest.test(key));
    await this.until('the first backup', hasBackup, 60_000);
  }

  /** Restarts every node with an empty disk, and waits until they have formed a cluster or been refused. */
  async loseAllDisks(settings: Settings = {}): Promise<void> {
    for (const id of this.ids) this.wipe(id);
    for (const id of this.ids) await this.boot(id, settings);
    await this.runUntil(() => this.clusterIds.length > 0 || this.refusals !== '', START_MS);
  }

  checkRefused(reason: RegExp): void {
    check(this.clusterIds.length === 0, SERVES_EMPTY_STATE);
    check(reason.test(this.refusals), `the refusal is missing or wrong: ${this.refusals}`);
  }

  discovery(): Discovery {
    return {
      descriptor: { name: 'list', version: '1.0.0', contract: 'discovery', contractVersion: 1 },
      lookup: async () => this.ids,
    };
  }
}

/** Returns a scenario that begins with a cluster which has made a backup. */
function withBackups(size: number, scenario: (cluster: ArchivingCluster) => Promise<void>) {
  return (seed: number): Promise<void> =>
    new ArchivingCluster(seed, size).run(async (cluster) => {
      await cluster.ready();
      await cluster.writeAndBackUp();
      await scenario(cluster);
    });
}

function confirmationIn(refusal: string): Settings {
  return { confirmEmptyStart: /empty-[0-9a-f]+/.exec(refusal)?.[0] };
}

export const SCENARIOS = {
  'nodes that have lost all disks need a new confirmation for each empty cluster': withBackups(
    3,
    async (cluster) => {
      await cluster.loseAllDisks();
      cluster.checkRefused(/^ALREADY_BORN: .*smalti restore/);
      const confirmation = confirmationIn(cluster.refusals);
      await cluster.loseAllDisks(confirmation);
      await cluster.writeAndBackUp();
      // The confirmation stays in the manifest.
      for (const id of cluster.ids) cluster.kill(id);
      for (const id of cluster.ids) await cluster.boot(id, confirmation);
      await cluster.untilLeader();
      await cluster.loseAllDisks(confirmation);
      cluster.checkRefused(/does not confirm these backups/);
    },
  ),

  'a node does not bootstrap while its archive is down': withBackups(1, async (cluster) => {
    cluster.archive.isDown = true;
    await cluster.loseAllDisks();
    cluster.checkRefused(/^ARCHIVE_FAILED: .*timed out after 30000 ms.*the store is down/);
  }),

  'nodes restart and replace a lost disk while their archive is down': withBackups(3, async (cluster) => {
    const [original] = cluster.clusterIds;
    cluster.archive.isDown = true;
    for (const id of cluster.ids) await cluster.restart(id);
    await cluster.untilLeader();
    cluster.wipe('n1');
    const { group } = await cluster.boot('n1');
    await cluster.until('n1 has joined', () => group.status().cluster === original, 5_000);
  }),

  'a node joins a member that makes contact during the listing': withBackups(3, async (cluster) => {
    const [original] = cluster.clusterIds;
    for (const id of cluster.ids) cluster.kill(id);
    cluster.wipe('n1');
    let resume = (): void => {};
    cluster.archive.pause = new Promise((resolve) => {
      resume = resolve;
    });
    const { group } = await cluster.boot('n1', { bootstrap: true, peers: {} });
    await cluster.until('n1 lists the archive', () => cluster.archive.pausedListings > 0);
    for (const id of ['n2', 'n3']) await cluster.boot(id);
    await cluster.until('n1 is connected', () => group.status().bonds.length > 0);
    resume();
    await cluster.sleep(10_000);
    check(
      cluster.refusals === '' && group.status().cluster === original,
      `n1 has not joined: ${cluster.refusals}`,
    );
  }),

  'init is refused beside backups, and the nodes keep waiting': withBackups(3, async (cluster) => {
    const discovering = { peers: {}, voters: 3, plugins: { discovery: cluster.discovery() } };
    const init = () => cluster.member('n3').group.members.init();
    await cluster.loseAllDisks(discovering);
    const refusal = await init().catch((error: SmaltiError) => `${error.code}: ${error.message}`);
    check(cluster.clusterIds.length === 0, SERVES_EMPTY_STATE);
    check(refusal.startsWith('ALREADY_BORN') && cluster.refusals === '', `init ended with ${refusal}`);
    await cluster.loseAllDisks({ ...discovering, autoInit: true });
    cluster.checkRefused(/^ALREADY_BORN/);
    await cluster.loseAllDisks({ ...discovering, ...confirmationIn(refusal) });
    await init();
    await cluster.untilLeader();
  }),
};

export type ScenarioName = keyof typeof SCENARIOS;
