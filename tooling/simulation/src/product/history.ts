import {
  checkLinearizability,
  HistoryRecorder,
  type KvInput,
  type KvOutput,
  kvModel,
  type OperationHandle,
} from '@smalti/simulator';
import { type App, isNotApplied } from './app.ts';
import type { Cluster } from './cluster.ts';

/**
 * Keys change after this long, because the cost of the check grows quickly with the calls of unknown outcome
 * on one key.
 */
const KEY_LIFE_MS = 4_000;

/** The calls of one workload on its keys, for the check of linearizability. */
export class History {
  readonly keys = new Set<string>();
  readonly #cluster: Cluster;
  readonly #kind: string;
  readonly #recorder: HistoryRecorder<KvInput, KvOutput | undefined>;

  /** @param kind begins the name of each key. */
  constructor(cluster: Cluster, kind: string) {
    this.#cluster = cluster;
    this.#kind = kind;
    this.#recorder = new HistoryRecorder({ now: () => cluster.world.sim.now });
  }

  /**
   * Returns the current key with this name. Sometimes it returns an earlier one, so that old writes are read
   * again.
   */
  key(app: App, name = ''): string {
    const period = Math.floor(this.#cluster.world.sim.now / KEY_LIFE_MS);
    const key = `${this.#cluster.prefix}${this.#kind}${name} ${app.random.chance(0.1) ? app.random.below(period + 1) : period}`;
    this.keys.add(key);
    return key;
  }

  begin(app: App, input: KvInput): OperationHandle<KvOutput | undefined> {
    return this.#recorder.begin(app.id, input);
  }

  async record<T extends KvOutput | undefined>(app: App, input: KvInput, call: () => Promise<T>): Promise<T> {
    const operation = this.begin(app, input);
    try {
      const output = await call();
      operation.ok(output);
      this.#cluster.world.count(`call ${this.#kind} ${input.op}`);
      return output;
    } catch (error) {
      if (isNotApplied(error)) operation.failed();
      else operation.unknown();
      throw error;
    }
  }

  check(): void {
    const verdict = checkLinearizability(kvModel, this.#recorder.history() as never);
    if (verdict.outcome === 'unknown')
      this.#cluster.world.fail('linearizable', `the history of ${verdict.keys} is too large to check`);
    else if (verdict.outcome !== 'linearizable')
      this.#cluster.world.fail('linearizable', verdict.lines.join('\n'));
  }
}
