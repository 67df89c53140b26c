import type { ReadOptions } from '@smalti/raft';
import { describe, expect, it } from 'vitest';
import { type CounterCluster, capture, counterCluster } from '../../src/counter-cluster.ts';

const LEASE = { lease: {} } as const;

async function settledCluster(reads?: ReadOptions): Promise<CounterCluster> {
  const cluster = await counterCluster(reads === undefined ? {} : { join: { reads } }).ready();
  const leader = await cluster.untilLeader();
  await cluster.sim.complete(leader.group.execute(8));
  await cluster.sim.runFor(1000);
  return cluster;
}

describe('lease-based strong reads', () => {
  it('are answered by the leader immediately, without the round that is otherwise needed', async () => {
    for (const [reads, instant] of [
      [LEASE, true],
      [undefined, false],
    ] as const) {
      const cluster = await settledCluster(reads);
      const leader = await cluster.untilLeader();
      const asked = cluster.sim.now;
      expect((await cluster.sim.complete(leader.group.query(undefined, 'strong'))).result).toBe(8);
      expect(cluster.sim.now === asked).toBe(instant);
    }
  });

  it('H9, H34: are never answered by a leader that was stopped or cut off, once another may lead', async () => {
    for (const trouble of ['pause', 'cut'] as const) {
      const cluster = await settledCluster(LEASE);
      const { sim } = cluster;
      const old = await cluster.untilLeader();
      const [other] = cluster.others(old);
      if (other === undefined) throw new Error('nobody else');
      if (trouble === 'pause') old.sim.pause();
      else cluster.isolate(old.id);
      await sim.runUntil(
        () => cluster.others(old).some(({ group }) => group.status().role === 'leader'),
        20_000,
      );
      await sim.complete(other.group.execute(1, { timeoutMs: 30_000 }));
      if (trouble === 'pause') await sim.runFor(60_000);
      const read = capture(old.group.query(undefined, 'strong', { timeoutMs: 3000 }));
      if (trouble === 'pause') old.sim.resume();
      const { value, error } = await sim.complete(read);
      if (error === null) expect(value?.result).toBe(9);
      else expect(error.code).toBe('TIMEOUT');
    }
  });

  it('require a ratio that leaves a margin within the election timeout', async () => {
    for (const maxDriftRatio of [-0.1, 1, Number.NaN]) {
      const cluster = counterCluster({ join: { reads: { lease: { maxDriftRatio } } } });
      const { error } = await capture(cluster.sim.complete(cluster.start()));
      expect(error).toMatchObject({ code: 'BAD_OPTION', message: expect.stringContaining('maxDriftRatio') });
    }
  });
});
