import type { App, AppCluster } from './app-cluster.ts';

/** One call that waits for a lock. */
export interface Wait {
  readonly app: App;
  readonly arrivedAt: number;
  /** The fencing tokens of later arrivals whose work began first. */
  readonly overtakers: number[];
}

/** A waiter is starved when this many later arrivals have had the lock. */
const MAX_OVERTAKERS = 8;
/** The time for which one process that does not take its turn may keep a free lock from the others. */
const DEAD_WAITER_MS = 1_500;

/** Checks that the waiters of one lock get it in order of arrival, and that a free lock is granted soon. */
export class LockOrder {
  readonly #cluster: AppCluster;
  readonly #lock: string;
  readonly #ttlMs: number;
  readonly #waits = new Set<Wait>();

  constructor(cluster: AppCluster, lock: string, ttlMs: number) {
    this.#cluster = cluster;
    this.#lock = lock;
    this.#ttlMs = ttlMs;
  }

  /** The process of the waiter that has arrived last. */
  get last(): App | undefined {
    return [...this.#waits].findLast(({ app }) => app.isAlive)?.app;
  }

  arrive(app: App): Wait {
    const wait = { app, arrivedAt: this.#cluster.sim.now, overtakers: [] };
    this.#waits.add(wait);
    return wait;
  }

  leave(wait: Wait): void {
    this.#waits.delete(wait);
  }

  /** Tokens give the order of the grants: the answers of a semaphore may arrive in another. */
  granted(wait: Wait, token: number): void {
    this.leave(wait);
    if (wait.overtakers.some((each) => each < token))
      this.#cluster.report(`a later arrival overtook ${this.#describe(wait)}`);
    for (const other of this.#waits) {
      if (other.arrivedAt >= wait.arrivedAt) continue;
      if (!other.app.isAlive) this.leave(other);
      else if (this.#inLineSince(other) < wait.arrivedAt && other.overtakers.push(token) === MAX_OVERTAKERS)
        this.#cluster.report(`${MAX_OVERTAKERS} later arrivals starved ${this.#describe(other)}`);
    }
    if ([...this.#waits].some((other) => this.#inLineSince(other) < this.#cluster.sim.now))
      this.#cluster.count('grants with a line');
  }

  /** Called while a permit has been free since `freeSince`. */
  checkIdle(freeSince: number): void {
    const { apps, sim } = this.#cluster;
    const waits = [...this.#waits];
    const dead = new Set(waits.filter(({ app }) => !app.isAlive).map(({ app }) => app)).size;
    const waitedSince = Math.min(...waits.map((wait) => this.#inLineSince(wait, 0)));
    const idleMs = sim.now - Math.max(freeSince, waitedSince, ...apps.map((app) => app.backlogUntil));
    // A process that has left the line during a fault may still be registered as well.
    if (idleMs > (dead + 1) * DEAD_WAITER_MS)
      this.#cluster.report(
        `${this.#lock} stayed free for ${Math.round(idleMs)} ms while processes waited for it`,
      );
  }

  /**
   * Returns the time from which the group must know of the waiter. Its request takes two calls at most, and waits for the start and the
   * bursts of its own process. After a fault it may take until its next refresh to register again. Machine version 3 has no line.
   */
  #inLineSince({ app, arrivedAt }: Wait, refreshMs = this.#ttlMs): number {
    const { calmSince, upgradedAt, callMs } = this.#cluster;
    if (!app.isOpen) return Number.POSITIVE_INFINITY;
    const sentAt = Math.max(
      arrivedAt < calmSince ? calmSince + refreshMs : arrivedAt,
      upgradedAt + this.#ttlMs,
    );
    return Math.max(sentAt, app.readyAt, app.backlogUntil) + 2 * callMs;
  }

  #describe({ app, arrivedAt }: Wait): string {
    return `${app.name}, which has waited for ${this.#lock} since ${Math.round(arrivedAt)} ms`;
  }
}
