import { describe, expect, it } from 'vitest';
import { capture, counterCluster } from '../../src/counter-cluster.ts';

describe('the status of a group', () => {
  it('shows on the leader the progress and last contact of each member', async () => {
    const cluster = await counterCluster().ready();
    const { sim } = cluster;
    const leader = await cluster.untilLeader();
    const [away, other] = cluster.others(leader);
    if (away === undefined || other === undefined) throw new Error('a cluster of less than three');
    await sim.complete(leader.group.execute(1));
    await sim.runFor(1000);
    for (const member of leader.group.status().members) {
      expect(member).toMatchObject({ lag: 0, match: leader.group.status().log.last, role: 'voter' });
      const self = member.id === leader.id;
      expect(member).toMatchObject(
        self
          ? { mode: null, inflightBytes: null, heardMs: null, bonded: false }
          : { mode: 'replicate', inflightBytes: 0, heardMs: expect.any(Number), bonded: true },
      );
      if (!self) expect(member.heardMs).toBeLessThan(1_000);
    }
    cluster.isolate(away.id);
    const silent = sim.now;
    for (let i = 0; i < 5; i++) await sim.complete(leader.group.execute(1));
    await sim.runFor(700);
    const { members } = leader.group.status();
    const [far, near] = [away, other].map(({ id }) => members.find((member) => member.id === id));
    expect(far?.lag).toBe(5);
    expect(far?.heardMs).toBeGreaterThanOrEqual(Math.floor(sim.now - silent - 1));
    expect(near).toMatchObject({ lag: 0, bonded: true });
  });

  it('shows on a follower its last contact with the leader, and no leader-only fields', async () => {
    const cluster = await counterCluster().ready();
    const { sim } = cluster;
    const leader = await cluster.untilLeader();
    const [follower] = cluster.others(leader);
    await sim.complete(leader.group.execute(1));
    await sim.runFor(1000);
    const { members = [] } = follower?.group.status() ?? {};
    expect(members).toHaveLength(3);
    for (const member of members) {
      expect(member).toMatchObject({ match: null, lag: null, mode: null, inflightBytes: null });
      if (member.id === leader.id) expect(member.heardMs).toBeLessThan(1_000);
      else expect(member.heardMs).toBeNull();
    }
  });

  it('shows the pending calls of a node', async () => {
    const cluster = await counterCluster().ready();
    const { sim } = cluster;
    const leader = await cluster.untilLeader();
    const none = { commands: 0, commandBytes: 0, reads: 0 };
    expect(leader.group.status().pending).toEqual(none);
    cluster.isolate(leader.id);
    const waits = [
      capture<unknown>(leader.group.execute(1, { timeoutMs: 300 })),
      capture<unknown>(leader.group.query(undefined, 'strong', { timeoutMs: 300 })),
      capture<unknown>(leader.group.query(undefined, 'strong', { timeoutMs: 300 })),
    ];
    await sim.runFor(100);
    const { commandBytes, ...counts } = leader.group.status().pending;
    expect(counts).toEqual({ commands: 1, reads: 2 });
    expect(commandBytes).toBeGreaterThan(0);
    await sim.complete(Promise.all(waits));
    // The command still counts as pending, because only a leader can consume its sequence number.
    expect(leader.group.status().pending).toMatchObject({ commands: 1, reads: 0 });
    cluster.heal();
    const isOver = await sim.runUntil(() => leader.group.status().pending.commands === 0, 20_000);
    expect(isOver).toBe(true);
    expect(leader.group.status().pending).toEqual(none);
  });
});
