import type { Member } from './member.ts';
import type { World } from './world.ts';

/** A time that is never reached. */
const NEVER = Number.POSITIVE_INFINITY;

/**
 * How long a node still counts as unhealthy after its sync strategies misbehaved. After all strategies have
 * failed, the backoff lasts at most as long as the period for which they were failing.
 */
const COOLDOWN_MS = 6_000;

/**
 * Tracks how long hosts, disks and links have been healthy. The invariants use this to decide what to expect
 * of a node. Health is sampled periodically. A fault that begins and ends between two samples is too short to
 * matter, unless it ends a process or connection.
 */
export class HealthTracker {
  readonly #world: World;
  readonly #healthyNodes = new Map<string, { readonly process: object; readonly since: number }>();
  readonly #linkHealthySince = new Map<string, number>();
  /** When each node's sync strategies last misbehaved. */
  readonly #misbehavedAt = new Map<string, number>();

  constructor(world: World) {
    this.#world = world;
    world.sim.network.onCut((a, b) => {
      this.#linkHealthySince.delete(linkKey(a, b));
    });
  }

  poll(): void {
    const { members, sim } = this.#world;
    const { now } = sim;
    for (const [i, member] of members.entries()) {
      const { id } = member;
      const { process } = member.sim;
      if (!this.#isNodeHealthy(member)) this.#healthyNodes.delete(id);
      else if (this.#healthyNodes.get(id)?.process !== process)
        this.#healthyNodes.set(id, { process, since: now });
      for (const { id: other } of members.slice(i + 1)) {
        const line = linkKey(id, other);
        if (!this.#isLinkHealthy(id, other) || !this.#isLinkHealthy(other, id))
          this.#linkHealthySince.delete(line);
        else if (!this.#linkHealthySince.has(line)) this.#linkHealthySince.set(line, now);
      }
    }
  }

  /**
   * Returns the time since which the node's process has run on a healthy host and disk, or infinity if it is
   * not doing so now.
   */
  ofNode(node: string): number {
    return this.#healthyNodes.get(node)?.since ?? NEVER;
  }

  /** Returns the time since which the link between two nodes has been healthy, or infinity if it is not. */
  ofLink(a: string, b: string): number {
    return this.#linkHealthySince.get(linkKey(a, b)) ?? NEVER;
  }

  /**
   * Returns the time since which both nodes and their link have been healthy, or infinity if any of them is
   * unhealthy.
   */
  between(a: string, b: string): number {
    return Math.max(this.ofLink(a, b), this.ofNode(a), this.ofNode(b));
  }

  /** True if no sync provider is lying. */
  get isHonest(): boolean {
    return (
      [...this.#world.faultyProviders.values()].every(({ lie }) => lie === null) &&
      !this.#world.plugins?.hasFaultyProvider
    );
  }

  /** Returns true if no fault affects the node's disk now. */
  isDiskHealthy({ sim: { disk }, diskHangs }: Member): boolean {
    const isWhole = disk.capacity === NEVER && disk.plannedFaults === 0;
    return !diskHangs && isWhole && disk.latency === this.#world.latency;
  }

  #isNodeHealthy(member: Member): boolean {
    const { id, live } = member;
    const { now } = this.#world.sim;
    if (this.#world.plugins?.faultsOf(id).misbehavior != null) this.#misbehavedAt.set(id, now);
    if (now - (this.#misbehavedAt.get(id) ?? -COOLDOWN_MS) < COOLDOWN_MS) return false;
    return live !== null && this.isDiskHealthy(member);
  }

  #isLinkHealthy(from: string, to: string): boolean {
    const { settings, sim } = this.#world;
    if (sim.network.isCut(from, to)) return false;
    const { delay, bytesPerMs, loss } = sim.network.conditionsOf(from, to);
    return loss === 0 && delay[1] <= settings.delay[1] && bytesPerMs >= settings.bytesPerMs;
  }
}

function linkKey(a: string, b: string): string {
  return a < b ? `${a} ${b}` : `${b} ${a}`;
}
