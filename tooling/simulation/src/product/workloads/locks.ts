import type { Held, Lock } from 'smalti';
import type { App } from '../app.ts';
import { canBeCalm } from '../calm.ts';
import type { Cluster } from '../cluster.ts';
import { blockRun } from '../locks/blocked-run.ts';
import { type Grant, LockLedger } from '../locks/ledger.ts';
import { LockOrderChecker } from '../locks/order.ts';
import type { Entry } from '../observed-machine.ts';
import type { RunningWorkload, Workload } from '../plan.ts';
import { canStopWokenProcess, pickStoppableApps, WokenProcessFaults } from '../woken-process.ts';
import { FOREVER_MS, MAX_RECOVERY_MS } from '../world.ts';

interface LockSpec {
  readonly kind: 'mutex' | 'semaphore' | 'long lease' | 'election' | 'standby';
  readonly ttlMs: number;
  readonly permits: number;
  /**
   * The number of callers that contend for this lock in each process. It is 0 for a lock that is taken with
   * `elect`.
   */
  readonly callers: number;
}

const LOCKS: readonly LockSpec[] = [
  { kind: 'mutex', ttlMs: 1_000, permits: 1, callers: 2 },
  { kind: 'semaphore', ttlMs: 1_000, permits: 2, callers: 1 },
  // With this TTL, a dead waiter's registration would delay the others for long unless it is evicted.
  { kind: 'long lease', ttlMs: 4_000, permits: 1, callers: 1 },
  { kind: 'election', ttlMs: 1_000, permits: 1, callers: 0 },
  // The winner of this election leads until it has to stop.
  { kind: 'standby', ttlMs: 10_000, permits: 1, callers: 0 },
];

interface LockState extends LockSpec {
  readonly name: string;
  readonly order: LockOrderChecker;
  /** When the log last granted a permit or ended one. */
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
}

/** Contends for mutexes, a semaphore and elections, through `run`, `acquire`, `tryAcquire` and `elect`. */
export const workload: Workload = {
  situations: [
    'grant with a line',
    'grant',
    'lost lock',
    'run that outlasts its lease',
    'blocked run with a rival',
    'blocked run without a rival',
    'lock held at a close',
    'lock taken by draining work',
    'holder with unawaited writes',
    'write that only the token stops',
    'woken waiter that is paused',
    'woken waiter that is killed',
  ],
  faults: {
    'dead-waiter': { suits: (shape) => canBeCalm(shape) && shape.durable > 0 },
    'woken-waiter': { suits: canStopWokenProcess },
    'blocked-run': { suits: canStopWokenProcess },
  },
  create: (cluster) => new LockWorkload(cluster),
};

