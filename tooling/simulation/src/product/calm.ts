import { needsVersion } from '@smalti/collections';
import type { App } from './app.ts';
import type { Cluster } from './cluster.ts';
import type { Entry } from './observed-machine.ts';
import type { Shape } from './plan.ts';
import { MAX_RECOVERY_MS } from './world.ts';

const POLL_MS = 100;
/** Group time counts as having jumped if it advances this much more than virtual time. */
const JUMP_THRESHOLD_MS = 20;
/** A lease from before the upgrade to state machine version 4 has ended after this time. */
const OLD_LEASE_MS = 10_000;

/**
 * Returns true for a shape in which calls stall even without a fault: tiny buffers throttle replication, or
 * tickets expire within seconds.
 */
function alwaysStalls({ tuning, credential }: Shape): boolean {
  return tuning === 'small' || credential === 'ticket';
}

/** Returns true for a shape that is calm from its start, until the first fault. */
export function canBeCalm(shape: Shape): boolean {
  return !alwaysStalls(shape) && shape.stallsBelowVersion === undefined;
}

/**
 * Tracks whether a cluster is calm, which it is from the recovery after a fault until the next fault. Safety
 * is checked always, and liveness only in that time. A cluster has recovered when its durable members are
 * connected, and every process has had a write acknowledged.
 */
export class CalmTracker {
  /** When the cluster last recovered; infinite during a fault. */
  since = Number.POSITIVE_INFINITY;
  /** When the first operation of state machine version 4 was applied; infinite before. */
  upgradedAt = Number.POSITIVE_INFINITY;
  /** When group time last jumped ahead under state machine version 3. Such a jump ends leases early. */
  jumpedAt = Number.NEGATIVE_INFINITY;
  readonly #cluster: Cluster;
  readonly #activeFaults = new Set<object>();
  /** The processes that have made a write since the last fault began, and whether it was acknowledged. */
  #probes = new Map<App, boolean>();
  /** How far the leader's group time was ahead of the true time at the last entry. */
  #leadMs = 0;
  /** When the calls that have waited for a newer state machine version were sent; infinite before. */
  #stallsEndedAt: number;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#stallsEndedAt = cluster.shape.stallsBelowVersion === undefined ? 0 : Number.POSITIVE_INFINITY;
  }

  /** The time from which the liveness checks apply; infinite while they do not. */
  get checkedSince(): number {
    return alwaysStalls(this.#cluster.shape)
      ? Number.POSITIVE_INFINITY
      : Math.max(this.since, this.#stallsEndedAt);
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

  /**
   * Notices jumps of group time under state machine version 3. Even a slow wall clock can cause one: while
   * the leader knows only the slow clock and its own, group time falls behind, and it jumps ahead when a
   * third node connects.
   */
  observe({ command }: Entry): void {
    const { world, shape, maxClockErrorMs } = this.#cluster;
    const { now } = world.sim;
    if (this.upgradedAt > now && command !== undefined && needsVersion(command) >= 4) this.upgradedAt = now;
    if (shape.machineVersion !== 3 || maxClockErrorMs === 0 || now > this.upgradedAt + OLD_LEASE_MS) return;
    const time = this.#cluster.groupTime;
    if (time === null) return;
    if (time - world.wallNow > this.#leadMs + JUMP_THRESHOLD_MS)
      [this.jumpedAt, this.since] = [now, Math.max(this.since, now)];
    this.#leadMs = time - world.wallNow;
  }

  /** Returns what the recovery still lacks, or null. */
  #pollRecovery(): string | null {
    const { world, shape, liveApps, callMs } = this.#cluster;
    const missing = this.#activeFaults.size > 0 ? 'a fault lasts' : this.#missingHost();
    if (missing !== null) return missing;
    if (this.#stallsEndedAt > world.sim.now && this.#cluster.version >= (shape.stallsBelowVersion ?? 0))
      this.#stallsEndedAt = Math.min(this.#stallsEndedAt, world.sim.now + callMs);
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
