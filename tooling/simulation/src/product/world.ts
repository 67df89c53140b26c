import { delayZeroTimers } from '@smalti/config/late-timers';
import type { LoggerLike } from '@smalti/platform-node';
import { SimRandom, type Simulation } from '@smalti/simulator';
import { MemoryArchive } from '@smalti/storage-memory';
import { TestHosts } from 'smalti/internal';
import { ArchiveOracle } from './archive/oracle.ts';
import type { Plan } from './plan.ts';
import type { PromiseName, Violation } from './promises.ts';
import { WallClocks } from './wall-clocks.ts';

/** A leader replaces an unreachable voter after a minute, so a recovery may take longer than that. */
export const MAX_RECOVERY_MS = 120_000;
/** No run lasts this long. */
export const FOREVER_MS = 1e9;
const WALL_START = Date.UTC(2030, 0, 1);
const POLL_MS = 100;
const MAX_FIELDS_LENGTH = 200;

/**
 * The part of a run that outlives a cluster: time, the network, the archive, the timeline and the verdict.
 */
export class World {
  readonly plan: Plan;
  readonly hosts: TestHosts;
  readonly sim: Simulation;
  readonly random: SimRandom;
  readonly clocks: WallClocks;
  readonly archive = new MemoryArchive();
  readonly archiveOracle: ArchiveOracle;
  /** The data that applications keep outside of Smalti, by workload. */
  readonly externalData = new Map<string, unknown>();
  readonly timeline: string[] = [];
  /** How often each fault, kind of call and error has occurred. */
  readonly counts = new Map<string, number>();
  /** The fields of every warning that was logged. */
  readonly warnings: Record<string, unknown>[] = [];
  violation: Violation | null = null;
  /** Resolves at the first violation. */
  readonly failed: Promise<void>;
  #resolveFailed = (): void => {};

  constructor(plan: Plan) {
    this.plan = plan;
    this.hosts = new TestHosts(plan.seed, WALL_START);
    this.sim = this.hosts.time.simulation;
    if (plan.hasLateTimers) delayZeroTimers(this.sim, new SimRandom(`timers ${plan.seed}`));
    this.random = this.sim.random.fork('operator');
    this.clocks = new WallClocks(this.sim);
    this.archiveOracle = new ArchiveOracle(this);
    this.failed = new Promise((resolve) => {
      this.#resolveFailed = resolve;
    });
  }

  /** The true wall clock. */
  get wallNow(): number {
    return WALL_START + this.sim.now;
  }

  /** True if a fault of the plan makes nodes refuse writes for lack of memory. */
  get mayLackMemory(): boolean {
    return this.plan.shape.hasMemoryLimit || this.plan.faults.includes('full-node');
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.sim.node('operator').process.post(ms, 'waits', resolve));
  }

  /** Returns true if the link between two hosts loses nothing, in either direction. */
  isLinkHealthy(a: string, b: string): boolean {
    const { network } = this.sim;
    return (
      !network.isCut(a, b) &&
      !network.isCut(b, a) &&
      network.conditionsOf(a, b).loss + network.conditionsOf(b, a).loss === 0
    );
  }

  /** Kills every process, including the operator's, so that the clock stops. */
  end(): void {
    for (const host of this.sim.nodes) host.kill();
  }

  note(source: string, text: string): void {
    if (this.violation !== null) return;
    this.timeline.push(`${(this.sim.now / 1_000).toFixed(3).padStart(9)} s  ${source.padEnd(8)} ${text}`);
  }

  count(name: string, times = 1): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + times);
  }

  /** Ends the run with a violation. */
  fail(promise: PromiseName, text: string): void {
    this.note('check', `${promise}: ${text}`);
    this.violation ??= { promise, text };
    this.#resolveFailed();
  }

  /**
   * Waits until `missing` returns null. After `limitMs`, the run fails with the text that it has returned
   * last.
   */
  async eventually(
    promise: PromiseName,
    limitMs: number,
    missing: () => string | null | Promise<string | null>,
  ): Promise<void> {
    const end = this.sim.now + limitMs;
    for (let text = await missing(); text !== null; text = await missing()) {
      if (this.sim.now >= end) {
        this.fail(promise, `after ${limitMs / 1_000} s, ${text}`);
        await new Promise(() => {});
      }
      await this.sleep(POLL_MS);
    }
  }

  /**
   * Waits until `haveArrived` returns true, for as long as a recovery may take. `what` names the awaited
   * things, in the plural.
   */
  waitFor(promise: PromiseName, what: string, haveArrived: () => boolean): Promise<void> {
    return this.eventually(promise, MAX_RECOVERY_MS, () => (haveArrived() ? null : `${what} are missing`));
  }

  /** Returns the result of `work`. The run fails if that takes longer than `limitMs`. */
  async within<T>(promise: PromiseName, limitMs: number, what: string, work: Promise<T>): Promise<T> {
    const timer = this.sim.schedule(limitMs, 'limit', () =>
      this.fail(promise, `timed out after ${limitMs / 1_000} s waiting for ${what}`),
    );
    return await work.finally(() => timer.cancel());
  }

  /**
   * Returns a logger that writes to the timeline. A message at level `error` fails the run, unless
   * `isExpected` accepts it.
   */
  createLogger(
    source: string,
    isExpected?: (message: string, fields: Record<string, unknown>) => boolean,
  ): LoggerLike {
    const format = (
      message: string,
      { node: _, client: __, group: ___, ...fields }: Record<string, unknown> = {},
    ) => {
      const json = JSON.stringify(fields, (_key, value) => (value instanceof Error ? value.message : value));
      return json === '{}' ? message : `${message} ${json.slice(0, MAX_FIELDS_LENGTH)}`;
    };
    const note = (message: string, fields?: Record<string, unknown>) =>
      this.note(source, format(message, fields));
    const error = (message: string, fields?: Record<string, unknown>) =>
      isExpected?.(message, fields ?? {})
        ? note(message, { ...fields, stack: undefined })
        : this.fail(
            fields?.code === 'DIVERGED' ? 'replicas-agree' : 'no-unexpected-error',
            `${source} has logged: ${format(message, fields)}`,
          );
    const warn = (message: string, fields: Record<string, unknown> = {}): void => {
      this.warnings.push(fields);
      note(message, fields);
    };
    return { info: note, warn, error };
  }
}