class LockWorkload implements RunningWorkload {
  readonly faults = {
    'dead-waiter': () => this.#killWaiter(),
    'woken-waiter': () => this.#woken.stopWaiter(),
    'blocked-run': () =>
      blockRun(this.#cluster, `${this.#cluster.prefix}blocked`, pickStoppableApps(this.#cluster)),
  };
  readonly #woken: WokenProcessFaults;
  readonly #cluster: Cluster;
  readonly #locks: readonly LockState[];
  readonly #ledger: LockLedger;
  readonly #unawaitedMapName: string;
  readonly #apps = new Map<string, App>();
  /** These four are keyed by fencing token. */
  readonly #workByToken = new Map<number, Work>();
  readonly #grantedAt = new Map<number, number>();
  readonly #releasedTokens = new Set<number>();
  /** The leases that the log has ended while their work was running. */
  readonly #outlastedTokens = new Set<number>();
  /** Those of them whose lock the log has granted again while their work was still running. */
  readonly #overtakenTokens = new Set<number>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#woken = new WokenProcessFaults(cluster);
    this.#unawaitedMapName = `${cluster.prefix}unawaited`;
    this.#locks = LOCKS.map((spec) => {
      const name = cluster.prefix + spec.kind;
      const order = new LockOrderChecker(cluster, name, spec.ttlMs);
      return { ...spec, name, order, changedAt: 0, fence: 0, workedAt: new Map() };
    });
    this.#ledger = new LockLedger(
      cluster.world,
      [`${cluster.prefix}drain`, ...this.#locks.map(({ name }) => name)],
      {
        granted: (grant) => this.#onGranted(grant),
        ended: (grant, how) => this.#onGrantEnded(grant, how),
      },
    );
  }

  get target(): App | undefined {
    return [...this.#workByToken.values()].findLast(({ app, lock }) => app.isAlive && lock.permits === 1)
      ?.app;
  }

  run(app: App): Promise<unknown> {
    const pauseMs = () => this.#cluster.scalePause(app.random.chance(0.3) ? 1_500 : 50);
    const elect = (lock: LockState) =>
      app.smalti.elect(lock.name, (held) => this.#workUnderLock({ app, lock, held }), {
        ttlMs: lock.ttlMs,
        note: app.id,
      });
    this.#apps.set(app.id, app);
    return Promise.all(
      this.#locks.flatMap((lock) =>
        lock.callers === 0
          ? app.runThroughOutages('no-unexpected-error', elect(lock))
          : Array.from({ length: lock.callers }, () => app.loop(pauseMs, () => this.#contend(app, lock))),
      ),
    );
  }

  observe(entry: Entry): void {
    const { command, jumpMs = 0 } = entry;
    if (jumpMs > 0) for (const { order } of this.#locks) order.timeJumped();
    for (const { name, permits, order, changedAt } of command?.op === 'hset' ? [] : this.#locks)
      if (this.#ledger.holdersOf(name) < permits) order.checkIdle(changedAt);
    this.#ledger.observe(entry);
    this.#woken.observe(entry);
    // A write can also be applied after its lease has expired, but `#onGrantEnded` reports that case unless a
    // fault explains it.
    if (
      command?.op === 'hset' &&
      command.key === this.#unawaitedMapName &&
      this.#releasedTokens.has(Number(command.items[0]?.[1]))
    )
      this.#cluster.world.fail(
        'calls-keep-order',
        'an unawaited write was applied after its lock had been released',
      );
  }

  checkClose(app: App, hasResolved: boolean): void {
    const { world } = this.#cluster;
    for (const { lock, held } of [...this.#workByToken.values()].filter((work) => work.app === app)) {
      if (!held.signal.aborted)
        world.fail('close-drains', `close() did not abort the signal of ${lock.name}`);
      if (!hasResolved) world.count('lock held at a close');
      else if (!app.hasTimedOut && !(lock.callers > 0 && held.lostSignal.aborted))
        world.fail('close-drains', `close() did not wait for the work under ${lock.name}`);
      else if (!held.lostSignal.aborted)
        world.fail('close-drains', 'close() timed out without aborting lostSignal');
    }
  }

  checkProgress(): Promise<void> {
    const { world, liveApps } = this.#cluster;
    const { now } = world.sim;
    return world.eventually('locks-are-fair', MAX_RECOVERY_MS, () => {
      for (const { kind, name, workedAt } of this.#locks) {
        const starved = liveApps.find(
          (app) => app.isOpen && kind !== 'standby' && (workedAt.get(app) ?? 0) <= now,
        );
        if (starved !== undefined) return `${starved.id} has not got ${name}`;
      }
      return null;
    });
  }

  check({ smalti }: App): Promise<void> {
    return this.#cluster.world.eventually('locks-are-freed', 8_000, async () => {
      for (const { name, permits, callers } of this.#locks)
        if (callers > 0 && (await smalti.lock(name, { permits }).holders()).length > 0)
          return `${name} is still held`;
      return null;
    });
  }

  async #contend(app: App, state: LockState): Promise<void> {
    const { name, ttlMs, permits, order } = state;
    const lock = app.smalti.lock(name, { ttlMs, permits, note: app.id });
    const [wait, how] = [order.arrive(app), app.random.pick(['run', 'run', 'acquire', 'try', 'hurry'])];
    const work = (held: Held): Promise<void> => {
      order.granted(wait, held.token);
      return this.#workUnderLock({ app, lock: state, held }, wait.arrivedAt);
    };
    const hold = async (): Promise<void> => {
      const options = how === 'hurry' ? { timeoutMs: app.random.between(1, 800) } : {};
      const held = await (how === 'try' ? lock.tryAcquire() : lock.acquire(options));
      if (held !== undefined) await work(held).finally(() => held.release());
    };
    await app.attemptStrictly(how === 'run' ? this.#checkRun(lock, work) : hold(), () => how === 'hurry');
    order.leave(wait);
  }

  /** Calls `run`, which must reject if another holder got the lock during its work, and only after a loss. */
  async #checkRun(lock: Lock, work: (held: Held) => Promise<void>): Promise<void> {
    const { world } = this.#cluster;
    let finished: Held | undefined;
    const isRejected = await lock
      .run(async (held) => {
        await work(held);
        finished = held;
        return held.token;
      })
      .then(
        () => false,
        (error) => {
          if (finished === undefined) throw error;
          if (!finished.lostSignal.aborted || error.details.result !== finished.token)
            world.fail('runs-report-losses', `run rejected without a loss, or without its result: ${error}`);
          return true;
        },
      );
    if (!this.#outlastedTokens.delete(finished?.token ?? 0)) return;
    world.count('run that outlasts its lease');
    if (this.#overtakenTokens.delete(finished?.token ?? 0) && !isRejected)
      world.fail('runs-report-losses', 'run resolved although its lease ended and passed on during its work');
  }

  /**
   * Some work takes longer than the TTL. Only some work stops when its signal aborts, and even that work
   * still needs the API afterwards.
   */
  async #workUnderLock(work: Work, askedAt = Number.NEGATIVE_INFINITY): Promise<void> {
    const [{ world }, { app, lock, held }] = [this.#cluster, work];
    const [{ random }, wasOpen] = [app, app.isOpen];
    this.#onWorkBegun(work, askedAt);
    if (lock.kind === 'standby') await app.sleep(FOREVER_MS, held.signal);
    const obeys = lock.kind === 'standby' || random.chance(0.4);
    for (let left = random.chance(0.25) ? 6 : 1; left > 0 && !(obeys && held.signal.aborted); left--) {
      await app.sleep(random.between(0, 600));
      if (lock.permits === 1 && held.token < lock.fence) world.count('write that only the token stops');
      if (random.chance(0.3)) await this.#transact(work);
    }
    if (wasOpen && !app.isOpen) await this.#drain(work);
    if (lock.kind === 'mutex' && app.isOpen && random.chance(0.2)) {
      const map = app.smalti.map<number>(this.#unawaitedMapName);
      // The longer burst can outlast the lease, but is too costly for the long time of the overlapping
      // faults.
      const isLong = this.#cluster.hasSoloFault && random.chance(0.25);
      void app.burst(isLong ? 600 : 40, () => app.attempt(map.set('token', held.token)));
      world.count('holder with unawaited writes');
    }
    this.#workByToken.delete(held.token);
  }

  #onWorkBegun(work: Work, askedAt: number): void {
    const [{ world }, { app, lock, held }] = [this.#cluster, work];
    const beganAt = world.sim.now;
    world.count('grant');
    lock.workedAt.set(app, beganAt);
    this.#workByToken.set(held.token, work);
    const holders = [...this.#workByToken.values()].filter(
      (each) => each.lock === lock && this.#stillActsOnLock(each),
    );
    if (holders.length > lock.permits)
      world.fail(
        'one-lock-holder',
        `${holders.map(({ app }) => app.id).join(' and ')} work under ${lock.name} at once`,
      );
    if (lock.permits === 1 && holders.includes(work) && held.token <= lock.fence)
      world.fail('fencing-tokens-increase', `${app.id} got the token ${held.token} after ${lock.fence}`);
    lock.fence = Math.max(lock.fence, held.token);
    held.lostSignal.addEventListener('abort', () => {
      const heldMs = Math.round(world.sim.now - askedAt);
      world.count('lost lock');
      if (this.#mustKeepLease(app, lock, beganAt))
        world.fail('leases-are-kept', `${app.id} lost ${lock.name} without a fault`);
      // A holder gives its lock up a little before the TTL, to allow for clocks that run at different rates.
      if (heldMs < 0.8 * lock.ttlMs && app.isOpen)
        world.fail('leases-last', `${app.id} has lost ${lock.name} after ${heldMs} ms of ${lock.ttlMs}`);
    });
  }

  /** Returns true if the holder would still act on its lock. */
  #stillActsOnLock({ app, held }: Work): boolean {
    if (!app.isAlive) return false;
    try {
      held.check();
      return true;
    } catch {
      return false;
    }
  }

  /**
   * Returns true if a lease must not end now, because neither a fault nor a timeout of `close()` would
   * justify that.
   */
  #mustKeepLease(app: App, { ttlMs }: LockState, since: number): boolean {
    const { world, calm, callMs } = this.#cluster;
    return (
      app.isAlive && !app.hasTimedOut && calm.isSince(Math.max(since - callMs, world.sim.now - 2 * ttlMs))
    );
  }

  async #transact(work: Work): Promise<void> {
    const { app, lock, held } = work;
    const result = await app.attempt(
      app.smalti.transaction((tx) => tx.on(app.smalti.cell('guarded')).set(held.token), { if: [held.held] }),
    );
    if (result?.applied === false && this.#stillActsOnLock(work))
      this.#cluster.world.fail(
        'one-lock-holder',
        `${app.id} relies on ${lock.name} with a token that is not valid`,
      );
  }

  async #drain({ app, held }: Work): Promise<void> {
    const { world, calm, prefix } = this.#cluster;
    const calledAt = world.sim.now;
    try {
      await app.smalti
        .lock(`${prefix}drain`, { note: app.id, ttlMs: 4_000 })
        .run(() => app.smalti.cell('drained').set(app.id));
      world.count('lock taken by draining work');
    } catch (error) {
      if (!held.lostSignal.aborted && calm.isSince(calledAt))
        world.fail('close-drains', `draining work could not use the API: ${error}`);
    }
  }

  #onGranted({ lock, token }: Grant): void {
    const { now } = this.#cluster.world.sim;
    this.#grantedAt.set(token, now);
    for (const [running, work] of this.#workByToken)
      if (work.lock.name === lock && this.#outlastedTokens.has(running)) this.#overtakenTokens.add(running);
    for (const each of this.#locks) if (each.name === lock) each.changedAt = now;
  }

  #onGrantEnded({ lock: name, token, note }: Grant, how: 'released' | 'expired'): void {
    const { world } = this.#cluster;
    const [lock, app] = [this.#locks.find((each) => each.name === name), this.#apps.get(note)];
    if (lock === undefined || app === undefined) return;
    lock.changedAt = world.sim.now;
    if (how === 'expired' && this.#workByToken.has(token)) this.#outlastedTokens.add(token);
    if (how === 'released') {
      this.#releasedTokens.add(token);
      if (this.#workByToken.has(token))
        world.fail('close-drains', `${note} released ${name} while its work was running`);
    } else if (this.#mustKeepLease(app, lock, this.#grantedAt.get(token) ?? 0)) {
      world.fail('leases-are-kept', `the lease of ${note} on ${name} expired without a fault`);
    }
  }

  /**
   * Kills a waiter and starts its process again at once, so that the liveness checks cover the delay that the
   * dead waiter causes.
   */
  async #killWaiter(): Promise<void> {
    const cluster = this.#cluster;
    const { name, order } = this.#locks.find(({ kind }) => kind === 'long lease') as LockState;
    await cluster.holdUntil(MAX_RECOVERY_MS, () => order.last !== undefined);
    const waiter = order.last;
    if (waiter === undefined)
      return cluster.world.fail(
        'locks-are-fair',
        `no process has waited for ${name}, although all contend for it`,
      );
    const host = cluster.hostOf(waiter);
    await cluster.world.sleep(cluster.callMs);
    await cluster.calm.suspend(() => {
      cluster.crash(host);
      return cluster.replace(host);
    });
    await cluster.calm.recover();
    await cluster.world.sleep(4_000);
  }
}
