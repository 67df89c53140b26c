import { canBeCalm } from '../calm.ts';
import type { Fault } from '../plan.ts';

/**
 * One process makes thousands of calls at once. A few time out while they wait. No other may fail, and no
 * lease may be lost behind them.
 */
export const fault: Fault = {
  solo: 'gentle',
  suits: canBeCalm,
  async inject(cluster) {
    const { world, prefix } = cluster;
    const [app, count, startedAt] = [cluster.pickApp(), 2_000 + world.random.below(2_000), world.sim.now];
    const map = app.probes.map(`${prefix}burst`);
    const readPercent = world.random.pick([0, 50, 90, 100]);
    world.note(app.host.name, `makes ${count} calls at once`);
    await app.burst(count, (i) => {
      if (i % 100 === 99) return app.attempt(map.set('key', i, { timeoutMs: 1 }));
      return app.attemptStrictly<unknown>(i % 100 < readPercent ? map.get('key') : map.set('key', i));
    });
    if (world.sim.now > startedAt + 1_000) world.count('burst longer than a second');
  },
};
