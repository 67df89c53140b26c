import type { CheckpointOptions } from '@smalti/raft';
import type { SimulationOptions } from '@smalti/simulator';
import { type Account, NewTally, OldTally } from './double-tally.ts';
import { TallyCluster } from './tally-cluster.ts';

/** The options of an upgrade. */
export interface UpgradeOptions {
  readonly checkpoints?: Omit<CheckpointOptions, 'store'>;
  readonly simulation?: SimulationOptions;
  /** A deliberate bug: the new code uses its new behaviour before the new state machine version is active. */
  readonly atOnce?: boolean;
}

/** A cluster that starts with old code, and whose nodes can be restarted with new code. */
export class UpgradeCluster extends TallyCluster {
  /** The nodes that get the new code at their next start. */
  readonly upgraded = new Set<string>();
  readonly #box: { booting: string };

  constructor({ checkpoints = {}, simulation = {}, atOnce = false }: UpgradeOptions = {}) {
    const account: Account = new Map();
    const box = { booting: '' };
    const machine = (): OldTally =>
      this.upgraded.has(box.booting) ? new NewTally(account, atOnce) : new OldTally(account);
    super(checkpoints, { machine, simulation });
    this.#box = box;
  }

  override async boot(...[id, join]: Parameters<TallyCluster['boot']>): ReturnType<TallyCluster['boot']> {
    // Nodes start one at a time, so the next state machine created belongs to this node.
    this.#box.booting = id;
    return super.boot(id, join);
  }

  /** Stops a node, as `kill -9` does, and starts it with the new code. */
  async upgrade(id: string): Promise<void> {
    this.kill(id);
    this.upgraded.add(id);
    await this.boot(id);
  }

  /** For each running node, the active state machine version and the newest version that the node supports. */
  get versions(): string[] {
    return this.running.map(({ group }) => {
      const { inForce, newest } = group.status().machineVersion;
      return `${inForce}/${newest}`;
    });
  }
}

/** The result of a run with random faults. */
export interface UpgradeRun {
  readonly versions: readonly string[];
  readonly states: ReadonlySet<string>;
  readonly roots: ReadonlySet<string>;
  /** The violations: diverged replicas and failed state machines. */
  readonly troubles: readonly string[];
}

/**
 * Upgrades nodes one by one in random order while clients write, nodes crash and the network is partitioned.
 * Checkpoints are taken throughout, and old and new nodes must agree on them.
 */
export async function upgradeRun(seed: number, atOnce = false): Promise<UpgradeRun> {
  const checkpoints = { everyEntries: 15, keepBytes: 0 };
  const cluster = new UpgradeCluster({ checkpoints, simulation: { seed }, atOnce });
  const { sim } = cluster;
  const { random, network } = sim;
  const troubles: string[] = [];
  await cluster.ready();
  const word = (): string => `word ${random.below(6)}`;
  const pick = (): string => cluster.ids[random.below(3)] ?? 'n1';
  for (let round = 0; round < 40; round++) {
    for (const { group } of cluster.running) group.execute(word()).catch(() => {});
    const id = pick();
    const kind = random.below(8);
    if (kind === 0 && !cluster.upgraded.has(id)) await cluster.upgrade(id);
    else if (kind === 1) {
      cluster.kill(id);
      await cluster.boot(id);
    } else if (kind === 2) cluster.isolate(id);
    else if (kind === 3) network.heal();
    await sim.runFor(random.between(50, 1_500));
    troubles.push(...problemsOf(cluster));
  }
  network.heal();
  for (const id of cluster.ids) if (!cluster.upgraded.has(id)) await cluster.upgrade(id);
  await sim.runFor(20_000);
  for (let i = 0; i < 20; i++) cluster.running[i % 3]?.group.execute(word()).catch(() => {});
  await sim.runFor(20_000);
  troubles.push(...problemsOf(cluster));
  const members = cluster.running;
  return {
    versions: cluster.versions,
    states: new Set(members.map(({ machine }) => JSON.stringify([...machine.counts].sort()))),
    roots: new Set(members.map(({ group }) => group.checkpoints.list().at(-1)?.root ?? 'none')),
    troubles: [...new Set(troubles)],
  };
}

function problemsOf(cluster: UpgradeCluster): string[] {
  return [...cluster.members.values()].flatMap(({ id, group, faults }) => {
    const { trouble, checkpoints } = group.status();
    const all = [...faults, trouble, checkpoints?.diverged ?? null];
    return all.flatMap((text) =>
      text !== null && /fail|differ|diverge/i.test(text) ? [`${id}: ${text}`] : [],
    );
  });
}
