import { SmaltiError } from '@smalti/core';
import { type App, allOf, BaseWorkload, type Workload } from './app-cluster.ts';

const ACCOUNTS = ['a', 'b', 'c'];
/** The maximum number of times that the callback of a transaction or update may run in a cluster without faults. */
const MAX_ATTEMPTS = 12;
/** Each read of a client is a round trip, so its transactions take longer. */
const STAMPEDE_CALLS = { member: 200, client: 80 };

/** Every process increments one counter, through `update` and through transactions that also move money between accounts. */
export class TransactionWorkload extends BaseWorkload implements Workload {
  readonly promise = 'serializable';
  readonly troubles = [() => this.#stampede()];
  /** The values of the counter that were acknowledged. */
  readonly #written = new Set<number>();
  /** The calls that are in flight, or whose outcome is unknown. */
  #uncertain = 0;

  start(app: App): void {
    const { random } = this.cluster.sim;
    this.cluster.spawn(app, async () => {
      for (await app.sleep(0); app.isOpen && !this.isQuiet; await app.sleep(random.between(0, 2_000)))
        await this.#wave(app, 1 + random.below(6));
    });
  }

  async finish(): Promise<void> {
    const cluster = this.cluster;
    this.isQuiet = true;
    await cluster.resultOf('the last calls', Promise.all(cluster.liveApps.map((app) => this.#wave(app, 1))));
    const map = cluster.liveApps[0]?.smalti.map<number>('bank') ?? [];
    const bank = new Map(await cluster.resultOf('the accounts', allOf(map)));
    const [count, acknowledged] = [bank.get('count') ?? 0, this.#written.size];
    if (count < acknowledged || count > acknowledged + this.#uncertain)
      cluster.report(
        `the counter is ${count} after ${acknowledged} increments and ${this.#uncertain} uncertain ones`,
      );
    if (ACCOUNTS.reduce((sum, name) => sum + (bank.get(name) ?? 0), 0) !== 0)
      cluster.report('a transfer was applied in part');
  }

  async #stampede(): Promise<string> {
    const cluster = this.cluster;
    await cluster.recover();
    const calls = STAMPEDE_CALLS[cluster.shape.isEmbedded ? 'member' : 'client'];
    const waves = cluster.liveApps.map((app) => this.#wave(app, calls));
    await cluster.resultOf('the stampede', Promise.all(waves));
    return `each process made ${calls} contended calls at once`;
  }

  async #wave(app: App, calls: number): Promise<void> {
    await Promise.all(Array.from({ length: calls }, () => this.#increment(app)));
  }

  async #increment(app: App): Promise<void> {
    const cluster = this.cluster;
    const { random, now: calledAt } = cluster.sim;
    const bank = app.smalti.map<number>('bank');
    const [from = '', to = ''] = random.shuffle(ACCOUNTS);
    // State machine version 3 has no fair locks, so a process can starve under that version.
    const isFair = app.version >= 4;
    let [attempts, value] = [0, 0];
    const next = (count = 0): number => {
      if (++attempts === MAX_ATTEMPTS + 1 && isFair && cluster.isCalmSince(calledAt))
        cluster.report(`a contended call of ${app.id} needed more than ${MAX_ATTEMPTS} attempts`);
      value = count + 1;
      return value;
    };
    this.#uncertain++;
    try {
      if (random.chance(0.5)) await bank.update('count', next);
      else {
        const { applied } = await app.smalti.transaction(async (tx) => {
          const read = ['count', from, to].map((key) => tx.on(bank).get(key));
          const [count, source = 0, target = 0] = await Promise.all(read);
          tx.on(bank).set('count', next(count));
          tx.on(bank).set(from, source - 1);
          tx.on(bank).set(to, target + 1);
        });
        if (!applied) cluster.report('a transaction without conditions was not applied');
      }
      this.#uncertain--;
      if (this.#written.has(value)) cluster.report(`two calls wrote the count ${value}`);
      this.#written.add(value);
      cluster.count(attempts > 1 ? 'commits after a conflict' : 'commits');
    } catch (error) {
      if (!(error instanceof SmaltiError)) throw error;
      if (error.outcome !== 'unknown') this.#uncertain--;
      if (isFair && !app.isLateByBurst(calledAt, error))
        cluster.checkFailure(app, 'a contended call', calledAt, error);
    }
  }
}
