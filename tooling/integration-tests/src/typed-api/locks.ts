import type { Held } from '@smalti/collections';
import { SmaltiError } from '@smalti/core';
import { type App, type AppCluster, BaseWorkload, type Entry, type Workload } from './app-cluster.ts';
import { type Grant, LockLedger } from './lock-ledger.ts';
import { LockOrder } from './lock-order.ts';

interface LockSpec {
  readonly name: string;
  readonly ttlMs: number;
  readonly permits: number;
  /** The number of callers that contend for this lock in each process. It is 0 for the election, which uses `elect` instead. */
  readonly callers: number;
}

const LOCKS: readonly LockSpec[] = [
  { name: 'mutex', ttlMs: 1_000, permits: 1, callers: 2 },
  { name: 'semaphore', ttlMs: 1_000, permits: 2, callers: 1 },
  // With this TTL, a dead waiter's registration would outlast a test round unless it is evicted.
  { name: 'long lease', ttlMs: 4_000, permits: 1, callers: 1 },
  { name: 'election', ttlMs: 1_000, permits: 1, callers: 0 },
];
const UNAWAITED = 'unawaited';

interface LockState extends LockSpec {
  readonly order: LockOrder;
  /** When the log last granted a permit or released one. */
  changedAt: number;
  /** The highest fencing token that an external resource has seen. */
  fence: number;
  /** When each process last began work under the lock. */
  readonly workedAt: Map<App, number>;
}

/** Work that runs under a lock. */
interface Work {
  readonly app: App;
  readonly lock: LockState;
  readonly held: Held;
  readonly beganAt: number;
}

