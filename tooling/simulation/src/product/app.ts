import { Collections } from '@smalti/collections';
import { type RejectCommand, SmaltiError } from '@smalti/core';
import type { SimNode, SimProcess, SimRandom } from '@smalti/simulator';
import type { SmaltiClient } from 'smalti';
import type { Cluster } from './cluster.ts';
import { type Probes, probesOf } from './probes.ts';
import type { PromiseName } from './promises.ts';

/** The errors that the manual tells an application to expect during an outage or a shutdown. */
const OUTAGE_CODES = new Set([
  'TIMEOUT',
  'UNKNOWN_OUTCOME',
  'LINK_LOST',
  'OVERTAKEN',
  'OFFLINE',
  'OVERLOADED',
  'GROUP_CLOSED',
  'REMOVED',
]);

/** A group activates a new state machine version within this time after the upgrade of its last member. */
const VERSION_ACTIVATION_MS = 1_000;

/** One process of the application, on a member or on a client. */
export class App {
  /** The host's name and the number of its process, such as `c1.2`. */
  readonly id: string;
  readonly host: SimNode;
  /** In a run with a service, this is its member or client, which has no collections. */
  readonly smalti: Collections;
  readonly isMember: boolean;
  /** True if the process runs no workload, and makes no calls. */
  readonly isIdle: boolean;
  readonly random: SimRandom;
  /** When `close()` was called; infinite before. */
  closedAt = Number.POSITIVE_INFINITY;
  /**
   * When {@link drain} times out. It is infinite before that call, and also if the work has drained in time.
   */
  timesOutAt = Number.POSITIVE_INFINITY;
  /** When the process's last burst of calls ended; infinite during a burst. */
  backlogUntil = 0;
  /** When the process was first seen to have caught up; infinite until then. */
  readyAt = Number.POSITIVE_INFINITY;
  /** The number of loops that have not ended. */
  loops = 0;
  /** The time at which the last pause of any loop ends. */
  pausesUntil = 0;
  readonly #cluster: Cluster;
  readonly #process: SimProcess;
  readonly #stopController = new AbortController();
  #burstCount = 0;

  constructor(cluster: Cluster, host: SimNode, smalti: Collections, isMember: boolean, isIdle = false) {
    this.#cluster = cluster;
    this.#process = host.process;
    this.id = `${host.name}.${host.process.epoch - 1}`;
    this.host = host;
    this.smalti = smalti;
    this.isMember = isMember;
    this.isIdle = isIdle;
    this.random = cluster.world.sim.random.fork(this.id);
  }

  get probes(): Probes {
    return probesOf(this.smalti);
  }

  get isAlive(): boolean {
    return this.#process.alive;
  }

  get isRunning(): boolean {
    return this.isAlive && !this.#process.paused;
  }

  get isOpen(): boolean {
    return this.isAlive && this.closedAt === Number.POSITIVE_INFINITY;
  }

  get hasTimedOut(): boolean {
    return this.#cluster.world.sim.now >= this.timesOutAt;
  }

  /** Aborts when the cluster comes to rest. Every watch and subscription of a workload must end then. */
  get signal(): AbortSignal {
    return this.#stopController.signal;
  }

  /** The state of a client's connection; undefined on a member. */
  get state(): string | undefined {
    return (this.smalti as Partial<SmaltiClient>).connection?.state;
  }

