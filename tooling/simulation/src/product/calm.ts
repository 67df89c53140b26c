import type { App } from './app.ts';
import type { Cluster } from './cluster.ts';
import type { Shape } from './plan.ts';
import { MAX_RECOVERY_MS } from './world.ts';

const POLL_MS = 100;

/**
 * Returns true for a shape that is calm from its start, until the first fault. In the others, calls stall
 * even without a fault: tiny buffers throttle replication, or tickets expire within seconds.
 */
export function canBeCalm({ tuning, credential }: Shape): boolean {
  return tuning !== 'small' && credential !== 'ticket';
}

/**
 * Tracks whether a cluster is calm, which it is from the recovery after a fault until the next fault. Safety
 * is checked always, and liveness only in that time. A cluster has recovered when its durable members are
 * connected, and every process has had a write acknowledged.
 */
export class CalmTracker {
  /** When the cluster last recovered; infinite during a fault. */
  since = Number.POSITIVE_INFINITY;
  readonly #cluster: Cluster;
  readonly #activeFaults = new Set<object>();
  /** The processes that have made a write since the last fault began, and whether it was acknowledged. */
  #probes = new Map<App, boolean>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** The time from which the liveness checks apply; infinite while they do not. */
  get checkedSince(): number {
    return canBeCalm(this.#cluster.shape) ? this.since : Number.POSITIVE_INFINITY;
  }

  /** Returns true if the liveness checks apply to all the time from `time` on. */
  isSince(time: number): boolean {
    return this.checkedSince <= time;
  }

  /** Runs a fault. The cluster is not calm from its start until it has recovered. */
  async suspend<T>(fault: () => Promise<T>): Promise<T> {
    this.since = Number.POSITIVE_INFINITY;
    this.#probes = new Map();
    this.#activeFaults.add(fault);
    return await fault().finally(() => this.#activeFaults.delete(fault));
  }

  /** Forgets the faults that were frozen, once the operator has healed them. */
  forgetFaults(): void {
    this.#activeFaults.clear();
  }

  /** Waits until the cluster has recovered, including the processes that have just started. */
  recover(): Promise<void> {
    return this.#cluster.world.eventually('members-recover', MAX_RECOVERY_MS, () => this.#pollRecovery());
  }

  /** Notices each recovery, until the workloads' own checks begin. */
  async watch(): Promise<void> {
    for (; !this.#cluster.isChecking; await this.#cluster.world.sleep(POLL_MS)) this.#pollRecovery();
    this.since = Number.POSITIVE_INFINITY;
  }

  /** Returns what the recovery still lacks, or null. */
  #pollRecovery(): string | null {
    const { world, liveApps } = this.#cluster;
    const missing = this.#activeFaults.size > 0 ? 'a fault lasts' : this.#missingHost();
    if (missing !== null) return missing;
    for (const app of liveApps) if (!this.#probes.has(app)) void this.#sendProbeWrite(app);
    const waiting = liveApps.find((app) => this.#probes.get(app) !== true);
    if (waiting !== undefined) return `no write of ${waiting.id} succeeds`;
    if (this.since > world.sim.now) world.note('cluster', 'has recovered');
    this.since = Math.min(this.since, world.sim.now);
    return null;
  }

  #missingHost(): string | null {
    const { shape, nodes, durable, clients, apps } = this.#cluster;
    const offline = nodes.find(({ process }) => process?.member.online !== true);
    if (offline !== undefined) return `${offline.id} is offline: ${offline.process?.member.waitsFor}`;
    const down = [...(shape.isEmbedded ? nodes : []), ...clients].find(({ id }) => !apps.get(id)?.isOpen);
    if (down !== undefined) return `the application on ${down.id} does not run`;
    for (const { id, process } of durable) {
      const bonds = process?.member.group.status().bonds ?? [];
      const peer = durable.find((each) => each.id !== id && !bonds.some((bond) => bond.id === each.id));
      if (peer !== undefined) return `${id} is not connected to ${peer.id}`;
    }
    // An ephemeral member that is gone holds an upgrade back until the leader removes it.
    const version = Math.min(...nodes.map(({ process }) => process?.member.machine.version ?? 0));
    return shape.ephemeral === 0 && this.#cluster.version < version
      ? `version ${version} is not in force`
      : null;
  }

  async #sendProbeWrite(app: App): Promise<void> {
    const probes = this.#probes.set(app, false);
    if ((await app.attempt(app.probes.cell('probe').set(app.id))) === undefined)
      return void probes.delete(app);
    probes.set(app, true);
    app.readyAt = Math.min(app.readyAt, this.#cluster.world.sim.now);
  }
}
