import type { App } from '../app.ts';
import type { Cluster } from '../cluster.ts';

/** One call that waits for a lock. */
export interface Wait {
  readonly app: App;
  readonly arrivedAt: number;
  /** False if the waiter has arrived during a fault, or before the cluster had recovered from it. */
  readonly wasCalm: boolean;
  /** The fencing tokens of waiters that arrived later but began their work earlier. */
  readonly overtakers: number[];
}

/** A waiter counts as starved once this many waiters that arrived after it have held the lock. */
const MAX_OVERTAKERS = 8;
/** How long a free lock may stay unused because one waiting process does not take its turn. */
const DEAD_WAITER_MS = 1_500;

/** Checks that the waiters of one lock get it in order of arrival, and that a free lock is granted soon. */
export class LockOrderChecker {
  readonly #cluster: Cluster;
  readonly #lockName: string;
  readonly #ttlMs: number;
  readonly #waits = new Set<Wait>();
  /**
   * When every process had learned of the last jump of group time. Arrivals are ranked by group time, so a
   * jump can reorder earlier ones.
   */
  #jumpKnownAt = 0;

  constructor(cluster: Cluster, lock: string, ttlMs: number) {
    this.#cluster = cluster;
    this.#lockName = lock;
    this.#ttlMs = ttlMs;
  }

  /** The process of the waiter that has arrived last. */
  get last(): App | undefined {
    return [...this.#waits].findLast(({ app }) => app.isAlive)?.app;
  }

  timeJumped(): void {
    this.#jumpKnownAt = this.#cluster.world.sim.now + this.#cluster.callMs;
  }

  arrive(app: App): Wait {
    const { now } = this.#cluster.world.sim;
    const wait = { app, arrivedAt: now, wasCalm: this.#cluster.calm.isSince(now), overtakers: [] };
    this.#waits.add(wait);
    return wait;
  }

  leave(wait: Wait): void {
    this.#waits.delete(wait);
  }

  /**
   * Records a grant. The order of grants is taken from their fencing tokens, because a semaphore's replies
   * may arrive in a different order.
   */
  granted(wait: Wait, token: number): void {
    this.leave(wait);
    if (wait.overtakers.some((each) => each < token))
      this.#cluster.world.fail('locks-are-fair', `a later arrival overtook ${this.#formatWait(wait)}`);
    for (const other of this.#waits) {
      if (other.arrivedAt >= wait.arrivedAt) continue;
      if (!other.app.isAlive) this.leave(other);
      else if (this.#isAhead(other, wait) && other.overtakers.push(token) === MAX_OVERTAKERS)
        this.#cluster.world.fail(
          'locks-are-fair',
          `${MAX_OVERTAKERS} later arrivals starved ${this.#formatWait(other)}`,
        );
    }
    if ([...this.#waits].some((other) => this.#queuedSince(other) < this.#cluster.world.sim.now))
      this.#cluster.world.count('grant with a line');
  }

  /** Checks that waiters are not kept waiting too long for a permit that has been free since `freeSince`. */
  checkIdle(freeSince: number): void {
    const { liveApps: apps, world } = this.#cluster;
    const waits = [...this.#waits];
    const dead = new Set(waits.filter(({ app }) => !app.isAlive).map(({ app }) => app)).size;
    const waitedSince = Math.min(...waits.map((wait) => this.#queuedSince(wait, 0)));
    const idleMs = world.sim.now - Math.max(freeSince, waitedSince, ...apps.map((app) => app.backlogUntil));
    // Allow for one more waiter: a process that stopped waiting during a fault may still be registered.
    if (idleMs > (dead + 1) * DEAD_WAITER_MS)
      this.#cluster.world.fail(
        'locks-are-fair',
        `${this.#lockName} stayed free for ${Math.round(idleMs)} ms while processes waited for it`,
      );
  }

  /**
   * Returns the time from which the waiter must be in the lock's wait queue. Registering takes at most two
   * calls. The startup of the waiter's process, or a burst of calls from that process, can delay them. After
   * a fault, the waiter may not register again until its next refresh.
   */
  #queuedSince({ app, arrivedAt }: Wait, refreshMs = this.#ttlMs): number {
    const { calm, callMs } = this.#cluster;
    const { checkedSince: calmSince } = calm;
    if (!app.isOpen) return Number.POSITIVE_INFINITY;
    const sentAt = arrivedAt < calmSince ? calmSince + refreshMs : arrivedAt;
    return Math.max(sentAt, app.readyAt, app.backlogUntil) + 2 * callMs;
  }

  /**
   * A waiter that has arrived during a fault has no known rank. Its process estimates the group time of the
   * arrival, and that estimate runs ahead while an outage stops group time. The later waiters of that process
   * queue behind it.
   */
  #isAhead(earlier: Wait, later: Wait): boolean {
    if ([...this.#waits].some(({ app, wasCalm }) => app === earlier.app && !wasCalm)) return false;
    return earlier.arrivedAt >= this.#jumpKnownAt && this.#queuedSince(earlier) < later.arrivedAt;
  }

  #formatWait({ app, arrivedAt }: Wait): string {
    return `${app.id}, which has waited for ${this.#lockName} since ${Math.round(arrivedAt)} ms`;
  }
}