  /**
   * Resolves after `ms` or when the signal aborts. It resolves later if the process is paused, and never if
   * it dies.
   */
  sleep(ms: number, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        signal?.removeEventListener('abort', wake);
        resolve();
      };
      this.#process.post(signal?.aborted ? 0 : ms, 'application', wake);
      signal?.addEventListener('abort', wake);
    });
  }

  /**
   * Never resolves. A loop over buffered items needs no timer, so it outlives its killed process. It must
   * await this before it changes state that another process takes over.
   */
  halt(): Promise<never> {
    return new Promise(() => {});
  }

  /**
   * Repeats `step`, after pauses of up to `maxPauseMs`, until the process closes or the run reaches its
   * checks.
   */
  async loop(maxPauseMs: number | (() => number), step: () => Promise<unknown>): Promise<void> {
    this.loops += 1;
    for (;;) {
      const pauseMs = this.random.between(0, typeof maxPauseMs === 'number' ? maxPauseMs : maxPauseMs());
      this.pausesUntil = Math.max(this.pausesUntil, this.#cluster.world.sim.now + pauseMs);
      await this.sleep(pauseMs);
      if (!this.isOpen || this.#cluster.isChecking) break;
      await this.attempt(step());
    }
    this.loops -= 1;
  }

  /** Returns undefined if the call fails because of an outage. Any other error fails the run. */
  async attempt<T>(call: Promise<T>): Promise<T | undefined> {
    const { world } = this.#cluster;
    const calledAt = world.sim.now;
    try {
      return await call;
    } catch (error) {
      if (error instanceof SmaltiError && this.#isExpectedError(error, calledAt))
        world.count(`error ${error.code}`);
      else if (this.isAlive)
        world.fail('no-unexpected-error', `a call of ${this.id} has thrown ${formatError(error)}`);
      return undefined;
    }
  }

  /**
   * Like {@link attempt}, but the call must succeed if the cluster stays calm.
   *
   * @param isExcused accepts an error even then. `isLate` is true if the call has timed out during a burst of
   * this process.
   */
  attemptStrictly<T>(
    call: Promise<T>,
    isExcused: (error: SmaltiError, isLate: boolean) => boolean = () => false,
  ): Promise<T | undefined> {
    const { world, calm } = this.#cluster;
    const calledAt = world.sim.now;
    const check = (error: SmaltiError): never => {
      const isLate = this.backlogUntil >= calledAt && error.message.includes('timed out after');
      if (this.isOpen && calm.isSince(calledAt) && !isExcused(error, isLate))
        world.fail('calls-succeed', `a call of ${this.id} has failed without a fault: ${formatError(error)}`);
      throw error;
    };
    // The thousands of calls of one burst would hide that the workloads make few calls in a calm cluster.
    const count = (): void => {
      if (calm.isSince(calledAt) && this.backlogUntil < calledAt)
        world.count('call that succeeds while calm');
    };
    // A branch of its own does not delay the caller.
    call.then(count, () => {});
    return this.attempt(call.catch(check));
  }

  /** Runs work that must ride out every outage. It may fail only when the process has to close. */
  async runThroughOutages(promise: PromiseName, work: Promise<unknown>): Promise<void> {
    await work.catch(async (error) => {
      // A member that was removed, and a client that has given up, are closed a moment later.
      await this.sleep(1);
      if (this.isOpen || !(error instanceof SmaltiError))
        this.#cluster.world.fail(promise, `the work of ${this.id} has thrown ${formatError(error)}`);
    });
  }

  /** Makes `count` calls at once. They delay the other calls of this process. */
  async burst(count: number, call: (index: number) => Promise<unknown>): Promise<void> {
    this.#burstCount++;
    this.backlogUntil = Number.POSITIVE_INFINITY;
    await Promise.all(Array.from({ length: count }, (_, index) => call(index)));
    if (--this.#burstCount === 0) this.backlogUntil = this.#cluster.world.sim.now;
  }

  /** Calls `close()`, but leaves the node of a member or the connection of a client open. */
  async drain(timeoutMs: number): Promise<void> {
    this.closedAt = this.#cluster.world.sim.now;
    this.timesOutAt = this.closedAt + timeoutMs;
    if (this.#cluster.deployment === null) await Collections.prototype.close.call(this.smalti, { timeoutMs });
    if (!this.hasTimedOut) this.timesOutAt = Number.POSITIVE_INFINITY;
  }

  /** Aborts {@link signal}. */
  stop(): void {
    this.#stopController.abort();
  }

  #isExpectedError({ code, message, cause }: SmaltiError, calledAt: number): boolean {
    const { shape, faults } = this.#cluster.world.plan;
    const lacksMemory =
      shape.service !== undefined && (cause as RejectCommand | undefined)?.reason === 'out-of-memory';
    if (code === 'OUT_OF_MEMORY' || lacksMemory) return this.#cluster.world.mayLackMemory;
    if (code === 'SESSION_UNKNOWN') return faults.some((name) => name.startsWith('session-'));
    const isUpgrading =
      faults.includes('upgrade') && calledAt < this.#cluster.upgradeEndedAt + VERSION_ACTIVATION_MS;
    if (code === 'REJECTED') return isUpgrading && message.includes('needs version');
    // A client's probe judges whether it was right to give up.
    return code === 'DENIED' ? this.state === 'failed' : OUTAGE_CODES.has(code);
  }
}

export async function collect<T>(items: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const item of items) all.push(item);
  return all;
}

/** Returns true if the error guarantees that its write had no effect. */
export function isNotApplied(error: unknown): boolean {
  return error instanceof SmaltiError && error.outcome === 'not-applied';
}

export function formatError(error: unknown): string {
  if (error instanceof SmaltiError) return `${error.code}: ${error.message}`;
  return (error instanceof Error && error.stack) || String(error);
}
