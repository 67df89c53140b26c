import { SmaltiError } from '@smalti/core';
import type { SimNode, SimProcess, SimRandom } from '@smalti/simulator';
import type { Collections, SmaltiClient } from 'smalti';
import type { Cluster } from './cluster.ts';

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

/** One process of the application, on a member or on a client. */
export class App {
  /** The host's name and the number of its process, such as `c1.2`. */
  readonly id: string;
  readonly host: SimNode;
  readonly smalti: Collections;
  readonly isMember: boolean;
  readonly random: SimRandom;
  /** True once the process has called `close()`. */
  isClosing = false;
  /** The number of loops that have not ended. */
  loops = 0;
  readonly #cluster: Cluster;
  readonly #process: SimProcess;

  constructor(cluster: Cluster, host: SimNode, smalti: Collections, isMember: boolean) {
    this.#cluster = cluster;
    this.#process = host.process;
    this.id = `${host.name}.${host.process.epoch - 1}`;
    this.host = host;
    this.smalti = smalti;
    this.isMember = isMember;
    this.random = cluster.world.sim.random.fork(this.id);
  }

  get isAlive(): boolean {
    return this.#process.alive;
  }

  /** The state of a client's connection; undefined on a member. */
  get state(): string | undefined {
    return (this.smalti as Partial<SmaltiClient>).connection?.state;
  }

  /** Resolves after `ms` or when the signal aborts. It resolves later if the process is paused, and never if it dies. */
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

  /** Repeats `step`, after pauses of up to `maxPauseMs`, until the process closes or the run reaches its checks. */
  async loop(maxPauseMs: number, step: () => Promise<unknown>): Promise<void> {
    this.loops += 1;
    for (;;) {
      await this.sleep(this.random.between(0, maxPauseMs));
      if (this.isClosing || this.#cluster.isChecking) break;
      await this.attempt(step());
    }
    this.loops -= 1;
  }

  /** Returns undefined if the call fails because of an outage. Any other error fails the run. */
  async attempt<T>(call: Promise<T>): Promise<T | undefined> {
    const { world } = this.#cluster;
    try {
      return await call;
    } catch (error) {
      const code = error instanceof SmaltiError ? error.code : '';
      if (OUTAGE_CODES.has(code) || (code === 'OUT_OF_MEMORY' && world.plan.shape.hasMemoryLimit))
        world.count(`error ${code}`);
      // A client's probe judges whether it was right to give up.
      else if (this.isAlive && !(code === 'DENIED' && this.state === 'failed'))
        world.fail('no-unexpected-error', `a call of ${this.id} has thrown ${describe(error)}`);
      return undefined;
    }
  }
}

/** Returns true if the error guarantees that its write had no effect. */
export function isNotApplied(error: unknown): boolean {
  return error instanceof SmaltiError && error.outcome === 'not-applied';
}

export function describe(error: unknown): string {
  if (error instanceof SmaltiError) return `${error.code}: ${error.message}`;
  return (error instanceof Error && error.stack) || String(error);
}
