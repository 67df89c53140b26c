import { describe, expect, it } from 'vitest';
import { capture } from '../../src/counter-cluster.ts';
import { POISON, poisonCluster, untilFailed } from '../../src/poison-cluster.ts';
import { statesOf } from '../../src/tally-cluster.ts';

const REASON = 'ticket 17: a word that the machine chokes on';

describe('a marker between a command and its skip', () => {
  it('is never agreed, even if a majority had applied the command before reaching it', async () => {
    const cluster = poisonCluster({
      storage: 'wal',
      checkpoints: { keepBytes: 0, everyMs: 3_600_000, abandonMs: 60_000 },
      // The election timeout is long, so that restarted nodes find the existing leader before they start an
      // election.
      join: { timing: { heartbeatMs: 100, electionMinMs: 3_000, electionMaxMs: 6_000 } },
    });
    await cluster.ready();
    const { sim } = cluster;
    const first = await cluster.untilLeader();
    await sim.complete(first.group.execute('before'));
    void capture(first.group.execute(POISON));
    void first.group.checkpoints.take().catch(() => {});
    const at = await untilFailed(cluster);
    const leader = await cluster.untilLeader();
    const others = cluster.others(leader).map(({ id }) => id);
    // Only the leader's log has the skip entry when the other nodes restart with a program that can apply the
    // command.
    for (const id of others) cluster.kill(id);
    const skip = capture(leader.group.skip(at, { reason: REASON, timeoutMs: 20_000 }));
    for (const id of others) {
      cluster.upgraded.add(id);
      await cluster.boot(id);
    }
    expect((await sim.complete(skip, 30_000)).error).toBeNull();
    await sim.runFor(1_000);
    for (const id of others) {
      const { machine, group } = cluster.member(id);
      expect(machine.query(POISON)).toBe(1);
      expect(group.status().trouble).toContain('the state machine failed');
      expect(group.status().trouble).toContain('had already applied: start this node again');
      expect(group.status().checkpoints?.kept).toHaveLength(1);
    }
    // Restart one at a time, so that a node that skipped the command meets nodes that applied it.
    for (const id of [leader.id, ...others]) {
      await cluster.restart(id);
      await sim.runFor(30_000);
    }
    const now = await cluster.untilLeader();
    await sim.complete(now.group.execute('after', { timeoutMs: 60_000 }), 90_000);
    await cluster.converge();
    expect(cluster.running.map(({ group }) => group.status().trouble)).toEqual([null, null, null]);
    expect(new Set(statesOf(cluster))).toEqual(
      new Set([
        JSON.stringify([
          ['after', 1],
          ['before', 1],
        ]),
      ]),
    );
    // All nodes agree on the next checkpoint.
    await sim.complete(now.group.checkpoints.take());
    await sim.runFor(5_000);
    const roots = cluster.running.map(
      ({ group }) => group.checkpoints.list().find(({ agreed }) => agreed)?.root,
    );
    expect(new Set(roots).size).toBe(1);
    expect(roots[0]).toBeDefined();
  });
});