/** Every process contends for a mutex, a semaphore and an election, through `run`, `acquire`, `tryAcquire` and `elect`. */
export class LockWorkload extends BaseWorkload implements Workload {
  readonly promise = 'one-lock-holder';
  readonly troubles = [() => this.#setClocks(), () => this.#advanceClocks(), () => this.#killWaiter()];
  readonly #locks: readonly LockState[];
  readonly #ledger: LockLedger;
  readonly #apps = new Map<string, App>();
  /** Keyed by fencing token. */
  readonly #works = new Map<number, Work>();
  readonly #grantedAt = new Map<number, number>();
  readonly #released = new Set<number>();

  constructor(cluster: AppCluster) {
    super(cluster);
    this.#locks = LOCKS.map((spec) => {
      const order = new LockOrder(cluster, spec.name, spec.ttlMs);
      return { ...spec, order, changedAt: 0, fence: 0, workedAt: new Map() };
    });
    this.#ledger = new LockLedger({
      report: (problem) => cluster.report(problem),
      granted: (grant) => this.#granted(grant),
      ended: (grant, how) => this.#ended(grant, how),
    });
  }

  get target(): App | undefined {
    return [...this.#works.values()].findLast(({ app, lock }) => app.isAlive && lock.permits === 1)?.app;
  }

  start(app: App): void {
    this.#apps.set(app.id, app);
    for (const lock of this.#locks) {
      const options = { ttlMs: lock.ttlMs, note: app.id };
      if (lock.callers === 0)
        this.cluster.spawn(app, () =>
          app.smalti.elect(lock.name, (held) => this.#work(app, lock, held), options),
        );
      for (let i = 0; i < lock.callers; i++) this.cluster.spawn(app, () => this.#contend(app, lock));
    }
  }

  observe(entry: Entry): void {
    const { command } = entry;
    for (const { name, permits, order, changedAt } of command?.op === 'hset' ? [] : this.#locks)
      if (this.#ledger.holdersOf(name) < permits) order.checkIdle(changedAt);
    this.#ledger.observe(entry);
    // Check only for writes that are applied after a release. A write can also be applied after its lease has expired, but `#ended`
    // reports that case, unless a fault explains it.
    if (
      command?.op === 'hset' &&
      command.key === UNAWAITED &&
      this.#released.has(Number(command.items[0]?.[1]))
    )
      this.cluster.report('an unawaited write was applied after its lock had been released');
  }

  checkClose(app: App, hasResolved: boolean): void {
    for (const { lock, held } of [...this.#works.values()].filter((work) => work.app === app)) {
      if (!held.signal.aborted) this.cluster.report(`close() did not abort the signal of ${lock.name}`);
      if (!hasResolved) this.cluster.count('locks held at a close');
      else if (!app.hasTimedOut && !(lock.callers > 0 && held.lostSignal.aborted))
        this.cluster.report(`close() did not wait for the work under ${lock.name}`);
      else if (!held.lostSignal.aborted) this.cluster.report(`close() timed out without aborting lostSignal`);
    }
  }

  async finish(): Promise<void> {
    const { sim, liveApps: apps } = this.cluster;
    const { now } = sim;
    await this.cluster.waitFor('every process to get every lock', () =>
      this.#locks.every(({ workedAt }) => apps.every((app) => (workedAt.get(app) ?? 0) > now)),
    );
  }

  async #contend(app: App, state: LockState): Promise<void> {
    const { random } = this.cluster.sim;
    const { name, ttlMs, permits, order } = state;
    const lock = app.smalti.lock(name, { ttlMs, permits, note: app.id });
    for (
      await app.sleep(random.pick([0, 20]));
      app.isOpen;
      await app.sleep(random.between(0, random.chance(0.3) ? 1_500 : 50))
    ) {
      const wait = order.arrive(app);
      const work = (held: Held): Promise<void> => {
        order.granted(wait, held.token);
        return this.#work(app, state, held);
      };
      const how = random.pick(['run', 'run', 'acquire', 'try', 'hurry'] as const);
      try {
        if (how === 'run') await lock.run(work);
        else {
          const options = how === 'hurry' ? { timeoutMs: random.between(1, 800) } : {};
          const held = await (how === 'try' ? lock.tryAcquire() : lock.acquire(options));
          if (held !== undefined) await work(held).finally(() => held.release());
        }
      } catch (error) {
        if (!(error instanceof SmaltiError)) throw error;
        if (how !== 'hurry') this.cluster.checkFailure(app, `${how} of ${name}`, wait.arrivedAt, error);
      }
      order.leave(wait);
    }
  }

  /**
   * Runs work under a lock. Some work takes longer than the TTL. Only some work stops when its signal aborts, and even that work still
   * needs the API afterwards.
   */
  async #work(app: App, lock: LockState, held: Held): Promise<void> {
    const cluster = this.cluster;
    const { random } = cluster.sim;
    const work = { app, lock, held, beganAt: cluster.sim.now };
    this.#begin(work);
    const obeys = random.chance(0.4);
    for (let left = random.chance(0.25) ? 6 : 1; left > 0 && !(obeys && held.signal.aborted); left--) {
      await app.sleep(random.between(0, 600));
      this.#writeFenced(work);
      if (random.chance(0.3)) await this.#transact(work);
    }
    if (app.closedAt > work.beganAt && !app.isOpen) await this.#drain(work);
    if (lock.name === 'mutex' && app.isOpen && random.chance(0.3)) {
      const map = app.smalti.map<number>(UNAWAITED);
      void app.burst(random.chance(0.15) ? 600 : 40, () => map.set('token', held.token));
      cluster.count('holders with unawaited writes');
    }
    this.#works.delete(held.token);
  }

  #begin(work: Work): void {
    const cluster = this.cluster;
    const { app, lock, held, beganAt } = work;
    cluster.count('grants');
    lock.workedAt.set(app, beganAt);
    this.#works.set(held.token, work);
    const holders = [...this.#works.values()].filter((each) => each.lock === lock && this.#believes(each));
    if (holders.length > lock.permits)
      cluster.report(`${holders.map(({ app }) => app.id).join(' and ')} work under ${lock.name} at once`);
    held.lostSignal.addEventListener('abort', () => {
      cluster.count('lost locks');
      if (this.#mustKeep(app, lock, beganAt)) cluster.report(`${app.id} lost ${lock.name} without a fault`);
    });
  }

  /**
   * True if the work is running and has not learned that its lock was lost. Before state machine version 4, a jump of group time ends
   * leases early.
   */
  #believes({ app, lock, held }: Work): boolean {
    const { sim, jumpedAt } = this.cluster;
    if (!app.isRunning || sim.now < jumpedAt + lock.ttlMs) return false;
    try {
      held.check();
    } catch {
      // Ignore the error. `check()` is called only to bring `lostSignal` up to date after a pause.
    }
    return !held.lostSignal.aborted;
  }

  /** True if a lease must not end now, because neither a fault nor a timeout of `close()` would justify that. */
  #mustKeep(app: App, { ttlMs }: LockState, since: number): boolean {
    const { sim, callMs } = this.cluster;
    const from = Math.max(since - callMs, sim.now - 2 * ttlMs);
    return app.isAlive && !app.hasTimedOut && this.cluster.isCalmSince(from);
  }

  #writeFenced({ lock, held }: Work): void {
    if (lock.permits === 1 && held.token < lock.fence)
      this.cluster.count('writes that only the token stopped');
    lock.fence = Math.max(lock.fence, held.token);
  }

  async #transact(work: Work): Promise<void> {
    const { app, lock, held } = work;
    const result = await app.smalti
      .transaction((tx) => tx.on(app.smalti.cell('guarded')).set(held.token), { if: [held.held] })
      .catch(() => null);
    if (result?.applied === false && this.#believes(work))
      this.cluster.report(`${app.id} relies on ${lock.name} with a token that is not valid`);
  }

  async #drain({ app, held }: Work): Promise<void> {
    const cluster = this.cluster;
    const calledAt = cluster.sim.now;
    try {
      await app.smalti.lock('drain', { note: app.id }).run(() => app.smalti.cell('drained').set(app.id));
      cluster.count('locks taken by draining work');
    } catch (error) {
      if (!held.lostSignal.aborted && cluster.isCalmSince(calledAt))
        cluster.report(`draining work could not use the API: ${error}`);
    }
  }

  #granted({ lock, token }: Grant): void {
    const { now } = this.cluster.sim;
    this.#grantedAt.set(token, now);
    for (const each of this.#locks) if (each.name === lock) each.changedAt = now;
  }

  #ended({ lock: name, token, note }: Grant, how: 'released' | 'expired'): void {
    const cluster = this.cluster;
    const [lock, app] = [this.#locks.find((each) => each.name === name), this.#apps.get(note)];
    if (lock === undefined || app === undefined) return;
    lock.changedAt = cluster.sim.now;
    if (how === 'released') {
      this.#released.add(token);
      if (this.#works.has(token)) cluster.report(`${note} released ${name} while its work was running`);
    } else if (this.#mustKeep(app, lock, this.#grantedAt.get(token) ?? 0)) {
      cluster.report(`the lease of ${note} on ${name} expired without a fault`);
    }
  }

  /** Kills a waiter. The cluster counts as recovered at once, so that the liveness checks cover the delay that the dead waiter causes. */
  async #killWaiter(): Promise<string> {
    const cluster = this.cluster;
    const order = this.#locks.find(({ name }) => name === 'long lease')?.order;
    await cluster.waitFor('a waiter', () => order?.last !== undefined);
    const app = order?.last ?? cluster.sim.random.pick(cluster.liveApps);
    await cluster.world.sleep(cluster.callMs);
    cluster.disturb();
    cluster.kill(app.node);
    await cluster.boot(app.node);
    await cluster.recover();
    await cluster.world.sleep(4_000);
    return `${app.id} was killed while it waited for a lock`;
  }

  /** Makes group time jump by more than any lease, several times, so that a jump hits a holder that has work left. */
  async #advanceClocks(): Promise<string> {
    const cluster = this.cluster;
    for (let i = 0; i < 5; i++) {
      cluster.disturb();
      for (const { host } of cluster.nodes) host.wall.offset += 20_000;
      await cluster.world.sleep(500);
    }
    return 'all wall clocks were set ahead five times';
  }

  async #setClocks(): Promise<string> {
    const { random } = this.cluster.sim;
    const nodes = this.cluster.nodes.filter(() => random.chance(0.5));
    this.cluster.disturb();
    for (const { host } of nodes) host.wall.offset += random.between(-10_000, 10_000);
    const offsets = nodes.map(({ id, host }) => `${id} by ${Math.round(host.wall.offset)} ms`);
    return `wall clocks are off: ${offsets.join(', ')}`;
  }
}
