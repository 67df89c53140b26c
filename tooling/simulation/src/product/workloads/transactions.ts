import type { SmaltiError } from '@smalti/core';
import type { App } from '../app.ts';
import { canBeCalm } from '../calm.ts';
import type { Workload } from '../plan.ts';

const ACCOUNTS = ['a', 'b', 'c'];
/** The callback of a transaction or an update may run this many times in a calm cluster. */
const MAX_ATTEMPTS = 12;
/**
 * With more processes and a slow network, a turn at the key takes so long to come round that calls time out.
 */
const MAX_CONTENDERS = 3;
/** The calls of each contender. Each read of a client is a round trip, so its transactions take longer. */
const STAMPEDE_CALLS = { members: 200, clients: 80 };

/**
 * Increments one counter, through `update` and through transactions that also move money between accounts,
 * whose sum must stay 0.
 */
export const workload: Workload = {
  situations: ['commit after a conflict', 'audit'],
  faults: { stampede: { suits: canBeCalm } },
  create(cluster) {
    const { world, calm, prefix, shape } = cluster;
    const counter = `${prefix}count`;
    /** The values of the counter that were acknowledged. */
    const written = new Set<number>();
    /** The increments that are in flight, or whose outcome is unknown. */
    let uncertain = 0;
    const turns = new Set<{ readonly app: App }>();
    const bankOf = ({ smalti }: App) => smalti.map<number>('bank');

    const audit = async (app: App): Promise<void> => {
      let balances: number[] = [];
      await app.smalti.transaction(async (tx) => {
        balances = [];
        for (const name of ACCOUNTS) balances.push((await tx.on(bankOf(app)).get(name)) ?? 0);
      });
      world.count('audit');
      if (balances.reduce((a, b) => a + b) !== 0)
        world.fail('serializable', `${app.id} has read the balances ${balances}`);
    };
    const transfer = async (app: App, next: (count?: number) => number): Promise<void> => {
      const [bank, [from = '', to = '']] = [bankOf(app), app.random.shuffle(ACCOUNTS)];
      const { applied } = await app.smalti.transaction(async (tx) => {
        const [count, source = 0, target = 0] = await Promise.all(
          [counter, from, to].map((key) => tx.on(bank).get(key)),
        );
        tx.on(bank).set(counter, next(count));
        tx.on(bank).set(from, source - 1);
        tx.on(bank).set(to, target + 1);
      });
      if (!applied) world.fail('serializable', 'a transaction without conditions was not applied');
    };
    const increment = (app: App): Promise<void> => {
      const calledAt = world.sim.now;
      let [attempts, value] = [0, 0];
      const next = (count = 0): number => {
        if (++attempts > MAX_ATTEMPTS && calm.isSince(calledAt))
          world.fail(
            'calls-succeed',
            `a contended call of ${app.id} needed more than ${MAX_ATTEMPTS} attempts`,
          );
        value = count + 1;
        return value;
      };
      const committed = (): void => {
        uncertain--;
        if (written.has(value)) world.fail('serializable', `two calls wrote the count ${value}`);
        written.add(value);
        world.count(attempts > 1 ? 'commit after a conflict' : 'commit');
      };
      const failed = (error: SmaltiError): never => {
        if (error.outcome !== 'unknown') uncertain--;
        throw error;
      };
      uncertain++;
      const call = app.random.chance(0.5) ? bankOf(app).update(counter, next) : transfer(app, next);
      return app.attemptStrictly(call.then(committed, failed), (_, isLate) => isLate);
    };
    const wave = (app: App, calls: number) =>
      Promise.all(Array.from({ length: calls }, () => increment(app)));
    /** Runs `work`, unless the cluster is calm and enough other processes contend already. */
    const contend = (app: App, work: () => Promise<unknown>): Promise<unknown> => {
      const others = new Set(
        [...turns].map((turn) => turn.app).filter((each) => each !== app && each.isRunning),
      );
      if (others.size >= MAX_CONTENDERS && calm.isSince(world.sim.now)) return Promise.resolve();
      const turn = { app };
      turns.add(turn);
      return work().finally(() => turns.delete(turn));
    };

    return {
      faults: {
        async stampede() {
          const calls = STAMPEDE_CALLS[shape.clients > 0 ? 'clients' : 'members'];
          await Promise.all(
            world.random.shuffle(cluster.liveApps).map((app) => contend(app, () => wave(app, calls))),
          );
        },
      },
      run: (app) =>
        app.loop(
          () => cluster.scalePause(2_000),
          () =>
            contend(app, () => (app.random.chance(0.3) ? audit(app) : wave(app, 1 + app.random.below(6)))),
        ),
      async check(app) {
        await audit(app);
        const count = (await bankOf(app).get(counter)) ?? 0;
        if (count < written.size || count > written.size + uncertain)
          world.fail(
            'serializable',
            `the counter is ${count} after ${written.size} increments and ${uncertain} uncertain ones`,
          );
      },
    };
  },
};
