import type { App } from './app.ts';
import { canBeCalm } from './calm.ts';
import type { Cluster } from './cluster.ts';
import type { Entry } from './observed-machine.ts';
import type { Shape } from './plan.ts';

/** How long a paused worker may delay a job, apart from the calls to the group. */
const WORKER_DELAY_MS = 300;
/** How long a paused or dead waiter may keep a lock free, apart from the calls to the group. */
const WAITER_DELAY_MS = 1_300;
/** The calls that lie within such a delay, with room for a client that must open a session. */
const CALLS_PER_DELAY = 4;
/** With this TTL, no waiter asks again by itself during the fault. */
const LOCK_TTL_MS = 30_000;

/**
 * Returns true if a shape has two processes that can fail without an election: clients, or else followers.
 */
export function canStopWokenProcess(shape: Shape): boolean {
  return canBeCalm(shape) && (shape.clients === 0 ? shape.durable >= 3 : shape.clients >= 2);
}

/** Returns two such processes. */
export function pickStoppableApps({ liveApps, shape, leader, world }: Cluster): readonly [App, App] {
  const apps = liveApps.filter((app) => (shape.clients > 0 ? !app.isMember : app.host.name !== leader?.id));
  return world.random.shuffle(apps).slice(0, 2) as [App, App];
}

/**
 * Pauses or kills the process that a node wakes for a job or a lock, at the moment of the write that wakes
 * it. Another process must then take its turn soon.
 */
export class WokenProcessFaults {
  readonly #cluster: Cluster;
  #nameCount = 0;
  /** Runs at the next command on the queue or lock of this name. */
  #trap: { readonly name: string; readonly spring: () => void } | null = null;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  observe({ command }: Entry): void {
    const trap = this.#trap;
    if (trap === null || command === undefined || !('name' in command) || command.name !== trap.name) return;
    this.#trap = null;
    this.#cluster.world.sim.schedule(0, 'fault', trap.spring);
  }

  async stopWorker(): Promise<void> {
    const { world, callMs } = this.#cluster;
    const [name, apps, stop] = [
      this.#newName('woken worker'),
      pickStoppableApps(this.#cluster),
      new AbortController(),
    ];
    const runners: App[] = [];
    const put = (app: App) => app.attempt(app.smalti.queue(name).put(0));
    for (const app of apps) {
      const working = app.smalti.queue(name).work(() => void runners.push(app), { signal: stop.signal });
      void app.runThroughOutages('jobs-run', working);
    }
    // The worker that has run the last job is woken for the next.
    await put(apps[0]);
    await world.waitFor('jobs-run', 'the first runs', () => runners.length > 0);
    await world.sleep(CALLS_PER_DELAY * callMs);
    const [woken, other] = runners[0] === apps[0] ? apps : [apps[1], apps[0]];
    await this.#stopWhenWoken(woken, name, 'worker', async () => {
      await put(other);
      await this.#expectTurn(other, WORKER_DELAY_MS, 'run the job', () => runners.includes(other));
      stop.abort();
    });
  }

  async stopWaiter(): Promise<void> {
    const { world, callMs } = this.#cluster;
    const [name, [woken, other]] = [this.#newName('woken waiter'), pickStoppableApps(this.#cluster)];
    const lockOf = (app: App) => app.smalti.lock(name, { ttlMs: LOCK_TTL_MS });
    const holders: App[] = [];
    const held = await lockOf(other).acquire();
    for (const app of [woken, other]) {
      void app.attempt(lockOf(app).run(() => void holders.push(app)));
      await world.sleep(CALLS_PER_DELAY * callMs);
    }
    await this.#stopWhenWoken(woken, name, 'waiter', async () => {
      await held.release();
      await this.#expectTurn(other, WAITER_DELAY_MS, 'got the lock', () => holders.includes(other));
    });
  }

  #newName(kind: string): string {
    return `${this.#cluster.prefix}${kind} ${++this.#nameCount}`;
  }

  /** @param wake makes the write that wakes the process, and checks what follows. */
  async #stopWhenWoken(woken: App, name: string, role: string, wake: () => Promise<void>): Promise<void> {
    const cluster = this.#cluster;
    const [host, isKilled] = [cluster.hostOf(woken), cluster.world.random.chance(0.5)];
    await cluster.calm.suspend(async () => {
      this.#trap = { name, spring: () => (isKilled ? cluster.crash(host) : cluster.pause(host)) };
      await wake();
      cluster.world.count(`woken ${role} that is ${isKilled ? 'killed' : 'paused'}`);
      if (isKilled) await cluster.replace(host);
      else cluster.resume(host);
    });
    await cluster.calm.recover();
  }

  /** The time counts from the end of the process's last burst of calls, which would delay its requests. */
  async #expectTurn(app: App, delayMs: number, action: string, hasActed: () => boolean): Promise<void> {
    const { world, callMs } = this.#cluster;
    const [startedAt, limitMs] = [world.sim.now, delayMs + CALLS_PER_DELAY * callMs];
    while (!hasActed() && world.sim.now - Math.max(startedAt, app.backlogUntil) <= limitMs)
      await world.sleep(callMs);
    if (!hasActed()) world.fail('turns-pass-on', `${app.id} has not ${action} within ${limitMs} ms`);
  }
}
