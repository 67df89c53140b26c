/**
 * Starts a second cluster from a disk snapshot of the first, in a network of its own but with the same
 * archive.
 */
import { nodeHasher as hasher } from '@smalti/platform-node';
import { MemorySnapshotStore, memoryStore } from '@smalti/storage-memory';
import { memoryHub } from '@smalti/transport-memory';
import type { Smalti } from 'smalti';
import { type TestHosts, TestNode } from 'smalti/internal';
import { ARCHIVE_EVERY_MS, type Cluster, findLeader, memberOf } from '../cluster.ts';
import { probesOf } from '../probes.ts';
import { FOREVER_MS, MAX_RECOVERY_MS, type World } from '../world.ts';
import { TrueLog } from './true-log.ts';

const WRITE_EVERY_MS = 250;

type Stores = ReturnType<TestNode['openStores']>;

/** A host whose disk is a snapshot of another node's. It runs under the id and the address of that node. */
class CopiedNode extends TestNode {
  readonly #createStores: TestNode['openStores'];
  readonly #disconnect: () => void;
  #stores: Stores | null = null;

  constructor({ world, deployment }: Cluster, hosts: TestHosts, { id, config, stores }: TestNode) {
    const ofArchive = Object.entries(config.settings ?? {}).filter(([name]) => name.startsWith('archive'));
    super(`copy-${id}`, hosts, {
      options: {
        ...config.options,
        ...(deployment && { machine: deployment.unobserved }),
        logger: world.createLogger(`copy-${id}`, deployment?.expectsError.bind(deployment, id)),
      },
      peers: config.peers,
      settings: { id, listen: id, ...Object.fromEntries(ofArchive) },
    });
    const { log, checkpoints } = stores as Stores;
    const groups = new Map([...log.data.groups].map(([group, state]) => [group, state.clone()]));
    const data = { ...log.data, groups, inUse: false };
    const snapshots = { ...checkpoints.data, parts: new Map(checkpoints.data.parts) };
    this.#disconnect = () => hosts.hub.kill(id);
    this.#createStores = (platform) => ({
      log: memoryStore({ ...platform, node: data.identity.node, data }),
      checkpoints: new MemorySnapshotStore({ ...platform, durable: true, data: snapshots }),
    });
  }

  override openStores(...args: Parameters<TestNode['openStores']>): Stores {
    this.#stores = this.#createStores(...args);
    return this.#stores;
  }

  override crash(): void {
    super.crash();
    this.#disconnect();
    this.#stores?.log.crash();
    this.#stores?.checkpoints.crash();
  }
}

/** The copies of all durable members of a cluster. */
export class CopiedCluster {
  readonly world: World;
  readonly nodes: readonly TestNode[];
  readonly trueLog: TrueLog;
  /** The probability of each kind of fault in a request to the archive. */
  archiveFaults = 0.02;

  constructor(original: Cluster) {
    const { world } = original;
    const hub = memoryHub({ ...world.hosts.time.portsOf(world.sim.node('network')), hasher });
    this.world = world;
    this.nodes = original.durable.map((node) => new CopiedNode(original, { ...world.hosts, hub }, node));
    this.trueLog = new TrueLog(world, 'copy', this.nodes, original.trueLog as TrueLog);
    for (const node of this.nodes) this.trueLog.follow(node);
    world.note('operator', `copies the data directories after index ${this.trueLog.points.length}`);
    world.count('fault copied directories');
  }

  get leader(): TestNode | undefined {
    return findLeader(this.nodes);
  }

  async start(node: TestNode): Promise<void> {
    const archive = this.world.archiveOracle.connect(this.trueLog);
    Object.defineProperty(archive, 'faults', { get: () => this.archiveFaults });
    this.world.note(node.id, 'starts');
    node.config = { ...node.config, settings: { ...node.config.settings, plugins: { archive } } };
    await node.start();
    node.host.onCrash(() => {
      archive.pausedUntil = FOREVER_MS;
    });
  }

  crash(node: TestNode): void {
    this.world.note(node.id, 'is killed');
    node.crash();
  }
}

/**
 * Lets a copy of all durable members write for a while, and checks that the archive and the original's leader
 * tell the two apart.
 */
export async function runCopy(cluster: Cluster): Promise<void> {
  const { world } = cluster;
  const { random, sim, archiveOracle } = world;
  await world.sleep(random.between(0, ARCHIVE_EVERY_MS));
  const copy = new CopiedCluster(cluster);
  await world.sleep(random.pick([0, 0, 3_000, 30_000]));
  for (const node of copy.nodes) await copy.start(node);
  const writeProbability = random.pick([0, 0.1, 1]);
  const hasWritten = () => archiveOracle.hasBranched(copy.trueLog, cluster.trueLog as TrueLog);
  const end = sim.now + random.between(0, 3 * ARCHIVE_EVERY_MS);
  // The faults must end, because they can break every listing of a large archive.
  const faultsEnd = sim.now + MAX_RECOVERY_MS;
  while (sim.now < end || (!hasWritten() && sim.now < faultsEnd + MAX_RECOVERY_MS)) {
    if (sim.now >= faultsEnd) copy.archiveFaults = 0;
    const smalti = random.pick(copy.nodes).process?.api as Smalti;
    if (random.chance(writeProbability))
      probesOf(smalti)
        .cell('copy')
        .set(sim.now)
        .catch(() => {});
    await world.sleep(WRITE_EVERY_MS);
  }
  for (const node of copy.nodes) copy.crash(node);
  await archiveOracle.audit();
  await expectForkWarning(cluster);
}

export function expectForkWarning(cluster: Cluster | CopiedCluster): Promise<void> {
  return cluster.world.eventually('backups-restore', MAX_RECOVERY_MS, () => {
    const warnings = memberOf(cluster.leader)?.archive?.status.warnings ?? [];
    return warnings.some((each) => each.includes('second history')) ? null : 'no leader warns of the copy';
  });
}
